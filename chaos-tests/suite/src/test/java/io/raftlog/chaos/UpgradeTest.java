package io.raftlog.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.fault.FaultKind;
import io.raftlog.fault.Testbed;
import io.raftlog.format.Format;
import io.raftlog.history.HistoryReader;
import io.raftlog.history.Read;
import io.raftlog.release.PreviousRelease;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.admin.cluster.HealthView;
import io.raftlog.tools.admin.report.ReportFolder;
import io.raftlog.tools.admin.report.VerifyResult;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalClusterException;
import io.raftlog.verify.ClientLibrary;
import io.raftlog.verify.ConsumerRacks;
import io.raftlog.verify.FaultTarget;
import io.raftlog.verify.PlannedFault;
import io.raftlog.verify.RaftlogLibrary;
import io.raftlog.verify.TopicScan;
import io.raftlog.verify.Verification;
import io.raftlog.verify.VerifyPlan;
import io.raftlog.verify.WorkloadJournal;
import io.raftlog.verify.WorkloadPlan;
import io.raftlog.verify.kafka.KafkaLibrary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * The previous release founds a cluster. Under load, its nodes are upgraded to this build one by one, rolled back and upgraded again,
 * and then the cluster level rises. After each restart the cluster must be healthy, and its nodes must agree on changes of topics.
 */
class UpgradeTest {
    private static final long SEED = Long.getLong("raftlog.seed", System.nanoTime());
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final int NODES = LocalCluster.Layout.DEFAULT.nodes();

    /** Every kind of client, but few and slow, so that two cores can start a node beside the load. */
    private static final WorkloadPlan WORKLOAD = new WorkloadPlan("upgrade", 2, NODES, 2, 20, 16, 1, 2, 1, false, SEED);

    /** The acknowledgements in one partition before each round of restarts. */
    private static final int ACKS_BEFORE = 30;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    private PreviousRelease previous;
    private LocalCluster cluster;
    private TopicChanges topics;
    private int restarts;

    @BeforeEach
    void createCluster() throws Exception {
        cluster = LocalCluster.create(
                folder.resolve("cluster"), LocalCluster.Layout.DEFAULT.withFirstPort(TestPorts.nextCluster()));
        topics = new TopicChanges(cluster.addresses());
        previous = PreviousRelease.get();
    }

    @AfterEach
    void stopCluster() {
        cluster.stop();
    }

    /** The SDK produces, consumes in a group and copies in transactions. Kafka's client adds transactional producers. */
    @Slow("nine restarts under load, and the first time a build of the previous release")
    @Test
    void anUpgradeCanBeRolledBackUntilTheLevelIsRaised() throws Exception {
        var kafka = new KafkaLibrary(cluster.kafkaServers(), "consumer");

        upgradeWith(new RaftlogLibrary(cluster.clientConfig(), kafka.transactionalSenders(), ConsumerRacks.NONE));
    }

    @LongRunning("repeats the upgrade of CI with all workloads of Kafka's client")
    @Test
    void kafkaClientsLoseNothingInAnUpgrade() throws Exception {
        upgradeWith(new KafkaLibrary(cluster.kafkaServers(), "consumer"));
    }

    private void upgradeWith(ClientLibrary clients) throws Exception {
        Path report = folder.resolve("report");
        try (Testbed testbed = Testbed.of(cluster, SEED)) {
            runOnAllNodes(Optional.of(previous.distribution()));
            cluster.start();
            testbed.setOtherVersion(previous.distribution(), this::afterRestart);
            // The last fault keeps the load running at the new level, and makes a node recover from its formats.
            PlannedFault rolling = fault(FaultKind.ROLLING);
            List<PlannedFault> faults = List.of(rolling, rolling, rolling, fault(FaultKind.KILL));
            VerifyPlan plan = VerifyPlan.scenario(WORKLOAD, Duration.ZERO, faults, report);

            VerifyResult result = Verification.run(testbed, clients, plan, step -> {});

            assertThat(result.verdict())
                    .as("see %s%n%s", report, Files.readString(report.resolve(ReportFolder.VERDICT)))
                    .isEqualTo("valid");
            assertThat(result.timeline()).hasSameSizeAs(faults).allMatch(VerifyResult.FaultResult::effective);
            assertThePreviousReleaseIsRefused();
            cluster.start();
            assertThat(topics.awaitAgreement()).containsKeys("step-1", "step-" + restarts, "raised");
            assertThat(readAll(clients)).isEqualTo(finalReadIn(report));
        }
    }

