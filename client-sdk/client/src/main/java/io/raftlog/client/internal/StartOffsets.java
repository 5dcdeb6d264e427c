package io.raftlog.client.internal;

import io.raftlog.client.StartFrom;
import io.raftlog.client.error.RefusedException;
import io.raftlog.client.internal.group.CoordinatorClient;
import io.raftlog.client.internal.group.CoordinatorClient.CommittedOffset;
import io.raftlog.client.internal.group.GroupSession;
import io.raftlog.client.internal.routing.CachedTopic;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.Failures;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Determines the start offsets of a group member's newly assigned partitions. The committed offset is used if there is
 * one. Otherwise the partition starts as {@link StartFrom} specifies, with one exception: a partition that was added
 * after the group began to read the topic starts at its first record.
 *
 * <p>Thread-safe.
 */
final class StartOffsets {
    private static final CommittedOffset NOTHING = new CommittedOffset(Optional.empty(), false);

    private final ClusterRouter router;
    private final PartitionOffsets offsets;
    private final CoordinatorClient coordinator;
    private final GroupSession membership;
    private final StartFrom start;
    private final Executor executor;

    StartOffsets(
            ClusterRouter router,
            CoordinatorClient coordinator,
            GroupSession membership,
            StartFrom start,
            Executor executor) {
        this.router = router;
        this.offsets = new PartitionOffsets(router);
        this.coordinator = coordinator;
        this.membership = membership;
        this.start = start;
        this.executor = executor;
    }

    /**
     * The start offset of a partition.
     *
     * @param found whether the offset was looked up by timestamp or is the log's end offset. Such an offset must be
     *     committed, because a later lookup could give another result
     */
    record Start(OwnedPartition partition, long offset, boolean found) {}

    CompletableFuture<List<Start>> of(Set<PartitionId> partitions) {
        return CompletableFuture.supplyAsync(() -> find(partitions), executor);
    }

    private List<Start> find(Set<PartitionId> partitions) {
        Map<PartitionId, CommittedOffset> committed =
                Failures.await(coordinator.committed(membership.identity(), partitions));
        Map<TopicPartition, OwnedPartition> unknown = new HashMap<>();
        List<Start> starts = new ArrayList<>();
        for (PartitionId each : partitions) {
            TopicPartition name = new TopicPartition(membership.topicOf(each), each.partition());
            CommittedOffset offset = committed.getOrDefault(each, NOTHING);
            long next = offset.offset().orElse(0L);
            OwnedPartition partition = new OwnedPartition(each, name, topic(name, each), next);
            if (offset.offset().isPresent() || offset.addedSince()) {
                starts.add(new Start(partition, next, false));
            } else {
                unknown.put(name, partition);
            }
        }
        boolean found = !(start instanceof StartFrom.Beginning);
        offsets.startOf(start, unknown.keySet()).forEach((name, offset) -> {
            OwnedPartition partition = unknown.get(name);
            if (partition != null) {
                starts.add(new Start(partition, offset, found));
            }
        });
        return starts;
    }

    /**
     * Returns the metadata of the partition's topic. The cache is bypassed if its entry describes a deleted topic with
     * the same name, or if the entry does not have the partition.
     */
    private CachedTopic topic(TopicPartition name, PartitionId id) {
        CachedTopic known = Failures.await(router.metadata().topic(name.topic()));
        if (!has(known, id)) {
            known = Failures.await(router.metadata().lookUp(name.topic()));
        }
        if (!has(known, id)) {
            throw new RefusedException(Refusal.of(
                    ErrorCode.UNKNOWN_PARTITION,
                    "the group assigns " + id + " as " + name + ", but the topic of that name has no such partition"));
        }
        return known;
    }

    private static boolean has(CachedTopic topic, PartitionId partition) {
        return topic.id().equals(partition.topicId()) && partition.partition() < topic.partitionCount();
    }
}
