package io.raftlog.broker.cluster.leadership;

import io.raftlog.metadata.LeaderPreference;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.model.PartitionId;
import io.raftlog.raft.RaftGroupStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers leadership of the partitions that this node leads to their preferred leaders, once the preferred leader is
 * alive and caught up. This rebalances leadership after topic creation and node restarts.
 *
 * <p>Confined to one thread.
 */
public final class LeaderBalancer {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderBalancer.class);
    /** The group accepts no writes during a transfer, so the timeout is short. */
    private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(1);

    /** Transfers that end within this time leave enough of the timeout to run twice as many. */
    private static final Duration QUICK_TRANSFER = TRANSFER_TIMEOUT.dividedBy(5);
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

    /** How long librdkafka stays with a follower unless it sees another leader. */
    private static final Duration FOLLOWER_STICKINESS = Duration.ofMinutes(5);

    /** The longest time for which a transfer is postponed. Kafka itself balances leaders at this interval. */
    private static final Duration MAX_POSTPONEMENT = Duration.ofMinutes(5);

    private final int nodeId;
    private final Supplier<MetadataImage> images;
    private final Supplier<Map<PartitionId, Integer>> led;
    private final RaftGroups groups;
    private final Duration contactTimeout;
    private final IntPredicate mayLead;
    private final IntPredicate suspected;
    private final Predicate<PartitionId> shouldPostpone;

    private final LongSupplier nanoTime;

    /**
     * The number of consecutive passes in which each partition's preferred leader was eligible to take over. A backoff
     * is stored as a negative count, which takes more passes to reach the threshold.
     */
    private final Map<UUID, Integer> eligiblePasses = new HashMap<>();
    /** For each partition, the number of balancer passes since its leadership was transferred. */
    private final Map<UUID, Integer> passesSinceTransfer = new HashMap<>();

    /**
     * When this node got a partition from a healthy leader while a follower in a rack was suspected. That handover
     * frees the follower's consumers, but only if it lasts until they have timed out and asked for metadata.
     */
    private final Map<PartitionId, Long> handedOverNanos = new HashMap<>();

    /** When the transfer of a misplaced partition was first postponed. */
    private final Map<UUID, Long> waitingSinceNanos = new HashMap<>();

    /** The partitions that this node leads although it is not their preferred leader. */
    private List<PartitionId> misplaced = List.of();

    // The inputs from which misplaced was computed.
    private Map<PartitionId, Integer> seenEpochs = Map.of();
    private long seenVersion = -1;

    private record Transfer(PartitionId partition, int target) {}

    /**
     * @param led the partitions that this node leads, with their leader epochs
     * @param contactTimeout a follower counts as alive if it responded within this time
     * @param mayLead tests whether a node is eligible for leadership
     * @param shouldPostpone tests whether a transfer of a partition would do harm now. It is postponed for at most five minutes
     */
    public LeaderBalancer(
            int nodeId,
            Supplier<MetadataImage> images,
            Supplier<Map<PartitionId, Integer>> led,
            RaftGroups groups,
            Duration contactTimeout,
            IntPredicate mayLead,
            IntPredicate suspected,
            Predicate<PartitionId> shouldPostpone,
            LongSupplier nanoTime) {
        this.nodeId = nodeId;
        this.images = images;
        this.led = led;
        this.groups = groups;
        this.contactTimeout = contactTimeout;
        this.mayLead = mayLead;
        this.suspected = suspected;
        this.shouldPostpone = shouldPostpone;
        this.nanoTime = nanoTime;
    }

    /**
     * Runs one pass, which stops after a failed transfer. A partition accepts no writes during its transfer. So the
     * pass begins with one transfer, and runs more at a time only while they end quickly.
     */
    public void run() throws InterruptedException {
        MetadataImage image = images.get();
        findMisplaced(image);
        handedOverNanos
                .entrySet()
                .removeIf(held -> !hasSuspectInRack(held.getKey(), image)
                        || nanoTime.getAsLong() - held.getValue() >= FOLLOWER_STICKINESS.toNanos());
        passesSinceTransfer.replaceAll((group, passes) -> passes + 1);
        passesSinceTransfer.values().removeIf(passes -> passes > RETURN_WINDOW_PASSES);
        List<Transfer> batch = new ArrayList<>();
        int batchSize = 1;
        for (PartitionId id : misplaced) {
            int preferred =
                    preference(id, image).bestLeader(id.partition(), node -> node == nodeId || mayLead.test(node));
            if (handedOverNanos.containsKey(id) || isMoving(id, preferred) || !mayTakeOver(id, preferred)) {
                eligiblePasses.remove(id.asUuid());
            } else if (passesSinceTransfer.remove(id.asUuid()) != null) {
                eligiblePasses.put(id.asUuid(), -RETURN_BACKOFF_PASSES);
            } else if (eligiblePasses.merge(id.asUuid(), 1, Integer::sum) >= STABLE_PASSES && !isPostponed(id)) {
                batch.add(new Transfer(id, preferred));
            }
            if (batch.size() == batchSize) {
                long startNanos = nanoTime.getAsLong();
                if (!transfer(batch, image)) {
                    return;
                }
                batch.clear();
                batchSize = nanoTime.getAsLong() - startNanos < QUICK_TRANSFER.toNanos()
                        ? Math.min(2 * batchSize, LeadershipHandover.MAX_CONCURRENT_TRANSFERS)
                        : Math.max(1, batchSize / 2);
            }
        }
        transfer(batch, image);
    }

    private boolean isPostponed(PartitionId id) {
        long now = nanoTime.getAsLong();
        return shouldPostpone.test(id)
                && now - waitingSinceNanos.computeIfAbsent(id.asUuid(), first -> now) < MAX_POSTPONEMENT.toNanos();
    }

    private void findMisplaced(MetadataImage image) {
        Map<PartitionId, Integer> epochs = led.get();
        if (image.version() == seenVersion && epochs.equals(seenEpochs)) {
            return;
        }
        seenVersion = image.version();
        misplaced = epochs.keySet().stream()
                .filter(id -> image.contains(id) && preference(id, image).preferredLeader(id.partition()) != nodeId)
                .sorted()
                .toList();
        misplaced.stream()
                .filter(id -> !seenEpochs.containsKey(id) && hasSuspectInRack(id, image))
                .filter(id -> isHealthy(groups.formerLeader(id.asUuid())))
                .forEach(id -> handedOverNanos.put(id, nanoTime.getAsLong()));
        seenEpochs = epochs;
        Set<UUID> groupIds = misplaced.stream().map(PartitionId::asUuid).collect(Collectors.toSet());
        eligiblePasses.keySet().retainAll(groupIds);
        waitingSinceNanos.keySet().retainAll(groupIds);
    }

    private boolean isHealthy(int node) {
        return node != 0 && node != nodeId && mayLead.test(node);
    }

    private boolean hasSuspectInRack(PartitionId id, MetadataImage image) {
        return image.replicas(id).stream()
                .anyMatch(node -> suspected.test(node) && !image.rackOf(node).isEmpty());
    }

    private static LeaderPreference preference(PartitionId id, MetadataImage image) {
        return new LeaderPreference(image, image.topic(id.topicId()).orElseThrow());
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
        if (preferred == nodeId || !mayLead.test(preferred) || groups.isDamagedOn(id.asUuid(), preferred)) {
            // Check this before reading the group's status, which costs a hundred times as much.
            return false;
        }
        RaftGroupStatus status = groups.status(id.asUuid()).orElse(null);
        if (status == null || !status.leaderReady()) {
            return false;
        }
        return TransferTargets.caughtUp(status, contactTimeout).anyMatch(follower -> follower.nodeId() == preferred);
    }

    /** Runs the transfers concurrently, and returns whether all have succeeded. */
    private boolean transfer(List<Transfer> batch, MetadataImage image) throws InterruptedException {
        List<CompletableFuture<Boolean>> results = batch.stream()
                .map(transfer ->
                        groups.transferLeadership(transfer.partition().asUuid(), transfer.target(), TRANSFER_TIMEOUT))
                .toList();
        boolean all = true;
        for (int i = 0; i < batch.size(); i++) {
            PartitionId id = batch.get(i).partition();
            if (await(results.get(i), batch.get(i).target(), image.nameOf(id))) {
                eligiblePasses.remove(id.asUuid());
                passesSinceTransfer.put(id.asUuid(), 0);
            } else {
                eligiblePasses.put(id.asUuid(), -FAILURE_BACKOFF_PASSES);
                all = false;
            }
        }
        return all;
    }

    private static boolean await(CompletableFuture<Boolean> transfer, int preferred, String name)
            throws InterruptedException {
        String reason = "the transfer was refused";
        try {
            if (transfer.get(2 * TRANSFER_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                LOG.info("transferred leadership of {} to node {}, its preferred leader", name, preferred);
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
