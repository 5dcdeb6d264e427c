package io.raftlog.broker.cluster.liveness;

/**
 * The leader of a partition.
 *
 * <p>Immutable.
 *
 * @param epoch the Raft term; a leader with a higher epoch has replaced all those with lower ones
 */
public record LeaderAndEpoch(int nodeId, int epoch) {}
