package io.raftlog.broker.listener.network;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;

/** Netty's default receive buffers, with an upper limit that the connection sets before each socket read. */
public final class LimitedReads extends AdaptiveRecvByteBufAllocator {
    /** The maximum number of reads from one socket per iteration of the event loop. This is Netty's default. */
    private static final int READS_PER_TURN = 16;

    private final IntSupplier maxBytes;
    private final BooleanSupplier yields;

    /**
     * Both suppliers are called on the connection's event loop.
     *
     * @param yields whether the connection's turn on the event loop ends after the current read
     */
    public LimitedReads(IntSupplier maxBytes, BooleanSupplier yields) {
        this.maxBytes = maxBytes;
        this.yields = yields;
        maxMessagesPerRead(READS_PER_TURN);
    }

    @Override
    @SuppressWarnings("deprecation") // The method's signature still has the deprecated type.
    public Handle newHandle() {
        return new DelegatingHandle(super.newHandle()) {
            @Override
            public ByteBuf allocate(ByteBufAllocator allocator) {
                return allocator.ioBuffer(Math.min(guess(), maxBytes.getAsInt()));
            }

            @Override
            public boolean continueReading() {
                return super.continueReading() && !yields.getAsBoolean();
            }
        };
    }
}
