package io.raftlog.broker.cluster.repair;

import io.raftlog.broker.config.RepairSettings;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.metadata.ClusterMembership;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.NodeState;
import io.raftlog.metadata.Reassignment;
import io.raftlog.metadata.RepairRules;
import io.raftlog.metadata.plan.CopySchedule;
import io.raftlog.metadata.plan.PlanInputs;
import io.raftlog.metadata.plan.RebalancePlan;
import io.raftlog.metadata.plan.RepairPlan;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides when a node is down, when it has returned, and when the cluster balances itself. The planner decides where
 * the replicas go. An instance serves one metadata leadership, so a new leader counts all times from zero.
 *
 * <p>This class performs no I/O and reads no clock. Not thread-safe.
 */
public final class RepairController {
    /** A node that was down must be ready for this fraction of {@code node.down.after.ms}: a minute by default. */
    private static final int RETURN_DIVISOR = 15;

    /** The cluster is imbalanced if the most and the least loaded node differ by more than this share of the mean. */
    private static final double TOLERANCE = 0.1;

    /** A smaller difference in bytes is not worth a copy, however small the nodes are. */
    private static final long MIN_IMBALANCE_BYTES = 1L << 30;

    /** A search for stalled moves visits all partitions, so it runs only after this long without a copy. */
    private static final long STALL_CHECK_INTERVAL_MS = 30_000;

    /**
     * What the metadata leader knows besides the metadata.
     *
     * @param nowMs a monotonic time
     * @param clusterTimeMs the cluster's time, since the epoch
     * @param voters the voters of the metadata group
     * @param silenceMs the time since the last heartbeat of each node that the leader does not hear at this moment
     * @param leaders the leader of a partition; 0 if unknown
     */
    record Observation(
            long nowMs,
            long clusterTimeMs,
            Set<Integer> voters,
            Map<Integer, Long> silenceMs,
            ClusterReport reports,
            ToIntFunction<PartitionId> leaders) {}

    /**
     * @param commands to be proposed in this order, before the planner runs
     * @param inputs for the planner
     */
    public record Decision(List<Command> commands, PlanInputs inputs, List<StatusNotice> notices) {}

    private final RepairSettings settings;
    /** Since when each node has been heard and ready without a break. */
    private final Map<Integer, Long> readySinceMs = new HashMap<>();

    /** Silence before this time does not count. It is the start of the leadership, or the last network fault. */
    private long countsSinceMs;

    /** When the balance was last checked, or something prevented a check. */
    private long unsettledAtMs;

    /** When the next search for stalled moves is due. */
    private long stallCheckAtMs;

    /** How many partitions the last search found. */
    private long stalled;

    RepairController(RepairSettings settings, long nowMs) {
        this.settings = settings;
        this.countsSinceMs = nowMs;
        this.unsettledAtMs = nowMs;
        this.stallCheckAtMs = nowMs + STALL_CHECK_INTERVAL_MS;
    }

    Decision decide(MetadataImage image, Observation seen) {
        ClusterMembership membership = image.membership();
        Set<Integer> nodes = image.nodes().keySet();
        List<Integer> active = nodes.stream()
                .filter(id -> membership.state(id) == NodeState.ACTIVE)
                .toList();
        // The silence of any other node is already explained.
        List<Integer> expected =
                active.stream().filter(id -> !membership.inMaintenance(id)).toList();
        Optional<String> fault = networkFault(image, expected, seen.silenceMs().keySet());
        if (fault.isPresent()) {
            countsSinceMs = seen.nowMs();
        }
        nodes.forEach(id -> readySinceMs.putIfAbsent(id, seen.nowMs()));
        readySinceMs
                .keySet()
                .removeIf(id -> !nodes.contains(id)
                        || seen.silenceMs().containsKey(id)
                        || !seen.reports().isReady(id));

        Map<Integer, Long> roomBytes = new HashMap<>(seen.reports().roomBytes(nodes));
        // A node in maintenance may be switched off in the middle of a copy.
        membership.repair().maintenance().keySet().forEach(id -> roomBytes.put(id, 0L));
        var decision = new Decision(
                new ArrayList<>(),
                new PlanInputs(
                        seen.silenceMs().keySet(),
                        roomBytes,
                        seen.reports().sizes(),
                        seen.leaders(),
                        fault.isPresent()),
                new ArrayList<>());

        endMaintenance(membership, seen, decision);
        markUpOrReport(image, seen, decision);
        markDown(expected, active.size(), fault, seen, decision);
        balance(image, active, seen, decision);
        reportStalled(image, seen.nowMs(), decision);
        if (membership.movesPaused()) {
            decision.notices()
                    .add(new StatusNotice(
                            ErrorCode.MOVES_PAUSED,
                            "moves of replicas are paused, so the cluster neither repairs nor balances itself",
                            "resume them: raftlog cluster resume-moves",
                            Severity.WARNING));
        }
        return decision;
    }