    private static PlannedFault fault(FaultKind kind) {
        return new PlannedFault(kind, FaultTarget.METADATA_LEADER, ACKS_BEFORE, Duration.ZERO, Duration.ZERO, SEED);
    }

    private void afterRestart(int node) {
        restarts++;
        try (RaftlogClient client = RaftlogClient.connect(cluster.clientConfig())) {
            Admin admin = client.admin();
            topics.createAndAlter("step-" + restarts, node);
            topics.awaitAgreement();
            for (NodeStatus status : awaitHealth(admin)) {
                assertThat(status.version().equals(previous.version()))
                        .as("whether node %d runs %s", status.nodeId(), previous.version())
                        .isEqualTo(!cluster.runsThisVersion(status.nodeId()));
            }
            if (restarts == 3 * NODES) {
                raiseLevel(admin);
            }
        }
    }

    private void raiseLevel(Admin admin) {
        assertThat(awaitHealth(admin)).allMatch(node -> node.clusterLevel() < Format.NEWEST_LEVEL);

        eventually().until(() -> admin.raiseLevel().get(), level -> level == Format.NEWEST_LEVEL);

        topics.createAndAlter("raised", 1);
        topics.awaitAgreement();
        assertThat(awaitHealth(admin)).allMatch(node -> node.clusterLevel() == Format.NEWEST_LEVEL);
    }

    /** Waits as {@code raftlog cluster health --wait} does, and returns the status of each node. */
    private static List<NodeStatus> awaitHealth(Admin admin) {
        record Health(ClusterDescription cluster, HealthView view) {}
        Health health = eventually()
                .until(
                        () -> {
                            ClusterDescription described =
                                    admin.describeCluster().get();
                            return new Health(
                                    described,
                                    HealthView.of(described, admin.listTopics().get()));
                        },
                        found -> found.view().healthy());
        return health.cluster().nodes().stream()
                .map(node -> node.status().orElseThrow())
                .toList();
    }

    /** Rolls all nodes back, so that none could repair from another what the old version has damaged. */
    private void assertThePreviousReleaseIsRefused() {
        runOnAllNodes(Optional.of(previous.distribution()));
        assertThatThrownBy(() -> cluster.start(TIMEOUT, ready -> {}))
                .isInstanceOf(LocalClusterException.class)
                .hasMessageContaining("RL-4016");
        runOnAllNodes(Optional.empty());
    }

    private void runOnAllNodes(Optional<Path> distribution) {
        cluster.nodes().forEach(node -> cluster.run(node.id(), distribution));
    }

    private static Map<String, List<Read>> readAll(ClientLibrary clients) throws IOException {
        Map<String, List<Read>> records = new HashMap<>();
        for (WorkloadPlan topic : WORKLOAD.topics()) {
            records.putAll(TopicScan.read(clients, topic.topic(), topic.partitions(), WorkloadJournal::value));
        }
        return records;
    }

    /** The records of the workload's topics that the checker has judged. */
    private static Map<String, List<Read>> finalReadIn(Path report) throws IOException {
        Map<String, List<Read>> records = new HashMap<>();
        HistoryReader.read(report.resolve("history.jsonl")).operations().stream()
                .filter(operation -> operation.is("final"))
                .flatMap(operation -> operation.polls().stream())
                .forEach(records::putAll);
        records.keySet().removeIf(partition -> partition.startsWith(WORKLOAD.ownName("")));
        return records;
    }

    private static ConditionFactory eventually() {
        return await().atMost(TIMEOUT).pollDelay(Duration.ZERO).ignoreException(ExecutionException.class);
    }
}
