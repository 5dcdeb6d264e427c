package io.raftlog.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.management.UnixOperatingSystemMXBean;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.fault.hostile.Attack;
import io.raftlog.fault.hostile.Victim;
import io.raftlog.fault.system.DutyCycle;
import io.raftlog.model.PartitionId;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalCluster.NodeReport;
import io.raftlog.tools.cluster.LocalCluster.NodeState;
import io.raftlog.tools.cluster.NodeClassPath;
import io.raftlog.verify.nodelog.LogRecord;
import io.raftlog.verify.nodelog.NodeLogChecker;
import io.raftlog.verify.nodelog.NodeLogFiles;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs every {@link Attack} against a node process with 384 MiB of heap, which exits if it runs out of memory.
 * {@link Victim} checks that another client is served meanwhile. The responses show that each attack has reached its
 * target code.
 */
@LongRunning("a node process under attack")
class HostileNodeTest {
    private static final long SEED = Long.getLong("raftlog.seed", System.nanoTime());
    private static final LocalCluster.Layout LAYOUT =
            LocalCluster.Layout.DEFAULT.withNodes(1).withFirstPort(TestPorts.nextCluster());

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private static Path folder;

    private static int clusters;
    /** The tests share a node, until an attack breaks it or leaves state behind. */
    private static @Nullable Node shared;

    private static final class Node {
        final LocalCluster cluster;

        @Nullable
        Victim victim;

        int partitions = Victim.PARTITIONS;
        boolean reusable;

        Node(LocalCluster.Layout layout) {
            cluster = LocalCluster.create(folder.resolve("cluster-" + clusters++), layout);
        }

        List<AbstractResponse> endure(Attack attack) throws IOException {
            reusable = false;
            if (victim == null) {
                cluster.start();
                victim = Victim.of(cluster, 1, "hostile", partitions);
            }
            List<AbstractResponse> responses = victim.endure(attack, new Random(SEED));
            assertThat(cluster.node(1).state()).isNotEqualTo(NodeState.STOPPED);
            assertThat(log()).noneMatch(new NodeLogChecker(1, List.of())::isUnexplained);
            reusable = !attack.leavesState();
            return responses;
        }

        List<LogRecord> log() throws IOException {
            List<LogRecord> records = new ArrayList<>();
            NodeLogFiles.read(cluster.node(1).logFile().resolveSibling(""), records::add);
            return records;
        }
    }

    private static Node node() {
        shared = shared == null ? new Node(LAYOUT) : shared;
        return shared;
    }

    @AfterEach
    void discardUsedUpNode() {
        if (shared != null && !shared.reusable) {
            discardNode();
        }
    }

    @AfterAll
    static void discardNode() {
        if (shared != null) {
            shared.cluster.end();
            shared = null;
        }
    }

    @Test
    void patternsOfABillionInstructionsAreRefused() throws IOException {
        List<AbstractResponse> responses = node().endure(Attack.PATTERNS);

        assertThat(errors(responses, ApiKeys.LIST_TRANSACTIONS)).containsExactly(Errors.INVALID_REGULAR_EXPRESSION);
        assertThat(errors(responses, ApiKeys.CONSUMER_GROUP_HEARTBEAT))
                .containsExactly(Errors.INVALID_REGULAR_EXPRESSION);
    }

    @Test
    void millionsOfEntriesCloseTheConnection() throws IOException {
        assertThat(node().endure(Attack.HUGE_LISTS)).isEmpty();
    }

    @Test
    void repetitionsAreAnsweredOnlyAFewTimes() throws IOException {
        assertThat(node().endure(Attack.REPEATED_NAMES))
                .extracting(response -> response.data() instanceof MetadataResponseData metadata
                        ? metadata.topics().size()
                        : ((DescribeConfigsResponseData) response.data())
                                .results()
                                .size())
                .containsOnly(1, 4);
    }

    /**
     * This also shows that raftlog's collision-resistant replacements of Kafka's hash collections come first on a
     * node's class path.
     */
    @Test
    void listsOfCollidingKeysAreAnswered() throws IOException {
        assertThat(node().endure(Attack.COLLIDING_KEYS))
                .extracting(AbstractResponse::apiKey)
                .containsOnly(ApiKeys.PRODUCE, ApiKeys.METADATA, ApiKeys.DELETE_GROUPS, ApiKeys.DELETE_TOPICS);
    }

