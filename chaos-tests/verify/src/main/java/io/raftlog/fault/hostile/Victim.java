package io.raftlog.fault.hostile;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.Acl;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.Acl.PatternType;
import io.raftlog.model.Acl.ResourceType;
import io.raftlog.model.NodeAddress;
import io.raftlog.record.RecordBatch;
import io.raftlog.tls.ClusterAuthority;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalCluster.NodeReport;
import io.raftlog.tools.cluster.LocalKeys;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * A node under attack. Invariant: every complete request gets a response or a closed connection, and another client is
 * served during and after each attack.
 *
 * <p>The attacks use a topic of their own. On a secured cluster each attack comes first from a caller without a login,
 * and then from a user who may only write and read that topic.
 *
 * <p>Immutable.
 */
public final class Victim {
    /** How long a caller waits for a response. This is shorter than the node's timeouts for stalled requests. */
    public static final Duration TIMEOUT = Duration.ofSeconds(30);

    /**
     * The usual number of partitions of the attacked topic. The number is high so that a small Metadata request causes
     * a large response.
     */
    public static final int PARTITIONS = 50;

    private static final String ATTACKER = "attacker";
    private static final String BYSTANDER = "bystander";

    private final LocalCluster cluster;
    private final Target target;
    private final Bystander bystander;
    private final Transport attacker;
    /** The ways to connect without a login; empty if the cluster is not secured. */
    private final List<Transport> strangers;

    private Victim(LocalCluster cluster, Target target) {
        this.cluster = cluster;
        this.target = target;
        Optional<ClusterAuthority> authority = cluster.keys().map(LocalKeys::authority);
        this.bystander = new Bystander(
                target, authority.map(ca -> Transport.user(ca, BYSTANDER)).orElse(Transport.PLAIN));
        this.attacker = authority.map(ca -> Transport.user(ca, ATTACKER)).orElse(Transport.PLAIN);
        this.strangers = authority
                .map(ca -> List.of(Transport.PLAIN, Transport.anonymous(ca)))
                .orElse(List.of());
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
        if (cluster.keys().isPresent()) {
            request(cluster, admin -> admin.security().addAcls(acls(topicName), ChangeMode.APPLY));
        }
        var victim = new Victim(cluster, target(cluster, nodeId, request(cluster, admin -> admin.createTopic(topic))));
        try {
            victim.bystander.awaitLeader();
        } catch (IOException e) {
            throw new UncheckedIOException("node " + nodeId + " does not serve a new topic: " + e.getMessage(), e);
        }
        return victim;
    }

    private static List<Acl> acls(String topic) {
        List<Acl> acls = new ArrayList<>();
        for (String user : List.of(ATTACKER, BYSTANDER)) {
            acls.add(Acl.allow(user, Operation.READ, ResourceType.TOPIC, topic, PatternType.LITERAL));
            acls.add(Acl.allow(user, Operation.WRITE, ResourceType.TOPIC, topic, PatternType.LITERAL));
        }
        acls.add(Acl.allow(ATTACKER, Operation.READ, ResourceType.GROUP, Attack.GROUP, PatternType.PREFIXED));
        return acls;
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
        if (!strangers.isEmpty()) {
            endure(attack, strangers.get(random.nextInt(strangers.size())), random);
        }
        return endure(attack, attacker, random);
    }

    private List<AbstractResponse> endure(Attack attack, Transport transport, Random random) {
        try (Attacker connections = new Attacker(target, transport, bystander)) {
            attack.launch(target, connections, random);
            connections.awaitResponses();
            bystander.call();
            return connections.kafkaResponses();
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "node " + target.nodeId() + " under " + attack + " " + transport + ": " + e.getMessage(), e);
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
