package io.raftlog.tools.proxy;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * A bounded queue of the bytes in transit in one direction of a connection. Each chunk has a delivery time. While the
 * queue is full, the proxy stops reading from the sender, which applies backpressure.
 *
 * <p>Callers pass in the current time. Confined to the event loop.
 */
final class Flow {
    static final int MAX_BYTES = 256 << 10;

    /** How a side of a connection ended. */
    enum End {
        /** The side sent a FIN: it sends nothing more, but may still receive. */
        FINISHED,
        BROKEN
    }

    private record Chunk(ByteBuffer bytes, long dueNanos) {}

    private final Lane lane;
    private final Deque<Chunk> chunks = new ArrayDeque<>();
    private int bytes;
    private long lastDueNanos = Long.MIN_VALUE;
    private boolean lostBytes;
    private @Nullable End end;
    private long endDueNanos;
    private boolean endTaken;

    Flow(Lane lane) {
        this.lane = lane;
    }

    Lane lane() {
        return lane;
    }

    /** Whether more may be read from the sender. */
    boolean hasCapacity() {
        return end == null && bytes < MAX_BYTES;
    }

    /** Queues a chunk for delivery, and takes ownership of the buffer. */
    void enqueue(ByteBuffer chunk, long nowNanos) {
        if (end != null) {
            return;
        }
        if (!lane.condition().equals(LinkCondition.NORMAL)) {
            lane.recordAffected(chunk.remaining());
        }
        bytes += chunk.remaining();
        lastDueNanos = Math.max(lastDueNanos, lane.dueNanos(nowNanos));
        chunks.add(new Chunk(chunk, lastDueNanos));
    }

    /** Records that the sender has closed its side. Only the first call has an effect. */
    void ended(End how, long nowNanos) {
        if (end == null) {
            end = how;
            endDueNanos = Math.max(lastDueNanos, lane.dueNanos(nowNanos));
        }
    }

    /**
     * Discards the queued bytes if this direction of the link, the {@link Lane}, is dropping traffic. Called only after
     * the target is connected.
     */
    void applyCondition() {
        if (lane.condition().state() == LinkState.DROPPED && !chunks.isEmpty()) {
            chunks.clear();
            bytes = 0;
            lostBytes = true;
        }
    }

    /**
     * Returns whether the connection must be reset: the proxy has stopped dropping bytes in this direction, but the
     * drops have left a gap in the stream.
     */
    boolean mustReset() {
        return lostBytes && lane.condition().state() != LinkState.DROPPED;
    }

    /**
     * Returns the next bytes that are due for delivery, or null if there are none. The caller must report written bytes
     * with {@link #delivered}.
     */
    @Nullable
    ByteBuffer due(long nowNanos) {
        Chunk first = chunks.peek();
        return first != null && lane.isOpen() && first.dueNanos() - nowNanos <= 0 ? first.bytes() : null;
    }

    /** Records that {@code count} bytes of the buffer from {@link #due} were written. */
    void delivered(int count) {
        bytes -= count;
        Chunk first = chunks.peek();
        if (first != null && !first.bytes().hasRemaining()) {
            chunks.poll();
        }
    }

    /**
     * Returns how the sender closed its side, but only after all bytes are delivered and the simulated delay of the
     * close has passed. The result is returned only once; all other calls return null.
     */
    @Nullable
    End takeEnd(long nowNanos) {
        boolean dueNow = end != null && !endTaken && chunks.isEmpty() && lane.isOpen() && endDueNanos - nowNanos <= 0;
        if (!dueNow) {
            return null;
        }
        endTaken = true;
        return end;
    }

    boolean isFinished() {
        return endTaken;
    }

    /** Returns the time at which the next delivery is due, or {@link Long#MAX_VALUE} if nothing is scheduled. */
    long nextDueNanos() {
        Chunk first = chunks.peek();
        if (!lane.isOpen()) {
            return Long.MAX_VALUE;
        }
        if (first != null) {
            return first.dueNanos();
        }
        return end != null && !endTaken ? endDueNanos : Long.MAX_VALUE;
    }
}
