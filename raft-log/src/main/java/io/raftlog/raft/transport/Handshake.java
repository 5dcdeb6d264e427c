package io.raftlog.raft.transport;

import io.raftlog.raft.DirectoryEpoch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.UUID;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * The identity that each end of a connection claims in the {@link FrameKind#IDENTIFY} call. With TLS, {@link PeerAdmission} compares it with the certificate.
 *
 * <pre>
 * int  node id
 * long generation
 * ...  cluster id, in UTF-8; unless there is none, a slash and the founding id
 * ...  unless there is none: a zero byte, and the remembered epoch
 * </pre>
 *
 * <p>Immutable.
 *
 * @param founding see {@link io.raftlog.raft.ClusterNodes#founding}
 * @param generation see {@link io.raftlog.raft.ClusterNodes#generation}
 * @param remembered the epoch of the receiver's data directory that the sender remembers
 */
record Handshake(String clusterId, Optional<UUID> founding, int nodeId, long generation, DirectoryEpoch remembered) {
    private static final int PREFIX_BYTES = Integer.BYTES + Long.BYTES;
    private static final int SUFFIX_BYTES = 1 + DirectoryEpoch.BYTES;
    static final int MAX_BYTES = 1 << 10;

    /** Whether the sender shows that it has the state of a cluster. */
    boolean isUsed() {
        return generation != 0 || !remembered.equals(DirectoryEpoch.NONE);
    }

    Frame.Payload toPayload() {
        String cluster = clusterId + founding.map(id -> "/" + id).orElse("");
        ByteBuffer prefix = ByteBuffer.allocate(PREFIX_BYTES).putInt(nodeId).putLong(generation);
        ByteString bytes = ByteString.copyFrom(prefix.flip()).concat(ByteString.copyFromUtf8(cluster));
        ByteBuffer suffix = remembered.writeTo(ByteBuffer.allocate(SUFFIX_BYTES).put((byte) 0));
        return new Frame.Payload.Bytes(
                remembered.equals(DirectoryEpoch.NONE) ? bytes : bytes.concat(ByteString.copyFrom(suffix.flip())));
    }

    static Handshake read(ByteString bytes) throws IOException {
        if (bytes.size() < PREFIX_BYTES || bytes.size() > MAX_BYTES) {
            throw new IOException("malformed handshake: " + bytes.size() + " bytes");
        }
        ByteBuffer in = bytes.asReadOnlyByteBuffer();
        int suffixAt = bytes.size() - SUFFIX_BYTES;
        boolean hasSuffix = suffixAt >= PREFIX_BYTES && bytes.byteAt(suffixAt) == 0;
        String[] cluster = bytes.substring(PREFIX_BYTES, hasSuffix ? suffixAt : bytes.size())
                .toStringUtf8()
                .split("/", 2);
        var handshake = new Handshake(
                cluster[0],
                cluster.length == 1 ? Optional.empty() : Optional.of(parseFounding(cluster[1])),
                in.getInt(),
                in.getLong(),
                hasSuffix
                        ? DirectoryEpoch.read(bytes.substring(suffixAt + 1).asReadOnlyByteBuffer())
                        : DirectoryEpoch.NONE);
        if (handshake.nodeId < 1 || handshake.generation < 0) {
            throw new IOException(
                    "malformed handshake: node " + handshake.nodeId + ", generation " + handshake.generation);
        }
        return handshake;
    }

    private static UUID parseFounding(String text) throws IOException {
        try {
            return UUID.fromString(text);
        } catch (IllegalArgumentException e) {
            throw new IOException("malformed handshake: invalid founding id", e);
        }
    }
}
