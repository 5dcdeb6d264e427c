package io.raftlog.broker.config;

import io.raftlog.budget.HeapShare;

/**
 * Limits of the group coordinator. A request is refused only if it would add something beyond a limit and no idle group
 * has made room.
 *
 * <p>Immutable.
 *
 * @param groups the maximum number of groups in the cluster, including those that only have offsets
 * @param members the maximum number of members in one group
 * @param offsets the maximum number of committed offsets of all groups together; those of packed groups count less
 * @param bytes the limit on the estimated heap use of all groups and their members; above it, no group or member is
 *     added
 */
public record GroupLimits(int groups, int members, int offsets, long bytes) {
    /** The estimated heap bytes used by a group that has offsets but no members. */
    public static final int GROUP_BYTES = 1 << 10;

    /**
     * The estimated heap bytes used by a committed offset with names of ordinary length. Only what an offset uses
     * beyond this amount counts towards {@link #bytes}.
     */
    public static final int OFFSET_BYTES = 584;

    /**
     * The default limits. Groups without members may take half of the heap for groups, so that the rest remains for
     * members, and {@link #hardLimitBytes} is all of it.
     *
     * @param heap the maximum heap size in bytes
     */
    public static GroupLimits ofHeap(long heap, int members) {
        long share = HeapShare.GROUPS.bytes(heap);
        return new GroupLimits(
                (int) Math.min(1_000_000, share / 2 / GROUP_BYTES),
                members,
                (int) Math.min(2_000_000, HeapShare.OFFSETS.bytes(heap) / OFFSET_BYTES),
                share * 4 / 5);
    }

    /** Limits the numbers of groups, members and offsets, but not their heap use. */
    public GroupLimits(int groups, int members, int offsets) {
        this(groups, members, offsets, Long.MAX_VALUE / 2);
    }

    /**
     * Returns the heap limit for existing groups. It is higher than {@link #bytes}, so that they can still rebalance
     * when new groups are refused.
     */
    public long hardLimitBytes() {
        return bytes + bytes / 4;
    }

    public long maxOffsetBytes() {
        return (long) OFFSET_BYTES * offsets;
    }
}
