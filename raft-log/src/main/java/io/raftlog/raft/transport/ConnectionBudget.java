package io.raftlog.raft.transport;

import io.raftlog.budget.MemoryPool;
import io.raftlog.budget.MemoryPool.Lease;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.budget.SlotPool.Slot;
import io.raftlog.raft.transport.FrameDecoder.Grant;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Holds the resources of an accepted connection: its slot in the pool of connections, and the memory for the frame that
 * it is reading. Votes and heartbeats share the connection with appends, and must always get through. So these control
 * frames are admitted even if the memory pool is exhausted. For any other frame the reader waits only briefly for
 * memory, and then skips the frame.
 *
 * <p>Confined to the connection's event loop, except for {@link #markUsed}, {@link #markActive} and {@link #isUsed}.
 */
final class ConnectionBudget implements FrameDecoder.Memory {
    /** The longest wait for the memory of one frame. */
    private static final long MAX_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /**
     * The time that a connection may wait for memory grows by this much with each byte of a frame, up to
     * {@link #MAX_WAIT_NANOS}. When that time is used up, frames that get no memory are skipped. At most 16 MiB of
     * appends are ahead of a vote on a connection, so waiting delays the vote by at most one second plus
     * {@link #MAX_WAIT_NANOS}. No frame is skipped as long as the node processes 16 MiB per second.
     */
    private static final long WAIT_NANOS_PER_BYTE = 60;

    /**
     * The bytes of control frames, such as votes and heartbeats, that a connection may hold beyond the memory pool's
     * capacity.
     */
    private static final int EXEMPT_BYTES = MemoryPool.SMALL_BYTES;

    private final Slot slot;
    private final MemoryPool memory;
    private final FrameSocket socket;
    private final List<Lease> exempt = new ArrayList<>();
    private @Nullable Lease reading;
    private long allowedWaitNanos = MAX_WAIT_NANOS;
    /** When the frame that is being read began to wait for memory; empty if it does not wait. */
    private OptionalLong waitingSinceNanos = OptionalLong.empty();

    private volatile boolean used;
    private volatile boolean knownNode;

    ConnectionBudget(Slot slot, MemoryPool memory, FrameSocket socket) {
        this.slot = slot;
        this.memory = memory;
        this.socket = socket;
    }

    @Override
    public Grant reserve(FrameKind kind, int bytes, int total) {
        if (reading == null) {
            allowedWaitNanos = Math.min(MAX_WAIT_NANOS, allowedWaitNanos + total * WAIT_NANOS_PER_BYTE);
        }
        Lease lease = lease();
        int frameBytes = total + Frame.OVERHEAD_BYTES;
        if (waitingSinceNanos.isEmpty() && memory.isScarce() && isExempt(kind, frameBytes)) {
            exempt.add(lease);
            lease.resize(frameBytes);
            return Grant.GRANTED;
        }
        boolean granted = lease.reserve(bytes + Frame.OVERHEAD_BYTES, frameBytes, socket::resume);
        if (granted && waitingSinceNanos.isEmpty()) {
            return Grant.GRANTED;
        }
        long now = System.nanoTime();
        if (waitingSinceNanos.isEmpty()) {
            waitingSinceNanos = OptionalLong.of(now);
            socket.resumeAfter(allowedWaitNanos);
        }
        long waitedNanos = now - waitingSinceNanos.orElseThrow();
        if (!granted && waitedNanos < allowedWaitNanos) {
            return Grant.WAITING;
        }
        waitingSinceNanos = OptionalLong.empty();
        allowedWaitNanos = Math.max(0, allowedWaitNanos - waitedNanos);
        if (!granted) {
            takeLease().release();
        }
        return granted ? Grant.GRANTED : Grant.REFUSED;
    }

    /**
     * Whether a frame may be admitted even if the memory pool is full. Among appends and proposals only small ones
     * qualify; a small append may be a heartbeat. These two kinds may hold their memory while they wait for the disk,
     * so they get only half of {@link #EXEMPT_BYTES}.
     */
    private boolean isExempt(FrameKind kind, int frameBytes) {
        exempt.removeIf(lease -> lease.bytes() == 0);
        long held = frameBytes + exempt.stream().mapToLong(Lease::bytes).sum();
        return (kind == FrameKind.APPEND || kind == FrameKind.PROPOSE)
                ? frameBytes <= NodeBudgets.CONTROL_REQUEST_BYTES && held <= EXEMPT_BYTES / 2
                : held <= EXEMPT_BYTES;
    }

    @Override
    public void received(int bytes) {
        lease().progress(bytes);
    }

    private Lease lease() {
        if (reading == null) {
            reading = memory.lease(slot.owner(), socket::close);
        }
        return reading;
    }

    /** Returns the lease of the frame that was read last. The caller must release it. */
    Lease takeLease() {
        Lease taken = lease();
        reading = null;
        return taken;
    }

    /**
     * Records that a call or a stream has arrived. The connection's slot is marked as active only if the caller is a
     * known node. The connections of unknown callers thus look idle and are evicted first. Unknown callers also count
     * as one owner in the memory pool, however many addresses they have.
     */
    void markUsed(boolean byKnownNode) {
        used = true;
        knownNode = byKnownNode;
        markActive();
    }

    /**
     * Records activity on the connection's slot if the caller is a known node. The slot is never marked as busy,
     * because a caller could then protect its connections from eviction by opening streams.
     */
    void markActive() {
        if (knownNode) {
            slot.markActive(false);
        }
    }

    /** Whether a call or a stream has followed the handshake. */
    boolean isUsed() {
        return used;
    }
}
