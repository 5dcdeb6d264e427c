package io.raftlog.broker.api;

import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.group.Assignments;
import io.raftlog.broker.group.GroupCoordinator;
import io.raftlog.broker.group.GroupCoordinator.GroupWithOffsets;
import io.raftlog.broker.group.GroupOffsets;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.broker.group.LeaderQueries;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.common.Futures;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.GroupInfo;
import io.raftlog.protocol.v1.GroupLag;
import io.raftlog.protocol.v1.GroupMember;
import io.raftlog.protocol.v1.PartitionLag;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the lags of the groups of one request, in records and in time, over all partitions of the topics that they
 * read. For a partition without a committed offset, lag is measured from the log start, because a group that starts
 * anywhere else commits its start position before it reads. If the lag of any partition is unknown, the total is unknown.
 *
 * <p>The groups share one confirmation of leadership, and the queries to the leaders. So records that are written during
 * the request may not count.
 *
 * <p>Thread-safe.
 */
final class GroupLagQuery {
    private static final long UNKNOWN = -1;

    private static final int MAX_PARTITIONS_IN_FLIGHT = 128;

    private final Function<String, CompletableFuture<GroupWithOffsets>> groups;
    private final MetadataAccess metadata;
    private final LeaderQueries leaders;
    private final CatchUpEstimator estimator;
    private final boolean manyGroups;
    private final long maxRows;
    private final AtomicLong rows = new AtomicLong();

    /**
     * @param manyGroups whether the request may cover more than one group
     * @param maxRows limits the partitions and members that the request visits, because a small request can cover many
     */
    GroupLagQuery(
            GroupCoordinator coordinator,
            MetadataAccess metadata,
            LeaderQueries leaders,
            CatchUpEstimator estimator,
            boolean manyGroups,
            long maxRows) {
        this.groups = coordinator.reader();
        this.metadata = metadata;
        this.leaders = new MemoizedLeaderQueries(leaders);
        this.estimator = estimator;
        this.manyGroups = manyGroups;
        this.maxRows = maxRows;
    }

    CompletableFuture<GroupLag> lag(String groupId) {
        Optional<Refusal> exceeded = countRows(0);
        if (exceeded.isPresent()) {
            return new RequestException(exceeded.get()).toFuture();
        }
        return groups.apply(groupId).thenCompose(read -> lag(read.group(), read.offsets()));
    }

    /** Counts visited partitions or members. Returns the refusal if the request has exceeded its limit. */
    private Optional<Refusal> countRows(long count) {
        return rows.addAndGet(count) <= maxRows
                ? Optional.empty()
                : Optional.of(new Refusal(
                        ErrorCode.LIMIT_EXCEEDED,
                        "the groups of this request read more than " + maxRows + " partitions",
                        "name fewer groups: raftlog group lag GROUP"));
    }

    private CompletableFuture<GroupLag> lag(GroupInfo group, GroupOffsets offsets) {
        MetadataImage image = metadata.image();
        Map<PartitionId, GroupMember> owners = new HashMap<>();
        for (GroupMember member : group.getMembersList()) {
            Assignments.partitions(member.getAssignedList())
                    .forEach(partition -> owners.putIfAbsent(partition, member));
        }
        Set<PartitionId> partitions = new HashSet<>(offsets.offsets().keySet());
        partitions.addAll(owners.keySet());
        offsets.initialPartitionCounts().keySet().stream()
                .flatMap(topicId -> image.topic(topicId).stream())
                .forEach(topic -> IntStream.range(0, topic.partitions().size())
                        .mapToObj(topic::partitionId)
                        .forEach(partitions::add));
        RequestException.throwIfPresent(countRows(Math.max(partitions.size(), group.getMembersCount())));
        List<Offset> sorted = partitions.stream()
                .flatMap(partition ->
                        image.topic(partition.topicId()).map(topic -> offsets.of(partition, topic.name())).stream())
                .sorted(Offset.BY_PARTITION)
                .toList();
        return Futures.inBatches(
                        sorted,
                        MAX_PARTITIONS_IN_FLIGHT,
                        committed -> partitionLag(committed, owners.get(committed.partition())))
                .thenApply(lags -> total(group, lags));
    }

