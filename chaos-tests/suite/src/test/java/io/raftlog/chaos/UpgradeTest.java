package io.raftlog.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.Producer;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.fault.FaultKind;
import io.raftlog.fault.Testbed;
import io.raftlog.format.Format;
import io.raftlog.history.HistoryReader;
import io.raftlog.history.Read;
import io.raftlog.history.Value;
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
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * A released version founds a cluster, whose nodes are upgraded to this build under load. After each restart the cluster must be
 * healthy, and its nodes must agree on changes of topics.
 */
class UpgradeTest {
    private static final long SEED = Long.getLong("raftlog.seed", System.nanoTime());
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final int NODES = LocalCluster.Layout.DEFAULT.nodes();

    /** Every kind of client, but few and slow, so that two cores can start a node beside the load. */
    private static final WorkloadPlan WORKLOAD = new WorkloadPlan("upgrade", 2, NODES, 2, 20, 16, 1, 2, 1, false, SEED);

    /** The acknowledgements in one partition before each round of restarts. */
    private static final int ACKS_BEFORE = 30;

    /** This release has cluster level 1, and this build does not run beside it. */
    private static final String FIRST_RELEASE = "0.9.0";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    private LocalCluster cluster;
    private TopicChanges topics;
    private int restarts;

    @BeforeEach
    void createCluster() {
        cluster = LocalCluster.create(
                folder.resolve("cluster"), LocalCluster.Layout.DEFAULT.withFirstPort(TestPorts.nextCluster()));
        topics = new TopicChanges(cluster.addresses());
    }

    @AfterEach
    void stopCluster() {
        cluster.stop();
    }

    @Slow("three restarts under load, and the first time a build of the previous release")
    @Test
    void thePreviousReleaseIsUpgradedNodeByNode() throws Exception {
        rollUnderLoad(sdk(), 1);
    }

    @LongRunning("nine restarts under load")
    @Test
    void anUpgradeCanBeRolledBackUntilTheLevelIsRaised() throws Exception {
        upgradeRollBackAndUpgrade(sdk());
    }

    @LongRunning("nine restarts under all workloads of Kafka's client")
    @Test
    void kafkaClientsLoseNothingInAnUpgrade() throws Exception {
        upgradeRollBackAndUpgrade(kafka());
    }

    @LongRunning("nine restarts under load, and the first time a build of 0.9.0")
    @Test
    void thePreviousReleaseIsUpgradedNodeByNodeAtLevel1() throws Exception {
        startAllWith(PreviousRelease.of(FIRST_RELEASE));
        cluster.stop();

        upgradeRollBackAndUpgrade(sdk());
    }

    @LongRunning("a full stop and four kills under load, and the first time a build of 0.9.0")
    @Test
    void theFirstReleaseIsUpgradedWithAFullStop() throws Exception {
        PreviousRelease first = PreviousRelease.of(FIRST_RELEASE);
        Runnable fullStop = () -> {
            topics.createAndAlter("before", 1);
            restartAllWithThisBuild();
            topics.createAndAlter("after", 1);
            try (RaftlogClient client = RaftlogClient.connect(cluster.clientConfig())) {
                NewTopic tiered = NewTopic.of("tiered").withConfig("remote.storage.enable", "true");
                assertThatThrownBy(() -> client.admin().createTopic(tiered).get())
                        .hasMessageContaining("RL-4017");
            }
            raiseLevelFrom(1);
        };
        try (Testbed testbed = Testbed.of(cluster, SEED)) {
            startAllWith(first);

            VerifyPlan plan = planOf(List.of(fault(FaultKind.KILL))).followedBy(fullStop);
            VerifyResult result = Verification.run(testbed, kafka(), plan, step -> {});

            // The full stop is an outage on purpose, and its length depends on the machine.
            assertThat(result.anomalies()).as("see %s", report()).isIn(Map.of(), Map.of("unavailable", 1L));
            assertThat(result.problems()).isEmpty();
            assertThat(result.vacuous()).isEmpty();
            assertThat(result.timeline()).hasSize(4).allMatch(VerifyResult.FaultResult::effective);
            assertIsRefused(first);
            restartAllWithThisBuild();
            assertThat(topics.awaitAgreement()).containsKeys("before", "after", "raised");
            assertThat(readAll(kafka())).isEqualTo(finalReadIn(report()));
        }
    }

    @LongRunning("restarts of node processes, and the first time a build of 0.9.0")
    @Test
    void aNodeRefusesToStartBesideTheFirstReleaseAndLosesNothing() throws Exception {
        PreviousRelease first = PreviousRelease.of(FIRST_RELEASE);
        startAllWith(first);
        kafka().createTopic(WORKLOAD);
        List<String> written = List.of("1", "2", "3");
        try (RaftlogClient client = RaftlogClient.connect(cluster.clientConfig());
                Producer<String, String> producer =
                        client.producer(Serdes.string(), Serdes.string()).build()) {
            for (String value : written) {
                producer.send(WORKLOAD.topic(), value, value).get();
            }
        }
        Map<String, List<Read>> records = readNumbers();
        assertThat(records.values().stream().flatMap(List::stream)).hasSameSizeAs(written);

        cluster.run(1, Optional.empty());
        assertThatThrownBy(() -> cluster.restart(1, TIMEOUT, ready -> {}))
                .isInstanceOf(LocalClusterException.class)
                .hasMessageContainingAll("RL-4017", "run raftlog 0.9.0", "stop all nodes");

        startAllWith(first);
        restartAllWithThisBuild();
        assertThat(readNumbers()).isEqualTo(records);

        // A node that neither responds nor refuses connections, as on a machine that is off, must not hold up a start.
        cluster.pause(3);
        try {
            cluster.restart(1, TIMEOUT, ready -> {});
        } finally {
            cluster.resume(3);
        }
        assertThat(readNumbers()).isEqualTo(records);
    }

