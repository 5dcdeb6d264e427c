package io.raftlog.raft;

import java.nio.ByteBuffer;
import java.nio.file.Path;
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
        /** Checks that the bytes exist. */
        EXTENT,
        /** Also checks the CRCs of the bytes. */
        CONTENT
    }

    /**
     * Returns a directory that is private to this replica and separate from its Raft log. The durable mark is stored
     * there.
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
}
