package io.raftlog.raft;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The files of a replica besides its Raft log. They show which entries the Raft log must have.
 *
 * <p>Used by one thread, before the group is opened.
 */
@FunctionalInterface
public interface ReplicaFiles {
    /** How thorough a check is. */
    enum Depth {
        /** Checks that the bytes exist. */
        EXTENT,
        /** Also checks the CRCs of the bytes. */
        CONTENT
    }

    /** A directory that belongs to this replica alone and is not the Raft log's. The durable mark is stored there. */
    Path directory();

    /**
     * Compares the data of an entry after the checkpoint with its command.
     *
     * @return what is wrong; empty if nothing is
     */
    default Optional<String> problemWith(EntryPosition entry, ByteBuffer command, Depth depth) {
        return Optional.empty();
    }
}
