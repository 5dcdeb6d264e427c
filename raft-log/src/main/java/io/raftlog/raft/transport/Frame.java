package io.raftlog.raft.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.raftlog.budget.NodeBudgets;
import java.io.IOException;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;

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
    /** The bytes between the length and the payload. */
    static final int HEADER_BYTES = Byte.BYTES + Long.BYTES;

    /** All bytes before the payload. */
    static final int PREFIX_BYTES = Integer.BYTES + HEADER_BYTES;
    /** The maximum frame size. It exceeds {@link PeerTransport#MAX_MESSAGE_BYTES}. */
    static final int MAX_BYTES = NodeBudgets.MAX_PEER_FRAME_BYTES;

    static final int MAX_PAYLOAD_BYTES = MAX_BYTES - HEADER_BYTES;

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

    /** Creates a frame whose payload is text in UTF-8. */
    static Frame ofText(FrameKind kind, long call, String text) {
        return new Frame(kind, call, new Payload.Bytes(ByteString.copyFromUtf8(text)));
    }

    /** Returns the whole frame in a new buffer. */
    ByteBuf encode(ByteBufAllocator allocator) {
        int size = payload.size();
        ByteBuf bytes = allocator.ioBuffer(PREFIX_BYTES + size);
        try {
            bytes.writeInt(HEADER_BYTES + size).writeByte(kind.id()).writeLong(call);
            CodedOutputStream out = CodedOutputStream.newInstance(bytes.nioBuffer(PREFIX_BYTES, size));
            payload.writeTo(out);
            out.checkNoSpaceLeft();
            return bytes.writerIndex(PREFIX_BYTES + size);
        } catch (IOException | RuntimeException e) {
            bytes.release();
            throw new IllegalStateException("a " + kind + " frame cannot be serialized", e);
        }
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
