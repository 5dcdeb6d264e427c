package io.raftlog.raft;

/**
 * The position of a state machine's restored state.
 *
 * @param last the last entry that the state includes, so the Raft log needs only later entries; {@code NONE} if the
 *     state is empty
 * @param seeded whether the state came from another node and nothing was applied since. The Raft log may then end
 *     before {@code last}, or conflict with it
 */
public record MachineContent(EntryPosition last, boolean seeded) {
    /** The content of an empty state machine. The Raft log must then have every entry since the group was created. */
    public static final MachineContent NOTHING = new MachineContent(EntryPosition.NONE, false);
}
