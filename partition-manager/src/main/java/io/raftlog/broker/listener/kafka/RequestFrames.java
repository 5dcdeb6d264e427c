package io.raftlog.broker.listener.kafka;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.TooLongFrameException;
import io.raftlog.broker.listener.network.LimitedReads;
import io.raftlog.budget.MemoryPool;
import io.raftlog.budget.MemoryPool.Lease;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.budget.SlotPool.Slot;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestContext;
import org.jspecify.annotations.Nullable;

/**
 * Splits the bytes of a connection into requests, each with a four-byte length prefix.
 *
 * <p>Each request gets its own array, which is never reused, because the Raft layer may still need an acknowledged
 * batch for a lagging follower. The array grows with the received bytes, so a length prefix alone costs no memory. If
 * no memory is left, the connection is not read until some is released. As an exception, one small request other than
 * Produce is always admitted.
 *
 * <p>Confined to the connection's event loop.
 */
final class RequestFrames extends ChannelInboundHandlerAdapter {
    /**
     * The factor by which a request's array grows. After one full socket read (64 KiB), the array fits a request of 1
     * MiB, the largest that most clients send.
     */
    private static final int GROWTH_FACTOR = 16;

    /** Above this size the array only doubles, so that a stalled request holds at most twice what it has sent. */
    private static final int MAX_FAST_GROWTH_BYTES = 2 << 20;

    /** The estimated heap overhead of a small parsed request, in addition to its serialized bytes. */
    private static final int OVERHEAD_BYTES = 512;

    /** The Netty event that tells a connection that the memory pool has evicted one of its leases. */
    static final Object EVICTED = new Object();

    /** The first two bytes of a TLS handshake: the record type and the major version. */
    private static final int TLS_HELLO = 0x1603;

    /** The largest request that librdkafka can be set to send. A longer length prefix is text of another protocol. */
    private static final int MAX_OVERSIZED_BYTES = 1_000_000_000;

    private static final byte[] EMPTY = {};

    /**
     * A complete request. Its receiver must release the memory.
     *
     * @param oversized null unless batches of the request were skipped
     */
    record Frame(ByteBuffer bytes, Lease memory, @Nullable OversizedProduce oversized) {
        /** Parses the bytes after the header; see {@link RequestParser#parse}. */
        RequestParser.Parsed parse(RequestContext context, int maxEntries) {
            RequestParser.Parsed parsed = RequestParser.parse(context, bytes, maxEntries);
            if (oversized != null) {
                oversized.markSkipped(((ProduceRequest) parsed.body()).data());
            }
            return parsed;
        }
    }

    private final MemoryPool memory;
    private final Slot slot;
    private final int maxBytes;
    /** The bytes that were read from the socket and not yet copied into a request. */
    private ByteBuf input = Unpooled.EMPTY_BUFFER;

    private int lengthBytesRead;
    private int length;
    private byte[] frame = EMPTY;
    private int filled;
    private @Nullable OversizedProduce oversized;
    private @Nullable Lease lease;

    /**
     * The lease of the latest small request that was admitted without checking the memory pool's capacity. No other
     * request of this connection gets that exemption until this lease is released.
     */
    private @Nullable Lease exempt;

    private boolean waiting;
    /**
     * Whether a request of this connection waits for its quorum. The {@link MemoryPool} reads this field from any
     * thread.
     */
    private volatile boolean awaitsQuorum;

    /**
     * @param maxBytes the size limit of one request ({@code socket.request.max.bytes}). A longer one closes the
     *     connection, unless it is an {@link OversizedProduce}.
     */
    RequestFrames(MemoryPool memory, Slot slot, int maxBytes) {
        this.memory = memory;
        this.maxBytes = maxBytes;
        this.slot = slot;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        context.channel().config().setRecvByteBufAllocator(new LimitedReads(this::maxReadBytes, () -> false));
    }

    /**
     * Limits the size of socket reads while memory is scarce. Bytes that do not fit into the request's lease stay in
     * {@link #input}, where no budget counts them.
     */
    private int maxReadBytes() {
        long granted = lease == null ? 0 : Math.max(0, Math.min(length, lease.bytes()) - filled);
        return memory.isScarce() ? (int) granted + NodeBudgets.CONTROL_REQUEST_BYTES : Integer.MAX_VALUE;
    }

    /** Whether a request has begun to arrive and is not complete. */
    boolean isWithinRequest() {
        return lengthBytesRead > 0;
    }

    /** Whether the decoder waits for memory. The connection must not be read meanwhile. */
    boolean isWaiting() {
        return waiting;
    }