    /** Reports the partitions that wait for a receiver while nothing is being copied. */
    private void reportStalled(MetadataImage image, long nowMs, Decision decision) {
        var moves = image.membership().reassignments().values();
        if (image.membership().movesPaused() || decision.inputs().networkFault() || hasStartedMove(image)) {
            stalled = 0;
            stallCheckAtMs = nowMs + STALL_CHECK_INTERVAL_MS;
        } else if (nowMs >= stallCheckAtMs) {
            stallCheckAtMs = nowMs + STALL_CHECK_INTERVAL_MS;
            stalled = Stream.concat(
                            RepairPlan.of(image, decision.inputs()).stranded().stream(),
                            moves.stream()
                                    .filter(move -> !decision.inputs().mayReceive(move))
                                    .map(Reassignment::partition))
                    .distinct()
                    .count();
        }
        if (stalled > 0) {
            decision.notices()
                    .add(new StatusNotice(
                            ErrorCode.REPAIR_BLOCKED,
                            "receivers",
                            stalled
                                    + " partitions wait for a node that can take a replica: the nodes are too few, full, silent or in maintenance",
                            "add or start a node, or free disk space; see the nodes: raftlog node list",
                            Severity.WARNING));
        }
    }

    /** Describes the silence if it suggests a correlated failure; empty otherwise. */
    private static Optional<String> networkFault(MetadataImage image, List<Integer> expected, Set<Integer> silent) {
        long missing = expected.stream().filter(silent::contains).count();
        if (missing > 1 && 3 * missing > expected.size()) {
            return Optional.of(missing + " of " + expected.size() + " nodes are silent");
        }
        Map<String, List<Integer>> racks =
                expected.stream().collect(Collectors.groupingBy(image::rackOf, TreeMap::new, Collectors.toList()));
        // The silence of a rack with one node says no more than the silence of that node.
        return racks.entrySet().stream()
                .filter(rack -> rack.getValue().size() > 1 && silent.containsAll(rack.getValue()))
                .findFirst()
                .map(rack -> "all nodes of the rack \"" + rack.getKey() + "\" are silent");
    }

    private static void endMaintenance(ClusterMembership membership, Observation seen, Decision decision) {
        membership.repair().maintenance().forEach((nodeId, untilMs) -> {
            if (seen.clusterTimeMs() >= untilMs) {
                decision.commands().add(Commands.maintenance(nodeId, 0));
            }
        });
    }

    private void markUpOrReport(MetadataImage image, Observation seen, Decision decision) {
        for (int nodeId : image.nodes().keySet()) {
            if (image.membership().state(nodeId) != NodeState.DOWN) {
                continue;
            }
            Long since = readySinceMs.get(nodeId);
            if (since == null) {
                decision.notices().add(downNotice(image, nodeId));
            } else if (seen.nowMs() - since >= settings.downAfter().toMillis() / RETURN_DIVISOR) {
                decision.commands().add(Commands.nodeUp(nodeId));
            }
        }
    }

    private static StatusNotice downNotice(MetadataImage image, int nodeId) {
        int left = image.replicasOn(nodeId);
        if (left > 0 && image.membership().reassignments().isEmpty()) {
            return blocked(
                    "node " + nodeId,
                    "node " + nodeId + " is down, and " + left + " of its replicas cannot be created elsewhere: their"
                            + " partitions have no live majority, or no other node has room for them",
                    "start the node, add a node, or free disk space; if a majority is lost: raftlog cluster recover");
        }
        return new StatusNotice(
                ErrorCode.NODE_DOWN,
                "node " + nodeId,
                "node " + nodeId + " is down; "
                        + (left == 0
                                ? "all its replicas are on other nodes"
                                : left + " of its replicas are still to be created on other nodes"),
                "start it; if it will not come back: raftlog node remove " + nodeId + " --dead",
                Severity.WARNING);
    }

