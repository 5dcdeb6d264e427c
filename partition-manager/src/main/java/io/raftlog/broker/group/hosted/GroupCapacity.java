package io.raftlog.broker.group.hosted;

import io.raftlog.broker.config.GroupLimits;
import io.raftlog.broker.config.GroupSettings;
import io.raftlog.broker.group.hosted.GroupIndex.MemberKey;
import io.raftlog.broker.group.hosted.GroupShares.Amounts;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.access.UserShare;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import io.raftlog.raft.RaftGroupHandle;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enforces the limits on the number of groups and offsets. When a limit is reached, the least recently used groups are
 * evicted, but only if Kafka would already have expired them: they have no members and have been unused for the offset
 * retention period. See {@code docs/design/coordinators.md}.
 *
 * <p>An operation is admitted as soon as enough groups can be evicted. The eviction runs afterwards as a separate
 * operation, so that its records do not count against the batch size limit of the admitted operation.
 *
 * <p>The heap usage of groups is limited as well. At that limit no group or member is added. Existing groups may exceed
 * the limit by a quarter, so that they can still rebalance.
 *
 * <p>A group that has an owner must also fit into that user's share of each limit; see {@link GroupShares}.
 *
 * <p>Confined to the coordinator's thread.
 */
final class GroupCapacity {
    private static final Logger LOG = LoggerFactory.getLogger(GroupCapacity.class);
    private static final long WARNING_INTERVAL_MS = Duration.ofMinutes(1).toMillis();
    /** An eviction frees an additional 1% of the limit, so that the scan over all groups runs less often. */
    private static final int HEADROOM_DIVISOR = 100;

    /** The interval at which classic members are counted, and idle groups evicted, while memory is scarce. */
    private static final long RECOUNT_INTERVAL_MS = 1_000;

    /**
     * Up to this size, a JoinGroup or SyncGroup request of an existing classic member is always admitted, because it at
     * most doubles the member's heap usage.
     */
    private static final long SMALL_REQUEST_BYTES = 2L * LibraryGroups.MEMBER_BYTES;

    /**
     * The limit on the metadata of one protocol in a join. Larger metadata could never be stored, and the Kafka library
     * has no limit of its own when parsing it.
     */
    private static final int MAX_PROTOCOL_BYTES = 1 << 20;

    /** The size limit of an atomic write, which must fit into one Raft entry. */
    static final int MAX_WRITE_BYTES = RaftGroupHandle.MAX_COMMAND_BYTES;

    /**
     * The maximum number of (task, source topic) pairs in a streams group; see {@link LibraryGroups#taskInputs}. Each
     * task has a source topic, so this also limits the number of tasks, and keeps the group's assignment small enough
     * to store.
     */
    private static final int MAX_TASK_INPUTS = 100_000;

    /**
     * After a search that finds no evictable group, the next search is delayed by one millisecond for every this many
     * groups.
     */
    private static final int GROUPS_PER_BACKOFF_MS = 50;

    private final GroupCoordinatorShard library;
    private final LibraryGroups libraryGroups;
    private final GroupIndex index;
    private final GroupSettings settings;
    private final GroupLimits limits;
    private final GroupTimer timer;
    private final Time time;
    private final Supplier<Set<String>> inTransactions;
    private final GroupOwners owners;
    private final GroupShares shares;

    private long nextSearchMs = Long.MIN_VALUE;

    /** The estimated heap bytes of classic groups and their members, as of the last {@link #countClassicMembers}. */
    private long countedBytes;

    /**
     * The heap bytes that new groups and classic members may have added since the last {@link #countClassicMembers}.
     */
    private long uncountedBytes;

    private long nextCountMs = Long.MIN_VALUE;
    private long nextWarningMs = Long.MIN_VALUE;

    /**
     * @param timer schedules evictions, and must also delete the {@link GroupNote}s of each evicted group
     * @param inTransactions the groups that have offsets in open transactions
     */
    GroupCapacity(
            GroupCoordinatorShard library,
            GroupIndex index,
            GroupSettings settings,
            GroupTimer timer,
            Time time,
            Supplier<Set<String>> inTransactions) {
        this.library = library;
        this.libraryGroups = new LibraryGroups(library);
        this.index = index;
        this.settings = settings;
        this.limits = settings.limits();
        this.timer = timer;
        this.time = time;
        this.inTransactions = inTransactions;
        this.owners = new GroupOwners(index, libraryGroups, timer);
        this.shares = new GroupShares(
                index,
                libraryGroups,
                owners,
                timer,
                time,
                () -> new Amounts(
                        libraryGroups.count(),
                        index.offsetCount() + index.pendingNewOffsets().size(),
                        usedBytes()),
                () -> evictable(list()));
    }

