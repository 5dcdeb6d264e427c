package io.raftlog.raft;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/**
 * A state machine that a Raft group replicates: every replica applies the committed commands in order.
 *
 * <p>{@link #apply}, {@link #passed}, {@link #leaderReady} and the {@code validate} methods run one at a time, usually on an event
 * loop, and must not block; see {@link #mayBlockToApply}. Other methods may be called by any thread. No method may block on the group itself. An exception from a {@code validate}
 * method refuses the command. An exception from any other method halts the process, because skipping an entry would let
 * replicas diverge silently.
 */
public interface ReplicatedStateMachine {
    /** Returns the maximum size of a proposed command. */
    default int maxCommandBytes() {
        return RaftGroupHandle.MAX_COMMAND_BYTES;
    }

    /** The files of this state machine. The Raft log is checked against them before the group is opened. */
    default Optional<ReplicaFiles> files() {
        return Optional.empty();
    }

    /** Called once, before any other callback, with the group's handle. */
    default void opened(RaftGroupHandle group) {}

    /**
     * Returns the last entry included in the state that was restored at startup. Entries up to this one are not applied
     * again. If empty, the log is applied from its first entry.
     */
    default Optional<EntryPosition> restored() {
        return Optional.empty();
    }

    /**
     * Called once after {@link #opened}, with the commands that are known to be committed, and will be applied again.
     *
     * @param committed the commands after {@link #restored}, newest first; valid only during this call
     */
    default void recovered(Iterator<ByteBuffer> committed) {}

    /** Throws if {@link #apply} could fail for this command. The leader calls this before it appends the command. */
    default void validate(ByteBuffer command) {}

    /**
     * Throws if another node may not propose this command. The leader calls this after {@link #validate}.
     *
     * @param nodeId the id that the forwarding node claims; it may be unknown to the cluster
     */
    default void validateForwarded(ByteBuffer command, int nodeId) {}

    /**
     * Throws if this replica could not write or apply the entries. A follower calls this before it appends them.
     *
     * @param preceding the commands between the applied state and the entries, newest first; valid only during this
     *     call
     */
    default void validateIncoming(List<IncomingEntry> entries, Iterator<ByteBuffer> preceding) {
        entries.forEach(entry -> validate(entry.command()));
    }

    /**
     * Applies a committed command. Must be deterministic: no clock, randomness or configuration. After a restart the
     * commands after {@link #restored} are applied again.
     *
     * @return the reply for the proposer; it is discarded on the other replicas
     */
    ByteBuffer apply(EntryPosition position, ByteBuffer command);

    /** Whether {@link #apply} may wait for the disk with this command, and so must not run on an event loop. */
    default boolean mayBlockToApply(ByteBuffer command) {
        return false;
    }

    /** Called in place of {@link #apply} for an entry without a command, which Raft itself has appended. */
    default void passed(EntryPosition position) {}

    /**
     * Captures the current state as a checkpoint, which the caller then writes. Must be fast, because {@link #apply}
     * waits for it. Returns empty if nothing was applied yet, or if the state machine does not support checkpoints.
     * Without checkpoints, the Raft log is never purged.
     */
    default Optional<Checkpoint> checkpoint() {
        return Optional.empty();
    }

    /**
     * Reads the last {@link #checkpoint} that was written or restored from the device, and returns why it is missing or damaged there;
     * empty if it is intact. Never concurrent with a write of a checkpoint or with {@link #installSeed}.
     */
    default Optional<String> checkpointDamage() throws IOException {
        return Optional.empty();
    }

    /**
     * Called after the oldest entries were durably purged from the Raft log.
     *
     * @param commands the commands that remain in the log, oldest first; valid only during this call
     */
    default void purged(Iterator<ByteBuffer> commands) {}

    /**
     * Whether the state machine wants to delete data, but must wait until the data's entries are purged from the Raft
     * log. If so, the log is purged sooner.
     */
    default boolean awaitsPurge() {
        return false;
    }

    /** Whether a checkpoint is worth taking even if no entry was applied since the last one. */
    default boolean isCheckpointOutdated() {
        return false;
    }

    /**
     * Whether the data of all entries before {@code commands} is due for deletion. If so, those entries are not
     * retained for a lagging member, because sending the member a copy of the state (a {@link #seed seed}) costs no
     * more than replicating the entries.
     *
     * @param commands a suffix of the commands in the Raft log, oldest first; valid only during this call
     */
    default boolean isObsoleteBefore(Iterator<ByteBuffer> commands) {
        return false;
    }

    /**
     * Returns the last index that may be purged from the Raft log: {@code index}, or a lower one if the state machine
     * still needs the entries.
     */
    default long purgeable(long index) {
        return index;
    }

    /**
     * Called when the leader has purged entries that this replica lacks. The state machine downloads a seed, which is
     * another member's state, in the background and keeps running. This method is called several times a second until
     * it returns the last entry of a seed that can be {@link #installSeed installed}. Must not block.
     *
     * @param nodeIds the group's other members; the leader comes first, because it is certain to have the state
     * @param atLeastIndex an entry that the state must include
     */
    default Optional<EntryPosition> seed(List<Integer> nodeIds, long atLeastIndex) {
        return Optional.empty();
    }

    /** Why no {@link #seed} may replace this state: it has committed data that the other members lack. */
    default Optional<String> divergence() {
        return Optional.empty();
    }

    /**
     * Replaces the state with the seed reported by {@link #seed}. Afterwards {@link #restored} returns the seed's last
     * entry.
     */
    default void installSeed() {
        throw new UnsupportedOperationException("no seed");
    }

    /**
     * Whether the {@link #restored} state is a seed from another node. If so, the local Raft log may end before the
     * seed's last entry.
     */
    default boolean restoredFromSeed() {
        return false;
    }

    /**
     * Called when this node is the leader in {@code term} and has applied all entries of earlier terms, so it may start
     * proposing.
     */
    default void leaderReady(long term) {}

    /** Called when this node loses leadership or is closing. The outcome of in-flight proposals is unknown. */
    default void leaderLost() {}

    /** Called after the group and its Raft log are closed. This is the last callback. */
    default void closed() {}
}
