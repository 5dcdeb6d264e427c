package io.raftlog.raft.transport;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.protocol.RaftPeerId;

/**
 * Limits the bytes of appends in flight to each other node, over all groups, from before the entries are read until
 * they are acknowledged. They take memory here or on the other node, and a node that was down lacks entries of all
 * groups at once.
 *
 * <p>Thread-safe.
 */
final class AppendBudget {
    private final long maxBytes;
    private final long maxCatchUpBytes;
    private final Map<RaftPeerId, AtomicLong> inFlight = new ConcurrentHashMap<>();

    /** @param maxCatchUpBytes lower limit for entries that are already committed */
    AppendBudget(long maxBytes, long maxCatchUpBytes) {
        this.maxBytes = maxBytes;
        this.maxCatchUpBytes = maxCatchUpBytes;
    }

    /**
     * Reserves all of {@code bytes} or nothing. If nothing is reserved yet, more than the limit is allowed.
     *
     * @param uncommitted false if the entries are already committed, because a lagging node must not delay new writes
     */
    boolean tryAcquire(RaftPeerId peer, long bytes, boolean uncommitted) {
        AtomicLong ofPeer = inFlight.computeIfAbsent(peer, id -> new AtomicLong());
        long total = ofPeer.addAndGet(bytes);
        if (total <= (uncommitted ? maxBytes : maxCatchUpBytes) || total == bytes) {
            return true;
        }
        ofPeer.addAndGet(-bytes);
        return false;
    }

    /** Replaces a reserved estimate by the real size. */
    void correct(RaftPeerId peer, long estimate, long bytes) {
        inFlight.computeIfAbsent(peer, id -> new AtomicLong()).addAndGet(bytes - estimate);
    }

    void release(RaftPeerId peer, long bytes) {
        correct(peer, bytes, 0);
    }
}
