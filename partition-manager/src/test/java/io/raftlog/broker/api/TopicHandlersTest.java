package io.raftlog.broker.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.raftlog.broker.access.Authorizer;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.cluster.liveness.PeerHealth;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.AlterTopicRequest;
import io.raftlog.protocol.v1.CreateTopicRequest;
import io.raftlog.protocol.v1.CreateTopicResponse;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.GetMetadataResponse;
import io.raftlog.protocol.v1.NodeInfo;
import io.raftlog.protocol.v1.PartitionInfo;
import io.raftlog.protocol.v1.TopicInfo;
import io.raftlog.raft.ProposalRejectedException;
import io.raftlog.raft.RaftMember;
import java.net.InetAddress;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TopicHandlersTest {
    private static final Caller CALLER = Caller.anonymous(InetAddress.getLoopbackAddress(), "connection");

    private final MemoryNode node = new MemoryNode();

    private final List<RaftMember> founders = IntStream.rangeClosed(1, 4)
            .mapToObj(id -> new RaftMember(id, new NodeAddress("127.0.0.1", 9500 + id)))
            .toList();
    private final MetadataHandler metadata =
            new MetadataHandler("c", MemoryNode.NODE, founders, Map.of(), node.metadata, node.leaders);
    private final List<PeerHealth> peers = new ArrayList<>();
    private final TopicHandler topics = new TopicHandler(
            new NodeConfig.TopicDefaults(6, 3),
            node.metadata,
            metadata,
            new ConfigCapacity(),
            Authorizer.ALLOW_ALL,
            () -> peers,
            InstantSource.system(),
            /* hasBucket= */ false);

    @Test
    void aCreatedTopicIsInThisNodesImageWithItsDefaults() {
        TopicInfo created = create("orders", false).join();

        assertThat(created.getPartitionsList()).hasSize(6);
        assertThat(created.getReplicationFactor()).isEqualTo(3);
        assertThat(created.getEffectiveConfigsMap()).containsKey("max.message.bytes");
        assertThat(node.images.latest().topic("orders").map(RegisteredTopic::id))
                .contains(ByteStrings.uuid(created.getTopicId()));
    }

    @Test
    void newPartitionsAvoidASilentNodeButNotOneThatHasOnlyPaused() {
        peers.add(new PeerHealth(2, PeerHealth.State.SUSPECTED, 500, "no heartbeat"));
        peers.add(new PeerHealth(3, PeerHealth.State.SUSPECTED, 60_000, "no heartbeat"));

        var creation = CreateTopicRequest.newBuilder().setName("orders").setReplicationFactor(1);
        topics.create(CALLER, creation.build(), List.of()).join();
        var growth = AlterTopicRequest.newBuilder()
                .setName("orders")
                .setPartitions(12)
                .setAcceptKeyOrderBreak(true);
        topics.alter(CALLER, growth.build(), List.of()).join();

        assertThat(node.images.latest().topic("orders").orElseThrow().partitions().stream()
                        .map(partition -> partition.replicas()))
                .hasSize(12)
                .containsOnly(List.of(1), List.of(2));
    }

    @Test
    void aFoundingNodeThatHasNotRegisteredIsAwaited() {
        GetMetadataResponse cluster = describe(List.of()).join();

        assertThat(cluster.getNodesList()).hasSize(3);
        assertThat(cluster.getAwaitedNodesList())
                .containsExactly(NodeInfo.newBuilder()
                        .setNodeId(4)
                        .setHost("127.0.0.1")
                        .setPort(9504)
                        .build());
    }

    @Test
    void aFloodOfUnknownNamesGetsFewSuggestionsAndLaterTyposGetThemAgain() {
        node.topic("orders", 1);

        assertThat(IntStream.range(0, 1_000).mapToObj(i -> hintFor("ordres")))
                .filteredOn(hint -> hint.contains("did you mean orders"))
                .hasSizeBetween(1, 100);
        node.runTimers();
        assertThat(hintFor("ordres")).contains("did you mean orders");
    }

    private String hintFor(String name) {
        return node.metadata.unknownTopic(name, node.images.latest()).hint();
    }

    @Test
    void aDryRunDescribesTheResultAndChangesNothing() {
        TopicInfo described = create("orders", true).join();

        assertThat(described.getPartitionsList()).hasSize(6);
        assertThat(node.images.latest().topics()).isEmpty();
        assertThat(node.proposed).containsOnly(Commands.barrier());
    }

    @Test
    void aTimedOutProposalHasAnUnknownOutcomeAndARejectedOneDidNotHappen() {
        node.failure = Optional.of(TimeoutException::new);
        Refusal unknown = MemoryNode.refusal(create("orders", false));
        node.failure = Optional.of(() -> new ProposalRejectedException("no leader", new Exception("none")));
        Refusal rejected = MemoryNode.refusal(create("orders", false));

        assertThat(unknown.code()).isEqualTo(ErrorCode.METADATA_UNAVAILABLE);
        assertThat(unknown.code().outcome()).isEqualTo(ErrorCode.Outcome.UNKNOWN);
        assertThat(rejected.code().outcome()).isEqualTo(ErrorCode.Outcome.DID_NOT_HAPPEN);
    }

    @Test
    void anAlteredTopicIsDescribedAsItIsNow() {
        node.topic("orders", 2);

        TopicInfo altered = topics.alter(
                        CALLER,
                        AlterTopicRequest.newBuilder()
                                .setName("orders")
                                .putSetConfigs("max.message.bytes", "4096")
                                .setPartitions(3)
                                .setAcceptKeyOrderBreak(true)
                                .build(),
                        List.of())
                .join()
                .getTopic();

        assertThat(altered.getPartitionsList()).hasSize(3);
        assertThat(altered.getConfigsMap()).containsEntry("max.message.bytes", "4096");
    }

    @Test
    void aDeletedTopicIsGone() {
        node.topic("orders", 2);

        topics.delete("orders", true).join();
        boolean thereAfterDryRun = node.images.latest().topic("orders").isPresent();
        topics.delete("orders", false).join();

        assertThat(thereAfterDryRun).isTrue();
        assertThat(node.images.latest().topics()).isEmpty();
    }

    @Test
    void aNodeWithStaleMetadataDeletesTheCurrentTopicOfAName() {
        UUID earlier = node.topic("orders", 1).id();
        var lag = node.holdProposals();

        CompletableFuture<RegisteredTopic> deleted = topics.delete("orders", false);
        node.apply(Commands.deleteTopic(earlier));
        node.apply(Commands.createTopic(new UUID(7, 0), "orders", 1, 3, Map.of(), 0, List.of()));
        lag.complete(null);

        assertThat(deleted).isCompleted();
        assertThat(node.images.latest().topics()).isEmpty();
    }

    @Test
    void anUnknownTopicIsRefusedWithSimilarNames() {
        node.topic("orders", 1);

        Refusal altered = MemoryNode.refusal(topics.alter(
                CALLER, AlterTopicRequest.newBuilder().setName("order").build(), List.of()));
        node.runTimers();
        Refusal deleted = MemoryNode.refusal(topics.delete("order", false));

        assertThat(List.of(altered, deleted)).allSatisfy(refusal -> {
            assertThat(refusal.code()).isEqualTo(ErrorCode.UNKNOWN_TOPIC);
            assertThat(refusal.hint()).contains("orders").contains("raftlog topic create order");
        });
    }

    @Test
    void metadataHasLeadersAndAnErrorForEachUnknownTopic() {
        node.topic("orders", 1);

        GetMetadataResponse cluster = describe(List.of("orders", "order")).join();

        assertThat(cluster.getMetadataLeaderId()).isEqualTo(2);
        assertThat(cluster.getNodesList()).hasSize(3);
        assertThat(cluster.getTopics(0).getPartitionsList())
                .extracting(PartitionInfo::getLeaderId, PartitionInfo::getLeaderEpoch)
                .containsExactly(tuple(1, 7));
        assertThat(cluster.getTopics(1).getError().getCode()).isEqualTo(ErrorCode.UNKNOWN_TOPIC.id());
    }

    @Test
    void withoutTheMetadataGroupTheLocalCopyIsServed() {
        node.topic("orders", 1);
        node.failure = Optional.of(TimeoutException::new);

        assertThat(describe(List.of("other")).join().getTopicsList()).hasSize(1);
        assertThat(describe(List.of()).join().getTopicsList()).hasSize(1);
    }

    @Test
    void concurrentRequestsForAFreshImageShareTwoBarriers() {
        for (int i = 0; i < 100; i++) {
            describe(List.of("unknown"));
        }
        node.runTimers();
        node.runTimers();

        assertThat(node.proposed).hasSize(2);
    }

    private CompletableFuture<TopicInfo> create(String name, boolean dryRun) {
        return topics.create(
                        CALLER,
                        CreateTopicRequest.newBuilder()
                                .setName(name)
                                .setDryRun(dryRun)
                                .build(),
                        List.of())
                .thenApply(CreateTopicResponse::getTopic);
    }

    private CompletableFuture<GetMetadataResponse> describe(List<String> names) {
        return metadata.describe(
                GetMetadataRequest.newBuilder().addAllTopics(names).build());
    }
}
