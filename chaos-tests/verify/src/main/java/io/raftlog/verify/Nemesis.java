package io.raftlog.verify;

import io.raftlog.fault.ClockJump;
import io.raftlog.fault.Fault;
import io.raftlog.fault.FaultKind;
import io.raftlog.fault.Kill;
import io.raftlog.fault.Testbed;
import io.raftlog.history.HistoryRecorder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;

/**
 * Injects the planned faults one at a time. For each, it selects a node, injects the fault, heals it, and waits until
 * the cluster has recovered. A second fault may {@linkplain Overlap overlap} it.
 * While a majority is healthy, a fault lasts until every kind of operation has made progress despite it.
 * Injection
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

    /** Kafka's clients wait 30 s for a node that does not respond, and a group may then have to rebalance. */
    private static final Duration PROGRESS_TIMEOUT = Duration.ofSeconds(75);

    /** One success could be an operation that was in flight, or that has merely outwaited a slow disk. */
    private static final int MIN_PROGRESS = 3;

    /** In a healthy cluster every replica has the records that were acknowledged this long ago. */
    private static final Duration MAX_HEALTHY_LAG = Duration.ofSeconds(8);

    /** The time that the other nodes get to start, and to elect leaders if they wrongly can. */
    private static final Duration LAST_COPY_DELAY = Duration.ofSeconds(25);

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
        Optional<Overlap> beside = planned.overlap().filter(second -> second.scope() != Overlap.Scope.SAME_NODE);
        List<Injection> all = beside.isPresent() ? onTwoNodes(planned, beside.get(), node) : onOneNode(planned, node);
        String unhealthy = awaitRecovery();
        if (unhealthy.isEmpty()) {
            all.forEach(Injection::awaitRepair);
            unhealthy = awaitRecovery();
        }
        String remaining = unhealthy;
        List<InjectedFault> done =
                all.stream().map(each -> each.recovered(remaining)).toList();
        injected.addAll(done);
        return done.stream().allMatch(fault -> fault.problem().isEmpty());
    }

    private List<Injection> onOneNode(PlannedFault planned, int node) throws InterruptedException {
        Fault fault = fault(planned.kind(), planned.seed(), node);
        String unprepared = prepare(fault);
        Injection first = begin("", fault, true);
        first.report(unprepared);
        if (first.lasts() && planned.overlap().isPresent()) {
            return List.of(first, overlap(first, planned, planned.overlap().get(), node));
        }
        if (first.lasts()) {
            sleep(planned.hold());
            first.report(awaitProgress());
            first.heal();
        }
        return List.of(first);
    }

    private List<Injection> onTwoNodes(PlannedFault planned, Overlap overlap, int node) throws InterruptedException {
        List<Integer> others = new ArrayList<>(testbed.nodes());
        others.remove(Integer.valueOf(node));
        Collections.shuffle(others, new Random(overlap.seed()));
        Fault secondFault = fault(overlap.kind(), overlap.seed(), others.get(0));
        String unprepared = prepare(secondFault);
        Injection first = begin("", fault(planned.kind(), planned.seed(), node), false);
        sleep(planned.hold());
        first.report(unprepared + awaitProgress());
        List<Injection> lasting = new ArrayList<>();
        if (planned.kind() == FaultKind.WIPE) {
            // The second fault then meets the rebuild.
            first.heal();
        } else {
            lasting.add(first);
        }
        List<Injection> all = new ArrayList<>(List.of(first));
        Optional<Injection> lastCopy = Optional.empty();
        if (overlap.scope() == Overlap.Scope.LAST_COPY) {
            counters.lastBatches().send();
            lastCopy = Optional.of(begin("and ", new Kill(others.get(1)), false));

            all.add(lastCopy.get());
        }
        Injection second = begin("and ", secondFault, false);
        counters.lastBatches().resume();
        all.add(second);
        lasting.add(overlap.outlasts() ? lasting.size() : 0, second);
        for (Injection fault : lasting) {
            sleep(overlap.longer());
            testbed.withoutWaiting(fault::heal);
        }
        if (lastCopy.isPresent()) {
            sleep(LAST_COPY_DELAY);
            testbed.withoutWaiting(lastCopy.get()::heal);
        }
        return all;
    }

    private String prepare(Fault fault) throws InterruptedException {
        return fault.prepare(testbed) ? awaitRecovery() : "";
    }

    /** Waits until every kind of operation has succeeded a few times. Returns those that have not, or an empty string. */
    private String awaitProgress() throws InterruptedException {
        Map<String, Long> stalled = counters.progress();
        long deadline = System.nanoTime() + PROGRESS_TIMEOUT.toNanos();
        while (!stalled.isEmpty() && remainingNanos(deadline) > 0) {
            sleep(POLL_INTERVAL);
            counters.progress()
                    .forEach((what, now) -> stalled.computeIfPresent(
                            what, (same, before) -> now - before >= MIN_PROGRESS ? null : before));
        }
        return stalled.isEmpty()
                ? ""
                : "no progress for " + PROGRESS_TIMEOUT.toSeconds() + " s despite a healthy majority: "
                        + String.join(", ", stalled.keySet()) + "; ";
    }

    /** Injects a second fault during the first, heals both, and returns the second. */
    private Injection overlap(Injection first, PlannedFault planned, Overlap overlap, int node)
            throws InterruptedException {
        sleep(overlap.after());
        Injection second = begin("and ", fault(overlap.kind(), overlap.seed(), node), true);
        sleep(planned.hold().minus(overlap.after()));
        first.report(awaitProgress());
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

    private Injection begin(String conjunction, Fault fault, boolean majority) {
        if (fault.brokenAtOnce() > (testbed.nodes().size() - 1) / 2) {
            throw new IllegalStateException(fault.description() + " would break a majority");
        }
        progress.accept(conjunction + fault.description());
        return Injection.begin(fault, testbed, recorder, majority);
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
        long deadline = System.nanoTime() + recoveryTimeout.toNanos();
        List<String> problems;
        do {
            Optional<String> wrong =
                    observer.falseHealth(partition -> counters.acknowledgedBefore(partition, MAX_HEALTHY_LAG));
            if (wrong.isPresent()) {
                return wrong.get();
            }
            problems = observer.awaitRecovery(false, Duration.ofMillis(500));
        } while (!problems.isEmpty() && remainingNanos(deadline) > 0);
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