    GroupOwners owners() {
        return owners;
    }

    /** Charges the current operation to a user: its timeouts, and its group if that has no owner. */
    void claim(String groupId, String user) {
        owners.claim(groupId, user);
        timer.chargeTo(user);
    }

    /**
     * Throws {@link RequestException} if creating the group would exceed the group limit. Must be called before any
     * operation that may create the group.
     */
    void requireRoomForGroup(String groupId) {
        if (index.exists(groupId) || libraryGroups.exists(groupId)) {
            return;
        }
        requireBytes(groupId, 1, limits.bytes());
        if (shares.room(groupId, Amounts::groups, limits.groups(), 1) == 0) {
            throw new RequestException(shareExceeded(groupId, "group.max.groups"));
        }
        int excess = libraryGroups.count() + 1 - limits.groups();
        if (excess > 0) {
            if (evictableForRequest().size() < excess) {
                throw refuse(CoordinatorRefusals.tooManyGroups(groupId, limits));
            }
            scheduleEviction();
        }
        uncountedBytes += LibraryGroups.bytesOfGroup(groupId);
    }

    /**
     * Searches for evictable groups. A search visits every group, so after a search that found none, this method
     * returns an empty list for a while without searching.
     */
    private List<String> evictableForRequest() {
        if (time.hiResClockMs() < nextSearchMs) {
            return List.of();
        }
        List<String> evictable = evictable(list());
        if (evictable.isEmpty()) {
            nextSearchMs = time.hiResClockMs() + libraryGroups.count() / GROUPS_PER_BACKOFF_MS;
        }
        return evictable;
    }

    /** Throws {@link RequestException} unless there is room for a member of a consumer group or a streams group. */
    void requireRoomForMember(MemberKey member) {
        if (!index.members(member.groupId()).containsKey(member.memberId())) {
            requireBytes(member.groupId(), 1, limits.bytes());
        }
    }

    /** Throws {@link RequestException} unless there is room for a classic member to join or rejoin. */
    void requireRoomForJoin(String clientId, JoinGroupRequestData request) {
        if (request.protocols().stream().anyMatch(protocol -> protocol.metadata().length > MAX_PROTOCOL_BYTES)) {
            throw refuse(new Refusal(
                    ErrorCode.LIMIT_EXCEEDED,
                    "a member of group \"" + Names.printable(request.groupId()) + "\" has more than "
                            + MAX_PROTOCOL_BYTES + " bytes of metadata",
                    "subscribe to fewer topics"));
        }
        countClassicMembers();
        long bytes = libraryGroups.bytesOfJoin(clientId, request);
        if (request.memberId().isEmpty()) {
            requireBytes(request.groupId(), bytes, limits.bytes());
        } else {
            requireRoomToGrow(request.groupId(), bytes);
        }
        uncountedBytes += bytes;
    }

    /**
     * Throws {@link RequestException} unless the groups' hard heap limit leaves room for existing groups to grow by
     * {@code bytes}. Small requests always pass.
     */
    void requireRoomToGrow(String groupId, long bytes) {
        if (bytes > SMALL_REQUEST_BYTES) {
            requireBytes(groupId, bytes, limits.hardLimitBytes());
        }
    }

    /** Throws {@link RequestException} unless there is room for offsets in an open transaction. */
    void requireRoomForPendingOffsets(String groupId) {
        requireBytes(groupId, 1, limits.hardLimitBytes());
    }

    /**
     * Throws {@link RequestException} unless there is room for the records of an operation. A result that the Kafka
     * library has already applied in memory always passes, because it is too late to refuse it. The operations that
     * return such results are checked before they run instead.
     */
    void requireRoomFor(CoordinatorResult<?, CoordinatorRecord> result) {
        if (!result.replayRecords() || result.records().isEmpty()) {
            return;
        }
        if (result.isAtomic()) {
            requireWritable(result.records());
        }
        long growth = index.costs().growth(result.records());
        if (growth > 0) {
            // The records that grow belong to one group, unless all are notes. Notes alone are not limited by a share.
            result.records().stream()
                    .filter(record -> !GroupNote.is(record))
                    .findFirst()
                    .ifPresentOrElse(
                            record -> requireBytes(RecordCosts.groupOf(record.key()), growth, limits.hardLimitBytes()),
                            () -> requireBytes(growth, limits.hardLimitBytes()));
        }
    }

