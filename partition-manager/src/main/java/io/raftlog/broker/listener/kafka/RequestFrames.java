package io.raftlog.broker.listener.kafka;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.TooLongFrameException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Cuts the bytes of a connection into requests: four bytes of length, then as many of request.
 *
 * <p>Each request gets an array of its own, which is never used again: the Raft layer keeps a produced batch for followers
 * that are behind, beyond its acknowledgement. The array grows with what has arrived, so that an announced length alone
 * costs no memory. If there is no memory left, the connection is not read until there is.
 *
 * <p>Confined to the connection's event loop.
 */
final class RequestFrames extends ChannelInboundHandlerAdapter {
    /** A full read of the socket, 64 KiB, is enough for a request of 1 MiB, the largest of most clients. */
    private static final int GROWTH = 16;

    /** With what a connection with TLS begins: the kind of message, and the first half of the version. */
    private static final int TLS_HELLO = 0x1603;

    private static final byte[] NOTHING = {};

    /** A request. Its receiver gives the memory back. */
    record Frame(ByteBuffer bytes, RequestMemory.Share memory) {}

    private final RequestMemory memory;
    private final int maxBytes;
    /** Read from the socket, and not yet in a request. */
    private ByteBuf arrived = Unpooled.EMPTY_BUFFER;

    private int lengthBytesRead;
    private int length;
    private byte[] frame = NOTHING;
    private int filled;
    private RequestMemory.Share share;
    private boolean waiting;

    /** @param maxBytes of one request; a longer one ends the connection, as in Kafka ({@code socket.request.max.bytes}) */
    RequestFrames(RequestMemory memory, int maxBytes) {
        this.memory = memory;
        this.maxBytes = maxBytes;
        this.share = memory.share();
    }

    /** Whether a request has begun to arrive and is not complete. */
    boolean isWithinRequest() {
        return lengthBytesRead > 0;
    }

    /** Whether there is no memory for more. The connection must not be read then. */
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
        arrived = arrived.isReadable() ? Unpooled.wrappedBuffer(arrived, in) : in;
        cut(context);
    }

    private void cut(ChannelHandlerContext context) {
        while (arrived.isReadable() && !waiting) {
            if (lengthBytesRead < Integer.BYTES) {
                readLength();
            } else if (filled == frame.length) {
                grow(context);
            } else {
                readFrame(context);
            }
        }
        if (!arrived.isReadable()) {
            dropArrived();
        }
    }

    private void dropArrived() {
        arrived.release();
        arrived = Unpooled.EMPTY_BUFFER;
    }

    private void readLength() {
        length = length << Byte.SIZE | arrived.readUnsignedByte();
        lengthBytesRead++;
        if (lengthBytesRead == Integer.BYTES && (length <= 0 || length > maxBytes)) {
            throw new TooLongFrameException("a request of " + Integer.toUnsignedString(length) + " bytes; 1 to "
                    + maxBytes + " are allowed (socket.request.max.bytes)"
                    + (length >>> Short.SIZE == TLS_HELLO ? "; it speaks TLS, and this port does not" : ""));
        }
    }

    private void grow(ChannelHandlerContext context) {
        int size = (int) Math.min(length, (long) GROWTH * Math.max(filled, arrived.readableBytes()));
        if (share.take(size - filled, () -> context.executor().execute(() -> goOn(context, size)))) {
            frame = Arrays.copyOf(frame, size);
        } else {
            waiting = true;
            context.channel().config().setAutoRead(false);
        }
    }

    private void goOn(ChannelHandlerContext context, int size) {
        if (context.isRemoved()) {
            return;
        }
        waiting = false;
        frame = Arrays.copyOf(frame, size);
        try {
            cut(context);
        } catch (TooLongFrameException e) {
            context.fireExceptionCaught(e);
        }
        context.fireChannelReadComplete();
    }

    private void readFrame(ChannelHandlerContext context) {
        int bytes = Math.min(arrived.readableBytes(), frame.length - filled);
        arrived.readBytes(frame, filled, bytes);
        filled += bytes;
        if (filled == length) {
            Frame complete = new Frame(ByteBuffer.wrap(frame), share);
            frame = NOTHING;
            filled = 0;
            length = 0;
            lengthBytesRead = 0;
            share = memory.share();
            context.fireChannelRead(complete);
        }
    }

    /** The connection has ended. */
    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        dropArrived();
        share.giveBack();
    }
}
