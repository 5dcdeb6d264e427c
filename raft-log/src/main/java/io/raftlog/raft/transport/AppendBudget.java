package io.raftlog.raft.transport;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.protocol.RaftPeerId;

/**
 * Limits the bytes of in-flight appends per peer, across all groups. Bytes are reserved before the entries are read,
 * and released when the entries are acknowledged. Without a limit, a returning node that catches up in all groups at
 * once could exhaust the memory of both nodes.
 *
 * <p>Thread-safe.
 */
final class AppendBudget {
    private final long maxBytes;
    private final long maxCatchUpBytes;
    private final Map<RaftPeerId, AtomicLong> inFlight = new ConcurrentHashMap<>();

    /** @param maxCatchUpBytes the smaller limit that applies to entries that are already committed */
    AppendBudget(long maxBytes, long maxCatchUpBytes) {
        this.maxBytes = maxBytes;
        this.maxCatchUpBytes = maxCatchUpBytes;
    }

    /**
     * Tries to reserve {@code bytes}. A request may exceed the limit if nothing else is reserved for the peer.
     *
     * @param uncommitted false if the entries are already committed; the smaller limit {@code maxCatchUpBytes} then
     *     applies, so that a lagging node does not delay new writes
     */
    boolean tryAcquire(RaftPeerId peer, long bytes, boolean uncommitted) {
        AtomicLong reserved = inFlight.computeIfAbsent(peer, id -> new AtomicLong());
        long total = reserved.addAndGet(bytes);
        if (total <= (uncommitted ? maxBytes : maxCatchUpBytes) || total == bytes) {
            return true;
        }
        reserved.addAndGet(-bytes);
        return false;
    }

    /** Reserves bytes regardless of the limit. They replace an estimate that the caller then releases. */
    void acquire(RaftPeerId peer, long bytes) {
        inFlight.computeIfAbsent(peer, id -> new AtomicLong()).addAndGet(bytes);
    }

    void release(RaftPeerId peer, long bytes) {
        acquire(peer, -bytes);
    }
}