    /**
     * Sets whether the connection is paused until a quorum acknowledges a batch. During that pause, the memory pool
     * does not treat the connection's requests as stalled.
     */
    void setAwaitsQuorum(boolean awaitsQuorum) {
        this.awaitsQuorum = awaitsQuorum;
    }

    /** See {@link MemoryPool#isScarce}. */
    boolean isMemoryScarce() {
        return memory.isScarce();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        input = input.isReadable() ? Unpooled.wrappedBuffer(input, in) : in;
        decode(context);
    }

    private void decode(ChannelHandlerContext context) {
        while (input.isReadable() && !waiting) {
            if (lengthBytesRead < Integer.BYTES) {
                readLength();
            } else if (filled == frame.length) {
                grow(context);
            } else {
                readFrame(context);
            }
        }
        // Copy the unread bytes, so that they do not retain the socket's larger direct buffer.
        ByteBuf rest = input.isReadable() ? Unpooled.wrappedBuffer(ByteBufUtil.getBytes(input)) : Unpooled.EMPTY_BUFFER;
        releaseInput();
        input = rest;
    }

    private void releaseInput() {
        input.release();
        input = Unpooled.EMPTY_BUFFER;
    }

    private void readLength() {
        length = length << Byte.SIZE | input.readUnsignedByte();
        lengthBytesRead++;
        if (lengthBytesRead == Integer.BYTES && (length <= 0 || length > maxBytes)) {
            if (length <= 0 || length > MAX_OVERSIZED_BYTES || length >>> Short.SIZE == TLS_HELLO) {
                throw tooLong(length, maxBytes);
            }
            oversized = new OversizedProduce(length, maxBytes);
            length = maxBytes;
        }
    }

    static TooLongFrameException tooLong(int length, int maxBytes) {
        return new TooLongFrameException("a request of " + Integer.toUnsignedString(length) + " bytes; 1 to "
                + maxBytes + " are allowed (socket.request.max.bytes)"
                + (length >>> Short.SIZE == TLS_HELLO ? "; it speaks TLS, and this port does not" : ""));
    }

    private Lease lease(ChannelHandlerContext context) {
        if (lease == null) {
            lease = memory.lease(slot.owner(), () -> context.fireUserEventTriggered(EVICTED), () -> awaitsQuorum);
        }
        return lease;
    }

    private void grow(ChannelHandlerContext context) {
        long received = Math.max(filled, input.readableBytes());
        int size = (int)
                Math.min(length, Math.max(2 * received, Math.min(MAX_FAST_GROWTH_BYTES, GROWTH_FACTOR * received)));
        int total = length + OVERHEAD_BYTES;
        if (isExempt()) {
            exempt = lease(context);
            exempt.resize(total);
            frame = new byte[length];
        } else if (lease(context)
                .reserve(
                        size == length ? total : size,
                        total,
                        () -> context.executor().execute(() -> resume(context, size)))) {
            frame = Arrays.copyOf(frame, size);
        } else {
            waiting = true;
            context.channel().config().setAutoRead(false);
        }
    }

    /**
     * Whether the next request is admitted even if the memory pool is full. A produce request never is, because it
     * keeps its memory even after its connection is closed.
     */
    private boolean isExempt() {
        return length <= NodeBudgets.CONTROL_REQUEST_BYTES
                && (exempt == null || exempt.bytes() == 0)
                && filled == 0
                && input.readableBytes() >= Short.BYTES
                && input.getShort(input.readerIndex()) != ApiKeys.PRODUCE.id;
    }

    private void resume(ChannelHandlerContext context, int size) {
        if (context.isRemoved() || !context.channel().isActive()) {
            return;
        }
        waiting = false;
        frame = Arrays.copyOf(frame, size);
        try {
            decode(context);
        } catch (TooLongFrameException e) {
            context.fireExceptionCaught(e);
        }
        context.fireChannelReadComplete();
    }

    private void readFrame(ChannelHandlerContext context) {
        int readable = input.readableBytes();
        if (oversized == null) {
            int bytes = Math.min(readable, frame.length - filled);
            input.readBytes(frame, filled, bytes);
            filled += bytes;
        } else {
            filled = oversized.read(input, frame, filled);
        }
        lease(context).progress(readable - input.readableBytes());
        if (oversized == null ? filled == length : oversized.isComplete()) {
            Frame complete = new Frame(ByteBuffer.wrap(frame, 0, filled), lease(context), oversized);
            oversized = null;
            frame = EMPTY;
            filled = 0;
            length = 0;
            lengthBytesRead = 0;
            lease = null;
            context.fireChannelRead(complete);
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        releaseInput();
        if (lease != null) {
            lease.release();
        }
    }
}
