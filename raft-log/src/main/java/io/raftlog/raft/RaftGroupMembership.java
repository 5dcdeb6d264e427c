package io.raftlog.raft;

import java.util.List;
import java.util.Set;

/**
 * This node's view of a Raft group's membership.
 *
 * <p>Immutable.
 *
 * @param voters the node ids of the voters; during a membership change, those of the new configuration
 * @param settled whether this configuration is committed and the leader has no change in progress
 * @param joining replicas that receive entries but do not vote yet; known only on the leader, and empty on other nodes
 */
public record RaftGroupMembership(Set<Integer> voters, boolean settled, List<RaftGroupStatus.Follower> joining) {
    public RaftGroupMembership {
        voters = Set.copyOf(voters);
        joining = List.copyOf(joining);
    }
}
