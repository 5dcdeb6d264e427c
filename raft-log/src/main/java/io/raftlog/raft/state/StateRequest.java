package io.raftlog.raft.state;

import io.raftlog.raft.ratis.Bytes;
import java.nio.ByteBuffer;
import java.util.UUID;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * A request for one chunk of a group's state. The reply is a {@link StateChunk}.
 *
 * <pre>
 * group id 16 | state id 8 | offset 8
 * </pre>
 *
 * <p>Immutable.
 *
 * @param stateId 0 for the first chunk of any state
 */
record StateRequest(UUID groupId, long stateId, long offset) {
    private static final int BYTES = 4 * Long.BYTES;

    ByteString encode() {
        return Bytes.share(ByteBuffer.allocate(BYTES)
                .putLong(groupId.getMostSignificantBits())
                .putLong(groupId.getLeastSignificantBits())
                .putLong(stateId)
                .putLong(offset)
                .flip());
    }

    /** Throws {@link IllegalArgumentException} on invalid bytes. */
    static StateRequest decode(ByteString encoded) {
        ByteBuffer bytes = encoded.asReadOnlyByteBuffer();
        if (bytes.remaining() != BYTES) {
            throw new IllegalArgumentException("a state request has " + bytes.remaining() + " bytes");
        }
        return new StateRequest(new UUID(bytes.getLong(), bytes.getLong()), bytes.getLong(), bytes.getLong());
    }
}
