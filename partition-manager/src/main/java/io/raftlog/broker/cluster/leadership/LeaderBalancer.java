package io.raftlog.broker.cluster.leadership;

import io.raftlog.metadata.LeaderPreference;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.raft.RaftGroupStatus;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers leadership of the partitions that this node leads to their preferred leaders, one partition at a time, once
 * the preferred leader is alive and caught up. This rebalances leadership after topic creation and node restarts.
 *
 * <p>Confined to one thread.
 */
public final class LeaderBalancer {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderBalancer.class);
    /** The group accepts no writes during a transfer, so the timeout is short. */
    private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(1);
    /**
     * The preferred leader must be eligible for this many balancing passes in a row. Otherwise a stopping node could
     * get back the leadership that it has just handed over.
     */
    private static final int STABLE_PASSES = 3;

    private static final int FAILURE_BACKOFF_PASSES = 10;
    /**
     * If a transferred leadership returns to this node within this many passes, the preferred leader is probably
     * shutting down. The next transfer is then delayed.
     */
    private static final int RETURN_WINDOW_PASSES = 30;

    private static final int RETURN_BACKOFF_PASSES = 60;

    private final int nodeId;
    private final Supplier<MetadataImage> images;
    private final RaftGroups groups;
    private final Duration contactTimeout;
    private final IntPredicate mayLead;
    private final Function<PartitionId, CompletableFuture<?>> appendNoOp;
    /**
     * The no-op entry that was proposed in each partition to learn its followers' positions. A completed one is removed
     * when the next pass begins, so a partition has at most one in flight.
     */
    private final Map<PartitionId, CompletableFuture<?>> noOps = new HashMap<>();
    /**
     * The number of consecutive passes in which each partition's preferred leader was eligible to take over. A backoff
     * is stored as a negative count, which takes more passes to reach the threshold.
     */
    private final Map<UUID, Integer> eligiblePasses = new HashMap<>();
    /** For each partition, the number of balancer passes since its leadership was transferred. */
    private final Map<UUID, Integer> passesSinceTransfer = new HashMap<>();
    /** The high watermark of each partition at the last pass. */
    private final Map<UUID, Long> committed = new HashMap<>();

    /**
     * @param contactTimeout a follower counts as alive if it responded within this time
     * @param mayLead tests whether a node is eligible for leadership
     * @param appendNoOp appends a no-op entry to a partition's Raft log
     */
    public LeaderBalancer(
            int nodeId,
            Supplier<MetadataImage> images,
            RaftGroups groups,
            Duration contactTimeout,
            IntPredicate mayLead,
            Function<PartitionId, CompletableFuture<?>> appendNoOp) {
        this.nodeId = nodeId;
        this.images = images;
        this.groups = groups;
        this.contactTimeout = contactTimeout;
        this.mayLead = mayLead;
        this.appendNoOp = appendNoOp;
    }

    /** Runs one pass over all partitions. The pass stops at the first failed transfer. */
    public void run() throws InterruptedException {
        Set<UUID> open = groups.open();
        eligiblePasses.keySet().retainAll(open);
        committed.keySet().retainAll(open);
        noOps.values().removeIf(CompletableFuture::isDone);
        passesSinceTransfer.replaceAll((group, passes) -> passes + 1);
        passesSinceTransfer.values().removeIf(passes -> passes > RETURN_WINDOW_PASSES);
        MetadataImage image = images.get();
        for (RegisteredTopic topic : image.topics().values()) {
            var preference = new LeaderPreference(image, topic);
            for (int partition = 0; partition < topic.partitions().size(); partition++) {
                int preferred = preference.bestLeader(partition, node -> node == nodeId || mayLead.test(node));
                PartitionId id = topic.partitionId(partition);
                if (isMoving(id, preferred) || !mayTakeOver(id, preferred)) {
                    eligiblePasses.remove(id.asUuid());
                } else if (passesSinceTransfer.remove(id.asUuid()) != null) {
                    eligiblePasses.put(id.asUuid(), -RETURN_BACKOFF_PASSES);
                } else if (eligiblePasses.merge(id.asUuid(), 1, Integer::sum) >= STABLE_PASSES) {
                    eligiblePasses.remove(id.asUuid());
                    if (!transfer(id.asUuid(), preferred, topic.name() + "/" + partition)) {
                        eligiblePasses.put(id.asUuid(), -FAILURE_BACKOFF_PASSES);
                        return;
                    }
                }
            }
        }
    }

    /**
     * Returns whether the preferred replica is being reassigned. Such a replica must not become leader: it is either
     * being removed, or being added and possibly not a voter yet.
     */
    private boolean isMoving(PartitionId id, int preferred) {
        return images.get()
                .membership()
                .reassignment(id)
                .filter(reassignment -> reassignment.involves(preferred))
                .isPresent();
    }

    /** Returns whether this node leads the partition and the preferred leader is ready to take over. */
    private boolean mayTakeOver(PartitionId id, int preferred) {
        if (preferred == nodeId || !mayLead.test(preferred)) {
            // Check this before reading the group's status, which costs a hundred times as much.
            return false;
        }
        RaftGroupStatus status = groups.status(id.asUuid()).orElse(null);
        if (status == null || !status.leaderReady()) {
            return false;
        }
        Long committedBefore = committed.put(id.asUuid(), status.commitIndex());
        boolean idle = committedBefore != null && committedBefore == status.commitIndex();
        boolean behind = status.followers().stream()
                .anyMatch(follower -> follower.nodeId() == preferred && follower.entriesBehind() > 0);
        if (idle && behind) {
            // A Ratis leader learns a follower's position only from responses to entries, not to heartbeats. Without
            // this no-op entry, a follower that came back to an idle group would seem to lag forever.
            noOps.computeIfAbsent(id, appendNoOp);
            return false;
        }
        return TransferTargets.caughtUp(status, contactTimeout).anyMatch(follower -> follower.nodeId() == preferred);
    }

    private boolean transfer(UUID group, int preferred, String name) throws InterruptedException {
        String reason = "the transfer was refused";
        try {
            if (groups.transferLeadership(group, preferred, TRANSFER_TIMEOUT)
                    .get(2 * TRANSFER_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                LOG.info("transferred leadership of {} to node {}, its preferred leader", name, preferred);
                passesSinceTransfer.put(group, 0);
                return true;
            }
        } catch (ExecutionException e) {
            reason = String.valueOf(e.getCause());
        } catch (TimeoutException e) {
            reason = "the transfer timed out";
        }
        LOG.info("cannot transfer leadership of {} to node {}: {}", name, preferred, reason);
        return false;
    }
}
