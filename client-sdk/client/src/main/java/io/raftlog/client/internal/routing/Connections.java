package io.raftlog.client.internal.routing;

import io.raftlog.model.NodeAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A pool with one connection per node, opened on demand. The pool is bounded, so that invalid addresses from nodes
 * cannot make it grow without limit. When it is full, the least recently used connection is closed.
 *
 * <p>Thread-safe.
 */
final class Connections {
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

    private static final int MAX_CONNECTIONS = 64;

    private final String clientId;
    private final ClusterBinding cluster;
    private final ClientSecurity security;

    /** The open connections, the least recently used first. */
    private final Map<NodeAddress, NodeConnection> open = new LinkedHashMap<>(16, 0.75F, true);

    /** Evicted connections, which accept no new calls but still complete the calls in flight. */
    private final Set<NodeConnection> retiring = new HashSet<>();

    private boolean closed;

    Connections(String clientId, ClusterBinding cluster, ClientSecurity security) {
        this.clientId = clientId;
        this.cluster = cluster;
        this.security = security;
    }

    synchronized NodeConnection to(NodeAddress node) {
        NodeConnection connection =
                open.computeIfAbsent(node, address -> new NodeConnection(address, clientId, cluster, security));
        if (open.size() > MAX_CONNECTIONS) {
            retire(open.keySet().iterator().next());
        }
        if (closed) {
            // After the pool is closed, return a closed connection, on which calls fail immediately.
            connection.close();
        }
        return connection;
    }

    private void retire(NodeAddress node) {
        NodeConnection oldest = open.remove(node);
        if (oldest != null) {
            oldest.retire();
            retiring.removeIf(NodeConnection::isClosed);
            retiring.add(oldest);
        }
    }

    /** The number of connections, including those being closed. */
    synchronized int count() {
        retiring.removeIf(NodeConnection::isClosed);
        return open.size() + retiring.size();
    }

    void close() {
        List<NodeConnection> all;
        synchronized (this) {
            closed = true;
            all = Stream.concat(open.values().stream(), retiring.stream()).toList();
        }
        all.forEach(NodeConnection::close);
        try {
            for (NodeConnection connection : all) {
                connection.awaitClosed(CLOSE_TIMEOUT);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
