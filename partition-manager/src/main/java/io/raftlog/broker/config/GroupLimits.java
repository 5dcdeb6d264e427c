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
 */
public record GroupLimits(int groups, int members, int offsets) {}
