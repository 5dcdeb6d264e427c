package io.raftlog.client.internal.routing;

import io.raftlog.model.NodeAddress;

/**
 * The leader of a partition, as reported by some node.
 *
 * <p>Immutable.
 *
 * @param leaderEpoch the leader's Raft term; 0 if unknown
 */
public record LeaderHint(int nodeId, NodeAddress address, int leaderEpoch) {}
