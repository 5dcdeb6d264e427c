package io.raftlog.raft;

/**
 * What a replica's state machine has without its Raft log.
 *
 * @param last last entry included in its state: the Raft log need not have it, nor any before; none if the Raft log
 *     must have all
 * @param seeded whether the state was received from another node and nothing was applied since: entries of the Raft log
 *     up to there may be older, or conflict with it
 */
public record MachineContent(EntryPosition last, boolean seeded) {
    /** The state machine has nothing; the Raft log must have all entries. */
    public static final MachineContent NOTHING = new MachineContent(EntryPosition.NONE, false);
}
