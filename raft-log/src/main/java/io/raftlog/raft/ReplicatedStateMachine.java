package io.raftlog.raft;

import io.raftlog.raft.host.RaftHost;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/**
 * A state machine that a Raft group replicates: every replica applies the committed commands in order.
 *
 * <p>The group's apply thread calls {@link #apply}, {@link #passed}, {@link #leaderReady} and {@link #opened}; other
 * methods may be called by any thread. None may wait for the group itself. An exception from any of them is a broken
 * invariant and halts the process: skipping an entry would let replicas diverge silently.
 */
public interface ReplicatedStateMachine {
    /** Size of the largest command that is proposed. Each group allocates a buffer of this size. */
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
     * The last entry included in the state that this state machine was opened with. Entries up to there are not applied
     * again. If the result is empty, applying starts with the first entry of the log.
     */
    default Optional<EntryPosition> restored() {
        return Optional.empty();
    }

    /**
     * Applies a committed command. Must be deterministic: no clock, randomness or configuration. After a restart the
     * commands after {@link #restored} are applied again.
     *
     * @return the reply, which the proposer gets on the replica where it proposed
     */
    ByteBuffer apply(EntryPosition position, ByteBuffer command);

    /** Called in place of {@link #apply} for an entry without a command, which Raft itself has appended. */
    default void passed(EntryPosition position) {}

    /**
     * A snapshot of the present state, for the caller to make durable. Must be fast, because applying waits for it.
     * Empty if nothing was applied yet, or if the state machine has no checkpoints; its Raft log is then never purged.
     */
    default Optional<Checkpoint> checkpoint() {
        return Optional.empty();
    }

    /**
     * Called after the oldest entries were durably purged from the Raft log.
     *
     * @param commands the commands that remain in the log, oldest first; valid only during this call
     */
    default void purged(Iterator<ByteBuffer> commands) {}

    /**
     * Whether the state machine has data that it can delete only after its entries were purged from the Raft log. If
     * so, the log is purged sooner.
     */
    default boolean awaitsPurge() {
        return false;
    }

    /**
     * Whether the data of all entries before {@code commands} is due for deletion. Those entries are then not kept for
     * a member that is down: {@link #seed seeding} that member costs no more than sending them.
     *
     * @param commands the commands of the Raft log from some entry on, oldest first; valid only during this call
     */
    default boolean isObsoleteBefore(Iterator<ByteBuffer> commands) {
        return false;
    }

    /** The last entry that may be purged from the Raft log: {@code index}, or less if the state machine needs more. */
    default long purgeable(long index) {
        return index;
    }

    /**
     * Called when the leader has purged entries that this replica lacks. The state machine downloads a seed, which is
     * another member's state, in the background and keeps running. This method is called several times a second until
     * it returns the last entry of a seed that can be {@link #installSeed installed}. Must not block.
     *
     * @param nodeIds the group's other members; the leader, which certainly has that state, comes first
     * @param atLeastIndex an entry that the state must include
     */
    default Optional<EntryPosition> seed(List<Integer> nodeIds, long atLeastIndex) {
        return Optional.empty();
    }

    /**
     * Replaces the whole state by the one that {@link #seed} reported; {@link #restored} then returns its last entry.
     */
    default void installSeed() {
        throw new UnsupportedOperationException("no seed");
    }

    /** Whether the {@link #restored} state came from another node: this replica's Raft log may then end before it. */
    default boolean restoredFromSeed() {
        return false;
    }

    /**
     * The state as bytes, for a replica that fetches it with {@link RaftHost#fetchState}. It is kept in memory while it
     * is sent and must not exceed 1 GiB. Empty if the state machine does not support this.
     */
    default Optional<ByteBuffer> stateBytes() {
        return Optional.empty();
    }

    /** This node leads in {@code term} and has applied every entry of earlier terms: it may now decide and propose. */
    default void leaderReady(long term) {}

    /** This node no longer leads, or is closing. The outcome of proposals in flight is unknown. */
    default void leaderLost() {}

    /** The group and its Raft log are closed; no further calls follow. */
    default void closed() {}
}
