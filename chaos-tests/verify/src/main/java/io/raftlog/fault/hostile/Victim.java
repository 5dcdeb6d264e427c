package io.raftlog.fault.hostile;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Admin;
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
import java.util.function.Function;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * A node under attack. Invariant: every complete request gets a response or a closed connection, and another client is
 * served during and after each attack.
 *
 * <p>The attacks use a topic of their own. Immutable.
 */
public final class Victim {
    /** How long a caller waits for a response. This is shorter than the node's timeouts for stalled requests. */
    public static final Duration TIMEOUT = Duration.ofSeconds(30);

    /**
     * The usual number of partitions of the attacked topic. The number is high so that a small Metadata request causes
     * a large response.
     */
    public static final int PARTITIONS = 50;

    private final LocalCluster cluster;
    private final Target target;

    private Victim(LocalCluster cluster, Target target) {
        this.cluster = cluster;
        this.target = target;
    }

    /** Creates the topic, and waits until the node serves it. */
    public static Victim of(LocalCluster cluster, int nodeId, String topicName, int partitions) {
        // With one replica, leadership cannot move away from the node, so the bystander needs no retries.
        NewTopic topic = NewTopic.of(topicName)
                .withPartitions(partitions)
                .withReplicationFactor(1)
                // Roll segments often, so that the node must open new files to serve the well-behaved client
                // (Bystander).
                .withConfig("segment.ms", "1000")
                .withConfig("max.message.bytes", String.valueOf(RecordBatch.MAX_BYTES));
        Target target = target(cluster, nodeId, request(cluster, admin -> admin.createTopic(topic)));
        try {
            new Bystander(target).awaitLeader();
        } catch (IOException e) {
            throw new UncheckedIOException("node " + nodeId + " does not serve a new topic: " + e.getMessage(), e);
        }
        return new Victim(cluster, target);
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
     * @return the responses to the attack's requests on the Kafka port. Requests whose connection was closed are
     *     omitted
     * @throws UncheckedIOException if the invariant of this class is violated; the message names the attack
     */
    public List<AbstractResponse> endure(Attack attack, Random random) {
        try (Attacker attacker = new Attacker(target)) {
            attack.launch(target, attacker, random);
            attacker.awaitResponses();
            new Bystander(target).call();
            return attacker.kafkaResponses();
        } catch (IOException e) {
            throw new UncheckedIOException("node " + target.nodeId() + " under " + attack + ": " + e.getMessage(), e);
        }
    }

    public void deleteTopic() {
        request(cluster, admin -> admin.deleteTopic(target.topic()));
    }

    private static <T> T request(LocalCluster cluster, Function<Admin, CompletableFuture<T>> request) {
        try (RaftlogClient client = RaftlogClient.connect(cluster.clientConfig())) {
            return request.apply(client.admin()).join();
        } catch (CompletionException e) {
            throw new IllegalStateException("a request for the attacks' topic failed: " + e.getCause(), e);
        }
    }
}
