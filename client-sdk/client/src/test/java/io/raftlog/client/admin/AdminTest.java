package io.raftlog.client.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.Producer;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.error.OutcomeUnknownException;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.client.error.RefusedException;
import io.raftlog.client.fake.FakeCluster;
import io.raftlog.client.fake.FakePartition;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.GetMetadataResponse;
import io.raftlog.protocol.v1.GetNodeStatusResponse;
import io.raftlog.protocol.v1.NodeInfo;
import io.raftlog.tier.Slow;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Slow("waits for retries and timeouts")
@Timeout(60)
class AdminTest {
    private final FakeCluster cluster = new FakeCluster(3);
    private RaftlogClient client;

    @BeforeEach
    void connect() {
        client = cluster.connect();
    }

    @AfterEach
    void close() {
        client.close();
        cluster.close();
    }

    @Test
    void aTopicIsCreatedUsedListedAndDeleted() {
        Topic created = client.admin()
                .createTopic(NewTopic.of("orders").withPartitions(4))
                .join();

        assertThat(created.partitions()).hasSize(4);
        try (Producer<String, String> producer =
                client.producer(Serdes.string(), Serdes.string()).build()) {
            producer.send("orders", "k", "v").join();
        }
        assertThat(client.admin().listTopics().join()).extracting(Topic::name).containsExactly("orders");
        client.admin().deleteTopic("orders").join();
        assertThat(client.admin().listTopics().join()).isEmpty();
    }

    @Test
    void callsOnAClosedClientFail() throws Exception {
        Admin admin = client.admin();
        client.close();

        for (CompletableFuture<?> future : List.of(
                admin.listTopics(),
                admin.describeCluster(),
                admin.createTopic(NewTopic.of("orders")),
                admin.listGroups())) {
            assertThatThrownBy(() -> future.get(10, TimeUnit.SECONDS)).hasCauseInstanceOf(RaftlogException.class);
        }
    }

    @Test
    void aDryRunChangesNothing() {
        Topic checked = client.admin()
                .createTopic(NewTopic.of("orders").withPartitions(2), ChangeMode.DRY_RUN)
                .join();

        assertThat(checked.partitions()).hasSize(2);
        assertThat(client.admin().listTopics().join()).isEmpty();
    }

    @Test
    void aRefusalNamesTheValueAndTheRule() {
        cluster.createTopic("orders", 1);

        CompletionException thrown = catchThrowableOfType(
                CompletionException.class,
                () -> client.admin().createTopic(NewTopic.of("orders")).join());

        assertThat(thrown).hasCauseInstanceOf(RefusedException.class).hasMessageContaining("RL-1003 topic \"orders\"");
    }

