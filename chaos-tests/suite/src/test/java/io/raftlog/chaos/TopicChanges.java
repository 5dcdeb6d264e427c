package io.raftlog.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.v1.AlterTopicRequest;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.ClusterGrpc.ClusterBlockingStub;
import io.raftlog.protocol.v1.CreateTopicRequest;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.GetMetadataResponse;
import io.raftlog.protocol.v1.PartitionInfo;
import io.raftlog.protocol.v1.TopicInfo;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import org.awaitility.core.ConditionFactory;

/**
 * Changes topics through chosen nodes, and compares the nodes' copies of the metadata. It uses gRPC, because the SDK chooses the node
 * itself.
 */
record TopicChanges(List<NodeAddress> nodes) {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final long CALL_TIMEOUT_SECONDS = 20;

    /** What all nodes must agree on. Leaders change, and the defaults of settings depend on the version. */
    record Description(ByteString id, long createdAtMs, Map<String, String> configs, List<List<Integer>> replicas) {
        static Description of(TopicInfo topic) {
            return new Description(
                    topic.getTopicId(),
                    topic.getCreatedAtMs(),
                    topic.getConfigsMap(),
                    topic.getPartitionsList().stream()
                            .map(PartitionInfo::getReplicasList)
                            .toList());
        }
    }

    /** Creates a topic through node {@code first}, adds a partition through the next node, and changes settings through a third. */
    void createAndAlter(String topic, int first) {
        // With fewer replicas than nodes, placement has a choice to make.
        var create = CreateTopicRequest.newBuilder()
                .setName(topic)
                .setPartitions(1)
                .setReplicationFactor(1)
                .putConfigs("retention.ms", "3600000")
                .build();
        change(first, node -> node.createTopic(create), topic, created -> true);

        var grow = AlterTopicRequest.newBuilder()
                .setName(topic)
                .setPartitions(2)
                .setAcceptKeyOrderBreak(true)
                .build();
        change(
                first + 1,
                node -> node.alterTopic(grow),
                topic,
                grown -> grown.replicas().size() == 2);

        Map<String, String> configs = Map.of("max.message.bytes", "65536");
        var configure = AlterTopicRequest.newBuilder()
                .setName(topic)
                .putAllSetConfigs(configs)
                .addUnsetConfigs("retention.ms")
                .build();
        change(
                first + 2,
                node -> node.alterTopic(configure),
                topic,
                altered -> altered.configs().equals(configs));
    }

    /** Repeats the request until it has had its effect, because an election may interrupt it. */
    private void change(
            int nodeId, Function<ClusterBlockingStub, ?> request, String topic, Predicate<Description> changed) {
        NodeAddress node = nodes.get((nodeId - 1) % nodes.size());
        eventually().untilAsserted(() -> {
            Object response = call(node, request);
            assertThat(describe(node).get(topic))
                    .as("%s on %s, after %s", topic, node, response)
                    .isNotNull()
                    .matches(changed);
        });
    }

    /** Waits until all nodes describe all topics equally, and returns the topics by name. */
    Map<String, Description> awaitAgreement() {
        return eventually()
                .until(
                        () -> nodes.stream().map(TopicChanges::describe).toList(),
                        all -> all.stream().distinct().count() == 1
                                && !all.get(0).isEmpty())
                .get(0);
    }

    private static Map<String, Description> describe(NodeAddress address) {
        GetMetadataResponse response = call(
                address,
                node -> node.getMetadata(
                        GetMetadataRequest.newBuilder().setUpToDate(true).build()));
        Map<String, Description> topics = new TreeMap<>();
        response.getTopicsList().forEach(topic -> topics.put(topic.getName(), Description.of(topic)));
        return topics;
    }

    private static ConditionFactory eventually() {
        return await().atMost(TIMEOUT).pollDelay(Duration.ZERO).ignoreException(StatusRuntimeException.class);
    }

    private static <T> T call(NodeAddress node, Function<ClusterBlockingStub, T> request) {
        ManagedChannel channel = NettyChannelBuilder.forAddress(node.host(), node.port())
                .usePlaintext()
                .build();
        try {
            return request.apply(
                    ClusterGrpc.newBlockingStub(channel).withDeadlineAfter(CALL_TIMEOUT_SECONDS, TimeUnit.SECONDS));
        } finally {
            channel.shutdownNow();
        }
    }
}
