package io.raftlog.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import io.raftlog.chaos.SteadyLoad.Writer;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.NodeChange;
import io.raftlog.client.admin.Placement;
import io.raftlog.client.admin.PlacementDescription;
import io.raftlog.client.admin.PlacementDescription.Member;
import io.raftlog.client.admin.Topic;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.admin.cluster.HealthView;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.verify.nodelog.LogRecord;
import io.raftlog.verify.nodelog.NodeLogFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.QuorumInfo.ReplicaState;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Grows and shrinks clusters of node processes while both protocols write. */
@LongRunning("up to twelve nodes")
class GrowingClusterTest {
    private static final int NODES = 12;
    private static final int RACKS = 3;
    private static final int PARTITIONS = 12;
    private static final Duration TIMEOUT = Duration.ofMinutes(4);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    @AfterEach
    void endCluster() {
        LocalCluster.open(folder).ifPresent(LocalCluster::end);
    }

    @Test
    void newNodesGetTheirShareAndCanReplaceAllFounders() throws Exception {
        LocalCluster cluster = LocalCluster.create(
                folder,
                LocalCluster.Layout.DEFAULT
                        .withRacks(RACKS)
                        .withFirstPort(TestPorts.nextCluster())
                        .withConfig(Map.of("auto.balance.delay.ms", "5000")));
        cluster.start();
        try (var load = new SteadyLoad(cluster);
                RaftlogClient client = RaftlogClient.connect(cluster.clientConfig());
                Admin kafka = Admin.create(Map.of("bootstrap.servers", cluster.kafkaServers()))) {
            Placement placement = client.admin().placement();
            client.admin()
                    .createTopic(NewTopic.of(SteadyLoad.TOPIC).withPartitions(PARTITIONS))
                    .get();
            List<Writer> writers = load.start("steady", cluster.clientConfig(), Map.of());

            while (cluster.nodes().size() < NODES) {
                cluster.add(TIMEOUT, ready -> {});
                writers.forEach(Writer::awaitProgress);
            }
            eventually(() -> assertEqualShares(placement.describe().get(), NODES));
            eventually(() -> {
                QuorumInfo quorum = kafka.describeMetadataQuorum().quorumInfo().get();
                assertThat(quorum.voters())
                        .hasSize(5)
                        .extracting(voter -> cluster.rackOf(voter.replicaId()))
                        .containsOnly("rack-1", "rack-2", "rack-3");
                assertThat(quorum.observers()).hasSize(NODES - 5);
            });

            for (int node = 1; node <= NODES - RACKS; node++) {
                int leaving = node;
                eventually(() -> placement
                        .changeNode(leaving, NodeChange.REMOVE_WITH_REPLICAS, ChangeMode.APPLY)
                        .get());
                eventually(() -> assertThat(cluster.node(leaving).state()).isEqualTo(LocalCluster.NodeState.STOPPED));
                writers.forEach(Writer::awaitProgress);
            }
            eventually(() -> assertEqualShares(placement.describe().get(), RACKS));
            eventually(() -> assertThat(
                            kafka.describeMetadataQuorum().quorumInfo().get().voters())
                    .extracting(ReplicaState::replicaId)
                    .containsExactlyInAnyOrder(10, 11, 12));

            writers.forEach(Writer::stop);
            load.assertAllWritesAreStoredOnceInOrder(client);
            assertThat(load.loggedErrors())
                    .hasSize(NODES - RACKS)
                    .allMatch(error -> error.contains("was removed from the cluster"));
        }
    }

    @Test
    void aSingleNodeBecomesASafeClusterThoughNodesCrashInEachChangeOfTheReplicationFactor() throws Exception {
        LocalCluster cluster = LocalCluster.create(
                folder,
                LocalCluster.Layout.DEFAULT
                        .withNodes(1)
                        .withFirstPort(TestPorts.nextCluster())
                        .withConfig(Map.of("auto.balance", "false")));
        cluster.start();
        try (var load = new SteadyLoad(cluster);
                RaftlogClient client = RaftlogClient.connect(cluster.clientConfig())) {
            Placement placement = client.admin().placement();
            client.admin()
                    .createTopic(NewTopic.of(SteadyLoad.TOPIC).withPartitions(4))
                    .get();
            while (cluster.nodes().size() < 5) {
                cluster.add(TIMEOUT, ready -> {});
            }
            List<Writer> writers = load.start("steady", cluster.clientConfig(), Map.of());

            int victim = 0;
            for (int factor : List.of(3, 5, 1, 5, 3)) {
                long changes = membershipChanges(cluster);
                eventually(() -> placement
                        .setReplicationFactor(SteadyLoad.TOPIC, factor, ChangeMode.APPLY)
                        .get());
                await().atMost(TIMEOUT).until(() -> membershipChanges(cluster) > changes);
                cluster.kill(++victim);
                cluster.startNode(victim, TIMEOUT, ready -> {});
                eventually(() -> {
                    List<Topic> topics = client.admin().listTopics().get();
                    assertThat(topics.get(0).partitions())
                            .allMatch(partition -> partition.replicas().size() == factor);
                    assertThat(HealthView.of(client.admin().describeCluster().get(), topics)
                                    .reasons())
                            .isEmpty();
                });
                writers.forEach(Writer::awaitProgress);
            }

            cluster.kill(1);
            writers.forEach(Writer::awaitProgress);
            writers.forEach(Writer::stop);
            eventually(() -> placement.setMaintenance(1, TIMEOUT).get());
            load.assertAllWritesAreStoredOnceInOrder(client);
            assertThat(load.loggedErrors()).isEmpty();
        }
    }

    /** How many changes of the topic's voters the leaders have begun. */
    private static long membershipChanges(LocalCluster cluster) throws IOException {
        List<LogRecord> log = new ArrayList<>();
        for (LocalCluster.NodeReport node : cluster.nodes()) {
            NodeLogFiles.read(node.logFile().resolveSibling(""), log::add);
        }
        return log.stream()
                .filter(line -> line.message().contains("] the voters of " + SteadyLoad.TOPIC))
                .count();
    }

    private static void assertEqualShares(PlacementDescription placement, int nodes) {
        assertThat(placement.moves()).isEmpty();
        assertThat(placement.nodes())
                .hasSize(nodes)
                .extracting(Member::replicas)
                .allSatisfy(replicas -> assertThat(replicas).isCloseTo(3 * PARTITIONS / nodes, within(1)));
    }

    /** A request may fail meanwhile, because the metadata's leader changes. */
    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(TIMEOUT)
                .pollInterval(Duration.ofSeconds(1))
                .ignoreExceptions()
                .untilAsserted(assertion);
    }
}
