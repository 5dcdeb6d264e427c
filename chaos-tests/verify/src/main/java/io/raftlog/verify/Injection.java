package io.raftlog.verify;

import io.raftlog.client.error.RaftlogException;
import io.raftlog.fault.Fault;
import io.raftlog.fault.Testbed;
import io.raftlog.history.Details;
import io.raftlog.history.EventPayload;
import io.raftlog.history.HistoryRecorder;
import io.raftlog.tools.cluster.LocalCluster.NodeState;
import io.raftlog.tools.cluster.LocalClusterException;
import java.io.UncheckedIOException;

/**
 * Tracks one fault from its injection until the cluster has recovered.
 *
 * <p>Confined to one thread.
 */
final class Injection {
    private final Fault fault;
    private final Testbed testbed;
    private final HistoryRecorder recorder;
    private final long beganNanos;
    private final int connections;
    private final long affectedBytesBefore;
    private final boolean majority;
    private String problem = "";
    private String findings = "";
    private boolean effective;
    private long healedNanos;

    private Injection(Fault fault, Testbed testbed, HistoryRecorder recorder, boolean majority) {
        this.majority = majority;
        this.fault = fault;
        this.testbed = testbed;
        this.recorder = recorder;
        record("begin", majority);
        this.beganNanos = System.nanoTime();
        this.connections = connections();
        this.affectedBytesBefore = testbed.network().affectedBytes();
    }

    /**
     * Injects a fault. A fault that does not {@link Fault#lasts last} is already healed when this method returns.
     *
     * @param majority whether a majority stays healthy. If not, it counts as unhealthy until the cluster has recovered
     */
    static Injection begin(Fault fault, Testbed testbed, HistoryRecorder recorder, boolean majority) {
        Injection injection = new Injection(fault, testbed, recorder, majority);
        injection.attempt(() -> fault.inject(testbed));
        if (!fault.lasts()) {
            injection.heal();
        }
        return injection;
    }

    boolean lasts() {
        return fault.lasts();
    }

    void heal() {
        effective = problem.isEmpty() && hadEffect();
        attempt(() -> fault.heal(testbed));
        record("heal", majority);
        healedNanos = System.nanoTime();
    }

    /** @param unhealthy a description of the problems that remain; empty if the cluster has recovered */
    InjectedFault recovered(String unhealthy) {
        if (!majority) {
            record("recover", true);
        }
        return new InjectedFault(
                fault.kind().label(),
                fault.description(),
                fault.nodes(),
                effective,
                beganNanos,
                healedNanos,
                System.nanoTime(),
                findings + problem + unhealthy);
    }

    void awaitRepair() {
        attempt(() -> fault.awaitRepair(testbed));
    }

    /** Adds a finding about the time in which the fault lasted. */
    void report(String finding) {
        findings += finding;
    }

    private void attempt(Runnable step) {
        try {
            step.run();
        } catch (LocalClusterException e) {
            problem += e.getMessage() + " " + String.join("\n", e.advice());
        } catch (UncheckedIOException | IllegalStateException | RaftlogException e) {
            problem += e;
        }
    }

    /**
     * Returns whether the fault had an effect. A link fault had an effect if there was traffic or an open connection.
     * An fsync fault had an effect if it stopped the node. All other faults always count as effective.
     */
    private boolean hadEffect() {
        return switch (fault.kind()) {
            case CUT, LINK, ISOLATE_RACK, ONE_WAY, SLOW, FLAP ->
                testbed.network().affectedBytes() > affectedBytesBefore;
            case RESET, HALF_CLOSE -> connections > 0;
            case FSYNC ->
                fault.nodes().stream()
                        .allMatch(node -> testbed.cluster().node(node).state() == NodeState.STOPPED);
            case KILL,
                    DNS,
                    PAUSE,
                    STARVE,
                    RESTART,
                    ROLLING,
                    HOSTILE,
                    UNPLUG,
                    BIT_ROT,
                    TRUNCATE,
                    WIPE,
                    ROLLBACK,
                    BAD_SECTOR,
                    SLOW_DISK,
                    DISK_FULL,
                    POWER,
                    CLOCK,
                    NODE_GONE,
                    VOTER_GONE,
                    MOVE -> true;
        };
    }

    /** The number of open connections between the fault's nodes and other nodes. */
    private int connections() {
        return fault.nodes().stream()
                .flatMap(node -> testbed.linksOf(node).stream())
                .mapToInt(testbed.network()::connections)
                .sum();
    }

    private void record(String step, boolean healthyMajority) {
        recorder.nemesis(
                fault.kind().label(),
                EventPayload.json(fault.nodes().stream().map(node -> "n" + node).toList()),
                Details.of("step", step).with("what", fault.description()).with("majority", healthyMajority));
    }
}
