package io.raftlog.junit;

import java.util.HashMap;
import java.util.Map;

/**
 * The clusters of this JVM's tests, by their number of nodes.
 *
 * <p>Thread-safe.
 */
final class Clusters implements AutoCloseable {
    private final Map<Integer, SharedCluster> running = new HashMap<>();
    private final Map<Integer, RaftlogClusterException> failed = new HashMap<>();

    /** Starts the cluster if there is none. After a failed start, later tests fail at once instead of trying again. */
    synchronized SharedCluster of(int nodes) {
        RaftlogClusterException before = failed.get(nodes);
        if (before != null) {
            throw new RaftlogClusterException(
                    "the cluster of " + nodes + " nodes could not be started for an earlier test", before);
        }
        try {
            return running.computeIfAbsent(nodes, SharedCluster::start);
        } catch (RaftlogClusterException e) {
            failed.put(nodes, e);
            throw e;
        }
    }

    /** Closes the cluster, so that the next test gets a new one. */
    synchronized void discard(SharedCluster cluster) {
        running.values().remove(cluster);
        cluster.close();
    }

    @Override
    public synchronized void close() {
        running.values().forEach(SharedCluster::close);
        running.clear();
    }
}
