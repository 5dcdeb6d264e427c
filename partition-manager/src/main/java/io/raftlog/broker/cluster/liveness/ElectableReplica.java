package io.raftlog.broker.cluster.liveness;

import io.raftlog.raft.EntryPosition;
import java.util.Set;
import java.util.UUID;

/**
 * A replica on this node, as a failover election needs it.
 *
 * <p>Immutable.
 *
 * @param leaderId 0 if unknown
 * @param voters nodes with a vote, whether or not this node is one
 * @param last the last entry of its Raft log
 * @param urgent whether other groups depend on this group, so that its election has priority
 */
public record ElectableReplica(UUID group, int leaderId, Set<Integer> voters, EntryPosition last, boolean urgent) {
    public ElectableReplica {
        voters = Set.copyOf(voters);
    }
}
