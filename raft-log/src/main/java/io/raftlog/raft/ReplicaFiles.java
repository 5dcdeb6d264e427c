package io.raftlog.raft;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The files of a replica's state machine, against which its Raft log is checked at startup.
 *
 * <p>Used by one thread, before the group is opened.
 */
@FunctionalInterface
public interface ReplicaFiles {
    /** How thoroughly an entry's data is checked. */
    enum Depth {
        /** Checks that the entry's data is present in the files. Its CRCs may be left to the scrub. */
        EXTENT,
        /** Also checks the CRCs of the entry's data. */
        CONTENT
    }

    /**
     * Returns a directory that is private to this replica and separate from its Raft log. It holds the durable mark,
     * which records how far the Raft log is known to have been forced to disk.
     */
    Path directory();

    /**
     * Checks that an entry's stored data matches the entry's command. Called only for entries after the checkpoint.
     *
     * @return a description of the mismatch; empty if the data matches
     */
    default Optional<String> problemWith(EntryPosition entry, ByteBuffer command, Depth depth) {
        return Optional.empty();
    }

    /**
     * Writes the data of an entry that {@link #problemWith} has rejected, and discards the data of all later entries. Does
     * nothing if the entry does not continue the files.
     */
    default void restore(ByteBuffer command, ByteBuffer data) throws IOException {}

    /**
     * Takes the data of an entry that {@link #problemWith} has rejected from what follows the valid part of the files. A damaged entry
     * ends that part, although the later ones are intact.
     *
     * @param committed whether the entry is known to be committed. Its data is then taken even if it is damaged, because other replicas
     *     have it, and it will be repaired
     * @return whether the files now have the entry
     */
    default boolean salvage(ByteBuffer command, boolean committed) throws IOException {
        return false;
    }

    /**
     * Durably stores the data of entries that follow a lost one, unless the files have any data from there on. The gap then shows as
     * damage. Only for a quarantined replica, whose files must be opened again afterwards.
     *
     * @param entries in the order of their log, and all of one term. Further ones may be missing in between
     */
    default void restoreBehindGap(List<Journaled> entries) throws IOException {}

    /** An entry's command, and its intact data. */
    record Journaled(ByteBuffer command, ByteBuffer data) {}

    /** A command that was rebuilt from its data, which has {@code dataBytes}. */
    record Rebuilt(long term, ByteBuffer command, int dataBytes) {}

    /** Returns the offset after the data of the checkpoint and of the commands that follow it; 0 if there are no offsets. */
    default long endOffset(List<ByteBuffer> commands) {
        return 0;
    }

    /**
     * Rebuilds the commands for the data from an offset on, after their entries were lost.
     *
     * @param term the term of the entry before them. Data of an earlier term was truncated, and is left out
     * @return empty if the files have data for which no command can be rebuilt
     */
    default Optional<List<Rebuilt>> commandsFrom(long offset, long term) throws IOException {
        return Optional.of(List.of());
    }

    /** Keeps a copy of the bytes that no entry has taken, because opening the replica removes them. */
    default void keepRemainder() throws IOException {}

    /** Makes all restored data durable. */
    default void force() throws IOException {}
}
