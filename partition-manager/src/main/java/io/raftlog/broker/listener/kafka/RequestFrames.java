package io.raftlog.broker.listener.kafka;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.TooLongFrameException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Splits the bytes of a connection into requests, each with a four-byte length prefix.
 *
 * <p>Each request gets its own array, which is never reused: the Raft layer keeps an acknowledged batch for followers
 * that lag. The array grows with the received bytes, so a length prefix alone costs no memory. If no memory is left,
 * the connection is not read until some is released.
 *
 * <p>Confined to the connection's event loop.
 */
final class RequestFrames extends ChannelInboundHandlerAdapter {
    /**
     * The factor by which a request's array grows. After one full socket read (64 KiB), the array fits a request of 1
     * MiB, the largest that most clients send.
     */
    private static final int GROWTH_FACTOR = 16;

    /** The first two bytes of a TLS handshake: the record type and the major version. */
    private static final int TLS_HELLO = 0x1603;

    private static final byte[] EMPTY = {};

    /** A complete request. Its receiver must release the memory. */
    record Frame(ByteBuffer bytes, RequestMemory.Share memory) {}

    private final RequestMemory memory;
    private final int maxBytes;
    /** The bytes that were read from the socket and not yet copied into a request. */
    private ByteBuf input = Unpooled.EMPTY_BUFFER;

    private int lengthBytesRead;
    private int length;
    private byte[] frame = EMPTY;
    private int filled;
    private RequestMemory.Share share;
    private boolean waiting;

    /**
     * @param maxBytes the size limit of one request; a longer request closes the connection, as in Kafka
     *     ({@code socket.request.max.bytes})
     */
    RequestFrames(RequestMemory memory, int maxBytes) {
        this.memory = memory;
        this.maxBytes = maxBytes;
        this.share = memory.share();
    }

    /** Whether a request has begun to arrive and is not complete. */
    boolean isWithinRequest() {
        return lengthBytesRead > 0;
    }

    /** Whether the decoder waits for memory. The connection must not be read meanwhile. */
    boolean isWaiting() {
        return waiting;
    }

    /** See {@link RequestMemory#isScarce}. */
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
        if (!input.isReadable()) {
            releaseInput();
        }
    }

    private void releaseInput() {
        input.release();
        input = Unpooled.EMPTY_BUFFER;
    }

    private void readLength() {
        length = length << Byte.SIZE | input.readUnsignedByte();
        lengthBytesRead++;
        if (lengthBytesRead == Integer.BYTES && (length <= 0 || length > maxBytes)) {
            throw new TooLongFrameException("a request of " + Integer.toUnsignedString(length) + " bytes; 1 to "
                    + maxBytes + " are allowed (socket.request.max.bytes)"
                    + (length >>> Short.SIZE == TLS_HELLO ? "; it speaks TLS, and this port does not" : ""));
        }
    }

    private void grow(ChannelHandlerContext context) {
        int size = (int) Math.min(length, (long) GROWTH_FACTOR * Math.max(filled, input.readableBytes()));
        if (share.acquire(size - filled, () -> context.executor().execute(() -> resume(context, size)))) {
            frame = Arrays.copyOf(frame, size);
        } else {
            waiting = true;
            context.channel().config().setAutoRead(false);
        }
    }

    private void resume(ChannelHandlerContext context, int size) {
        if (context.isRemoved()) {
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
        int bytes = Math.min(input.readableBytes(), frame.length - filled);
        input.readBytes(frame, filled, bytes);
        filled += bytes;
        if (filled == length) {
            Frame complete = new Frame(ByteBuffer.wrap(frame), share);
            frame = EMPTY;
            filled = 0;
            length = 0;
            lengthBytesRead = 0;
            share = memory.share();
            context.fireChannelRead(complete);
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        releaseInput();
        share.release();
    }
}
