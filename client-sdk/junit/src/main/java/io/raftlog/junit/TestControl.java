package io.raftlog.junit;

import io.raftlog.client.ClientConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The {@link ClusterControl} of one test. It is disabled when the test ends, so that leaked threads cannot disturb the
 * next test.
 */
final class TestControl implements ClusterControl {
    private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(5);

    private final SharedCluster cluster;
    private volatile boolean ended;

    TestControl(SharedCluster cluster) {
        this.cluster = cluster;
    }

    void end() {
        ended = true;
    }

    private SharedCluster cluster() {
        if (ended) {
            throw new RaftlogClusterException("this ClusterControl belongs to a test that has ended");
        }
        return cluster;
    }

    @Override
    public String bootstrapServers() {
        return cluster().bootstrapServers();
    }

    @Override
    public String kafkaServers() {
        return cluster().nodes().kafkaServers();
    }

    @Override
    public ClientConfig clientConfig() {
        return cluster().clientConfig();
    }

    @Override
    public Map<String, Object> kafkaConfig() {
        return withServers(cluster().nodes().kafkaSecurity());
    }

    @Override
    public Map<String, Object> kafkaConfig(String user, String password) {
        if (cluster().nodes().caFile().isEmpty()) {
            throw new RaftlogClusterException("this cluster has no logins: use @RaftlogCluster(secure = true)");
        }
        return withServers(cluster().nodes().kafkaSecurity(user, password));
    }

    private Map<String, Object> withServers(Map<String, String> security) {
        Map<String, Object> config = new HashMap<>(security);
        config.put("bootstrap.servers", kafkaServers());
        return config;
    }

    @Override
    public List<Integer> nodes() {
        return cluster().nodes().numbers();
    }

    @Override
    public Path logOf(int node) {
        return cluster().nodes().logOf(node);
    }

    @Override
    public int leaderOf(String topic, int partition) {
        return cluster().observation().awaitLeader(topic, partition);
    }

    @Override
    public int metadataLeader() {
        return cluster().observation().awaitMetadataLeader();
    }

    @Override
    public int killLeader(String topic, int partition) {
        cluster().observation().awaitCaughtUp(topic, partition, CATCH_UP_TIMEOUT);
        int leader = leaderOf(topic, partition);
        kill(leader);
        return leader;
    }

    @Override
    public void kill(int node) {
        SharedCluster.act(() -> cluster().nodes().kill(node));
    }

    @Override
    public void restart(int node) {
        SharedCluster.act(() -> cluster().nodes().restart(node));
    }

    @Override
    public void pause(int node) {
        SharedCluster.act(() -> cluster().nodes().pause(node));
    }

    @Override
    public void resume(int node) {
        SharedCluster.act(() -> cluster().nodes().resume(node));
    }

    @Override
    public void cut(int node) {
        Set<Integer> others = new TreeSet<>(nodes());
        others.remove(node);
        if (others.isEmpty()) {
            throw new RaftlogClusterException("node " + node + " is the only one: there is no link to cut");
        }
        SharedCluster.act(() -> cluster().nodes().cut(node, others));
    }

    @Override
    public void cut(int one, int other) {
        SharedCluster.act(() -> cluster().nodes().cut(one, Set.of(other)));
    }

    @Override
    public void heal() {
        cluster().heal();
    }
}
