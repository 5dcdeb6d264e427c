package io.raftlog.raft.ratis;

import io.raftlog.model.NodeAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/**
 * A node's response to a command that another node forwarded to it. It is encoded as a type byte followed by a
 * type-specific payload.
 */
sealed interface ProposalResponse {
    /** The command was committed and applied; {@code reply} is the state machine's reply. */
    record Applied(ByteBuffer reply) implements ProposalResponse {}

    /** The command never entered the Raft log. */
    record Rejected(String reason) implements ProposalResponse {}

    /**
     * @param leaderId the node to try instead; 0 if unknown
     * @param leaderAddress its address; empty if unknown
     */
    record NotLeader(int leaderId, String leaderAddress) implements ProposalResponse {}

    default ByteString encode() {
        if (this instanceof Applied applied) {
            var bytes = ByteBuffer.allocate(1 + applied.reply().remaining());
            bytes.put((byte) 0).put(applied.reply().duplicate()).flip();
            return UnsafeByteOperations.unsafeWrap(bytes);
        }
        if (this instanceof NotLeader notLeader) {
            byte[] address = notLeader.leaderAddress().getBytes(StandardCharsets.UTF_8);
            var bytes = ByteBuffer.allocate(1 + Integer.BYTES + address.length);
            bytes.put((byte) 2).putInt(notLeader.leaderId()).put(address).flip();
            return UnsafeByteOperations.unsafeWrap(bytes);
        }
        return ByteString.copyFrom(new byte[] {1}).concat(ByteString.copyFromUtf8(((Rejected) this).reason()));
    }

    /**
     * Decodes a response.
     *
     * @throws IllegalArgumentException if the bytes are malformed
     */
    static ProposalResponse decode(ByteString encoded) {
        ByteBuffer bytes = encoded.asReadOnlyByteBuffer();
        int kind = bytes.hasRemaining() ? bytes.get() : -1;
        return switch (kind) {
            case 0 -> new Applied(bytes.slice());
            case 1 -> new Rejected(StandardCharsets.UTF_8.decode(bytes).toString());
            case 2 -> notLeader(bytes);
            default -> throw new IllegalArgumentException("a proposal response has the unknown kind " + kind);
        };
    }

    private static NotLeader notLeader(ByteBuffer bytes) {
        if (bytes.remaining() < Integer.BYTES) {
            throw new IllegalArgumentException(
                    "a proposal response has a leader hint of only " + bytes.remaining() + " bytes");
        }
        int leaderId = bytes.getInt();
        String address = StandardCharsets.UTF_8.decode(bytes).toString();
        if (!address.isEmpty()) {
            NodeAddress.parse(address).requireDialable();
        }
        return new NotLeader(leaderId, address);
    }
}
