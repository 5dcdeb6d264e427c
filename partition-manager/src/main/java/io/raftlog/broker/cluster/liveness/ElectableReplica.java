package io.raftlog.broker.cluster.liveness;

import io.raftlog.raft.EntryPosition;
import java.util.Set;
import java.util.UUID;

/**
 * The state of a local replica that is relevant to a failover election.
 *
 * <p>Immutable.
 *
 * @param leaderId the id of the group's leader, or 0 if unknown
 * @param voters the ids of the group's voters, which need not include this node
 * @param last the last entry of its Raft log
 * @param urgent whether other groups depend on this group, so that its election has priority
 * @param busy whether producers use the group, so that its election comes before those of idle groups
 */
public record ElectableReplica(
        UUID group, int leaderId, Set<Integer> voters, EntryPosition last, boolean urgent, boolean busy) {
    public ElectableReplica {
        voters = Set.copyOf(voters);
    }
}
