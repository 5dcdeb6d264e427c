package io.raftlog.junit;

import io.raftlog.client.RaftlogClient;
import org.jspecify.annotations.Nullable;

/**
 * The lease of one test, or of one test class, on a shared cluster.
 *
 * <p>Confined to the thread of the test.
 */
final class ClusterLease {
    private final Clusters clusters;
    private final SharedCluster cluster;
    private final TestControl control;
    private @Nullable RaftlogClient client;

    private ClusterLease(Clusters clusters, SharedCluster cluster) {
        this.clusters = clusters;
        this.cluster = cluster;
        this.control = new TestControl(cluster);
    }

    /** Leases a cluster of the given kind, and waits until every node is ready. */
    static ClusterLease begin(Clusters clusters, Clusters.Kind kind) {
        SharedCluster cluster = clusters.of(kind);
        try {
            cluster.heal();
            return new ClusterLease(clusters, cluster);
        } catch (RuntimeException e) {
            clusters.discard(cluster);
            throw e;
        }
    }

    ClusterControl control() {
        return control;
    }

    RaftlogClient client() {
        RaftlogClient open = client;
        if (open == null) {
            open = RaftlogClient.connect(cluster.clientConfig());
            client = open;
        }
        return open;
    }

    /**
     * Heals the cluster for the next test, and deletes its topics and groups unless the test set {@code reset = false}.
     * Discards the cluster if either step fails, or if the set of nodes has changed.
     */
    void end() {
        control.end();
        boolean restored = false;
        try {
            // Heal the cluster before closing the clients. Closing waits until buffered records are acknowledged, which
            // needs a working cluster.
            cluster.heal();
            if (client != null) {
                client.close();
            }
            if (cluster.isWhole()) {
                if (!clusters.isPersistent()) {
                    cluster.empty();
                }
                restored = true;
            }
        } finally {
            if (!restored) {
                clusters.discard(cluster);
            }
        }
    }
}
