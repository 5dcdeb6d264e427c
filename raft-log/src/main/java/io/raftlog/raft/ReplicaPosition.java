package io.raftlog.raft;

import java.util.Set;
import java.util.UUID;

/**
 * The leader, voters and last log entry of a local replica, used to decide on elections.
 *
 * <p>Immutable.
 *
 * @param leaderId the leader, as far as this node knows; 0 if unknown
 * @param voters the voting members, which may not include this node
 * @param last the last entry of the replica's Raft log; never {@link EntryPosition#NONE}
 */
public record ReplicaPosition(UUID group, int leaderId, Set<Integer> voters, EntryPosition last) {
    public ReplicaPosition {
        voters = Set.copyOf(voters);
    }
}
