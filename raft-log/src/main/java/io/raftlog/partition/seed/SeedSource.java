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
     * @param atLeastIndex the checkpoint must include the Raft entries up to this index
     * @throws SeedUnavailableException if the node has no such checkpoint, or is busy
     */
    Session open(int nodeId, UUID groupId, long atLeastIndex) throws IOException;

    /** Like {@link #open(int, UUID, long)}, but the seed may leave out the records below {@code heldOffset}. */
    default Session open(int nodeId, UUID groupId, long atLeastIndex, long heldOffset) throws IOException {
        return open(nodeId, groupId, atLeastIndex);
    }

    /**
     * A download session. The source keeps the files available until the session is closed. Not thread-safe, except
     * that another thread may close the session to abort a blocked call.
     */
    interface Session extends Closeable {
        SeedManifest manifest();

        /**
         * Requests a file; {@link #next} returns its chunks.
         *
         * @param heldBytes the length of the file's prefix that was already received
         * @param heldCrc the CRC-32C of that prefix. If it does not match, the source sends the file from the beginning
         */
        void request(String name, long heldBytes, int heldCrc) throws IOException;

        /** Waits for the next chunk of the requested file, with a timeout. */
        SeedChunk next() throws IOException;
    }
}
