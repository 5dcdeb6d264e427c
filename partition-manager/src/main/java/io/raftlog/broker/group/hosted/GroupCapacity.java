package io.raftlog.broker.group.hosted;

import io.raftlog.broker.config.GroupLimits;
import io.raftlog.broker.config.GroupSettings;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.protocol.Refusal;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.common.runtime.CoordinatorTimer;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enforces the limits on the number of groups and offsets. When a limit is reached, the least recently used groups are
 * evicted, but only if Kafka would already have expired them: they have no members and have been unused for the offset
 * retention period. See {@code docs/design/groups.md}.
 *
 * <p>An operation is admitted as soon as enough groups can be evicted. The eviction runs afterwards as a separate
 * operation, so that its records do not count against the batch size limit of the admitted operation.
 *
 * <p>Confined to the coordinator's thread.
 */
final class GroupCapacity {
    private static final Logger LOG = LoggerFactory.getLogger(GroupCapacity.class);
    private static final long WARNING_INTERVAL_MS = Duration.ofMinutes(1).toMillis();
    /** An eviction frees an additional 1% of the limit, so that the scan over all groups runs less often. */
    private static final int HEADROOM_DIVISOR = 100;

    private final GroupCoordinatorShard library;
    private final GroupIndex index;
    private final GroupSettings settings;
    private final GroupLimits limits;
    private final CoordinatorTimer<CoordinatorRecord> timer;
    private final Time time;
    private final Supplier<Set<String>> inTransactions;

    /**
     * An upper bound on the number of groups. The exact number is expensive, because it requires listing all groups.
     */
    private int groupsUpperBound = Integer.MAX_VALUE;

    private long nextWarningMs = Long.MIN_VALUE;

    /**
     * @param timer runs the evictions; it must also delete the notes of the evicted groups
     * @param inTransactions the groups that have offsets in open transactions
     */
    GroupCapacity(
            GroupCoordinatorShard library,
            GroupIndex index,
            GroupSettings settings,
            CoordinatorTimer<CoordinatorRecord> timer,
            Time time,
            Supplier<Set<String>> inTransactions) {
        this.library = library;
        this.index = index;
        this.settings = settings;
        this.limits = settings.limits();
        this.timer = timer;
        this.time = time;
        this.inTransactions = inTransactions;
    }

    /**
     * Throws {@link RequestException} if creating the group would exceed the group limit. Must be called before any
     * operation that may create the group.
     */
    void requireRoomForGroup(String groupId) {
        if (index.exists(groupId)) {
            return;
        }
        if (groupsUpperBound >= limits.groups()) {
            List<ListedGroup> all = list();
            groupsUpperBound = all.size();
            if (all.stream().anyMatch(group -> group.groupId().equals(groupId))) {
                return;
            }
            int excess = all.size() + 1 - limits.groups();
            if (excess > 0) {
                if (evictable(all).size() < excess) {
                    throw refuse(CoordinatorRefusals.tooManyGroups(groupId, limits));
                }
                scheduleEviction();
            }
        }
        groupsUpperBound++;
    }

    /** Throws {@link RequestException} unless there is room for this many new offsets. */
    void requireRoomForOffsets(String groupId, long wanted) {
        if (roomForOffsets(groupId, wanted) < wanted) {
            throw refuse(CoordinatorRefusals.tooManyOffsets(groupId, limits));
        }
    }

    /**
     * The number of new offsets that fit within the limit, at most {@code wanted}. Schedules an eviction if one is
     * needed.
     */
    long roomForOffsets(String groupId, long wanted) {
        long free = (long) limits.offsets() - index.offsetCount();
        if (wanted > 0 && wanted > free) {
            free += evictable(list()).stream()
                    .filter(other -> !other.equals(groupId))
                    .mapToLong(index::offsetCount)
                    .sum();
            if (free > 0) {
                scheduleEviction();
            }
        }
        return Math.max(0, Math.min(wanted, free));
    }

    /**
     * Schedules an eviction if necessary. Transactional offsets are counted only when their transaction commits, so the
     * commit may exceed the limit.
     */
    void onTransactionEnded() {
        if (index.offsetCount() > limits.offsets()) {
            scheduleEviction();
        }
    }

    private void scheduleEviction() {
        timer.scheduleIfAbsent("evict-idle-groups", 0, TimeUnit.MILLISECONDS, true, this::evict);
    }

    private CoordinatorResult<Void, CoordinatorRecord> evict() {
        List<ListedGroup> all = list();
        long groups = excess(all.size(), limits.groups());
        long offsets = excess(index.offsetCount(), limits.offsets());
        List<String> evicted = new ArrayList<>();
        for (String groupId : evictable(all)) {
            if (groups <= 0 && offsets <= 0) {
                break;
            }
            LOG.warn(
                    "evicting group \"{}\" and its offsets, unused since {}; to keep more groups,"
                            + " raise group.max.groups and group.max.offsets",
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
        if (time.hiResClockMs() >= nextWarningMs) {
            nextWarningMs = time.hiResClockMs() + WARNING_INTERVAL_MS;
            LOG.warn("{}; {}", refusal.message(), refusal.hint());
        }
        return new RequestException(refusal);
    }
}
