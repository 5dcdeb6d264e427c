package io.raftlog.partition.seed;

import java.io.Closeable;
import java.io.IOException;
import java.util.UUID;

/**
 * Downloads seeds from other nodes.
 *
 * <p>Thread-safe.
 */
public interface SeedSource {
    /**
     * Requests a replica's files from a node. Blocks.
     *
     * @param atLeastIndex the checkpoint must include the Raft entries up to this one
     * @throws SeedUnavailableException if the node has no such checkpoint, or is busy
     */
    Session open(int nodeId, UUID groupId, long atLeastIndex) throws IOException;

    /**
     * The files of one replica, which the other node keeps available until this is closed. Used by one thread; closing
     * it from another thread ends a waiting call.
     */
    interface Session extends Closeable {
        SeedManifest manifest();

        /**
         * Requests a file; {@link #next} returns its chunks.
         *
         * @param heldBytes how much of it was received earlier
         * @param heldCrc CRC-32C of these bytes. If they differ from the source's bytes, the source sends the file from
         *     the beginning
         */
        void request(String name, long heldBytes, int heldCrc) throws IOException;

        /** Waits for the next chunk of the requested file, with a timeout. */
        SeedChunk next() throws IOException;
    }
}
