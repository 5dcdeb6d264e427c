package io.raftlog.broker.cluster.repair;

import io.raftlog.broker.config.RepairSettings;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.NodeState;
import io.raftlog.metadata.v1.ChangeMembership;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.PartitionId;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the {@link RepairController} of the metadata leader its observations: the time, the failure detector's view,
 * and the reports of the nodes.
 *
 * <p>Confined to one thread, except {@link #notices}.
 */
public final class RepairLoop {
    private static final Logger LOG = LoggerFactory.getLogger(RepairLoop.class);
    private static final Duration IDLE_INTERVAL = Duration.ofSeconds(10);
    /** The interval of reports while replicas move or an active node is silent. */
    private static final Duration BUSY_INTERVAL = Duration.ofSeconds(2);
    /** The interval for a node that is heard, but has not answered or was not ready. */
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(500);

    private final RepairSettings settings;
    private final NodeReports source;
    private final Supplier<Set<Integer>> voters;
    private final ToIntFunction<PartitionId> leaders;
    private final InstantSource clusterClock;
    private final LongSupplier nanoTime;

    /** Null while this node does not lead. */
    private @Nullable RepairController controller;

    private ClusterReport reports = ClusterReport.EMPTY;
    private final Map<Integer, Long> fetchedAtMs = new HashMap<>();
    private volatile List<StatusNotice> notices = List.of();

    /**
     * @param voters the voters of the metadata group
     * @param leaders the leader of a partition; 0 if unknown
     * @param nanoTime a monotonic clock
     */
    public RepairLoop(
            RepairSettings settings,
            NodeReports source,
            Supplier<Set<Integer>> voters,
            ToIntFunction<PartitionId> leaders,
            InstantSource clusterClock,
            LongSupplier nanoTime) {
        this.settings = settings;
        this.source = source;
        this.voters = voters;
        this.leaders = leaders;
        this.clusterClock = clusterClock;
        this.nanoTime = nanoTime;
    }

    /** Decides once, as the metadata leader. Blocks for up to two seconds if reports are due. */
    public RepairController.Decision decide(MetadataImage image) throws InterruptedException {
        refresh(image);
        long nowMs = nowMs();
        if (controller == null) {
            controller = new RepairController(settings, nowMs);
        }
        RepairController.Decision decision = controller.decide(
                image,
                new RepairController.Observation(
                        nowMs, clusterClock.millis(), voters.get(), source.silenceMs(), reports, leaders));
        decision.commands().forEach(RepairLoop::log);
        notices = List.copyOf(decision.notices());
        return decision;
    }

    /** Forgets all observations, because this node does not lead the metadata group. */
    public void reset() {
        controller = null;
        reports = ClusterReport.EMPTY;
        fetchedAtMs.clear();
        notices = List.of();
    }

    public List<StatusNotice> notices() {
        return notices;
    }

    private void refresh(MetadataImage image) throws InterruptedException {
        Set<Integer> silent = source.silenceMs().keySet();
        List<Integer> heard = image.nodes().keySet().stream()
                .filter(id -> !silent.contains(id))
                .toList();
        boolean busy = !image.membership().reassignments().isEmpty()
                || silent.stream().anyMatch(id -> image.membership().state(id) == NodeState.ACTIVE);
        long nowMs = nowMs();
        List<Integer> due = heard.stream()
                .filter(id -> {
                    Duration interval = !reports.isReady(id) ? RETRY_INTERVAL : busy ? BUSY_INTERVAL : IDLE_INTERVAL;
                    Long fetched = fetchedAtMs.get(id);
                    return fetched == null || nowMs - fetched >= interval.toMillis();
                })
                .toList();
        fetchedAtMs.keySet().retainAll(heard);
        Map<Integer, NodeReport> latest = new HashMap<>(reports.nodes());
        if (!latest.keySet().retainAll(heard) && due.isEmpty()) {
            return;
        }
        due.forEach(latest::remove);
        try {
            latest.putAll(source.fetch(due).get());
        } catch (ExecutionException e) {
            throw new IllegalStateException("cannot fetch the reports of the nodes", e);
        }
        long fetchedMs = nowMs();
        due.forEach(id -> fetchedAtMs.put(id, fetchedMs));
        reports = ClusterReport.of(latest);
    }

    private static void log(Command command) {
        ChangeMembership change = command.getMembership();
        switch (change.getChangeCase()) {
            case NODE_DOWN ->
                LOG.warn("marking node {} as down: it has been silent for node.down.after.ms", change.getNodeDown());
            case NODE_UP -> LOG.info("node {} has returned, and takes replicas again", change.getNodeUp());
            case MAINTENANCE ->
                LOG.info(
                        "the maintenance of node {} has expired",
                        change.getMaintenance().getNodeId());
            default ->
                LOG.info(
                        "balancing the cluster: moving {} partitions",
                        change.getPlanMoves().getMovesCount());
        }
    }

    private long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong());
    }
}
