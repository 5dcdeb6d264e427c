package io.raftlog.raft.transport;

import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.Arrays;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/**
 * Assembles the frames of one connection from its bytes. A payload's buffer grows as data arrives, because the declared length cannot be
 * trusted.
 *
 * <p>Confined to the connection's event loop.
 */
final class FrameDecoder {
    /** The first size of a payload's buffer. Most frames are smaller, so their buffer never has to grow. */
    private static final int INITIAL_BUFFER_BYTES = 256 << 10;

    private static final long GROWTH_FACTOR = 4;
    private static final byte[] EMPTY = {};

    enum Grant {
        GRANTED,
        /** The memory's owner calls {@link #next} again when the wait is over. */
        WAITING,
        /** The frame's earlier reservations are released too. */
        REFUSED
    }

    /** Reserves memory for the buffer of a frame while the frame is read. */
    interface Memory {
        Memory UNLIMITED = (kind, bytes, total) -> Grant.GRANTED;

        /** Reserves memory so that the buffer can grow to {@code bytes}, out of a payload of {@code total} bytes. */
        Grant reserve(FrameKind kind, int bytes, int total) throws IOException;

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

    /** The frame that is being read; null between two frames. */
    private @Nullable FrameKind kind;

    private long call;
    private int length;
    private int filled;
    private byte[] payload = EMPTY;
    private boolean reserved;
    private boolean skipping;

    /**
     * Consumes bytes up to the end of the next frame, and returns it. The payload is not parsed. Returns null if more bytes are needed, or
     * the memory makes it wait. Only a wait leaves {@link Frame#PREFIX_BYTES} or more unread.
     *
     * @throws IOException if the frame is invalid, or a {@link SkippedException}
     */
    @Nullable
    Frame next(ByteBuf in, Memory memory) throws IOException {
        FrameKind current = kind == null ? readPrefix(in) : kind;
        if (current == null) {
            return null;
        }
        do {
            if (!skipping && (!reserved || filled == payload.length) && !grow(current, memory)) {
                return null;
            }
            int count = Math.min(in.readableBytes(), (skipping ? length : payload.length) - filled);
            if (skipping) {
                in.skipBytes(count);
            } else {
                in.readBytes(payload, filled, count);
                memory.received(count);
            }
            filled += count;
        } while (filled < length && in.isReadable());
        return filled < length ? null : finish(current);
    }

    /** Returns the kind of the frame that begins with these bytes, and consumes none; null if more are needed. */
    static @Nullable FrameKind peekKind(ByteBuf in) throws IOException {
        if (in.readableBytes() < Integer.BYTES) {
            return null;
        }
        int declared = in.getInt(in.readerIndex());
        if (declared < Frame.HEADER_BYTES || declared > Frame.MAX_BYTES) {
            throw new IOException(
                    "a frame of " + declared + " bytes is not in " + Frame.HEADER_BYTES + ".." + Frame.MAX_BYTES);
        }
        return in.readableBytes() < Frame.PREFIX_BYTES
                ? null
                : FrameKind.ofId(in.getByte(in.readerIndex() + Integer.BYTES));
    }

    private @Nullable FrameKind readPrefix(ByteBuf in) throws IOException {
        kind = peekKind(in);
        if (kind != null) {
            length = in.readInt() - Frame.HEADER_BYTES;
            call = in.skipBytes(Byte.BYTES).readLong();
        }
        return kind;
    }

    /** Returns false if it has to wait. */
    private boolean grow(FrameKind current, Memory memory) throws IOException {
        int size = (int) Math.min(length, Math.max(INITIAL_BUFFER_BYTES, filled * GROWTH_FACTOR));
        Grant grant = memory.reserve(current, size, length);
        if (grant == Grant.WAITING) {
            return false;
        }
        reserved = true;
        skipping = grant == Grant.REFUSED;
        payload = skipping ? EMPTY : Arrays.copyOf(payload, size);
        return true;
    }

    private Frame finish(FrameKind current) throws SkippedException {
        var frame = new Frame(current, call, new Frame.Payload.Bytes(UnsafeByteOperations.unsafeWrap(payload)));
        boolean skipped = skipping;
        kind = null;
        filled = 0;
        payload = EMPTY;
        reserved = false;
        skipping = false;
        if (skipped) {
            throw new SkippedException(call, length);
        }
        return frame;
    }
}
