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
import io.raftlog.protocol.v1.QueueCounts;
import io.raftlog.protocol.v1.QueueStatus;
import io.raftlog.protocol.v1.TopicLag;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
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
    static final long UNKNOWN = -1;

    private static final int MAX_PARTITIONS_IN_FLIGHT = 128;

    private final Function<String, CompletableFuture<GroupWithOffsets>> groups;
    private final GroupCoordinator coordinator;
    private final MetadataAccess metadata;
    private final InstantSource clock;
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
            InstantSource clock,
            boolean manyGroups,
            long maxRows) {
        this.groups = coordinator.reader();
        this.coordinator = coordinator;
        this.metadata = metadata;
        this.clock = clock;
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
        return groups.apply(groupId)
                .thenCompose(
                        read -> read.group().getQueue() ? queueLag(read.group()) : lag(read.group(), read.offsets()));
    }

    private CompletableFuture<GroupLag> queueLag(GroupInfo group) {
        return coordinator.queue(group.getGroupId()).thenCompose(statuses -> {
            RequestException.throwIfPresent(countRows(Math.max(statuses.size(), group.getMembersCount())));
            MetadataImage image = metadata.image();
            List<Offset> sorted = statuses.keySet().stream()
                    .flatMap(id -> image.topic(id.topicId()).map(topic -> Offset.none(id, topic.name())).stream())
                    .sorted(Offset.BY_PARTITION)
                    .toList();
            return Futures.inBatches(
                            sorted,
                            MAX_PARTITIONS_IN_FLIGHT,
                            each -> queueLag(each, Objects.requireNonNull(statuses.get(each.partition()))))
                    .thenApply(lags -> {
                        GroupLag total = total(group, lags);
                        return total.toBuilder().setQueue(total.getQueue()).build();
                    });
        });
    }

    /** The time lag of a queue is the age of its oldest record, because one record may be stuck while the end stands still. */
    private CompletableFuture<PartitionLag> queueLag(Offset partition, QueueStatus status) {
        QueueCounts counts = status.getCounts();
        var lag = PartitionLag.newBuilder()
                .setTopic(partition.topic())
                .setPartition(Protos.partitionId(partition.partition()))
                .setQueue(counts);
        if (status.hasError()) {
            return CompletableFuture.completedFuture(
                    unknown(lag.setCommittedOffset(UNKNOWN), status.getError()).build());
        }
        lag.setCommittedOffset(status.getStartOffset())
                .setLogStartOffset(status.getLogStartOffset())
                .setEndOffset(status.getEndOffset())
                .setRecords(counts.getWaiting() + counts.getInFlight() + counts.getDelayed());
        return lag.getRecords() == 0
                ? CompletableFuture.completedFuture(lag.build())
                : leaders.recordAt(partition.partition(), status.getStartOffset())
                        .handle((oldest, failure) -> lag.setBehindMs(
                                        oldest == null || oldest.timestamp() < 0
                                                ? UNKNOWN
                                                : Math.max(0, clock.millis() - oldest.timestamp()))
                                .build());
    }

    private static PartitionLag.Builder unknown(PartitionLag.Builder lag, io.raftlog.protocol.v1.Error error) {
        return lag.setError(error)
                .setLogStartOffset(UNKNOWN)
                .setEndOffset(UNKNOWN)
                .setRecords(UNKNOWN)
                .setBehindMs(UNKNOWN);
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
                .exceptionally(failure -> unknown(
                        lag, Protos.error(RequestException.unwrap(failure).refusal())))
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
                    return lag.setOldestTimestampMs(first.timestamp())
                            .setBehindMs(known ? Math.max(0, last.timestamp() - first.timestamp()) : UNKNOWN);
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
        GroupLag.Builder lag = GroupLag.newBuilder();
        partitions.stream()
                .filter(PartitionLag::hasQueue)
                .map(PartitionLag::getQueue)
                .reduce(GroupLagQuery::sum)
                .ifPresent(lag::setQueue);
        return lag.setRecords(records.getMin() >= 0 ? records.getSum() : UNKNOWN)
                .setBehindMs(behindMs.getMin() >= 0 ? Math.max(0, behindMs.getMax()) : UNKNOWN)
                .setCaughtUpInMs(UNKNOWN)
                .addAllPartitions(partitions);
    }

    private static QueueCounts sum(QueueCounts one, QueueCounts other) {
        return QueueCounts.newBuilder()
                .setWaiting(one.getWaiting() + other.getWaiting())
                .setInFlight(one.getInFlight() + other.getInFlight())
                .setDelayed(one.getDelayed() + other.getDelayed())
                .setDead(one.getDead() + other.getDead())
                .setUnlisted(one.getUnlisted() + other.getUnlisted())
                .setDeleted(one.getDeleted() + other.getDeleted())
                .setLimitValue(Math.max(one.getLimitValue(), other.getLimitValue()))
                .setRetentionPercent(Math.max(one.getRetentionPercent(), other.getRetentionPercent()))
                .build();
    }

    /** The partition with the oldest unprocessed record; empty if none has lag, or if one that has may be older. */
    private static Optional<PartitionLag> oldest(List<PartitionLag> partitions) {
        List<PartitionLag> lagging =
                partitions.stream().filter(each -> each.getRecords() != 0).toList();
        return lagging.stream().allMatch(PartitionLag::hasOldestTimestampMs)
                ? lagging.stream().min(Comparator.comparingLong(PartitionLag::getOldestTimestampMs))
                : Optional.empty();
    }

    /** Replaces the partitions of a lag with their totals by topic. */
    static GroupLag byTopic(GroupLag lag) {
        GroupLag.Builder summary = lag.toBuilder().clearPartitions();
        lag.getPartitionsList().stream()
                .collect(Collectors.groupingBy(PartitionLag::getTopic, TreeMap::new, Collectors.toList()))
                .forEach((topic, partitions) -> {
                    GroupLag.Builder totals = totals(partitions);
                    TopicLag.Builder added = summary.addTopicsBuilder()
                            .setTopic(topic)
                            .setRecords(totals.getRecords())
                            .setBehindMs(totals.getBehindMs());
                    if (totals.hasQueue()) {
                        added.setQueue(totals.getQueue());
                    }
                    oldest(partitions).ifPresent(partition -> added.setOldestOffset(partition.getCommittedOffset()));
                });
        return summary.build();
    }
}
