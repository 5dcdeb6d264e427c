package io.raftlog.junit;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.Credentials;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Tls;
import io.raftlog.junit.nodes.NodeClasses;
import io.raftlog.junit.nodes.TestNodes;
import java.time.Duration;
import java.util.function.Supplier;

/**
 * A cluster that tests use one after the other.
 *
 * <p>Thread-safe, but only one test may use the cluster at a time.
 */
final class SharedCluster implements AutoCloseable {
    private static final Duration READY_TIMEOUT = Duration.ofMinutes(1);

    private final TestNodes nodes;
    /** The client for health checks and cleanup. Each test gets a separate client. */
    private final RaftlogClient client;

    private final Observation observation;

    private SharedCluster(TestNodes nodes, RaftlogClient client) {
        this.nodes = nodes;
        this.client = client;
        this.observation = new Observation(client.admin());
    }

    static SharedCluster start(Clusters.Kind kind) {
        TestNodes nodes = translatingFailure(() -> NodeClasses.start(kind.nodes(), kind.secure()));
        return new SharedCluster(nodes, RaftlogClient.connect(clientConfig(nodes)));
    }

    private static ClientConfig clientConfig(TestNodes nodes) {
        ClientConfig config = ClientConfig.of(nodes.bootstrapServers());
        return nodes.caFile()
                .map(ca -> config.withTls(Tls.trusting(ca))
                        .withCredentials(Credentials.certificate(nodes.certificateFile(), nodes.certificateFile())))
                .orElse(config);
    }

    ClientConfig clientConfig() {
        return clientConfig(nodes);
    }

    String bootstrapServers() {
        return nodes.bootstrapServers();
    }

    TestNodes nodes() {
        return nodes;
    }

    Observation observation() {
        return observation;
    }

    /** Heals all faults, and waits until every node is ready and suspects no other node. */
    void heal() {
        act(nodes::heal);
        observation.awaitHealth(READY_TIMEOUT);
    }

    /** Whether the cluster still consists of its original nodes, and all of them are active. */
    boolean isWhole() {
        return observation.activeNodes().equals(nodes.numbers());
    }

    /** Deletes all topics, groups, users, ACLs and quotas, and waits until the nodes have removed all replicas. */
    void empty() {
        new ClusterReset(client.admin(), nodes.caFile().isPresent()).run();
    }

    @Override
    public void close() {
        try {
            client.close();
        } finally {
            act(nodes::close);
        }
    }

    /** Runs an action on the nodes, and rethrows a failure as a {@link RaftlogClusterException}. */
    static void act(Runnable action) {
        translatingFailure(() -> {
            action.run();
            return true;
        });
    }

    private static <T> T translatingFailure(Supplier<T> action) {
        try {
            return action.get();
        } catch (TestNodes.Failure e) {
            throw new RaftlogClusterException(String.valueOf(e.getMessage()), e);
        }
    }
}
