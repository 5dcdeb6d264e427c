package io.raftlog.broker.config;

/**
 * Limits of the group coordinator. A request is refused only if it would add something beyond a limit and no idle group
 * can be evicted.
 *
 * <p>Immutable.
 *
 * @param groups the maximum number of groups in the cluster, including those that only have offsets
 * @param members the maximum number of members in one group
 * @param offsets the maximum number of committed offsets of all groups together
 * @param bytes the estimated heap of all groups and their members, above which no group or member is added
 */
public record GroupLimits(int groups, int members, int offsets, long bytes) {
    /** The heap of a group that only has offsets, in bytes. */
    public static final int GROUP_BYTES = 1 << 10;

    /** The heap of an offset with ordinary names, in bytes. Only an offset's excess counts towards {@link #bytes}. */
    public static final int OFFSET_BYTES = 584;

    /** Creates limits on the numbers only. */
    public GroupLimits(int groups, int members, int offsets) {
        this(groups, members, offsets, Long.MAX_VALUE / 2);
    }

    /** The limit that existing groups may grow to, so that they can still rebalance. */
    public long hardLimitBytes() {
        return bytes + bytes / 4;
    }

    public long maxOffsetBytes() {
        return (long) OFFSET_BYTES * offsets;
    }
}
