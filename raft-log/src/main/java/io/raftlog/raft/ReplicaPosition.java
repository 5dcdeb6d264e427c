package io.raftlog.raft;

import java.util.Set;
import java.util.UUID;

/**
 * The state of a local replica that matters for elections.
 *
 * <p>Immutable.
 *
 * @param leaderId the leader, as far as this node knows; 0 if unknown
 * @param voters the voting members, which may not include this node
 * @param last the last entry of its Raft log, which is not empty
 */
public record ReplicaPosition(UUID group, int leaderId, Set<Integer> voters, EntryPosition last) {
    public ReplicaPosition {
        voters = Set.copyOf(voters);
    }
}
