package io.raftlog.fuzz;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.raftlog.broker.Node;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.common.FileTree;
import io.raftlog.fault.hostile.Bystander;
import io.raftlog.fault.hostile.Target;
import io.raftlog.fault.hostile.Victim;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.AlterQuotaRequest;
import io.raftlog.protocol.v1.AlterTopicRequest;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.CreateTopicRequest;
import io.raftlog.protocol.v1.CreateTopicResponse;
import io.raftlog.protocol.v1.DeleteTopicRequest;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.GetMetadataResponse;
import io.raftlog.protocol.v1.ListQuotasRequest;
import io.raftlog.protocol.v1.Quota;
import io.raftlog.protocol.v1.SecurityGrpc;
import io.raftlog.protocol.v1.TopicInfo;
import io.raftlog.raft.FailStop;
import io.raftlog.tier.TestPorts;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** A real node in this JVM, with the topic {@value #TOPIC}. Confined to one thread. */
final class FuzzedNode implements AutoCloseable {
    static final String CLUSTER_ID = "fuzz";
    static final String TOPIC = "orders";

    static final int TIMEOUT_MS = (int) Victim.TIMEOUT.toMillis();
    /** How long to wait for a request that may legitimately block, such as a JoinGroup. */
    static final int BLOCKING_TIMEOUT_MS = 50;

    /**
     * After this many inputs the node restarts, to check that it can read back what it has stored. Then a new node
     * replaces it, because the accumulated groups and transactions slow it down.
     */
    private static final int INPUTS_PER_NODE = 10_000;

    private static final Duration POLL_INTERVAL = Duration.ofMillis(2);

    private final NodeConfig config;
    private final FailStop failStop;
    private Node node;
    private ManagedChannel channel;
    private volatile Closeable connection = () -> {};
    private TopicInfo topic = TopicInfo.getDefaultInstance();
    private int inputs;
    private boolean changed;

    /** Starts a node without waiting until it is ready. */
    FuzzedNode(NodeConfig config, FailStop failStop) throws NodeStartException {
        this.config = config;
        this.failStop = (reason, cause) -> {
            try {
                failStop.halt(reason, cause);
            } finally {
                disconnect();
            }
        };
        this.node = Node.start(config, this.failStop);
        this.channel = connect(node);
    }

    /** Starts a new cluster of one node, and waits until the topic has a leader. */
    static FuzzedNode start(Path directory, FailStop failStop) throws Exception {
        return start(NodeConfig.of(settings(directory, 1)), failStop);
    }

    static FuzzedNode start(NodeConfig config, FailStop failStop) throws Exception {
        var fuzzed = new FuzzedNode(config, failStop);
        fuzzed.awaitReady();
        return fuzzed;
    }

    /** Returns the settings of a node that founds a cluster on its own and uses a free Raft port. */
    static Map<String, String> settings(Path directory, int nodeId) {
        String raft = "127.0.0.1:" + TestPorts.next();
        Map<String, String> settings = new HashMap<>();
        settings.put("cluster.id", CLUSTER_ID);
        settings.put("cluster.nodes", nodeId + "@" + raft);
        settings.put("node.id", String.valueOf(nodeId));
        settings.put("data.dir", directory.resolve("node-" + nodeId).toString());
        settings.put("raft.listen", raft);
        settings.put("listen", "127.0.0.1:0");
        settings.put("kafka.listen", "127.0.0.1:0");
        settings.put("http.listen", "127.0.0.1:0");
        settings.put("election.timeout.ms", "300");
        settings.put("group.initial.rebalance.delay.ms", "0");
        // A valid request for many partitions would otherwise take most of the search's time.
        settings.put("max.replicas", "4");
        // Retention and compaction must get to see what inputs have stored.
        settings.put("retention.check.interval.ms", "1000");
        settings.put("compaction.check.interval.ms", "1000");
        settings.put("checkpoint.interval.bytes", "65536");
        settings.put("segment.bytes", "1048576");
        settings.put("disk.ballast.bytes", "0");
        settings.put("disk.free.min.bytes", "1048576");
        return settings;
    }

    private static ManagedChannel connect(Node node) {
        return NettyChannelBuilder.forAddress(
                        node.address().host(), node.address().port())
                .usePlaintext()
                .directExecutor()
                .build();
    }

    /** Opens a connection whose reads time out. */
    Socket connect(NodeAddress port) throws IOException {
        var socket = new Socket(port.host(), port.port());
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(TIMEOUT_MS);
        // Close with a TCP reset. Otherwise sockets in TIME_WAIT would use up the ephemeral ports.
        socket.setSoLinger(true, 0);
        return closeOnHalt(socket);
    }

    /**
     * Closes the connection if the node halts, as the exit of a real node would. Otherwise the caller would wait for
     * its timeout.
     */
    <T extends Closeable> T closeOnHalt(T connection) {
        this.connection = connection;
        return connection;
    }

    private void disconnect() {
        try {
            connection.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    Node node() {
        return node;
    }

    ManagedChannel channel() {
        return channel;
    }

    ClusterGrpc.ClusterBlockingStub cluster() {
        return ClusterGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }

    SecurityGrpc.SecurityBlockingStub security() {
        return SecurityGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }

    /** Removes the quotas that an input has set, because they could rightly delay later requests beyond any timeout. */
    void removeQuotas() {
        for (Quota quota :
                security().listQuotas(ListQuotasRequest.getDefaultInstance()).getQuotasList()) {
            var remove = AlterQuotaRequest.newBuilder()
                    .setEntity(quota.getEntity())
                    .setProducerByteRate(0)
                    .setConsumerByteRate(0);
            assertSuccess(security().alterQuota(remove.build()).getError());
        }
    }

    Target target() {
        return new Target(
                node.kafkaAddress().orElseThrow(),
                node.address(),
                config.addresses().raftListen(),
                node.httpAddress().orElseThrow(),
                CLUSTER_ID,
                node.nodeId(),
                List.of(node.nodeId()),
                TOPIC,
                ByteStrings.uuid(topic.getTopicId()),
                0);
    }

    /** Returns the variables for the next input. */
    Variables newVariables() {
        var variables = new Variables();
        variables.set(Variables.TOPIC_ID, topic.getTopicId().toByteArray());
        variables.set(Variables.UNIQUE, Inputs.bytes(HexFormat.of().toHexDigits(++inputs)));
        return variables;
    }

    /** Notes that the current input may change the topics. */
    void markChanged() {
        changed = true;
    }

    boolean hasChanged() {
        return changed;
    }

    /** Restores the topics if an input has changed them, and checks that a new client can write. */
    void recover() throws Exception {
        changed = false;
        if (inputs >= INPUTS_PER_NODE) {
            restart();
            awaitReady();
            replace();
        } else {
            restoreTopic();
            new Bystander(target()).produce();
        }
    }

    /** Restarts the node without waiting until it is ready. */
    void restart() throws NodeStartException {
        close();
        open();
    }

    /** Replaces the node with a new one. */
    void replace() throws Exception {
        close();
        FileTree.delete(config.dataDirectory());
        inputs = 0;
        changed = false;
        open();
        awaitReady();
    }

    private void open() throws NodeStartException {
        node = Node.start(config, failStop);
        channel = connect(node);
    }

    /** Waits until the node serves the topic. */
    void awaitReady() throws Exception {
        node.ready().get(TIMEOUT_MS, TimeUnit.MILLISECONDS);
        restoreTopic();
        awaitLeader();
    }

    /**
     * Waits until a write succeeds. Does not read the record back, because an input's open transaction hides later
     * records from a reader.
     */
    private void awaitLeader() {
        await().pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(POLL_INTERVAL)
                .atMost(Victim.TIMEOUT)
                .dontCatchUncaughtExceptions()
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> new Bystander(target()).produce() >= 0);
    }

    /** Leaves {@value #TOPIC} as the only topic, without settings. Recreates the topic only if necessary. */
    private void restoreTopic() {
        GetMetadataResponse metadata = cluster().getMetadata(GetMetadataRequest.getDefaultInstance());
        assertSuccess(metadata.getError());
        boolean exists = false;
        for (TopicInfo found : metadata.getTopicsList()) {
            if (!found.getTopicId().equals(topic.getTopicId()) || found.getPartitionsCount() > 1) {
                var delete = DeleteTopicRequest.newBuilder().setName(found.getName());
                assertSuccess(cluster().deleteTopic(delete.build()).getError());
                continue;
            }
            exists = true;
            if (found.getConfigsCount() > 0) {
                var unset = AlterTopicRequest.newBuilder()
                        .setName(TOPIC)
                        .addAllUnsetConfigs(found.getConfigsMap().keySet());
                assertSuccess(cluster().alterTopic(unset.build()).getError());
            }
        }
        if (!exists) {
            var create = CreateTopicRequest.newBuilder()
                    .setName(TOPIC)
                    .setPartitions(1)
                    .setReplicationFactor(1);
            CreateTopicResponse created = cluster().createTopic(create.build());
            assertSuccess(created.getError());
            topic = created.getTopic();
            awaitLeader();
        }
    }

    private static void assertSuccess(io.raftlog.protocol.v1.Error error) {
        assertThat(error.getMessage()).isEmpty();
    }

    @Override
    public void close() {
        channel.shutdownNow();
        node.close();
    }
}
