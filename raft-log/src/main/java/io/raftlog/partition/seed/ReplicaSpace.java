package io.raftlog.partition.seed;

import java.io.IOException;

/**
 * Reports the disk space that is available for the records that other nodes send.
 *
 * <p>Thread-safe.
 */
@FunctionalInterface
public interface ReplicaSpace {
    /** Returns the number of bytes that a seed may currently take. The result may be negative. */
    long bytes() throws IOException;

    /** See {@link io.raftlog.raft.LogBackedStateMachine#tryReserve}. */
    default boolean tryReserve(long bytes, boolean blocksCommit) {
        return true;
    }
}