    /**
     * Refuses records that exceed the size limit of one write. Kafka's coordinator runtime would refuse the records
     * only after serializing them all. Serializing could take gigabytes even for a small request, because the records
     * repeat the ids of groups and subtopologies.
     */
    private static void requireWritable(List<CoordinatorRecord> records) {
        long bytes = 0;
        for (CoordinatorRecord record : records) {
            bytes += RecordCosts.serializedBytes(record);
            if (bytes > MAX_WRITE_BYTES) {
                throw new RecordTooLargeException(
                        "the change has more than " + MAX_WRITE_BYTES + " bytes; change fewer partitions at a time");
            }
        }
    }

    /**
     * Throws {@link RequestException} if a streams group would have too many tasks. A heartbeat that leaves the group
     * is never refused.
     */
    void requireRoomForTasks(StreamsGroupHeartbeatRequestData request, MetadataImage image) {
        long inputs = request.memberEpoch() < 0 ? 0 : libraryGroups.taskInputs(request, image);
        if (inputs > MAX_TASK_INPUTS) {
            throw refuse(new Refusal(
                    ErrorCode.LIMIT_EXCEEDED,
                    "the topology of group \"" + Names.printable(request.groupId()) + "\" has " + inputs
                            + " inputs (tasks times their source topics), more than " + MAX_TASK_INPUTS,
                    "split the application"));
        }
    }

    private void requireBytes(String groupId, long bytes, long limit) {
        requireBytes(bytes, limit);
        if (UserShare.room(limit, usedBytes(), usedBytes()) < bytes) {
            countClassicMembers();
        }
        if (shares.room(groupId, Amounts::bytes, limit, bytes) < bytes) {
            throw new RequestException(shareExceeded(groupId, "group.max.bytes"));
        }
    }

    private void requireBytes(long bytes, long limit) {
        if (usedBytes() + bytes > limit || isScarce()) {
            countClassicMembers();
            timer.scheduleIfAbsent("evict-for-memory", RECOUNT_INTERVAL_MS, TimeUnit.MILLISECONDS, true, this::evict);
        }
        if (usedBytes() + bytes > limit) {
            throw refuse(CoordinatorRefusals.tooManyBytes(limits));
        }
    }

    /**
     * Recounts the heap of classic groups if the last count is old or {@link #uncountedBytes} has grown large. Counting
     * visits every group.
     */
    private void countClassicMembers() {
        if (time.hiResClockMs() >= nextCountMs || uncountedBytes > limits.bytes() / HEADROOM_DIVISOR) {
            nextCountMs = time.hiResClockMs() + RECOUNT_INTERVAL_MS;
            countedBytes = libraryGroups.bytesOfClassicGroups(index::exists);
            uncountedBytes = 0;
        }
    }

    private long usedBytes() {
        return (long) GroupLimits.GROUP_BYTES * libraryGroups.count()
                + index.costs().bytes()
                + timer.bytes()
                + countedBytes
                + uncountedBytes;
    }

    HostedGroups.Usage usage() {
        countClassicMembers();
        return new HostedGroups.Usage(usedBytes(), (long) GroupLimits.OFFSET_BYTES * index.offsetCount());
    }

    /**
     * Whether groups use more than 90% of their heap limit. Eviction starts there, so that idle groups are evicted
     * before any request is refused.
     */
    private boolean isScarce() {
        return usedBytes() > limits.bytes() / 10 * 9;
    }

    /** Throws {@link RequestException} unless there is room for this many new offsets. */
    void requireRoomForOffsets(String groupId, long wanted) {
        if (roomForOffsets(groupId, wanted) < wanted) {
            throw refuse(tooManyOffsets(groupId, wanted));
        }
    }

    /** The reason why {@link #roomForOffsets} is less than {@code wanted}. */
    Refusal tooManyOffsets(String groupId, long wanted) {
        return shares.room(groupId, Amounts::offsets, limits.offsets(), wanted) < wanted
                ? shareExceeded(groupId, "group.max.offsets")
                : CoordinatorRefusals.tooManyOffsets(groupId, limits);
    }