    private void markDown(
            List<Integer> expected, int activeNodes, Optional<String> fault, Observation seen, Decision decision) {
        long downAfterMs = settings.downAfter().toMillis();
        List<Integer> overdue = expected.stream()
                .filter(nodeId -> downAfterMs > 0 && isSilentFor(downAfterMs, nodeId, seen))
                .toList();
        if (fault.isPresent() && !overdue.isEmpty()) {
            decision.notices()
                    .add(blocked(
                            "network",
                            fault.get() + ". That may be a network fault, so no replicas are created elsewhere",
                            "repair the network, or start the nodes " + overdue + "; for each that will not come back:"
                                    + " raftlog node remove N --dead"));
            return;
        }
        int remaining = activeNodes;
        for (int nodeId : overdue) {
            if (remaining <= RepairRules.MIN_OTHER_NODES) {
                decision.notices()
                        .add(blocked(
                                "node " + nodeId,
                                "node " + nodeId
                                        + " stays silent, and the cluster has too few nodes to create its replicas elsewhere",
                                "start or replace the node, or add one: raftlog node add"));
            } else if (seen.nowMs() - countsSinceMs >= downAfterMs) {
                decision.commands().add(Commands.nodeDown(nodeId));
                remaining--;
            }
        }
    }

    /** Whether neither the leader nor a majority of the voters has heard the node for this long. */
    private static boolean isSilentFor(long millis, int nodeId, Observation seen) {
        long agreeing = seen.voters().stream()
                .filter(voter -> seen.reports().silenceMs(voter, nodeId) >= millis)
                .count();
        return seen.silenceMs().getOrDefault(nodeId, 0L) >= millis
                && 2 * agreeing > seen.voters().size();
    }

    private static StatusNotice blocked(String subject, String message, String hint) {
        return new StatusNotice(ErrorCode.REPAIR_BLOCKED, subject, message, hint, Severity.PROBLEM);
    }

    private void balance(MetadataImage image, List<Integer> active, Observation seen, Decision decision) {
        ClusterMembership membership = image.membership();
        long delayMs = settings.balanceDelay().toMillis();
        if (!settings.autoBalance()
                || membership.movesPaused()
                || !membership.repair().maintenance().isEmpty()
                || !decision.commands().isEmpty()
                || !readySinceMs.keySet().containsAll(active)
                || isMoving(image, decision.inputs())) {
            unsettledAtMs = seen.nowMs();
        } else if (seen.nowMs() - unsettledAtMs >= delayMs
                && active.stream()
                        .allMatch(id -> seen.nowMs() - readySinceMs.getOrDefault(id, seen.nowMs()) >= delayMs)) {
            unsettledAtMs = seen.nowMs();
            if (isImbalanced(active.stream().mapToLong(image::replicasOn).summaryStatistics(), 1)
                    || isImbalanced(
                            active.stream().mapToLong(seen.reports()::bytesOn).summaryStatistics(), MIN_IMBALANCE_BYTES)
                    || couldUseMoreRacks(image, active)) {
                decision.commands()
                        .addAll(Commands.planMoves(
                                RebalancePlan.moves(image, decision.inputs(), Reassignment.Reason.BALANCE)));
            }
        }
    }

    /** Moves that cannot start do not count, because one full disk would otherwise end all balancing. */
    private static boolean isMoving(MetadataImage image, PlanInputs inputs) {
        return hasStartedMove(image) || !CopySchedule.startable(image, inputs).isEmpty();
    }

    private static boolean hasStartedMove(MetadataImage image) {
        return image.membership().reassignments().values().stream()
                .anyMatch(move -> move.phase() != Reassignment.Phase.QUEUED);
    }

    private static boolean isImbalanced(LongSummaryStatistics load, long negligible) {
        return load.getCount() > 1
                && load.getMax() - load.getMin() > Math.max((double) negligible, TOLERANCE * load.getAverage());
    }

    private static boolean couldUseMoreRacks(MetadataImage image, List<Integer> active) {
        long racks = racksOf(active, image);
        return racks > 1
                && image.topics().values().stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .anyMatch(partition -> racksOf(partition.replicas(), image)
                                < Math.min(racks, partition.replicas().size()));
    }

    private static long racksOf(List<Integer> nodeIds, MetadataImage image) {
        return nodeIds.stream().map(image::rackOf).distinct().count();
    }
}
