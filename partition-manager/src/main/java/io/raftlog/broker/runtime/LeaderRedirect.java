package io.raftlog.broker.runtime;

import io.raftlog.model.NodeAddress;

/**
 * The leader of a partition, as far as the responding node knows.
 *
 * <p>Immutable.
 *
 * @param leaderEpoch a redirect with a lower epoch than one already known is stale
 */
public record LeaderRedirect(int nodeId, NodeAddress address, int leaderEpoch) {}
