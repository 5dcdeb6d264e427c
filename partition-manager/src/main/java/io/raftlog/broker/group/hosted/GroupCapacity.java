package io.raftlog.broker.group.hosted;

import io.raftlog.broker.config.GroupLimits;
import io.raftlog.broker.config.GroupSettings;
import io.raftlog.broker.group.hosted.GroupIndex.MemberKey;
import io.raftlog.broker.group.hosted.GroupShares.Amounts;
import io.raftlog.broker.runtime.BudgetPressure;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.budget.HeapShare;
import io.raftlog.budget.UserShare;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import io.raftlog.raft.RaftGroupHandle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enforces the limits on the number of groups and offsets. {@link IdleGroups} makes room in the background, so a
 * request that finds none gets an error that clients retry. See {@code docs/design/coordinators.md}.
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
    /** The state without records is counted early once it may have grown by this part of the limit. */
    private static final int RECOUNT_DIVISOR = 100;

    /** The interval at which the state without records is counted. */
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

    private final LibraryGroups libraryGroups;
    private final GroupIndex index;

    private final GroupLimits limits;
    private final GroupTimer timer;
    private final Time time;

    private final GroupOwners owners;
    private final GroupShares shares;

    private final IdleGroups idle;

    /** The estimated heap bytes of classic groups and of the offsets of tasks, as of the last {@link #countUnrecorded}. */
    private long countedBytes;

    /**
     * The heap bytes that new groups, classic members and offsets of tasks may have added since the last {@link #countUnrecorded}.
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

        this.libraryGroups = new LibraryGroups(library);
        this.index = index;

        this.limits = settings.limits();
        this.timer = timer;
        this.time = time;

        this.owners = new GroupOwners(index, libraryGroups, timer);
        this.shares = new GroupShares(
                index,
                libraryGroups,
                owners,
                timer,
                time,
                () -> new Amounts(
                        groupCount(),
                        index.offsetCount() + index.pendingNewOffsets().size(),
                        usedBytes()));
        this.idle = new IdleGroups(library, index, owners, shares, settings, timer, time, inTransactions);
    }

    IdleGroups idle() {
        return idle;
    }

    private int groupCount() {
        return libraryGroups.count() + index.packedGroups(Long.MAX_VALUE).size();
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
        if (groupCount() >= limits.groups()) {
            throw refuse(CoordinatorRefusals.tooManyGroups(groupId, limits));
        }
        uncountedBytes += LibraryGroups.bytesOfGroup(groupId);
    }

    /**
     * Restores the records of a group if it is packed. The group is no newcomer, so it may exceed its owner's share
     * and the limit on offsets. Otherwise a flood of new groups would lock out a job that runs once a week.
     */
    CoordinatorResult<Void, CoordinatorRecord> unpack(String groupId) {
        List<CoordinatorRecord> records = new ArrayList<>();
        index.packed(groupId).ifPresent(group -> {
            long added = (long) group.offsetCount() - group.chargedOffsets();
            if (shares.room(groupId, Amounts::offsets, limits.offsets() * 5L / 4, added) < added) {
                throw new RequestException(shareExceeded(groupId, "group.max.offsets"));
            }
            long borrowed = Math.min(added, index.offsetCount() + added - limits.offsets());
            if (borrowed > 0) {
                requireBytes(borrowed * GroupLimits.OFFSET_BYTES, limits.hardLimitBytes());
            }
            idle.onUnpacked(groupId);
            records.add(group.tombstone());
            records.addAll(group.allRecords());
        });
        return new CoordinatorResult<>(records);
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
        countUnrecorded();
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
        // Packing is never refused, because it frees offsets even where it takes some bytes.
        if (growth > 0 && result.records().stream().noneMatch(GroupCapacity::packs)) {
            // The records that grow belong to one group, unless all are notes. Notes alone are not limited by a share.
            result.records().stream()
                    .filter(record -> !GroupNote.is(record))
                    .findFirst()
                    .ifPresentOrElse(
                            record -> requireBytes(RecordCosts.groupOf(record.key()), growth, limits.hardLimitBytes()),
                            () -> requireBytes(growth, limits.hardLimitBytes()));
        }
    }

    private static boolean packs(CoordinatorRecord record) {
        return record.value() != null
                && GroupNote.is(record)
                && GroupNote.keyOf(record).hasPacked();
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

    /**
     * Removes the offsets of tasks from a heartbeat unless they leave half of the limit free. They only advise the
     * assignor, so they must not take the room of members.
     */
    void admitTaskOffsets(StreamsGroupHeartbeatRequestData request) {
        if (request.taskOffsets() == null && request.taskEndOffsets() == null) {
            return;
        }
        countUnrecorded();
        long bytes = LibraryGroups.bytesOfTaskOffsets(request);
        if (usedBytes() + bytes > limits.bytes() / 2) {
            request.setTaskOffsets(null).setTaskEndOffsets(null);
        } else {
            uncountedBytes += bytes;
        }
    }

    private void requireBytes(String groupId, long bytes, long limit) {
        requireBytes(bytes, limit);
        if (UserShare.room(limit, usedBytes(), usedBytes()) < bytes) {
            countUnrecorded();
        }
        if (shares.room(groupId, Amounts::bytes, limit, bytes) < bytes) {
            throw new RequestException(shareExceeded(groupId, "group.max.bytes"));
        }
    }

    private void requireBytes(long bytes, long limit) {
        if (usedBytes() + bytes > limit) {
            countUnrecorded();
        }
        if (usedBytes() + bytes > limit) {
            throw refuse(CoordinatorRefusals.tooManyBytes(limits, bytes <= limit));
        }
    }

    /**
     * Recounts the heap of the state without records if the last count is old or {@link #uncountedBytes} has grown large. Counting
     * visits every group.
     */
    private void countUnrecorded() {
        if (time.hiResClockMs() >= nextCountMs || uncountedBytes > limits.bytes() / RECOUNT_DIVISOR) {
            nextCountMs = time.hiResClockMs() + RECOUNT_INTERVAL_MS;
            countedBytes = libraryGroups.unrecordedBytes(index::exists);
            uncountedBytes = 0;
        }
    }

    /** Includes the offsets beyond their own limit, which transactions and unpacked groups can add. */
    private long usedBytes() {
        return (long) GroupLimits.GROUP_BYTES * groupCount()
                + (long) GroupLimits.OFFSET_BYTES * Math.max(0, index.offsetCount() - limits.offsets())
                + index.costs().bytes()
                + timer.bytes()
                + countedBytes
                + uncountedBytes;
    }

    HostedGroups.Usage usage() {
        countUnrecorded();
        BudgetPressure count = shares.pressure(HeapShare.GROUPS, Amounts::groups, limits.groups(), "group.max.groups");
        BudgetPressure bytes = shares.pressure(HeapShare.GROUPS, Amounts::bytes, limits.bytes(), "group.max.bytes");
        return new HostedGroups.Usage(
                usedBytes(),
                (long) GroupLimits.OFFSET_BYTES * index.offsetCount(),
                count.ratio() > bytes.ratio() ? count : bytes,
                shares.pressure(HeapShare.OFFSETS, Amounts::offsets, limits.offsets(), "group.max.offsets"));
    }

    /** Throws {@link RequestException} unless there is room for this many new offsets. */
    void requireRoomForOffsets(String groupId, long wanted) {
        if (roomForOffsets(groupId, wanted) < wanted) {
            throw refuse(tooManyOffsets(groupId, wanted));
        }
    }

    /** The reason why {@link #roomForOffsets} is less than {@code wanted}. */
    Refusal tooManyOffsets(String groupId, long wanted) {
        idle.onRefusal();
        return shares.room(groupId, Amounts::offsets, limits.offsets(), wanted) < wanted
                ? shareExceeded(groupId, "group.max.offsets")
                : CoordinatorRefusals.tooManyOffsets(groupId, limits);
    }

    private Refusal shareExceeded(String groupId, String key) {
        idle.onRefusal();
        Refusal refusal = CoordinatorRefusals.shareExceeded(groupId, key);
        warn(refusal.message() + "; the owner is " + Names.printable(owners.of(groupId)), refusal.hint());
        return refusal;
    }

    /** The number of new offsets that fit within the limit, at most {@code wanted}. */
    long roomForOffsets(String groupId, long wanted) {
        long free = (long) limits.offsets() - index.offsetCount();
        return Math.max(0, Math.min(shares.room(groupId, Amounts::offsets, limits.offsets(), wanted), free));
    }

    /**
     * Logs the refusal and returns it as an exception. Most Kafka responses have no field for an error message, so the
     * log is the only place that shows the reason.
     */
    private RequestException refuse(Refusal refusal) {
        if (refusal.code() == ErrorCode.BUSY) {
            idle.onRefusal();
        }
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
