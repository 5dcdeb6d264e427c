package io.raftlog.raft;

import io.raftlog.model.NodeAddress;

/**
 * A member of a Raft group.
 *
 * <p>Immutable.
 *
 * @param address the address of the member's Raft port
 */
public record RaftMember(int nodeId, NodeAddress address) {}
