package io.raftlog.broker.config;

/**
 * Limits of the group coordinator. Only additions beyond a limit are refused, and only if no idle group can be evicted.
 *
 * <p>Immutable.
 *
 * @param groups in the cluster, including those that only have offsets
 * @param members of one group
 * @param offsets committed by all groups together
 */
public record GroupLimits(int groups, int members, int offsets) {}