    @Test
    void aTopicDescriptionHasTheStatusOfItsLeaders() {
        cluster.createTopic("orders", 3);
        try (Producer<String, String> producer =
                client.producer(Serdes.string(), Serdes.string()).build()) {
            producer.send(ProducerRecord.of("orders", "k", "v").withPartition(1));
        }

        TopicDescription description = client.admin().describeTopic("orders").join();

        assertThat(description.records()).hasValue(1);
        ReplicaStatus second = description.partitions().get(1).leaderStatus().orElseThrow();
        assertThat(second.topicPartition()).contains(new TopicPartition("orders", 1));
        assertThat(second.highWatermark()).isEqualTo(1);
        assertThat(second.followers())
                .extracting(ReplicaStatus.Follower::nodeId)
                .containsExactly(1, 3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTopicDescriptionNamesTheLeaderOfTheHighestEpoch(boolean statusIsStale) {
        FakePartition partition = cluster.createTopic("orders", 1).get(0);
        if (statusIsStale) {
            cluster.onResponse(response -> {
                if (!(response instanceof GetNodeStatusResponse status)) {
                    return response;
                }
                var stale = status.toBuilder();
                stale.getReplicasBuilder(0)
                        .setLeader(status.getNodeId() == 1)
                        .setLeaderId(1)
                        .setLeaderEpoch(partition.leaderEpoch() - 1);
                return stale.build();
            });
        } else {
            IntStream.rangeClosed(1, 3).forEach(cluster::freezeMetadata);
        }
        partition.elect(3);

        Topic.Partition layout = client.admin()
                .describeTopic("orders")
                .join()
                .partitions()
                .get(0)
                .layout();

        assertThat(layout.leader()).hasValue(3);
        assertThat(layout.leaderEpoch()).isEqualTo(partition.leaderEpoch());
    }

    @Test
    void aRestartedNodeIsReachableAtTheFirstAttempt() {
        for (int round = 0; round < 5; round++) {
            cluster.node(2).kill();
            // The first call may only find that the old connection is closed.
            client.admin().describeCluster().join();
            client.admin().describeCluster().join();

            cluster.node(2).start();

            assertThat(client.admin().describeCluster().join().nodes()).allMatch(ClusterDescription.Node::reachable);
        }
    }

    @Test
    void anUnreachableNodeIsReportedAsSuch() {
        cluster.node(2).kill();

        ClusterDescription description = client.admin().describeCluster().join();

        assertThat(description.clusterId()).isEqualTo("fake");
        assertThat(description.nodes())
                .extracting(ClusterDescription.Node::reachable)
                .containsExactly(true, false, true);
        assertThat(description.nodes().get(1).unreachable()).contains("refused");
        assertThat(description.nodes().get(0).status().map(NodeStatus::ready)).isEqualTo(Optional.of(true));
    }

    /** A node that was cut off knows no leader, or a former one, until the leader has reached it again. */
    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void theMetadataLeaderDoesNotDependOnTheNodeThatServesTheMetadata(int staleLeader) {
        cluster.onResponse(response -> response instanceof GetMetadataResponse metadata
                ? metadata.toBuilder().setMetadataLeaderId(staleLeader).build()
                : response);

        assertThat(client.admin().describeCluster().join().metadataLeader()).hasValue(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void ofSeveralNodesThatClaimToLeadTheMetadataTheOneWithTheHighestTermDoes(int newest) {
        cluster.onResponse(response -> {
            if (!(response instanceof GetNodeStatusResponse status)) {
                return response;
            }
            var claim = status.toBuilder().setMetadataLeaderId(status.getNodeId());
            claim.getMetadataReplicaBuilder()
                    .setLeaderId(status.getNodeId())
                    .setTerm(status.getNodeId() == newest ? 8 : 7);
            return claim.build();
        });

        assertThat(client.admin().describeCluster().join().metadataLeader()).hasValue(newest);
    }

    @Test
    void aMetadataLeaderThatOnlyTheClientCannotReachIsStillNamed() {
        cluster.node(1).kill();

        assertThat(client.admin().describeCluster().join().metadataLeader()).hasValue(1);
    }

    @Test
    void aFoundingNodeThatHasNotJoinedYetIsReportedToo() {
        NodeInfo fourth = NodeInfo.newBuilder()
                .setNodeId(4)
                .setHost("127.0.0.1")
                .setPort(9504)
                .build();
        cluster.onResponse(response -> response instanceof GetMetadataResponse metadata
                ? metadata.toBuilder().addAwaitedNodes(fourth).build()
                : response);

        ClusterDescription description = client.admin().describeCluster().join();

        assertThat(description.nodes()).hasSize(4);
        assertThat(description.nodes().get(3).unreachable()).contains("has not joined");
    }

    @Test
    void aHangingNodeDoesNotBlockTheClusterDescription() {
        cluster.node(3).pause();

        ClusterDescription description = client.admin().describeCluster().join();

        assertThat(description.nodes().get(2).unreachable()).contains("did not respond in time");
        assertThat(description.nodes().get(1).reachable()).isTrue();
    }

    @Test
    void aChangeWithoutAResponseHasAnUnknownOutcome() {
        cluster.clock().freeze();
        // The client probes a node before it sends a change. After that probe, pause all nodes and use up all but one
        // second of the request timeout. The pause comes first, because the jump of the clock starts a hedged probe,
        // whose response would use up the time again.
        cluster.onResponse(response -> {
            IntStream.rangeClosed(1, 3).forEach(id -> cluster.node(id).pause());
            cluster.clock().advance(cluster.config().requestTimeout().minusSeconds(1));
            return response;
        });

        assertThatThrownBy(() -> client.admin().deleteTopic("orders").join())
                .cause()
                .isInstanceOfSatisfying(OutcomeUnknownException.class, unknown -> {
                    assertThat(unknown.code()).isEqualTo(ErrorCode.TIMED_OUT);
                    assertThat(unknown.definite()).isFalse();
                });
    }

    @Test
    void aChangeIsSentToALiveNode() {
        for (int dead : List.of(1, 3)) {
            NodeAddress address = cluster.node(dead).address();
            cluster.node(dead).kill();
            // A change is not retried if its connection breaks, so make the client notice the broken connection first.
            assertThatThrownBy(() -> client.admin().nodeStatus(address).join())
                    .cause()
                    .isInstanceOf(RaftlogException.class);
        }

        for (int i = 0; i < 4; i++) {
            assertThat(client.admin().createTopic(NewTopic.of("t" + i)).join().name())
                    .isEqualTo("t" + i);
        }
    }

    @Test
    void nodeStatusIsRequestedByIdOrByAddress() {
        NodeAddress address = cluster.node(2).address();

        assertThat(client.admin().nodeStatus(2).join().nodeId()).isEqualTo(2);
        assertThat(client.admin().nodeStatus(address).join().nodeId()).isEqualTo(2);
        assertThatThrownBy(() -> client.admin().nodeStatus(9).join())
                .cause()
                .isInstanceOf(RefusedException.class)
                .hasMessageContaining("no node 9; there are [1, 2, 3]");
    }

    @Test
    void aFailedConnectNamesAllAddresses() {
        List<NodeAddress> tried = cluster.config().bootstrapServers();
        for (int id = 1; id <= 3; id++) {
            cluster.node(id).kill();
        }

        RefusedException refused =
                catchThrowableOfType(RefusedException.class, () -> RaftlogClient.connect(cluster.config()));

        assertThat(refused.code()).isEqualTo(ErrorCode.UNREACHABLE);
        tried.forEach(address -> assertThat(refused.getMessage()).contains(address.toString()));
    }

    @Test
    void oneReachableAddressIsEnough() {
        cluster.createTopic("orders", 3);
        cluster.node(1).kill();

        try (RaftlogClient other = RaftlogClient.connect(cluster.config())) {
            assertThat(other.admin().listTopics().join()).hasSize(1);
        }
    }

    @Test
    void invalidConfigurationIsRejectedByName() {
        assertThatThrownBy(() -> RaftlogClient.connect("")).hasMessageContaining("no bootstrap servers");
        assertThatThrownBy(() -> RaftlogClient.connect("localhost")).hasMessageContaining("\"localhost\"");
        assertThatThrownBy(() -> ClientConfig.of("a:1").withRequestTimeout(Duration.ZERO))
                .hasMessageContaining("requestTimeout");
        assertThatThrownBy(() -> NewTopic.of("t").withPartitions(0)).hasMessageContaining("partitions 0");
    }
}
