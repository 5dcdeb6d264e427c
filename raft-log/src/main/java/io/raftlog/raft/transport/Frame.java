package io.raftlog.raft.transport;

import io.raftlog.budget.NodeBudgets;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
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
 * long correlation id; a reply has the id of its request
 * ...  payload
 * </pre>
 *
 * <p>Immutable.
 */
record Frame(FrameKind kind, long call, Payload payload) {
    private static final int HEADER_BYTES = Byte.BYTES + Long.BYTES;
    /** The maximum frame size. It exceeds {@link PeerTransport#MAX_MESSAGE_BYTES}. */
    static final int MAX_BYTES = NodeBudgets.MAX_PEER_FRAME_BYTES;

    static final int MAX_PAYLOAD_BYTES = MAX_BYTES - HEADER_BYTES;

    /** The initial size of the read buffer. Most frames are smaller, so their buffer never has to grow. */
    private static final int INITIAL_BUFFER_BYTES = 256 << 10;

    private static final long GROWTH_FACTOR = 4;

    /** An upper estimate of the heap overhead of a frame, excluding its payload. */
    static final int OVERHEAD_BYTES = 256;

    /** The content of a frame: either raw bytes, or a protobuf message that is serialized when the frame is written. */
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
                // No length prefix is needed, because the frame header contains the size.
                out.writeRawBytes(bytes);
            }
        }
    }

    /** Reserves memory for the buffer of a frame while the frame is read. */
    interface Memory {
        Memory UNLIMITED = (kind, bytes, total) -> true;

        /**
         * Reserves memory so that the buffer can grow to {@code bytes}, out of a payload of {@code total} bytes. May
         * block.
         *
         * @return false if no memory is available; the frame's earlier reservations are then released
         */
        boolean reserve(FrameKind kind, int bytes, int total) throws IOException;

        default void received(int bytes) {}
    }

    /** A frame was skipped for lack of memory. The next frame can be read. */
    static final class SkippedException extends IOException {
        private static final long serialVersionUID = 1L;

        private final long call;

        SkippedException(long call, int bytes) {
            super("this node has no memory for a frame of " + bytes + " bytes now");
            this.call = call;
        }

        long call() {
            return call;
        }
    }

    /** Creates a frame whose payload is text in UTF-8. */
    static Frame ofText(FrameKind kind, long call, String text) {
        return new Frame(kind, call, new Payload.Bytes(ByteString.copyFromUtf8(text)));
    }

    /** Returns the number of bytes that this frame counts towards the transport's memory limits. Always positive. */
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
        // Protobuf writes fixed-size integers little-endian, but the reader expects big-endian.
        buffer.writeFixed32NoTag(Integer.reverseBytes(value));
    }

    /**
     * Reads one frame, blocking until it is complete. The payload is not parsed.
     *
     * @throws IOException if the connection is closed or the frame is invalid
     */
    static Frame readFrom(DataInputStream in, Memory memory) throws IOException {
        int length = in.readInt();
        if (length < HEADER_BYTES || length > MAX_BYTES) {
            throw new IOException("a frame of " + length + " bytes is not in " + HEADER_BYTES + ".." + MAX_BYTES);
        }
        FrameKind kind = FrameKind.ofId(in.readByte());
        long call = in.readLong();
        byte[] payload = payload(in, kind, call, length - HEADER_BYTES, memory);
        return new Frame(kind, call, new Payload.Bytes(UnsafeByteOperations.unsafeWrap(payload)));
    }

    /** Reads the payload into a buffer that grows as data arrives, because the declared length cannot be trusted. */
    private static byte[] payload(DataInputStream in, FrameKind kind, long call, int length, Memory memory)
            throws IOException {
        byte[] payload = {};
        int filled = 0;
        do {
            int size = (int) Math.min(length, Math.max(INITIAL_BUFFER_BYTES, filled * GROWTH_FACTOR));
            if (!memory.reserve(kind, size, length)) {
                in.skipNBytes(length - filled);
                throw new SkippedException(call, length);
            }
            payload = Arrays.copyOf(payload, size);
            while (filled < size) {
                int read = in.read(payload, filled, size - filled);
                if (read < 0) {
                    throw new EOFException("the connection ended within a frame");
                }
                memory.received(read);
                filled += read;
            }
        } while (filled < length);
        return payload;
    }

    /**
     * Returns the payload of a received frame. Throws if the payload is a protobuf message that has not been serialized
     * yet.
     */
    ByteString bytes() {
        if (payload instanceof Payload.Bytes read) {
            return read.bytes();
        }
        throw new IllegalStateException("a frame to be written has no bytes yet");
    }
}
