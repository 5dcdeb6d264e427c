package io.raftlog.broker.listener.kafka;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.stream.ChunkedInput;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A response with records, for a TLS connection, which cannot send from a file. Netty asks for the next chunk only
 * while the channel is writable, so memory does not grow with the fetch. A chunk spans parts, so the records of many
 * small partitions share a socket write.
 *
 * <p>Confined to the connection's event loop.
 */
final class ChunkedResponse implements ChunkedInput<ByteBuf> {
    /** Four full TLS records. */
    static final int CHUNK_BYTES = 64 << 10;

    private final Deque<Object> parts;
    private final IntConsumer onChunk;
    private final long length;
    private long progress;
    /** How much of the first part has been read, if it is a {@link BatchesRegion}. */
    private int regionPosition;

    /**
     * @param parts from {@link ResponseWriter#write}; this object releases them
     * @param onChunk receives the size of each chunk
     */
    ChunkedResponse(List<Object> parts, IntConsumer onChunk) {
        this.parts = new ArrayDeque<>(parts);
        this.onChunk = onChunk;
        this.length = parts.stream()
                .mapToLong(
                        part -> part instanceof ByteBuf bytes ? bytes.readableBytes() : ((BatchesRegion) part).count())
                .sum();
    }

    @Override
    public @Nullable ByteBuf readChunk(ByteBufAllocator allocator) throws IOException {
        int size = (int) Math.min(CHUNK_BYTES, length - progress);
        if (size == 0) {
            return null;
        }
        ByteBuf chunk = allocator.directBuffer(size, size);
        try {
            while (chunk.isWritable()) {
                if (fill(chunk, parts.getFirst())) {
                    ReferenceCountUtil.release(parts.removeFirst());
                    regionPosition = 0;
                }
            }
        } catch (IOException | RuntimeException e) {
            chunk.release();
            throw e;
        }
        progress += size;
        onChunk.accept(size);
        return chunk;
    }

    /** Returns whether the part is exhausted. */
    private boolean fill(ByteBuf chunk, Object part) throws IOException {
        if (part instanceof ByteBuf bytes) {
            chunk.writeBytes(bytes, Math.min(chunk.writableBytes(), bytes.readableBytes()));
            return !bytes.isReadable();
        }
        var region = (BatchesRegion) part;
        int size = (int) Math.min(chunk.writableBytes(), region.count() - regionPosition);
        region.batches().read(chunk.nioBuffer(chunk.writerIndex(), size), regionPosition);
        chunk.writerIndex(chunk.writerIndex() + size);
        regionPosition += size;
        return regionPosition == region.count();
    }

    @Deprecated
    @SuppressWarnings("InlineMeSuggester") // Netty still requires this method.
    @Override
    public @Nullable ByteBuf readChunk(ChannelHandlerContext context) throws IOException {
        return readChunk(context.alloc());
    }

    @Override
    public boolean isEndOfInput() {
        return progress == length;
    }

    @Override
    public long length() {
        return length;
    }

    @Override
    public long progress() {
        return progress;
    }

    @Override
    public void close() {
        parts.forEach(ReferenceCountUtil::release);
        parts.clear();
    }
}
