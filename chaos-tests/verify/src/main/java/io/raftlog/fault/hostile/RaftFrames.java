package io.raftlog.fault.hostile;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.raftlog.protocol.ByteStrings;
import java.nio.ByteBuffer;
import java.util.UUID;

/**
 * Forges frames for the Raft port, as an attacker would: without the node's classes. A test checks that this class
 * encodes frames as the node does.
 */
public final class RaftFrames {
    static final byte APPEND = 1;
    /** The exclusive upper bound for the ids of request kinds. */
    static final int MAX_KIND = 16;

    /** A node id that no local cluster has. */
    static final int UNKNOWN_NODE = 99;

    private static final byte VOTE = 2;
    private static final byte PROPOSE = 6;
    private static final byte IDENTIFY = 10;
    private static final byte STREAM = 11;

    private RaftFrames() {}

    /** Returns the id of a cluster's metadata group. Anybody can compute it from the cluster id. */
    public static UUID metadataGroup(String clusterId) {
        return UUID.nameUUIDFromBytes(("raftlog metadata of " + clusterId).getBytes(UTF_8));
    }

    static byte[] preamble() {
        return "RLPEER\0\1".getBytes(UTF_8);
    }

    /** Returns the preamble, and a handshake in which the caller claims to be a node of the cluster. */
    public static byte[] open(String clusterId, int nodeId) {
        byte[] firstGeneration = new byte[Long.BYTES];
        byte[] handshake = Bytes.concat(Bytes.int32(nodeId), firstGeneration, clusterId.getBytes(UTF_8));
        return Bytes.concat(preamble(), frame(IDENTIFY, handshake));
    }

    public static byte[] propose(UUID group, byte[] command) {
        return frame(PROPOSE, proposal(ByteStrings.of(group).toByteArray(), command));
    }

    /** Returns the payload of a proposal: the group, an id, a timeout in milliseconds, and the command. */
    public static byte[] proposal(byte[] group, byte[] command) {
        return Bytes.concat(group, new byte[Long.BYTES], Bytes.int32(10_000), command);
    }

    /** Returns an AppendEntries request without entries. */
    public static byte[] append(UUID group, int from, int to, long term) {
        return frame(APPEND, request(group, from, to, term));
    }

    static byte[] vote(UUID group, int from, int to, long term) {
        return frame(VOTE, request(group, from, to, term));
    }

    static byte[] preVote(UUID group, int from, int to, long term) {
        ByteString preVote = field(4, UnknownFieldSet.Field.newBuilder().addVarint(1));
        return frame(VOTE, Bytes.concat(request(group, from, to, term), preVote.toByteArray()));
    }

    /** Returns the frame that opens a stream for the named method. */
    static byte[] stream(String method) {
        return frame(STREAM, method.getBytes(UTF_8));
    }

    /** Encodes the first two fields of Ratis' append and vote requests: the envelope and the term. */
    private static byte[] request(UUID group, int from, int to, long term) {
        ByteString envelope = field(1, ByteString.copyFromUtf8("n" + from))
                .concat(field(2, ByteString.copyFromUtf8("n" + to)))
                .concat(field(3, field(1, ByteStrings.of(group))));
        return field(1, envelope)
                .concat(field(2, UnknownFieldSet.Field.newBuilder().addVarint(term)))
                .toByteArray();
    }

    private static ByteString field(int number, ByteString value) {
        return field(number, UnknownFieldSet.Field.newBuilder().addLengthDelimited(value));
    }

    private static ByteString field(int number, UnknownFieldSet.Field.Builder value) {
        return value.build().toByteString(number);
    }

    static byte[] frame(int kind, byte[] payload) {
        int length = 1 + Long.BYTES + payload.length;
        return ByteBuffer.allocate(Integer.BYTES + length)
                .putInt(length)
                .put((byte) kind)
                .putLong(1)
                .put(payload)
                .array();
    }
}
