package io.raftlog.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.raftlog.broker.cluster.placement.HostedMetadataGroup;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.common.OwnerOnly;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.v1.AlterTopicRequest;
import io.raftlog.protocol.v1.ChangeNodeRequest;
import io.raftlog.protocol.v1.ChangeNodeResponse;
import io.raftlog.protocol.v1.CreateTopicRequest;
import io.raftlog.protocol.v1.CreateTopicResponse;
import io.raftlog.protocol.v1.FetchedPartition;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.GetMetadataResponse;
import io.raftlog.protocol.v1.GetNodeStatusRequest;
import io.raftlog.protocol.v1.GetNodeStatusResponse;
import io.raftlog.protocol.v1.ListOffsetsPartition;
import io.raftlog.protocol.v1.ListOffsetsRequest;
import io.raftlog.protocol.v1.MoveReplicasRequest;
import io.raftlog.protocol.v1.MoveReplicasResponse;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.PartitionInfo;
import io.raftlog.protocol.v1.ProduceResponse;
import io.raftlog.protocol.v1.ReplicaMove;
import io.raftlog.protocol.v1.ReplicaStatus;
import io.raftlog.protocol.v1.TopicInfo;
import io.raftlog.raft.FailStop;
import io.raftlog.tier.TestPorts;
import io.raftlog.tls.ClusterAuthority;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.MetadataResponse;
import org.awaitility.core.ConditionFactory;

/**
 * Real nodes in this process, each with its own data directory and a gRPC client.
 *
 * <p>Thread-safe, except that one thread starts and stops the nodes.
 */
public final class TestCluster implements AutoCloseable {
    public static final Duration TIMEOUT = Duration.ofSeconds(60);
    static final UUID METADATA_GROUP = HostedMetadataGroup.groupIdOf("test");

    /** Settings with long timeouts, so that a loaded machine causes no elections in tests that need stable leaders. */
    static final Map<String, String> STEADY_LEADERS = Map.of("election.timeout.ms", "4000", "peer.silence.ms", "10000");

    /** Settings with which Raft logs are purged early, even if a replica lags. */
    static final Map<String, String> SHORT_RAFT_LOGS =
            Map.of("raft.log.lag.bytes", "0", "checkpoint.interval.ms", "200");

    private static final FailStop FAIL = (reason, cause) -> {
        throw new AssertionError(reason, cause);
    };

    /** These producer ids are far above the ids that a cluster allocates. */
    private final AtomicLong nextProducerId = new AtomicLong(1L << 32);

    private final Path folder;
    private final int founders;
    private final Map<String, String> overrides = new HashMap<>();
    private final Map<String, Integer> ports = new ConcurrentHashMap<>();
    private final Map<Integer, Running> running = new ConcurrentSkipListMap<>();
    private boolean kafka;
    private List<String> racks = List.of("");

    private record Running(Node node, TestClient client) {}

    /** Nodes with ids above {@code founders} join the cluster when they are started. */
    public TestCluster(Path folder, int founders) {
        this.folder = folder;
        this.founders = founders;
    }

    /** Overrides settings of all nodes. */
    public TestCluster with(Map<String, String> settings) {
        overrides.putAll(settings);
        return this;
    }

    /** Gives the nodes these racks in turn, beginning with node 1. */
    TestCluster withRacks(String... names) {
        racks = List.of(names);
        return this;
    }

    /** Opens a Kafka listener on each node. Its port stays the same across restarts. */
    public TestCluster withKafka() {
        kafka = true;
        return with(Map.of("group.initial.rebalance.delay.ms", "0"));
    }

    /** Gives all nodes the keys of {@link #authority}. A new cluster then starts in the mode {@code enforce}, and {@link #client} is the admin. */
    TestCluster secured() throws IOException {
        if (!Files.exists(securityFile())) {
            Files.createDirectories(folder);
            OwnerOnly.write(
                    securityFile(), ClusterAuthority.create(Instant.now()).toPem());
        }
        return with(Map.of("security.file", securityFile().toString()));
    }

    /** The file {@code cluster.pem} of a {@link #secured} cluster. */
    Path securityFile() {
        return folder.resolve("cluster.pem");
    }

