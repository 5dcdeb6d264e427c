package io.raftlog.raft;

import java.util.Set;

/**
 * The Raft state of a local replica. A recovery from a lost majority uses it to decide whether the replica's group has
 * a quorum.
 *
 * <p>Immutable.
 *
 * @param last the last entry of the Raft log or the checkpoint; {@link EntryPosition#NONE} if there is none
 * @param voters the voters of the latest configuration, committed or not
 * @param previousVoters the old voters of a joint configuration (Raft §6); otherwise empty
 */
public record ReplicaState(
        long term, boolean leader, EntryPosition last, Set<Integer> voters, Set<Integer> previousVoters) {

    public ReplicaState {
        voters = Set.copyOf(voters);
        previousVoters = Set.copyOf(previousVoters);
    }
}
