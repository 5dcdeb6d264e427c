package io.raftlog.raft.transport;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/**
 * A message on a connection between two nodes.
 *
 * <pre>
 * int  length of what follows
 * byte kind, a {@link FrameKind}
 * long call: a reply has the number of its call
 * ...  payload
 * </pre>
 *
 * <p>Immutable.
 */
record Frame(FrameKind kind, long call, Payload payload) {
    private static final int HEADER_BYTES = Byte.BYTES + Long.BYTES;
    /** The size limit of a frame, which is above the size of the largest message that is sent. */
    static final int MAX_BYTES = 20 << 20;

    static final int MAX_PAYLOAD_BYTES = MAX_BYTES - HEADER_BYTES;

    /** The initial size of the read buffer. Most frames are smaller, so their buffer never has to grow. */
    private static final int INITIAL_BUFFER_BYTES = 256 << 10;

    private static final long GROWTH_FACTOR = 4;

    /** Upper estimate of a frame's memory besides its payload. */
    private static final int OVERHEAD_BYTES = 256;

    /** Bytes, or a message that is serialized only when it is written. */
    sealed interface Payload {
        int size();

        void writeTo(CodedOutputStream out) throws IOException;

        static Payload of(MessageLite message) {
            return new Message(message, message.getSerializedSize());
        }

        record Message(MessageLite message, int size) implements Payload {
            @Override
            public void writeTo(CodedOutputStream out) throws IOException {
                message.writeTo(out);
            }
        }

        record Bytes(ByteString bytes) implements Payload {
            @Override
            public int size() {
                return bytes.size();
            }

            @Override
            public void writeTo(CodedOutputStream out) throws IOException {
                // The size is in the frame's header.
                out.writeRawBytes(bytes);
            }
        }
    }

    /** Creates a frame whose payload is text in UTF-8. */
    static Frame ofText(FrameKind kind, long call, String text) {
        return new Frame(kind, call, new Payload.Bytes(ByteString.copyFromUtf8(text)));
    }

    /** The memory that this frame is charged in the transport's limits; never 0. */
    int weight() {
        return OVERHEAD_BYTES + payload.size();
    }

    /** @param buffer wraps the connection's stream; flushed by the caller */
    void writeTo(CodedOutputStream buffer) throws IOException {
        writeInt(buffer, HEADER_BYTES + payload.size());
        buffer.writeRawByte(kind.id());
        writeInt(buffer, (int) (call >>> 32));
        writeInt(buffer, (int) call);
        payload.writeTo(buffer);
    }

    private static void writeInt(CodedOutputStream buffer, int value) throws IOException {
        // Protobuf writes fixed-size integers little-endian, the reader expects big-endian.
        buffer.writeFixed32NoTag(Integer.reverseBytes(value));
    }

    static CodedOutputStream buffer(OutputStream out, int bytes) {
        return CodedOutputStream.newInstance(out, bytes);
    }

    /**
     * Blocks until a whole frame is read; its payload is bytes.
     *
     * @throws IOException at the end of the connection, and on invalid frames
     */
    static Frame readFrom(DataInputStream in) throws IOException {
        int length = in.readInt();
        if (length < HEADER_BYTES || length > MAX_BYTES) {
            throw new IOException("a frame of " + length + " bytes is not in " + HEADER_BYTES + ".." + MAX_BYTES);
        }
        FrameKind kind = FrameKind.ofId(in.readByte());
        long call = in.readLong();
        return new Frame(
                kind, call, new Payload.Bytes(UnsafeByteOperations.unsafeWrap(payload(in, length - HEADER_BYTES))));
    }

    /** Allocates memory as bytes arrive, not for the announced length, which a faulty sender could make up. */
    private static byte[] payload(DataInputStream in, int length) throws IOException {
        byte[] payload = new byte[Math.min(length, INITIAL_BUFFER_BYTES)];
        in.readFully(payload);
        while (payload.length < length) {
            int received = payload.length;
            payload = Arrays.copyOf(payload, (int) Math.min(length, received * GROWTH_FACTOR));
            in.readFully(payload, received, payload.length - received);
        }
        return payload;
    }

    /** The payload of a received frame. Throws for a message that has not been serialized yet. */
    ByteString bytes() {
        if (payload instanceof Payload.Bytes read) {
            return read.bytes();
        }
        throw new IllegalStateException("a frame to be written has no bytes yet");
    }
}
