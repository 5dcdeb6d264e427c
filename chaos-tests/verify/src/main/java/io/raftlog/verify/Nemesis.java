package io.raftlog.verify;

import io.raftlog.fault.ClockJump;
import io.raftlog.fault.Fault;
import io.raftlog.fault.FaultKind;
import io.raftlog.fault.Testbed;
import io.raftlog.history.HistoryRecorder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;

/**
 * Injects the planned faults one at a time. For each, it selects a node, injects the fault, heals it, and waits until
 * the cluster has recovered. Only one node or rack is faulty at a time; two faults may overlap on a node. Injection
 * stops if the cluster does not recover, so that each problem can be attributed to one fault.
 *
 * <p>Confined to one thread.
 */
final class Nemesis {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration ACK_WAIT_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration MIN_RECOVERY_TIMEOUT = Duration.ofSeconds(90);
    /** A wiped node seeds its replicas two at a time, so its recovery takes longer with each partition. */
    private static final Duration RECOVERY_TIMEOUT_PER_PARTITION = Duration.ofSeconds(2);

    private final Testbed testbed;
    private final ClusterObserver observer;
    private final Duration recoveryTimeout;
    private final WorkloadCounters counters;
    private final HistoryRecorder recorder;
    private final Consumer<String> progress;
    private final List<InjectedFault> injected = new ArrayList<>();

    Nemesis(
            Testbed testbed,
            ClusterObserver observer,
            WorkloadPlan workload,
            WorkloadCounters counters,
            HistoryRecorder recorder,
            Consumer<String> progress) {
        this.testbed = testbed;
        this.observer = observer;
        this.recoveryTimeout = recoveryTimeout(workload);
        this.counters = counters;
        this.recorder = recorder;
        this.progress = progress;
    }

    static Duration recoveryTimeout(WorkloadPlan workload) {
        Duration scaled = RECOVERY_TIMEOUT_PER_PARTITION.multipliedBy(
                workload.topics().stream().mapToInt(WorkloadPlan::partitions).sum());
        return scaled.compareTo(MIN_RECOVERY_TIMEOUT) > 0 ? scaled : MIN_RECOVERY_TIMEOUT;
    }

    List<InjectedFault> injected() {
        return List.copyOf(injected);
    }

    /**
     * Injects faults until the plan is exhausted, the deadline has passed, or the cluster fails to recover. A fault in
     * progress always runs to its end.
     */
    void run(Iterator<PlannedFault> plan, long untilNanos) throws InterruptedException {
        boolean healthy = true;
        while (healthy && plan.hasNext() && remainingNanos(untilNanos) > 0) {
            PlannedFault next = plan.next();
            long before = counters.acknowledged(0);
            long deadline = Math.min(untilNanos, System.nanoTime() + ACK_WAIT_TIMEOUT.toNanos());
            while (counters.acknowledged(0) - before < next.afterAcks() && remainingNanos(deadline) > 0) {
                sleep(POLL_INTERVAL);
            }
            sleep(next.pause());
            if (remainingNanos(untilNanos) > 0) {
                healthy = perform(next);
            }
        }
    }

    /** Injects and heals a planned fault. Returns whether both steps succeeded and the cluster has recovered. */
    private boolean perform(PlannedFault planned) throws InterruptedException {
        int node = target(planned);
        Injection first = begin("", fault(planned.kind(), planned.seed(), node));
        List<Injection> all = new ArrayList<>(List.of(first));
        if (first.lasts()) {
            if (planned.overlap().isPresent()) {
                all.add(overlap(first, planned, planned.overlap().get(), node));
            } else {
                sleep(planned.hold());
                first.heal();
            }
        }
        String unhealthy = awaitRecovery();
        List<InjectedFault> done =
                all.stream().map(each -> each.recovered(unhealthy)).toList();
        injected.addAll(done);
        return done.stream().allMatch(fault -> fault.problem().isEmpty());
    }

    /** Injects a second fault during the first, heals both, and returns the second. */
    private Injection overlap(Injection first, PlannedFault planned, Overlap overlap, int node)
            throws InterruptedException {
        sleep(overlap.after());
        Injection second = begin("and ", fault(overlap.kind(), overlap.seed(), node));
        sleep(planned.hold().minus(overlap.after()));
        List<Injection> healing = overlap.endsLast(planned.kind()) ? List.of(first, second) : List.of(second, first);
        if (second.lasts()) {
            healing.get(0).heal();
            sleep(overlap.longer());
            healing.get(1).heal();
        } else {
            first.heal();
        }
        return second;
    }

    private Injection begin(String conjunction, Fault fault) {
        if (fault.brokenAtOnce() > (testbed.nodes().size() - 1) / 2) {
            throw new IllegalStateException(fault.description() + " would break a majority");
        }
        progress.accept(conjunction + fault.description());
        return Injection.begin(fault, testbed, recorder);
    }

    private int target(PlannedFault planned) throws InterruptedException {
        List<Integer> nodes = List.copyOf(testbed.nodes());
        int any = nodes.get(new Random(planned.seed()).nextInt(nodes.size()));
        return switch (planned.kind() == FaultKind.VOTER_GONE ? FaultTarget.METADATA_LEADER : planned.target()) {
            case ANY -> any;
            case LEADER -> observer.leaderOf(0).orElse(any);
            case METADATA_LEADER -> observer.metadataLeader().orElse(any);
            case FOLLOWER -> {
                Optional<Integer> leader = observer.leaderOf(0);
                yield leader.filter(led -> led == any).isPresent()
                        ? nodes.get((nodes.indexOf(any) + 1) % nodes.size())
                        : any;
            }
        };
    }

    /**
     * Waits for the cluster to recover. Returns a description of the problems that remain after the timeout, or an
     * empty string.
     */
    private String awaitRecovery() throws InterruptedException {
        List<String> problems = observer.awaitRecovery(false, recoveryTimeout);
        return problems.isEmpty()
                ? ""
                : "not recovered " + recoveryTimeout.toSeconds() + " s after it was healed: "
                        + String.join("; ", problems);
    }

    private static long remainingNanos(long untilNanos) {
        return untilNanos - System.nanoTime();
    }

    private static void sleep(Duration duration) throws InterruptedException {
        Thread.sleep(Math.max(0, duration.toMillis()));
    }

    private Fault fault(FaultKind kind, long seed, int node) {
        Fault fault = FaultFactory.of(kind, seed, node, testbed.nodes(), testbed::rackOf);
        return fault instanceof ClockJump jump && testbed.cluster().keys().isPresent()
                ? jump.withinCertificates()
                : fault;
    }
}