    /** The SDK produces, consumes in a group and copies in transactions. Kafka's client adds transactional producers. */
    private ClientLibrary sdk() {
        return new RaftlogLibrary(cluster.clientConfig(), kafka().transactionalSenders(), ConsumerRacks.NONE);
    }

    private KafkaLibrary kafka() {
        return new KafkaLibrary(cluster.kafkaServers(), "consumer");
    }

    private void upgradeRollBackAndUpgrade(ClientLibrary clients) throws Exception {
        // The kill keeps the load running at the new level, and makes a node recover from its formats.
        int previousLevel = rollUnderLoad(clients, 3, fault(FaultKind.KILL));

        if (previousLevel < Format.NEWEST_LEVEL) {
            assertIsRefused(PreviousRelease.get());
        }
        restartAllWithThisBuild();
        assertThat(topics.awaitAgreement()).containsKeys("step-1", "step-" + restarts, "raised");
        assertThat(readAll(clients)).isEqualTo(finalReadIn(report()));
    }

    /**
     * Starts the previous release, and returns the highest level that it supports. Each round switches the nodes one by one between it
     * and this build. The level is raised after the last round.
     */
    private int rollUnderLoad(ClientLibrary clients, int rounds, PlannedFault... afterwards) throws Exception {
        PreviousRelease previous = PreviousRelease.get();
        try (Testbed testbed = Testbed.of(cluster, SEED)) {
            NodeStatus before = startAllWith(previous);
            testbed.setOtherVersion(previous.distribution(), node -> {
                afterRestart(node, previous);
                if (restarts == rounds * NODES) {
                    raiseLevelFrom(before.clusterLevel());
                }
            });
            List<PlannedFault> faults = new ArrayList<>(Collections.nCopies(rounds, fault(FaultKind.ROLLING)));
            Collections.addAll(faults, afterwards);

            verify(testbed, clients, planOf(faults), faults.size());
            return before.newestLevel();
        }
    }

    private void verify(Testbed testbed, ClientLibrary clients, VerifyPlan plan, int faults) throws Exception {
        VerifyResult result = Verification.run(testbed, clients, plan, step -> {});

        assertThat(result.verdict())
                .as("see %s%n%s", report(), Files.readString(report().resolve(ReportFolder.VERDICT)))
                .isEqualTo("valid");
        assertThat(result.timeline()).hasSize(faults).allMatch(VerifyResult.FaultResult::effective);
    }

    private VerifyPlan planOf(List<PlannedFault> faults) {
        return VerifyPlan.scenario(WORKLOAD, Duration.ZERO, faults, report());
    }

    private Path report() {
        return folder.resolve("report");
    }

    private static PlannedFault fault(FaultKind kind) {
        return new PlannedFault(kind, FaultTarget.METADATA_LEADER, ACKS_BEFORE, Duration.ZERO, Duration.ZERO, SEED);
    }

    private void afterRestart(int node, PreviousRelease previous) {
        restarts++;
        topics.createAndAlter("step-" + restarts, node);
        topics.awaitAgreement();
        for (NodeStatus status : awaitHealth()) {
            assertThat(status.version().equals(previous.version()))
                    .as("whether node %d runs %s", status.nodeId(), previous.version())
                    .isEqualTo(!cluster.runsThisVersion(status.nodeId()));
        }
    }

    private void raiseLevelFrom(int level) {
        assertThat(awaitHealth()).allMatch(node -> node.clusterLevel() == level);

        try (RaftlogClient client = RaftlogClient.connect(cluster.clientConfig())) {
            eventually().until(() -> client.admin().raiseLevel().get(), raised -> raised == Format.NEWEST_LEVEL);
        }

        topics.createAndAlter("raised", 1);
        topics.awaitAgreement();
        assertThat(awaitHealth()).allMatch(node -> node.clusterLevel() == Format.NEWEST_LEVEL);
        // The cluster has got a founding id.
        Path first = cluster.nodes().getFirst().data().resolve("founding");
        eventually()
                .untilAsserted(() -> assertThat(cluster.nodes())
                        .allSatisfy(node ->
                                assertThat(node.data().resolve("founding")).hasSameBinaryContentAs(first)));
    }

    /** Starts the nodes that are stopped with this release, and returns the status of one. */
    private NodeStatus startAllWith(PreviousRelease release) {
        runOnAllNodes(Optional.of(release.distribution()));
        cluster.start();
        List<NodeStatus> nodes = awaitHealth();
        assertThat(nodes).allMatch(node -> node.version().equals(release.version()));
        return nodes.getFirst();
    }

    private void restartAllWithThisBuild() {
        cluster.stop();
        runOnAllNodes(Optional.empty());
        cluster.start();
    }

    /** Waits as {@code raftlog cluster health --wait} does, and returns the status of each node. */
    private List<NodeStatus> awaitHealth() {
        try (RaftlogClient client = RaftlogClient.connect(cluster.clientConfig())) {
            return awaitHealth(client.admin());
        }
    }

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
    private void assertIsRefused(PreviousRelease release) {
        runOnAllNodes(Optional.of(release.distribution()));
        assertThatThrownBy(() -> cluster.start(TIMEOUT, ready -> {}))
                .isInstanceOf(LocalClusterException.class)
                .hasMessageContaining("RL-4016");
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

    private Map<String, List<Read>> readNumbers() throws IOException {
        return TopicScan.read(
                kafka(),
                WORKLOAD.topic(),
                WORKLOAD.partitions(),
                record -> Value.of(Long.parseLong(new String(Objects.requireNonNull(record.value()), UTF_8))));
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
