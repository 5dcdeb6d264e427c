package io.raftlog.verify;

import com.google.common.collect.Iterators;
import io.raftlog.fault.FaultKind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * The settings of a run.
 *
 * @param duration how long the workload runs after its ramp-up; faults may extend it
 * @param faultsWithin the time after which no further fault is started
 * @param faults the faults to inject, in order; empty for a run without faults
 * @param skipped the requested kinds of fault that are unavailable, with the reason for each
 * @param report the directory for the report, which must be new or empty
 * @param command the command line that repeats the run, with the seed and all options that matter
 */
public record VerifyPlan(
        WorkloadPlan workload,
        Duration duration,
        Duration faultsWithin,
        Optional<Iterator<PlannedFault>> faults,
        Map<String, String> skipped,
        Path report,
        String command) {
    private static final int ACKS_BETWEEN_RESTARTS = 200;
    private static final Duration PAUSE_BETWEEN_KILLS = Duration.ofSeconds(10);

    /** A fixed list of faults needs no deadline, which on a busy machine would silently leave out the last ones. */
    private static final Duration UNTIL_THE_LAST_FAULT = Duration.ofDays(365);

    /**
     * Creates a plan with random faults of the given kinds. Kinds that are unavailable are skipped.
     *
     * @param nodes the number of nodes
     * @param racks the number of racks, over which the nodes are spread evenly; 0 for none
     */
    public static VerifyPlan random(
            WorkloadPlan workload,
            int nodes,
            int racks,
            Duration duration,
            Collection<FaultKind> kinds,
            Path report,
            String command) {
        Map<String, String> skipped = new TreeMap<>();
        List<FaultKind> possible = new ArrayList<>();
        for (FaultKind kind : kinds) {
            impossible(kind, workload.replicationFactor(), nodes, racks)
                    .ifPresentOrElse(reason -> skipped.put(kind.label(), reason), () -> possible.add(kind));
        }
        return new VerifyPlan(
                workload,
                duration,
                duration,
                possible.isEmpty() ? Optional.empty() : Optional.of(new FaultSchedule(possible, workload.seed())),
                skipped,
                report,
                command);
    }

    private static Optional<String> impossible(FaultKind kind, int replicas, int nodes, int racks) {
        if (kind.requirement() == FaultKind.Requirement.RACKS
                && (racks == 0 || 2 * ((nodes + racks - 1) / racks) >= nodes)) {
            return Optional.of("each rack must have less than half of the nodes: use --racks " + (nodes == 4 ? 4 : 3));
        }
        return kind.requirement() == FaultKind.Requirement.SPARE_NODE && nodes <= replicas
                ? Optional.of(
                        "all " + nodes + " nodes have a replica of every partition: use --nodes " + (replicas + 1))
                : kind.unavailable();
    }

    /** Creates a plan with a rolling upgrade, a rollback, and a second upgrade. */
    public static VerifyPlan upgrade(WorkloadPlan workload, Duration duration, Path report, String command) {
        PlannedFault swap = new PlannedFault(
                FaultKind.ROLLING,
                FaultTarget.ANY,
                ACKS_BETWEEN_RESTARTS,
                Duration.ZERO,
                Duration.ZERO,
                workload.seed());
        return new VerifyPlan(
                workload,
                duration,
                UNTIL_THE_LAST_FAULT,
                Optional.of(List.of(swap, swap, swap).iterator()),
                Map.of(),
                report,
                command);
    }

    /** Extends a fixed list of faults: once the cluster has recovered from the last, a step runs, and then three nodes are killed in turn. */
    public VerifyPlan followedBy(Runnable step) {
        var kill = new PlannedFault(
                FaultKind.KILL,
                FaultTarget.ANY,
                ACKS_BETWEEN_RESTARTS,
                PAUSE_BETWEEN_KILLS,
                Duration.ZERO,
                workload.seed());
        List<Supplier<Iterator<PlannedFault>>> phases = List.of(faults::orElseThrow, () -> {
            step.run();
            return List.of(kill, kill, kill).iterator();
        });
        Iterator<PlannedFault> all = Iterators.concat(Iterators.transform(phases.iterator(), Supplier::get));
        return new VerifyPlan(workload, duration, faultsWithin, Optional.of(all), skipped, report, command);
    }

    /** Creates a plan that injects exactly these faults in order, even if they take longer than {@code duration}. */
    public static VerifyPlan scenario(
            WorkloadPlan workload, Duration duration, List<PlannedFault> faults, Path report) {
        return new VerifyPlan(
                workload,
                duration,
                UNTIL_THE_LAST_FAULT,
                Optional.of(faults.iterator()),
                Map.of(),
                report,
                "scenario " + workload.topic() + ", seed " + workload.seed() + ": " + faults);
    }
}
