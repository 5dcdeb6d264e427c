package io.raftlog.broker.group.hosted;

import io.raftlog.broker.config.GroupLimits;
import io.raftlog.broker.runtime.BudgetPressure;
import io.raftlog.budget.HeapShare;
import io.raftlog.budget.UserShare;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.utils.Time;

/**
 * Computes what is left of each {@link UserShare} of the limits on groups. No share can be exhausted while less than three
 * quarters of a limit are used. Only beyond that are the owners' groups counted, which visits every record.
 *
 * <p>A count is reused for a second, or until the usage has changed by 1% of the limit. Meanwhile the change is attributed to
 * the caller.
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

    private record Count(long atMs, Amounts used, Map<String, Amounts> byOwner) {}

    private final GroupIndex index;
    private final LibraryGroups groups;
    private final GroupOwners owners;
    private final GroupTimer timer;
    private final Time time;
    private final Supplier<Amounts> used;

    private Count count = new Count(Long.MIN_VALUE, Amounts.ZERO, Map.of());

    /** @param used the current usage of all groups together */
    GroupShares(
            GroupIndex index,
            LibraryGroups groups,
            GroupOwners owners,
            GroupTimer timer,
            Time time,
            Supplier<Amounts> used) {
        this.index = index;
        this.groups = groups;
        this.owners = owners;
        this.timer = timer;
        this.time = time;
        this.used = used;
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
        return Math.min(wanted, UserShare.room(limit, total, held));
    }

    /** The pressure on a limit. The owners are not counted while it is too low for a warning whoever they are. */
    BudgetPressure pressure(HeapShare budget, ToLongFunction<Amounts> resource, long limit, String key) {
        long total = resource.applyAsLong(used.get());
        Map<String, Long> byOwner = new HashMap<>();
        if (total > limit / 2) {
            count().byOwner().forEach((owner, held) -> byOwner.put(owner, resource.applyAsLong(held)));
        }
        return BudgetPressure.of(budget.label(), limit, total, byOwner, CoordinatorRefusals.hint(key));
    }

    Amounts used() {
        return used.get();
    }

    /** Reports what each group holds. */
    void forEachGroup(BiConsumer<String, Amounts> action) {
        Map<String, Long> recordBytes = new HashMap<>();
        index.costs().forEach((groupId, bytes) -> recordBytes.merge(groupId, bytes, Long::sum));

        for (String groupId : groups.ids()) {
            long bytes = GroupLimits.GROUP_BYTES
                    + recordBytes.getOrDefault(groupId, 0L)
                    + groups.unrecordedBytesOf(groupId, index::exists);
            action.accept(groupId, new Amounts(1, index.offsetCount(groupId), bytes));
        }
        for (PackedGroup group : index.packedGroups(Long.MAX_VALUE)) {
            action.accept(
                    group.groupId(),
                    new Amounts(1, group.chargedOffsets(), GroupLimits.GROUP_BYTES + group.chargedBytes()));
        }
    }

    private Count count() {
        Map<String, Amounts> byOwner = new HashMap<>();
        forEachGroup((groupId, held) -> byOwner.merge(owners.of(groupId), held, Amounts::plus));
        timer.forEach((user, bytes) -> byOwner.merge(user, new Amounts(0, 0, bytes), Amounts::plus));
        index.pendingNewOffsets()
                .forEach(offset -> byOwner.merge(owners.of(offset.group()), new Amounts(0, 1, 0), Amounts::plus));
        return new Count(time.hiResClockMs(), used.get(), byOwner);
    }
}