    private Refusal shareExceeded(String groupId, String key) {
        Refusal refusal = CoordinatorRefusals.shareExceeded(groupId, key);
        warn(refusal.message() + "; the owner is " + Names.printable(owners.of(groupId)), refusal.hint());
        return refusal;
    }

    /**
     * The number of new offsets that fit within the limit, at most {@code wanted}. Schedules an eviction if one is
     * needed.
     */
    long roomForOffsets(String groupId, long wanted) {
        long free = (long) limits.offsets() - index.offsetCount();
        if (wanted > 0 && wanted > free) {
            free += evictableForRequest().stream()
                    .filter(other -> !other.equals(groupId))
                    .mapToLong(index::offsetCount)
                    .sum();
            if (free > 0) {
                scheduleEviction();
            }
        }
        return Math.max(0, Math.min(shares.room(groupId, Amounts::offsets, limits.offsets(), wanted), free));
    }

    /**
     * Schedules an eviction if the number of committed offsets exceeds its limit. The end of a transaction can cause
     * this, because its offsets are counted only when it commits. It can also give a group its first records.
     */
    void onTransactionEnded() {
        owners.scheduleWrite();
        if (index.offsetCount() > limits.offsets()) {
            scheduleEviction();
        }
    }

    private void scheduleEviction() {
        timer.scheduleIfAbsent("evict-idle-groups", 0, TimeUnit.MILLISECONDS, true, this::evict);
    }

    private CoordinatorResult<Void, CoordinatorRecord> evict() {
        List<ListedGroup> all = list();
        long groups = Math.max(excess(all.size(), limits.groups()), isScarce() ? 1 + all.size() / HEADROOM_DIVISOR : 0);
        long offsets = excess(index.offsetCount(), limits.offsets());
        List<String> evicted = new ArrayList<>();
        for (String groupId : evictable(all)) {
            if (groups <= 0 && offsets <= 0) {
                break;
            }
            LOG.warn(
                    "evicting group \"{}\" and its offsets, unused since {}; to keep more groups,"
                            + " raise group.max.groups, group.max.offsets and group.max.bytes",
                    groupId,
                    Instant.ofEpochMilli(index.lastUsedMs(groupId)));
            evicted.add(groupId);
            groups--;
            offsets -= index.offsetCount(groupId);
        }
        if (evicted.isEmpty()) {
            return new CoordinatorResult<>(List.of());
        }
        var context = SdkRequestContext.of(ApiKeys.DELETE_GROUPS);
        // The write is not atomic, because the records may not fit into one Raft entry.
        return new CoordinatorResult<>(library.deleteGroups(context, evicted).records(), false);
    }

    private static long excess(long count, int limit) {
        return count > limit ? count - limit + limit / HEADROOM_DIVISOR : 0;
    }

    /**
     * Returns the groups that may be evicted, least recently used first. Empty groups without offsets are skipped:
     * members may be about to join, and the Kafka library deletes such groups itself.
     */
    private List<String> evictable(List<ListedGroup> all) {
        long cutoffMs = time.milliseconds() - settings.offsetsRetention().toMillis();
        Set<String> transactional = inTransactions.get();
        return all.stream()
                .filter(group -> group.groupState().equals("Empty"))
                .map(ListedGroup::groupId)
                .filter(groupId -> index.offsetCount(groupId) > 0 && !transactional.contains(groupId))
                .filter(groupId -> index.lastUsedMs(groupId) <= cutoffMs)
                .sorted(Comparator.comparingLong(index::lastUsedMs))
                .toList();
    }

    private List<ListedGroup> list() {
        return library.listGroups(List.of(), List.of(), Long.MAX_VALUE);
    }

    /**
     * Logs the refusal and returns it as an exception. Most Kafka responses have no field for an error message, so the
     * log is the only place that shows the reason.
     */
    private RequestException refuse(Refusal refusal) {
        warn(refusal.message(), refusal.hint());
        return new RequestException(refusal);
    }

    private void warn(String message, String hint) {
        if (time.hiResClockMs() >= nextWarningMs) {
            nextWarningMs = time.hiResClockMs() + WARNING_INTERVAL_MS;
            LOG.warn("{}; {}", message, hint);
        }
    }
}
