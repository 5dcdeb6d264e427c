package io.raftlog.broker.group.hosted;

import io.raftlog.broker.config.GroupLimits;
import io.raftlog.metadata.access.UserShare;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.utils.Time;

/**
 * Computes what is left of each {@link UserShare} of the limits on groups. No share can be exhausted while less than three
 * quarters of a limit are used. Only beyond that are the owners' groups counted, which visits every record.
 *
 * <p>A count is reused for a second, or until the usage has changed by 1% of the limit. Meanwhile the change is attributed to
 * the caller. Evictable groups count as free, so that the usage can still reach the limit that starts their eviction.
 *
 * <p>Confined to the coordinator's thread.
 */
final class GroupShares {
    private static final long RECOUNT_INTERVAL_MS = 1_000;
    private static final int RECOUNT_DIVISOR = 100;

    /** A value for each of the {@link GroupLimits} that apply to the whole cluster. */
    record Amounts(long groups, long offsets, long bytes) {
        private static final Amounts ZERO = new Amounts(0, 0, 0);

        private Amounts plus(Amounts other) {
            return new Amounts(groups + other.groups, offsets + other.offsets, bytes + other.bytes);
        }
    }

    private record Count(long atMs, Amounts used, Amounts evictable, Map<String, Amounts> byOwner) {}

    private final GroupIndex index;
    private final LibraryGroups groups;
    private final GroupOwners owners;
    private final GroupTimer timer;
    private final Time time;
    private final Supplier<Amounts> used;
    private final Supplier<Collection<String>> evictable;
    private Count count = new Count(Long.MIN_VALUE, Amounts.ZERO, Amounts.ZERO, Map.of());

    /**
     * @param used the current usage of all groups together
     * @param evictable searches for the groups that may be evicted
     */
    GroupShares(
            GroupIndex index,
            LibraryGroups groups,
            GroupOwners owners,
            GroupTimer timer,
            Time time,
            Supplier<Amounts> used,
            Supplier<Collection<String>> evictable) {
        this.index = index;
        this.groups = groups;
        this.owners = owners;
        this.timer = timer;
        this.time = time;
        this.used = used;
        this.evictable = evictable;
    }

    /** Returns how much of {@code wanted} fits into the share of a group's owner; all of it if the group has no owner. */
    long room(String groupId, ToLongFunction<Amounts> resource, long limit, long wanted) {
        long total = resource.applyAsLong(used.get());
        if (wanted <= UserShare.room(limit, total, total)) {
            return wanted;
        }
        String owner = owners.of(groupId);
        if (owner.equals(UserShare.NO_OWNER)) {
            return wanted;
        }
        if (time.hiResClockMs() >= count.atMs() + RECOUNT_INTERVAL_MS
                || Math.abs(total - resource.applyAsLong(count.used())) > limit / RECOUNT_DIVISOR) {
            count = count();
        }
        long change = total - resource.applyAsLong(count.used());
        long held = resource.applyAsLong(count.byOwner().getOrDefault(owner, Amounts.ZERO)) + change;
        return Math.min(wanted, UserShare.room(limit, total - resource.applyAsLong(count.evictable()), held));
    }

    private Count count() {
        Map<String, Long> recordBytes = new HashMap<>();
        index.costs().forEach((groupId, bytes) -> recordBytes.merge(groupId, bytes, Long::sum));
        Set<String> idle = new HashSet<>(evictable.get());
        Amounts free = Amounts.ZERO;
        Map<String, Amounts> byOwner = new HashMap<>();
        for (String groupId : groups.ids()) {
            long bytes = GroupLimits.GROUP_BYTES
                    + recordBytes.getOrDefault(groupId, 0L)
                    + groups.bytesOfClassicGroup(groupId, index::exists);
            var group = new Amounts(1, index.offsetCount(groupId), bytes);
            if (idle.contains(groupId)) {
                free = free.plus(group);
            } else {
                byOwner.merge(owners.of(groupId), group, Amounts::plus);
            }
        }
        timer.forEach((user, bytes) -> byOwner.merge(user, new Amounts(0, 0, bytes), Amounts::plus));
        index.pendingNewOffsets()
                .forEach(offset -> byOwner.merge(owners.of(offset.group()), new Amounts(0, 1, 0), Amounts::plus));
        return new Count(time.hiResClockMs(), used.get(), free, byOwner);
    }
}
