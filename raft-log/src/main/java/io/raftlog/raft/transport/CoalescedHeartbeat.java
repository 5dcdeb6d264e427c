package io.raftlog.raft.transport;

import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * A single heartbeat message that covers many groups led by the sending node.
 *
 * <pre>
 * bytes  field
 * 4      n, the length of the leader's id
 * n      the leader's id
 * then, for each group:
 * 16     the group's id
 * 8      the leader's term in that group
 * </pre>
 *
 * <p>The reply has a bit for each group, starting with the lowest bit of the first byte: the bit is set if the receiver
 * follows the sender in the given term. Trailing zero bytes are omitted.
 *
 * <p>Immutable.
 */
record CoalescedHeartbeat(RaftPeerId leader, List<Led> groups) {
    private static final int GROUP_BYTES = 3 * Long.BYTES;

    /**
     * The maximum number of groups in one message. It keeps the frame small enough to be admitted when memory is
     * scarce; see {@link ConnectionBudget}. Each group in a message also needs 300 bytes of heap.
     */
    static final int MAX_GROUPS = 2_048;

    /** @param term the term in which the sending node leads the group */
    record Led(RaftGroupId group, long term) {}

    CoalescedHeartbeat {
        groups = List.copyOf(groups);
    }

    ByteString toBytes() {
        ByteString id = leader.toByteString();
        ByteBuffer bytes = ByteBuffer.allocate(Integer.BYTES + id.size() + groups.size() * GROUP_BYTES)
                .putInt(id.size())
                .put(id.asReadOnlyByteBuffer());
        for (Led led : groups) {
            UUID group = led.group().getUuid();
            bytes.putLong(group.getMostSignificantBits())
                    .putLong(group.getLeastSignificantBits())
                    .putLong(led.term());
        }
        return ByteString.copyFrom(bytes.flip());
    }

    /** @param sender the node id in the connection's handshake */
    static CoalescedHeartbeat read(ByteString bytes, int sender) throws IOException {
        ByteBuffer in = bytes.asReadOnlyByteBuffer();
        try {
            int idBytes = in.getInt();
            if (idBytes <= 0 || idBytes > in.remaining() || (in.remaining() - idBytes) % GROUP_BYTES != 0) {
                throw new IOException(
                        "malformed heartbeat: " + bytes.size() + " bytes, of which " + idBytes + " for an id");
            }
            ByteString id = bytes.substring(Integer.BYTES, Integer.BYTES + idBytes);
            if (PeerIds.parse(id) != sender) {
                throw new InvalidMessageException(
                        "a heartbeat of " + bytes.size() + " bytes names another sender than the handshake");
            }
            in.position(Integer.BYTES + idBytes);
            RaftMessages.requireIn("the number of groups", in.remaining() / GROUP_BYTES, 0, MAX_GROUPS);
            List<Led> groups = new ArrayList<>(in.remaining() / GROUP_BYTES);
            while (in.hasRemaining()) {
                groups.add(new Led(RaftGroupId.valueOf(new UUID(in.getLong(), in.getLong())), in.getLong()));
            }
            return new CoalescedHeartbeat(PeerIds.of(sender), groups);
        } catch (BufferUnderflowException e) {
            throw new IOException("malformed heartbeat: " + bytes.size() + " bytes", e);
        }
    }

    static ByteString response(BitSet followed) {
        return ByteString.copyFrom(followed.toByteArray());
    }

    static BitSet readResponse(ByteString response) {
        return BitSet.valueOf(response.asReadOnlyByteBuffer());
    }
}
