package io.raftlog.verify.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.PlacementDescription;
import io.raftlog.client.admin.Topic;
import io.raftlog.tier.Slow;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The output of commands if one node of a cluster is down. */
@Slow("waits for the timeout of a health check")
class UnhealthyClusterTest {
    private static final int PARTITIONS = 3;

    @TempDir
    private static Path folder;

    private static LocalCluster cluster;

    private final TestStdio run = TestStdio.create(folder, Map.of(), "");

    @BeforeAll
    static void startAndKill() {
        cluster = LocalCluster.create(
                folder.resolve("cluster"), LocalCluster.Layout.DEFAULT.withFirstPort(TestPorts.nextCluster()));
        cluster.start();
        try (RaftlogClient client = RaftlogClient.connect(cluster.bootstrapServers())) {
            client.admin()
                    .createTopic(NewTopic.of("orders").withPartitions(PARTITIONS))
                    .join();
        }
        cluster.kill(3);
    }

    @AfterAll
    static void destroy() {
        cluster.destroy();
    }

    @Test
    void verifyRefusesTheClusterAndSuggestsAHealthCheck() {
        int exit = run.run("verify", "-b", cluster.bootstrapServers(), "--timeout", "15s", "--seed", "7");

        assertThat(exit).as(run.stderr()).isEqualTo(4);
        assertThat(run.stderr())
                .contains("RL-2004 the cluster is not healthy: ")
                .contains("node 3")
                .contains("raftlog cluster health -b " + cluster.bootstrapServers());
    }

    @Test
    void theNodeIsListedAsUnreachable() {
        assertThat(run.run("node", "list", "-b", cluster.bootstrapServers()))
                .as(run.stderr())
                .isZero();

        assertThat(run.printed().lines().skip(1))
                .satisfiesExactly(
                        one -> assertThat(one).contains(" active ").doesNotContain("unreachable"),
                        two -> assertThat(two).contains(" active ").doesNotContain("unreachable"),
                        three -> assertThat(three).contains(" active, unreachable "));
    }

    @Test
    void aNewTopicIsPlacedOnTheOtherNodes() {
        NewTopic topic = NewTopic.of("single").withPartitions(PARTITIONS).withReplicationFactor(1);
        try (RaftlogClient client = RaftlogClient.connect(cluster.bootstrapServers())) {
            await().atMost(Duration.ofMinutes(1))
                    .ignoreExceptions()
                    .untilAsserted(() -> assertThat(client.admin()
                                    .createTopic(topic, ChangeMode.DRY_RUN)
                                    .join()
                                    .partitions())
                            .flatExtracting(Topic.Partition::replicas)
                            .containsOnly(1, 2));
        }
    }

    @Test
    void theOtherNodesAreCountedAsTheLeadersOfItsPartitions() {
        try (RaftlogClient client = RaftlogClient.connect(cluster.bootstrapServers())) {
            await().atMost(Duration.ofMinutes(1))
                    .ignoreExceptions()
                    .untilAsserted(() -> assertThat(client.admin().placement().describe().join().nodes().stream()
                                    .filter(node -> node.nodeId() != 3)
                                    .mapToInt(PlacementDescription.Member::leads)
                                    .sum())
                            .isEqualTo(PARTITIONS));
        }
    }
}
