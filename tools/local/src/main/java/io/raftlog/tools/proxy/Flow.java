package io.raftlog.tools.proxy;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * The bytes in transit in one direction of a connection: chunks in order, each with the time at which it is due. Its
 * size is limited; when it is full the sender is no longer read, which gives backpressure.
 *
 * <p>Time comes from the caller. Confined to the event loop.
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

    /** Takes ownership of the buffer. */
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

    /** The sender has ended; only the first call counts. */
    void ended(End how, long nowNanos) {
        if (end == null) {
            end = how;
            endDueNanos = Math.max(lastDueNanos, lane.dueNanos(nowNanos));
        }
    }

    /** Drops the bytes in transit if the lane loses bytes. Called only once the target is connected. */
    void applyCondition() {
        if (lane.condition().passage() == Passage.DROPPED && !chunks.isEmpty()) {
            chunks.clear();
            bytes = 0;
            lostBytes = true;
        }
    }

    /** Whether the connection must break because bytes in the middle are missing. */
    boolean mustReset() {
        return lostBytes && lane.condition().passage() != Passage.DROPPED;
    }

    /** The bytes that may be delivered now; null if there are none. Report a write with {@link #delivered}. */
    @Nullable
    ByteBuffer due(long nowNanos) {
        Chunk first = chunks.peek();
        return first != null && lane.isOpen() && first.dueNanos() - nowNanos <= 0 ? first.bytes() : null;
    }

    /** This many bytes of {@link #due} were delivered. */
    void delivered(int count) {
        bytes -= count;
        Chunk first = chunks.peek();
        if (first != null && !first.bytes().hasRemaining()) {
            chunks.poll();
        }
    }

    /**
     * Returns how the sender ended, once all its bytes were delivered and the end itself is due. Returns null before
     * that, and on all later calls.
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

    /** When to check again; {@link Long#MAX_VALUE} if only a new event can change anything. */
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