    private CompletableFuture<PartitionLag> partitionLag(Offset committed, @Nullable GroupMember owner) {
        PartitionId partition = committed.partition();
        var lag = PartitionLag.newBuilder()
                .setTopic(committed.topic())
                .setPartition(Protos.partitionId(partition))
                .setCommittedOffset(committed.offset());
        if (owner != null) {
            lag.setMemberId(owner.getMemberId());
            owner.getProgressList().stream()
                    .filter(progress ->
                            Protos.partitionId(progress.getPartition()).equals(partition))
                    .findFirst()
                    .ifPresent(lag::setProgress);
        }
        return LogBounds.query(leaders, partition)
                .thenCompose(log -> {
                    long next = Math.max(log.start(), committed.offset());
                    lag.setLogStartOffset(log.start())
                            .setEndOffset(log.end())
                            .setRecords(Math.max(0, log.end() - next));
                    return addTimeLag(lag, partition, next, log.end());
                })
                .exceptionally(failure -> lag.setError(
                                Protos.error(RequestException.unwrap(failure).refusal()))
                        .setLogStartOffset(UNKNOWN)
                        .setEndOffset(UNKNOWN)
                        .setRecords(UNKNOWN)
                        .setBehindMs(UNKNOWN))
                .thenApply(PartitionLag.Builder::build);
    }

    /** Sets the time lag: the difference between the timestamps of the last record and the first unprocessed record. */
    private CompletableFuture<PartitionLag.Builder> addTimeLag(
            PartitionLag.Builder lag, PartitionId partition, long next, long end) {
        if (next >= end) {
            return CompletableFuture.completedFuture(lag.setBehindMs(0));
        }
        return leaders.recordAt(partition, next)
                .thenCombine(leaders.recordAt(partition, end - 1), (first, last) -> {
                    if (first.offset() >= end) {
                        // Only a transaction marker remains before the end offset. Consumers never process markers, so
                        // the lag is 0.
                        return lag.setRecords(0).setBehindMs(0);
                    }
                    boolean known = first.timestamp() >= 0 && last.timestamp() >= 0;
                    return lag.setBehindMs(known ? Math.max(0, last.timestamp() - first.timestamp()) : UNKNOWN);
                })
                .exceptionally(failure -> lag.setBehindMs(UNKNOWN));
    }

    private GroupLag total(GroupInfo group, List<PartitionLag> partitions) {
        GroupLag.Builder lag = totals(partitions)
                .setGroupId(group.getGroupId())
                .setState(group.getState())
                .setMembers(group.getMembersCount());
        // The estimator holds few groups. Thousands of idle ones would evict the samples of those that are running.
        boolean sampled = !manyGroups || group.getMembersCount() > 0;
        if (sampled && lag.getRecords() != UNKNOWN) {
            long processed =
                    partitions.stream().mapToLong(PartitionLag::getEndOffset).sum() - lag.getRecords();
            lag.setCaughtUpInMs(estimator.estimateMs(group.getGroupId(), processed, lag.getRecords()));
        }
        return lag.build();
    }

    /** Sums up the lag of partitions, without an estimate of when it is gone. */
    static GroupLag.Builder totals(List<PartitionLag> partitions) {
        LongSummaryStatistics records =
                partitions.stream().mapToLong(PartitionLag::getRecords).summaryStatistics();
        LongSummaryStatistics behindMs =
                partitions.stream().mapToLong(PartitionLag::getBehindMs).summaryStatistics();
        return GroupLag.newBuilder()
                .setRecords(records.getMin() >= 0 ? records.getSum() : UNKNOWN)
                .setBehindMs(behindMs.getMin() >= 0 ? Math.max(0, behindMs.getMax()) : UNKNOWN)
                .setCaughtUpInMs(UNKNOWN)
                .addAllPartitions(partitions);
    }

    /** Replaces the partitions of a lag with their totals by topic. */
    static GroupLag byTopic(GroupLag lag) {
        GroupLag.Builder summary = lag.toBuilder().clearPartitions();
        lag.getPartitionsList().stream()
                .collect(Collectors.groupingBy(PartitionLag::getTopic, TreeMap::new, Collectors.toList()))
                .forEach((topic, partitions) -> {
                    GroupLag.Builder totals = totals(partitions);
                    summary.addTopicsBuilder()
                            .setTopic(topic)
                            .setRecords(totals.getRecords())
                            .setBehindMs(totals.getBehindMs());
                });
        return summary.build();
    }
}
