package io.raftlog.raft.transport;

import io.raftlog.budget.MemoryPool;
import io.raftlog.budget.MemoryPool.Lease;
import io.raftlog.budget.SlotPool.Slot;
import java.io.IOException;
import java.net.Socket;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The slot of an accepted connection, and the memory of the frame that it is reading. One small frame at a time is
 * admitted even if the pool is exhausted, so that heartbeats and votes never wait for the frames of other connections.
 *
 * <p>Confined to the connection's reader thread, except for {@link #markActive} and {@link #isUsed}.
 */
final class ConnectionBudget implements Frame.Memory {
    /** How often a reader that waits for memory checks whether its socket was closed. */
    private static final long POLL_NANOS = 100_000_000;

    private final Socket socket;
    private final Slot slot;
    private final MemoryPool memory;
    private final Runnable close;
    private @Nullable Lease reading;
    private @Nullable Lease exempt;
    private volatile boolean used;

    /** @param close closes the socket */
    ConnectionBudget(Socket socket, Slot slot, MemoryPool memory, Runnable close) {
        this.socket = socket;
        this.slot = slot;
        this.memory = memory;
        this.close = close;
    }

    @Override
    public void reserve(int bytes, int total) throws IOException {
        Lease lease = lease();
        if (total + Frame.OVERHEAD_BYTES <= MemoryPool.SMALL_BYTES && (exempt == null || exempt.bytes() == 0)) {
            exempt = lease;
            lease.resize(total + Frame.OVERHEAD_BYTES);
            return;
        }
        Thread reader = Thread.currentThread();
        var granted = new AtomicBoolean();
        boolean immediate = lease.reserve(bytes + Frame.OVERHEAD_BYTES, total + Frame.OVERHEAD_BYTES, () -> {
            granted.set(true);
            LockSupport.unpark(reader);
        });
        while (!immediate && !granted.get()) {
            if (socket.isClosed()) {
                throw new IOException("the connection was closed while it waited for memory");
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    @Override
    public void received(int bytes) {
        lease().progress(bytes);
    }

    private Lease lease() {
        if (reading == null) {
            reading = memory.lease(slot.owner(), close);
        }
        return reading;
    }

    /** Returns the lease of the frame that was read last. The caller must release it. */
    Lease takeLease() {
        Lease taken = lease();
        reading = null;
        return taken;
    }

    /** No connection counts as busy, because a caller could then protect its connections by opening streams. */
    void markActive() {
        used = true;
        slot.markActive(false);
    }

    /** Whether a call or a stream has followed the handshake. */
    boolean isUsed() {
        return used;
    }

    void release() {
        takeLease().release();
        slot.release();
    }
}
