package io.raftlog.junit;

import java.util.HashMap;
import java.util.Map;

/**
 * The clusters of this JVM's tests, by their kind.
 *
 * <p>Thread-safe.
 */
final class Clusters implements AutoCloseable {
    /** What the tests that share a cluster agree on. */
    record Kind(int nodes, boolean secure) {
        @Override
        public String toString() {
            return nodes + (secure ? " and secure = true" : "");
        }
    }

    private final Map<Kind, SharedCluster> running = new HashMap<>();
    private final Map<Kind, RaftlogClusterException> failed = new HashMap<>();
    private final boolean persistent;

    private Clusters(boolean persistent) {
        this.persistent = persistent;
    }

    /** Returns a registry of clusters whose topics and groups are deleted after each test. */
    static Clusters resetting() {
        return new Clusters(false);
    }

    /**
     * Returns a registry for at most one cluster. That cluster keeps its topics and groups between tests, and its
     * addresses are published as system properties. A second cluster is refused, because a cached Spring context would
     * silently stay connected to the first.
     */
    static Clusters persistent() {
        return new Clusters(true);
    }

    boolean isPersistent() {
        return persistent;
    }

    /**
     * Returns the cluster of this kind, and starts it if necessary. After a failed start, later tests fail
     * at once instead of trying again.
     */
    synchronized SharedCluster of(Kind kind) {
        RaftlogClusterException before = failed.get(kind);
        if (before != null) {
            throw new RaftlogClusterException(
                    "the cluster of " + kind.nodes() + " nodes could not be started for an earlier test", before);
        }
        if (persistent && !running.isEmpty() && !running.containsKey(kind)) {
            throw new RaftlogClusterException("all tests with @RaftlogCluster(reset = false) share one cluster, and an"
                    + " earlier test started it with nodes = "
                    + running.keySet().iterator().next() + ", not " + kind
                    + ": use the same values in all of them");
        }
        try {
            return running.computeIfAbsent(kind, this::start);
        } catch (RaftlogClusterException e) {
            failed.put(kind, e);
            throw e;
        }
    }

    private SharedCluster start(Kind kind) {
        SharedCluster cluster = SharedCluster.start(kind);
        if (persistent) {
            System.setProperty(RaftlogCluster.BOOTSTRAP_SERVERS, cluster.bootstrapServers());
            System.setProperty(RaftlogCluster.KAFKA_SERVERS, cluster.nodes().kafkaServers());
        }
        return cluster;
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
