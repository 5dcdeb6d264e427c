package io.raftlog.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.raftlog.broker.Node;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.fault.hostile.Bystander;
import io.raftlog.fault.hostile.Target;
import io.raftlog.fault.hostile.Victim;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.CreateTopicRequest;
import io.raftlog.protocol.v1.DeleteTopicRequest;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.GetMetadataResponse;
import io.raftlog.protocol.v1.TopicInfo;
import io.raftlog.raft.FailStop;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** A real node in this JVM, with the topic {@value #TOPIC}. Confined to one thread. */
final class FuzzedNode implements AutoCloseable {
    static final String CLUSTER_ID = "fuzz";
    static final String TOPIC = "orders";
    /** Stands for the topic's id in inputs. */
    static final String TOPIC_ID = "ID-OF-THE-TOPIC.";

    static final int TIMEOUT_MS = (int) Victim.TIMEOUT.toMillis();
    /** How long to wait for a request that may legitimately block, such as a long poll. */
    static final int LONG_POLL_MS = 50;

    /** The node restarts after this many inputs, which checks that it can read all that they made it store. */
    private static final int INPUTS_PER_RESTART = 3_000;
    /** Raft ports are below the ephemeral range, so that no outgoing connection takes the port of a stopped node. */
    private static final int MIN_RAFT_PORT = 31_000;

    private final NodeConfig config;
    private final FailStop failStop;
    private Node node;
    private ManagedChannel channel;
    private List<TopicInfo> topics = List.of();
    private int inputs;

    /** Starts a node without waiting until it is ready. */
    FuzzedNode(NodeConfig config, FailStop failStop) throws NodeStartException {
        this.config = config;
        this.failStop = failStop;
        this.node = Node.start(config, failStop);
        this.channel = connect(node);
    }

    /** Starts a new cluster of one node, and waits until the topic has a leader. */
    static FuzzedNode start(Path directory, FailStop failStop) throws Exception {
        return start(NodeConfig.of(settings(directory, 1)), failStop);
    }

    static FuzzedNode start(NodeConfig config, FailStop failStop) throws Exception {
        var fuzzed = new FuzzedNode(config, failStop);
        fuzzed.node.ready().get(TIMEOUT_MS, TimeUnit.MILLISECONDS);
        fuzzed.resetTopics();
        return fuzzed;
    }

    /** Returns the settings of a node with a free Raft port, which is also the only founder of its cluster. */
    static Map<String, String> settings(Path directory, int nodeId) {
        String raft = "127.0.0.1:" + freePort();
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
        settings.put("max.replicas", "16");
        settings.put("raft.log.segment.bytes", "65536");
        settings.put("segment.bytes", "1048576");
        settings.put("disk.ballast.bytes", "0");
        settings.put("disk.free.min.bytes", "1048576");
        return settings;
    }

    private static int freePort() {
        for (int port = MIN_RAFT_PORT + (int) (ProcessHandle.current().pid() % 1_000); ; port++) {
            try (var socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                return socket.getLocalPort();
            } catch (IOException inUse) {
                // Try the next port.
            }
        }
    }

    private static ManagedChannel connect(Node node) {
        return NettyChannelBuilder.forAddress(
                        node.address().host(), node.address().port())
                .usePlaintext()
                .directExecutor()
                .build();
    }

    /** Opens a connection whose reads time out. */
    static Socket connect(NodeAddress port) throws IOException {
        var socket = new Socket(port.host(), port.port());
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(TIMEOUT_MS);
        // A reset leaves no socket in TIME_WAIT, where a search would use up the ephemeral ports.
        socket.setSoLinger(true, 0);
        return socket;
    }

    Node node() {
        return node;
    }

    NodeConfig config() {
        return config;
    }

    ManagedChannel channel() {
        return channel;
    }

    ClusterGrpc.ClusterBlockingStub cluster() {
        return ClusterGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT_MS, TimeUnit.MILLISECONDS);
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
                ByteStrings.uuid(topics.get(0).getTopicId()),
                0);
    }

    /** Replaces {@link #TOPIC_ID} in a message. */
    byte[] withTopicId(byte[] message) {
        return Inputs.replace(message, TOPIC_ID, topics.get(0).getTopicId().toByteArray());
    }

    /** Restores the topics if an input has changed them, and checks that a new client can write. */
    void recover() throws Exception {
        if (!topics().equals(topics)) {
            resetTopics();
        }
        if (++inputs % INPUTS_PER_RESTART == 0) {
            restart();
            resetTopics();
        }
        new Bystander(target()).produce();
    }

    void restart() throws Exception {
        close();
        node = Node.start(config, failStop);
        channel = connect(node);
        node.ready().get(TIMEOUT_MS, TimeUnit.MILLISECONDS);
        new Bystander(target()).awaitLeader();
    }

    private void resetTopics() throws IOException {
        for (TopicInfo topic : topics()) {
            var delete = DeleteTopicRequest.newBuilder().setName(topic.getName());
            assertThat(cluster().deleteTopic(delete.build()).getError().getMessage())
                    .isEmpty();
        }
        var create =
                CreateTopicRequest.newBuilder().setName(TOPIC).setPartitions(1).setReplicationFactor(1);
        assertThat(cluster().createTopic(create.build()).getError().getMessage())
                .isEmpty();
        topics = topics();
        new Bystander(target()).awaitLeader();
    }

    /** Returns the topics without their leaders, which change by themselves. */
    private List<TopicInfo> topics() {
        GetMetadataResponse metadata = cluster().getMetadata(GetMetadataRequest.getDefaultInstance());
        assertThat(metadata.getError().getMessage()).isEmpty();
        return metadata.getTopicsList().stream()
                .map(topic -> {
                    TopicInfo.Builder fixed = topic.toBuilder().clearMetadataVersion();
                    fixed.getPartitionsBuilderList()
                            .forEach(partition -> partition.clearLeaderId().clearLeaderEpoch());
                    return fixed.build();
                })
                .toList();
    }

    @Override
    public void close() {
        channel.shutdownNow();
        node.close();
    }
}
