package io.raftlog.raft;

import java.util.List;
import java.util.Set;

/**
 * The members of a Raft group, as this node knows them.
 *
 * <p>Immutable.
 *
 * @param voters the node ids of the voters; during a membership change, of the new voters
 * @param settled whether this configuration is committed and the leader has no change in progress
 * @param joining replicas that receive entries but do not vote, as the leader sees them; empty on other nodes
 */
public record RaftGroupMembership(Set<Integer> voters, boolean settled, List<RaftGroupStatus.Follower> joining) {
    public RaftGroupMembership {
        voters = Set.copyOf(voters);
        joining = List.copyOf(joining);
    }
}