    @Test
    void batchesThatExpandAThousandfoldAreStoredAndSearched() throws IOException {
        List<AbstractResponse> responses = node().endure(Attack.DECOMPRESSION_BOMBS);

        assertThat(errors(responses, ApiKeys.PRODUCE)).containsExactly(Errors.NONE);
        assertThat(errors(responses, ApiKeys.LIST_OFFSETS)).contains(Errors.NONE);
    }

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {
                "PATTERNS",
                "HUGE_LISTS",
                "REPEATED_NAMES",
                "COLLIDING_KEYS",
                "DECOMPRESSION_BOMBS",
                "FORGED_BATCHES",
                "FORGED_LOG_LINES",
                "PATHS",
                "MANY_CLIENTS",
                "STATE_FLOOD",
                "TOPIC_FLOOD",
                "PROPOSAL_FLOOD"
            })
    void anotherClientIsServedDuringAndAfter(Attack attack) throws IOException {
        node().endure(attack);
    }

    @Test
    void forgedBatchesNamesAndLogLinesHaveNoEffect() throws IOException {
        assertThat(errors(node().endure(Attack.FORGED_BATCHES), ApiKeys.PRODUCE))
                .contains(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED)
                .containsAnyOf(Errors.CORRUPT_MESSAGE, Errors.INVALID_RECORD);
        assertThat(errors(node().endure(Attack.PATHS), ApiKeys.CREATE_TOPICS))
                .containsExactly(Errors.INVALID_TOPIC_EXCEPTION);

        node().endure(Attack.FORGED_LOG_LINES);

        assertThat(node().log())
                .filteredOn(record -> (record.message() + record.more()).contains("forged line"))
                .extracting(LogRecord::level)
                .containsOnly("INFO");
    }

    @Test
    void thousandsOfClientsAreAllServed() throws IOException {
        var system = (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        assumeTrue(system.getMaxFileDescriptorCount() > 17_000, "needs ulimit -n above 17,000");

        assertThat(node().endure(Attack.MANY_CLIENTS)).hasSize(Attack.CLIENTS);
    }

    @Test
    void stateThatPilesUpIsThrottledBeforeTheHeapIsFull() throws IOException {
        List<AbstractResponse> responses = node().endure(Attack.STATE_FLOOD);

        assertThat(errors(responses, ApiKeys.JOIN_GROUP)).contains(Errors.NONE, Errors.COORDINATOR_LOAD_IN_PROGRESS);
        assertThat(errors(responses, ApiKeys.PRODUCE)).contains(Errors.NONE, Errors.NOT_ENOUGH_REPLICAS);
    }

    @Test
    void aStarvedNodeServesANewTopicBesideAnotherClientsHundred() throws IOException {
        node().endure(Attack.SLOW_HTTP);

        try (DutyCycle quarter = starve(node().cluster, 1)) {
            assertThat(errors(node().endure(Attack.TOPIC_FLOOD), ApiKeys.CREATE_TOPICS))
                    .containsExactly(Errors.NONE);
            Victim.of(node().cluster, 1, "single", 1);
        }
    }

    @Test
    void aStarvedNodeOpensAndDeletesATopicWhileOthersComeAndGo() throws Exception {
        node().partitions = 1;
        node().endure(Attack.SLOW_HTTP);
        LocalCluster cluster = node().cluster;
        var stop = new AtomicBoolean();

        try (Admin kafka = Admin.create(Map.of(
                        "bootstrap.servers",
                        cluster.kafkaServers(),
                        "request.timeout.ms",
                        120_000,
                        "default.api.timeout.ms",
                        120_000));
                RaftlogClient churner = RaftlogClient.connect(cluster.clientConfig());
                DutyCycle quarter = starve(cluster, 1)) {
            var churn = CompletableFuture.runAsync(() -> churn(churner, stop), task -> new Thread(task).start());
            Uuid id = kafka.createTopics(List.of(new org.apache.kafka.clients.admin.NewTopic("old", 3, (short) 1)))
                    .topicId("old")
                    .get();
            assertThat(kafka.describeTopics(List.of("old"))
                            .allTopicNames()
                            .get()
                            .values())
                    .flatMap(TopicDescription::partitions)
                    .allMatch(partition ->
                            partition.leader() != null && partition.leader().id() == 1);
            assertThat(replicasOnDisk(cluster, id)).hasSize(3);

            kafka.deleteTopics(List.of("old")).all().get();

            await().atMost(Duration.ofMinutes(2))
                    .until(() -> replicasOnDisk(cluster, id).isEmpty());
            node().endure(Attack.SLOW_HTTP);
            stop.set(true);
            churn.get();
        } finally {
            stop.set(true);
            node().reusable = false;
        }
    }

    private static void churn(RaftlogClient client, AtomicBoolean stop) {
        for (int i = 0; !stop.get(); i++) {
            client.admin()
                    .createTopic(NewTopic.of("churn-" + i).withPartitions(5))
                    .join();
            if (i > 0) {
                client.admin().deleteTopic("churn-" + (i - 1)).join();
            }
        }
    }

    private static List<Path> replicasOnDisk(LocalCluster cluster, Uuid topic) throws IOException {
        var id = new UUID(topic.getMostSignificantBits(), topic.getLeastSignificantBits());
        try (Stream<Path> replicas = Files.list(cluster.node(1).data().resolve("partitions"))) {
            return replicas.filter(replica -> PartitionId.toTopicId(UUID.fromString(
                                    String.valueOf(replica.getFileName()).split("\\.")[0]))
                            .equals(id))
                    .toList();
        }
    }

    @Test
    void theMetadataLeaderSurvivesForgedProposalsAndAFloodOfForwardedOnes() {
        discardNode();
        // Use long timeouts, so that the leader keeps its leadership while it is starved of CPU time.
        LocalCluster cluster = LocalCluster.create(
                folder.resolve("three"),
                LAYOUT.withNodes(3).withConfig(Map.of("peer.silence.ms", "8000", "election.timeout.ms", "15000")));
        try {
            cluster.start();
            try (RaftlogClient client = RaftlogClient.connect(cluster.clientConfig())) {
                int leader =
                        client.admin().describeCluster().join().metadataLeader().orElseThrow();
                Victim atLeader = Victim.of(cluster, leader, "at-leader", 3);
                Victim atFollower = Victim.of(cluster, leader % 3 + 1, "at-follower", 3);
                var random = new Random(SEED);

                atLeader.endure(Attack.FORGED_RAFT_FRAMES, random);
                try (DutyCycle quarter = starve(cluster, leader)) {
                    assertThat(errors(
                                    atFollower.endure(Attack.PROPOSAL_FLOOD, random),
                                    ApiKeys.INCREMENTAL_ALTER_CONFIGS))
                            .contains(Errors.NONE);
                    atLeader.endure(Attack.SLOW_HTTP, random);
                }

                Victim.of(cluster, leader, "afterwards", 3);
                assertThat(cluster.nodes()).extracting(NodeReport::state).containsOnly(NodeState.RUNNING);
            }
        } finally {
            cluster.end();
        }
    }

    @Test
    void aSecuredNodeEnduresEveryAttackBeforeLoginAndFromAUserWithFewRights() throws IOException {
        discardNode();
        shared = new Node(LAYOUT.withSecure(true));

        assertThat(errors(node().endure(Attack.DECOMPRESSION_BOMBS), ApiKeys.PRODUCE))
                .containsExactly(Errors.NONE);
        assertThat(errors(node().endure(Attack.TOPIC_FLOOD), ApiKeys.CREATE_TOPICS))
                .containsExactly(Errors.TOPIC_AUTHORIZATION_FAILED);
        for (Attack attack :
                EnumSet.complementOf(EnumSet.of(Attack.DECOMPRESSION_BOMBS, Attack.TOPIC_FLOOD, Attack.STATE_FLOOD))) {
            node().endure(attack);
        }
        // This attack comes last, because it fills the node.
        node().endure(Attack.STATE_FLOOD);
    }

    /** Starves a node of CPU time: its process runs for only a quarter of the time. */
    private static DutyCycle starve(LocalCluster cluster, int node) {
        return DutyCycle.start(cluster.node(node).pid().orElseThrow(), Duration.ofMillis(25), Duration.ofMillis(75));
    }

    @Test
    void connectionsDoNotUseUpTheOpenFiles() throws Exception {
        discardNode();
        Process start = new ProcessBuilder(
                        "sh",
                        "-c",
                        "ulimit -n 400 && exec \"$@\"",
                        "sh",
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        NodeClassPath.ofThisBuild(),
                        NodeClassPath.MAIN_CLASS,
                        "local",
                        "start",
                        "--data",
                        node().cluster.root().toString())
                .redirectErrorStream(true)
                .start();
        String printed = new String(start.getInputStream().readAllBytes(), UTF_8);
        assertThat(start.waitFor()).as(printed).isZero();
        node().partitions = 1;

        try {
            for (Attack attack : List.of(Attack.IDLE_CONNECTIONS, Attack.STALLED_REQUESTS, Attack.MANY_CLIENTS)) {
                node().endure(attack);
            }
        } finally {
            discardNode();
        }
    }

    private static Set<Errors> errors(List<AbstractResponse> responses, ApiKeys api) {
        return responses.stream()
                .filter(response -> response.apiKey() == api)
                .flatMap(response -> response.errorCounts().keySet().stream())
                .collect(Collectors.toSet());
    }
}
