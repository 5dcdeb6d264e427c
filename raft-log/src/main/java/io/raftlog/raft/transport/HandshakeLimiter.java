package io.raftlog.raft.transport;

import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * Limits the rate at which strangers may begin TLS handshakes, each of which costs milliseconds of CPU time. An address
 * at which a node has proved its identity never waits, so a flood delays only nodes that join. The limit is on the rate
 * and not on the handshakes in progress, because a caller could stall those.
 *
 * <p>Thread-safe.
 */
final class HandshakeLimiter {
    static final Duration INTERVAL = Duration.ofMillis(50);

    /** The interval for one address. It is longer, so that one stranger leaves turns for others. */
    static final Duration ADDRESS_INTERVAL = Duration.ofMillis(200);

    private static final long POLL_NANOS = Duration.ofMillis(10).toNanos();

    /** Far more than a cluster has nodes, because nodes in containers change their addresses. */
    private static final int MAX_EXEMPT = 1_024;

    private final LongSupplier nanoTime;

    /** The addresses of nodes, the most recently seen last. */
    private final Set<InetAddress> exempt = new LinkedHashSet<>();

    /** The start of each handshake within the last {@link #ADDRESS_INTERVAL}, in nanoseconds. */
    private final Map<InetAddress, Long> recent = new HashMap<>();

    HandshakeLimiter(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** Blocks until the connection may begin its handshake, or has been closed by another thread. */
    void await(FrameSocket socket) throws IOException {
        while (!tryBegin(socket.remoteAddress().getAddress())) {
            if (socket.isClosed()) {
                throw new IOException("closed while it waited for its turn to begin TLS");
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    synchronized boolean tryBegin(InetAddress address) {
        if (exempt.contains(address)) {
            return true;
        }
        long now = nanoTime.getAsLong();
        recent.values().removeIf(start -> now - start >= ADDRESS_INTERVAL.toNanos());
        return recent.values().stream().allMatch(start -> now - start >= INTERVAL.toNanos())
                && recent.putIfAbsent(address, now) == null;
    }

    /** Records that a node has proved its identity at this address. */
    synchronized void exempt(InetAddress address) {
        exempt.remove(address);
        exempt.add(address);
        if (exempt.size() > MAX_EXEMPT) {
            exempt.remove(exempt.iterator().next());
        }
    }
}
