package io.raftlog.raft.state;

import io.raftlog.raft.ratis.Bytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * A chunk of a state that is sent to another node. Its header identifies the state.
 *
 * <pre>
 *   state id 8 | state length 8 | CRC-32C of the whole state 4 | the chunk's bytes
 * </pre>
 *
 * <p>Immutable.
 *
 * @param stateId random, and the same in all chunks of one state
 * @param totalBytes size of the whole state; 0 if there is none
 */
record StateChunk(long stateId, long totalBytes, int crc, ByteString bytes) {
    /** Largest state that a node receives, since it is kept in memory. */
    static final long MAX_STATE_BYTES = 1L << 30;

    private static final int HEADER_BYTES = 2 * Long.BYTES + Integer.BYTES;

    boolean isOfSameState(StateChunk other) {
        return stateId == other.stateId && totalBytes == other.totalBytes && crc == other.crc;
    }

    ByteString encode() {
        return Bytes.share(ByteBuffer.allocate(HEADER_BYTES)
                        .putLong(stateId)
                        .putLong(totalBytes)
                        .putInt(crc)
                        .flip())
                .concat(bytes);
    }

    static StateChunk decode(ByteString encoded) throws IOException {
        if (encoded.size() < HEADER_BYTES) {
            throw new IOException("a state chunk is truncated: " + encoded.size() + " bytes");
        }
        ByteBuffer header = encoded.substring(0, HEADER_BYTES).asReadOnlyByteBuffer();
        var chunk =
                new StateChunk(header.getLong(), header.getLong(), header.getInt(), encoded.substring(HEADER_BYTES));
        if (chunk.totalBytes < 0 || chunk.totalBytes > MAX_STATE_BYTES) {
            throw new IOException("a state of " + chunk.totalBytes + " bytes is not in 0.." + MAX_STATE_BYTES);
        }
        return chunk;
    }

    static int crcOf(ByteString state) {
        var crc = new CRC32C();
        state.asReadOnlyByteBufferList().forEach(crc::update);
        return (int) crc.getValue();
    }
}
