package io.raftlog.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.Producer;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.RecordMetadata;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.Election;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.client.admin.ReplicaStatus;
import io.raftlog.client.admin.TopicDescription;
import io.raftlog.fault.system.DutyCycle;
import io.raftlog.model.TopicPartition;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests failure detection with three node processes. The Raft election timeout is set to ten minutes, so that only the
 * failure detector can trigger an election.
 */
@LongRunning("kills node processes and waits for elections")
class FailureDetectionTest {
    private static final Duration DEADLINE = Duration.ofSeconds(90);
    private static final Map<String, String> LONG_ELECTION_TIMEOUT =
            Map.of("election.timeout.ms", Long.toString(Duration.ofMinutes(10).toMillis()));
    private static final int PARTITIONS = 6;

    @TempDir
    private Path directory;

    private LocalCluster cluster;
    private RaftlogClient client;
    private String topic;

    @BeforeEach
    void startCluster(TestInfo test) throws Exception {
        cluster = LocalCluster.create(
                directory.resolve("cluster"), LocalCluster.Layout.DEFAULT.withFirstPort(TestPorts.nextCluster()));
        cluster.start();
        client = RaftlogClient.connect(cluster.bootstrapServers());
        topic = test.getTestMethod().orElseThrow().getName();
        client.admin()
                .createTopic(NewTopic.of(topic).withPartitions(PARTITIONS).withReplicationFactor(3))
                .join();
        // A replica with an empty log does not vote, so every replica gets an entry first.
        writeToAll();
        await().atMost(DEADLINE).until(this::allFollowersHaveCaughtUp);
        client.close();
        cluster.stop();
        cluster.configure(LONG_ELECTION_TIMEOUT);
        cluster.start();
        client = RaftlogClient.connect(cluster.bootstrapServers());
        writeToAll();
    }

    @AfterEach
    void destroyCluster() {
        client.close();
        cluster.destroy();
    }

    @Test
    void thePartitionsOfAKilledNodeFailOverAndItsPeersReportWhy() throws Exception {
        int victim = leaders().get(0);

        cluster.kill(victim);
        writeToAll();

        assertThat(leaders()).doesNotContain(victim);
        await().atMost(DEADLINE)
                .untilAsserted(() -> assertThat(suspicionsOf(victim))
                        .hasSize(2)
                        .allSatisfy(peer -> assertThat(peer.reason()).contains("nothing listens at")));
        assertThat(client.admin().describeCluster().join().nodes().stream()
                        .flatMap(node -> node.status().stream())
                        .flatMap(status -> status.elections().stream()))
                .anySatisfy(election -> {
                    assertThat(election.topicPartition())
                            .map(TopicPartition::topic)
                            .contains(topic);
                    assertThat(election.cause()).isEqualTo(Election.Cause.FAILOVER);
                    assertThat(election.formerLeader()).hasValue(victim);
                });
    }

    @Test
    void theMetadataGetsANewLeaderAsWell() {
        int victim = client.admin().describeCluster().join().metadataLeader().orElseThrow();

        cluster.kill(victim);

        client.admin()
                .createTopic(NewTopic.of(topic + "-2").withPartitions(1).withReplicationFactor(3))
                .join();
        assertThat(client.admin().describeCluster().join().metadataLeader()).isNotEmpty();
    }

    @Test
    void thePartitionsOfAPausedNodeFailOverAndItRejoinsWhenResumed() throws Exception {
        int victim = leaders().get(0);

        cluster.pause(victim);
        try {
            writeToAll();
            assertThat(leaders()).doesNotContain(victim);
        } finally {
            cluster.resume(victim);
        }

        await().atMost(DEADLINE)
                .untilAsserted(() -> assertThat(suspicionsOf(victim)).isEmpty());
        writeToAll();
    }

    @Test
    void aNodeThatLacksCpuTimeHandsItsLeadershipsOver() throws Exception {
        int victim = leaders().get(0);
        long pid = cluster.node(victim).pid().orElseThrow();

        try (DutyCycle starved = DutyCycle.start(pid, Duration.ofMillis(15), Duration.ofMillis(135))) {
            await().atMost(DEADLINE).untilAsserted(() -> assertThat(leaders()).doesNotContain(0, victim));
            writeToAll();
            assertThat(client.admin().describeCluster().join().toString()).contains("lacks CPU time");
        }
    }

    private void writeToAll() throws Exception {
        try (Producer<String, String> producer =
                client.producer(Serdes.string(), Serdes.string()).build()) {
            List<CompletableFuture<RecordMetadata>> sent = IntStream.range(0, PARTITIONS)
                    .mapToObj(partition -> producer.send(
                            ProducerRecord.<String, String>of(topic, "x").withPartition(partition)))
                    .toList();
            for (CompletableFuture<RecordMetadata> record : sent) {
                record.get(DEADLINE.toSeconds(), TimeUnit.SECONDS);
            }
        }
    }

    private boolean allFollowersHaveCaughtUp() {
        return description().partitions().stream()
                .allMatch(partition -> partition
                        .leaderStatus()
                        .filter(leader -> leader.followers().size() == 2)
                        .filter(leader ->
                                leader.followers().stream().allMatch(follower -> follower.entriesBehind() == 0))
                        .isPresent());
    }

    /** The leader of each partition; 0 if it has none. */
    private List<Integer> leaders() {
        return description().partitions().stream()
                .map(partition -> partition
                        .leaderStatus()
                        .filter(ReplicaStatus::leader)
                        .map(leader -> leader.leaderId().orElse(0))
                        .orElse(0))
                .toList();
    }

    private List<NodeStatus.Peer> suspicionsOf(int node) {
        ClusterDescription now = client.admin().describeCluster().join();
        return now.nodes().stream()
                .flatMap(each -> each.status().stream())
                .flatMap(status -> status.peers().stream())
                .filter(peer -> peer.nodeId() == node && peer.suspected())
                .toList();
    }

    private TopicDescription description() {
        return client.admin().describeTopic(topic).join();
    }
}
