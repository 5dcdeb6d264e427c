package io.raftlog.raft;

/**
 * The position of a state machine's restored state.
 *
 * @param last the last entry that the state includes. The Raft log needs no entry up to it; {@code NONE} if it needs
 *     all
 * @param seeded whether the state came from another node and nothing was applied since. The Raft log may then end
 *     before that entry, or conflict with it
 */
public record MachineContent(EntryPosition last, boolean seeded) {
    /** An empty state machine, whose Raft log must have all entries. */
    public static final MachineContent NOTHING = new MachineContent(EntryPosition.NONE, false);
}
