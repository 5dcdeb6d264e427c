package io.raftlog.fault.hostile;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.NodeAddress;
import io.raftlog.record.RecordBatch;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalCluster.NodeReport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * A node under attack. The law: every complete request gets an answer or a closed connection, and another client is
 * served during and after each attack.
 *
 * <p>The attacks use a topic of their own, which {@link #close} deletes. Confined to one thread.
 */
public final class Victim implements AutoCloseable {
    /** How long a caller waits for an answer. It is shorter than the timeouts that end a stalled request. */
    public static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** The usual number of partitions, with which the topic's metadata is much larger than its name. */
    public static final int PARTITIONS = 50;

    private static final String TOPIC = "hostile";

    private final RaftlogClient client;
    private final Target target;
    private final Bystander bystander;

    private Victim(RaftlogClient client, Target target) {
        this.client = client;
        this.target = target;
        this.bystander = new Bystander(target);
    }

    /** Creates the topic, and waits until the node serves it. */
    public static Victim of(LocalCluster cluster, int nodeId, int partitions) {
        RaftlogClient client = RaftlogClient.connect(cluster.clientConfig());
        try {
            // With one replica, leadership cannot move away from the node, so the bystander needs no retries.
            NewTopic topic = NewTopic.of(TOPIC)
                    .withPartitions(partitions)
                    .withReplicationFactor(1)
                    // Short-lived segments make the bystander's writes open files.
                    .withConfig("segment.ms", "1000")
                    .withConfig("max.message.bytes", String.valueOf(RecordBatch.MAX_BYTES));
            var victim = new Victim(
                    client, target(cluster, nodeId, join(client.admin().createTopic(topic))));
            victim.bystander.awaitLeader();
            return victim;
        } catch (IOException e) {
            client.close();
            throw new UncheckedIOException("node " + nodeId + " does not serve a new topic", e);
        } catch (RuntimeException e) {
            client.close();
            throw e;
        }
    }

    private static Target target(LocalCluster cluster, int nodeId, Topic topic) {
        NodeReport node = cluster.node(nodeId);
        List<Integer> nodes = cluster.nodes().stream().map(NodeReport::id).toList();
        return new Target(
                NodeAddress.parse(cluster.kafkaServers().split(",")[nodes.indexOf(nodeId)]),
                node.address(),
                node.raftAddress(),
                node.httpAddress(),
                cluster.clusterId(),
                nodeId,
                nodes,
                topic.name(),
                topic.id(),
                topic.partitions().stream()
                        .filter(partition -> partition.replicas().contains(nodeId))
                        .findFirst()
                        .orElseThrow(() -> new IllegalStateException("node " + nodeId + " got no new partition"))
                        .partition());
    }

    /**
     * Runs an attack, and closes its connections.
     *
     * @throws UncheckedIOException if the law is broken; the message names the attack
     */
    public void endure(Attack attack, Random random) {
        try (Attacker attacker = new Attacker()) {
            attack.launch(target, attacker, random);
            attacker.flush();
            bystander.call();
            attacker.awaitAnswers();
            bystander.call();
        } catch (IOException e) {
            throw new UncheckedIOException("node " + target.nodeId() + " under " + attack + ": " + e.getMessage(), e);
        }
    }

    private static <T> T join(CompletableFuture<T> request) {
        try {
            return request.join();
        } catch (CompletionException e) {
            throw new IllegalStateException("a request for the topic " + TOPIC + " failed: " + e.getCause(), e);
        }
    }

    @Override
    public void close() {
        try (client) {
            join(client.admin().deleteTopic(TOPIC));
        }
    }
}
