package io.raftlog.raft.transport;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * The identity that each end of a connection claims in the {@link FrameKind#IDENTIFY} call. With TLS, {@link PeerAdmission} compares it with the certificate.
 *
 * <pre>
 * int  node id
 * long generation
 * ...  cluster id, in UTF-8
 * </pre>
 *
 * <p>Immutable.
 *
 * @param generation see {@link io.raftlog.raft.ClusterNodes#generation}
 */
record Handshake(String clusterId, int nodeId, long generation) {
    private static final int PREFIX_BYTES = Integer.BYTES + Long.BYTES;
    static final int MAX_BYTES = 1 << 10;

    Frame.Payload toPayload() {
        ByteBuffer prefix = ByteBuffer.allocate(PREFIX_BYTES).putInt(nodeId).putLong(generation);
        return new Frame.Payload.Bytes(ByteString.copyFrom(prefix.flip()).concat(ByteString.copyFromUtf8(clusterId)));
    }

    static Handshake read(ByteString bytes) throws IOException {
        if (bytes.size() < PREFIX_BYTES || bytes.size() > MAX_BYTES) {
            throw new IOException("malformed handshake: " + bytes.size() + " bytes");
        }
        ByteBuffer in = bytes.asReadOnlyByteBuffer();
        var handshake = new Handshake(bytes.substring(PREFIX_BYTES).toStringUtf8(), in.getInt(), in.getLong());
        if (handshake.nodeId < 1 || handshake.generation < 0) {
            throw new IOException(
                    "malformed handshake: node " + handshake.nodeId + ", generation " + handshake.generation);
        }
        return handshake;
    }
}