    ClusterAuthority authority() {
        try {
            return ClusterAuthority.read(securityFile());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Polls a condition, starting immediately. */
    public static ConditionFactory eventually() {
        return await().atMost(TIMEOUT).pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(20));
    }

    /** Starts the founders that are not running, and waits until all nodes are ready. */
    public TestCluster start() throws Exception {
        return start(founders);
    }

    /** Starts the nodes up to this id that are not running, and waits until all nodes are ready. */
    TestCluster start(int maxNodeId) throws Exception {
        for (int nodeId = 1; nodeId <= maxNodeId; nodeId++) {
            if (!running.containsKey(nodeId)) {
                launch(nodeId);
            }
        }
        for (int nodeId : runningIds()) {
            node(nodeId).ready().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        }
        return this;
    }

    /** Starts one node and waits until it is ready. */
    void startNode(int nodeId) throws Exception {
        launch(nodeId).ready().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    /** Starts one node without waiting for it. */
    public Node launch(int nodeId) throws NodeStartException {
        return launch(nodeId, Map.of());
    }

    /** @param own settings that apply only to this run of the node */
    public Node launch(int nodeId, Map<String, String> own) throws NodeStartException {
        Map<String, String> settings = settings(nodeId);
        settings.putAll(own);
        Node node = Node.start(NodeConfig.of(settings), FAIL);
        TestClient client = settings.getOrDefault("security.file", "").isEmpty()
                ? new TestClient(node.address())
                : TestClient.asAdmin(node.address(), authority());
        running.put(nodeId, new Running(node, client));
        return node;
    }

    /** Starts a node that no cluster owns. The caller closes it, and it may halt. */
    static Node launchOutsider(Map<String, String> settings) throws NodeStartException {
        return Node.start(NodeConfig.of(settings), (reason, cause) -> {});
    }

    /** Gives the clients of a {@link #secured} cluster the CAs that its file has now, and a new certificate. */
    void renewClients() {
        running.forEach((nodeId, before) -> {
            Node node = before.node();
            running.put(nodeId, new Running(node, TestClient.asAdmin(node.address(), authority())));
            before.client().close();
        });
    }

    public void stop(int nodeId) {
        Running stopping = running(nodeId);
        stopping.node().close();
        running.remove(nodeId);
        stopping.client().close();
    }

    /** Waits until a recovery has stopped these nodes, and starts each again, as {@code raftlog server start} does. */
    void restartAfterRecovery(Integer... nodeIds) throws NodeStartException {
        List<Integer> remaining = new ArrayList<>(List.of(nodeIds));
        while (!remaining.isEmpty()) {
            Integer stopped = eventually()
                    .until(
                            () -> remaining.stream()
                                    .filter(nodeId -> node(nodeId).stopped().isDone())
                                    .findFirst(),
                            Optional::isPresent)
                    .orElseThrow();
            assertThat(node(stopped).needsRestart())
                    .as("node %d restarts", stopped)
                    .isTrue();
            stop(stopped);
            launch(stopped);
            remaining.remove(/* element */ stopped);
        }
    }

    /** Starts the nodes again that have stopped to restart, as {@code raftlog server start} does. */
    void supervise() throws NodeStartException {
        for (int nodeId : runningIds()) {
            if (node(nodeId).needsRestart()) {
                stop(nodeId);
                launch(nodeId);
            }
        }
    }

    void restartAll() throws Exception {
        close();
        start();
    }

    @Override
    public void close() {
        runningIds().forEach(this::stop);
    }

    /**
     * Waits until requests succeed without retries. All running nodes are then ready, and agree on the metadata,
     * leaders and brokers. No replica is moving, and each partition is led by its preferred leader if that node is
     * running. Every Raft group must have a quorum.
     */
    void awaitStable() {
        eventually().untilAsserted(() -> {
            GetMetadataResponse metadata = metadata();
            assertThat(metadata.hasError()).as("%s", metadata.getError()).isFalse();
            assertThat(metadata.getMovesList()).isEmpty();
            assertThat(metadata.getMetadataLeaderId()).isIn(runningIds());
            Map<Integer, GetNodeStatusResponse> statuses = new HashMap<>();
            for (int nodeId : runningIds()) {
                GetNodeStatusResponse status = status(nodeId);
                assertThat(status.getReady()).as("node %d is ready", nodeId).isTrue();
                assertThat(status.getMetadataLeaderId()).isEqualTo(metadata.getMetadataLeaderId());
                assertThat(metadata(nodeId).getMetadataVersion()).isEqualTo(metadata.getMetadataVersion());
                if (kafka) {
                    // A node lists a peer as a broker only after it has received the peer's first heartbeat.
                    assertThat(kafkaBrokers(nodeId)).containsExactlyInAnyOrderElementsOf(runningIds());
                }
                statuses.put(nodeId, status);
            }
            for (TopicInfo topic : metadata.getTopicsList()) {
                topic.getPartitionsList().forEach(partition -> assertStable(topic, partition, statuses));
            }
        });
    }

    private List<Integer> kafkaBrokers(int nodeId) throws Exception {
        NodeAddress address = node(nodeId).kafkaAddress().orElseThrow();
        try (var client = overrides.getOrDefault("security.file", "").isEmpty()
                ? new RawKafkaClient(address)
                : new RawKafkaClient(
                        SecuredKafkaPort.tls(authority(), authority().issueAdmin(Instant.now()))
                                .getSocketFactory()
                                .createSocket(address.host(), address.port()))) {
            var response = (MetadataResponse) client.call(ApiKeys.METADATA, (short) 12, new MetadataRequestData());
            return response.brokers().stream().map(broker -> broker.id()).toList();
        }
    }

    private void assertStable(TopicInfo topic, PartitionInfo partition, Map<Integer, GetNodeStatusResponse> statuses) {
        PartitionId id = TestClient.partition(topic.getTopicId(), partition.getPartition());
        int preferred = partition.getReplicas(0);
        int leader = statuses.containsKey(preferred) ? preferred : partition.getLeaderId();
        String name = topic.getName() + "/" + partition.getPartition();
        assertThat(leader).as("leader of %s", name).isIn(statuses.keySet());
        statuses.forEach((nodeId, status) -> {
            if (partition.getReplicasList().contains(nodeId)) {
                assertThat(replica(status, id))
                        .as("%s on node %d", name, nodeId)
                        .get()
                        .matches(replica -> replica.getLeaderId() == leader, "led by node " + leader)
                        .matches(replica -> replica.getWritable() == (nodeId == leader), "writable on the leader");
            }
        });
    }

    public Node node(int nodeId) {
        return running(nodeId).node();
    }

    TestClient client(int nodeId) {
        return running(nodeId).client();
    }

    TestClient anyClient() {
        return client(runningIds().get(0));
    }

    private Running running(int nodeId) {
        return Objects.requireNonNull(running.get(nodeId), "node " + nodeId + " is not running");
    }

    List<Integer> runningIds() {
        return List.copyOf(running.keySet());
    }

    NodeFiles files(int nodeId) {
        return new NodeFiles(folder.resolve("node-" + nodeId));
    }

    NodeConfig config(int nodeId) throws NodeStartException {
        return NodeConfig.of(settings(nodeId));
    }

    public Map<String, String> settings(int nodeId) {
        Map<String, String> settings = new HashMap<>();
        settings.put("cluster.id", "test");
        settings.put("node.id", String.valueOf(nodeId));
        settings.put("node.rack", racks.get((nodeId - 1) % racks.size()));
        settings.put("data.dir", files(nodeId).root().toString());
        settings.put("listen", "127.0.0.1:0");
        settings.put("http.listen", "127.0.0.1:0");
        settings.put("kafka.listen", kafka ? "127.0.0.1:" + port("kafka", nodeId) : "");
        settings.put("raft.listen", "127.0.0.1:" + raftPort(nodeId));
        settings.put(
                "cluster.nodes",
                IntStream.rangeClosed(1, founders)
                        .mapToObj(id -> id + "@127.0.0.1:" + raftPort(id))
                        .collect(Collectors.joining(",")));
        settings.put("election.timeout.ms", "700");
        // A long timeout avoids false suspicions. A stopped node is still detected quickly, by its closed port.
        settings.put("peer.silence.ms", "3000");
        settings.put("segment.bytes", "1048576");
        // Use small values, so that every test takes checkpoints and purges Raft logs.
        settings.put("checkpoint.interval.bytes", "4096");
        settings.put("checkpoint.interval.ms", "500");
        settings.put("leader.balance.interval.ms", "100");
        settings.putAll(overrides);
        return settings;
    }

    int raftPort(int nodeId) {
        return port("raft", nodeId);
    }

    /** Returns a free port, which stays the same for this listener of the node. */
    public int port(String listener, int nodeId) {
        return ports.computeIfAbsent(listener + nodeId, key -> TestPorts.next());
    }

    /** Creates a topic with one partition, and waits until the cluster is stable. */
    public PartitionId createPartition(String name) {
        return createPartition(name, Map.of());
    }

    PartitionId createPartition(String name, Map<String, String> configs) {
        return TestClient.partition(createStable(name, 1, configs), 0);
    }

    /** Creates a topic, and waits until the cluster is stable. Returns the topic's id. */
    ByteString createStable(String name, int partitions, Map<String, String> configs) {
        ByteString id = create(name, partitions, Math.min(3, founders), configs);
        awaitStable();
        return id;
    }

    /** Creates a topic without waiting for its leaders. Returns the topic's id. */
    ByteString create(String name, int partitions) {
        return create(name, partitions, Math.min(3, founders), Map.of());
    }

    ByteString create(String name, int partitions, int replicationFactor, Map<String, String> configs) {
        CreateTopicResponse response = anyClient()
                .cluster()
                .createTopic(CreateTopicRequest.newBuilder()
                        .setName(name)
                        .setPartitions(partitions)
                        .putAllConfigs(configs)
                        .setReplicationFactor(replicationFactor)
                        .build());
        assertThat(response.hasError()).as("%s", response.getError()).isFalse();
        return response.getTopic().getTopicId();
    }

    void setConfig(String topic, String key, String value) {
        var response = anyClient()
                .cluster()
                .alterTopic(AlterTopicRequest.newBuilder()
                        .setName(topic)
                        .putSetConfigs(key, value)
                        .build());
        assertThat(response.hasError()).as("%s", response.getError()).isFalse();
    }

    /** Appends one batch exactly once, even if its leader changes meanwhile. Returns its base offset. */
    public long append(PartitionId id, String... values) {
        return produce(id, TestClient.batch(newProducerId(), 0, values)).getBaseOffset();
    }

    long newProducerId() {
        return nextProducerId.getAndIncrement();
    }

    /** Retries until a leader accepts the batch. The batch needs a producer id, or a retry could duplicate it. */
    ProduceResponse produce(PartitionId id, ByteBuffer batch) {
        return eventually()
                .until(() -> client(leaderOf(id)).produce(id, batch.duplicate()), response -> !response.hasError());
    }

    FetchedPartition fetch(PartitionId id, long offset) {
        return eventually()
                .until(() -> client(leaderOf(id)).fetch(id, offset, 1_000), response -> !response.hasError());
    }

    /** The records of a small partition, as {@code offset=value}. */
    List<String> readAll(PartitionId id) {
        return TestClient.read(fetch(id, 0).getBatches());
    }

    long endOffset(PartitionId id) {
        var request = ListOffsetsRequest.newBuilder()
                .addPartitions(
                        ListOffsetsPartition.newBuilder().setPartition(id).setLatest(true))
                .build();
        return eventually()
                .until(
                        () -> client(leaderOf(id)).broker().listOffsets(request).getPartitions(0),
                        response -> !response.hasError())
                .getOffset();
    }

    /** Waits until the partition has a leader that accepts records. */
    int leaderOf(PartitionId id) {
        return eventually()
                .until(
                        () -> runningIds().stream()
                                .filter(nodeId -> replica(nodeId, id)
                                        .filter(ReplicaStatus::getWritable)
                                        .isPresent())
                                .findFirst(),
                        Optional::isPresent)
                .orElseThrow();
    }

    Optional<ReplicaStatus> replica(int nodeId, PartitionId id) {
        return replica(status(nodeId), id);
    }

    private static Optional<ReplicaStatus> replica(GetNodeStatusResponse status, PartitionId id) {
        return status.getReplicasList().stream()
                .filter(replica -> replica.getPartition().equals(id))
                .findFirst();
    }

    GetNodeStatusResponse status(int nodeId) {
        return client(nodeId).cluster().getNodeStatus(GetNodeStatusRequest.getDefaultInstance());
    }

    GetMetadataResponse metadata() {
        return metadata(runningIds().get(0));
    }

    GetMetadataResponse metadata(int nodeId) {
        return client(nodeId).cluster().getMetadata(GetMetadataRequest.getDefaultInstance());
    }

    /** Starts a move. The first target node becomes the preferred leader. */
    void move(String topic, int partition, List<Integer> target) {
        MoveReplicasResponse response = anyClient()
                .cluster()
                .moveReplicas(MoveReplicasRequest.newBuilder()
                        .addMoves(ReplicaMove.newBuilder()
                                .setTopic(topic)
                                .setPartition(partition)
                                .addAllTo(target))
                        .build());
        assertThat(response.hasError()).as("%s", response.getError()).isFalse();
    }

    void changeNode(int nodeId, ChangeNodeRequest.Change change) {
        ChangeNodeResponse response = anyClient()
                .cluster()
                .changeNode(ChangeNodeRequest.newBuilder()
                        .setNodeId(nodeId)
                        .setChange(change)
                        .build());
        assertThat(response.hasError()).as("%s", response.getError()).isFalse();
    }
}
