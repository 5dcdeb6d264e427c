package io.raftlog.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.fault.ClockJump;
import io.raftlog.fault.FaultKind;
import io.raftlog.fault.Testbed;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a single node process as it runs in a container: it has several Kafka listeners, one of which is misconfigured,
 * its clock may jump, and it may be killed without cleaning up.
 */
@LongRunning("a node whose clock jumps, which needs a C compiler")
class ContainerNodeTest {
    private static final Duration DEADLINE = Duration.ofSeconds(90);
    private static final int FIRST_PORT = TestPorts.nextCluster();
    private static final String SECOND_LISTENER = "127.0.0.1:" + TestPorts.next();
    private static final String THIRD_LISTENER = "127.0.0.1:" + TestPorts.next();
    private static final String CLOSED_PORT = "127.0.0.1:" + TestPorts.next();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private static Path folder;

    private static Testbed testbed;
    private static RaftlogClient client;
    private static Admin kafka;

    @BeforeAll
    static void start() {
        assumeTrue(FaultKind.CLOCK.unavailable().isEmpty(), () -> "no clock faults: " + FaultKind.CLOCK.unavailable());
        LocalCluster cluster = LocalCluster.create(
                folder.resolve("cluster"),
                LocalCluster.Layout.DEFAULT.withNodes(1).withFirstPort(FIRST_PORT));
        cluster.configure(Map.of(
                "kafka.listen",
                cluster.kafkaServers() + ",host://" + SECOND_LISTENER + ",broken://" + THIRD_LISTENER,
                "kafka.advertised",
                "broken://" + CLOSED_PORT));
        testbed = Testbed.of(cluster, 1);
        testbed.installClocks();
        cluster.start();
        client = RaftlogClient.connect(cluster.clientConfig());
        kafka = Admin.create(Map.of("bootstrap.servers", SECOND_LISTENER));
    }

    @AfterAll
    static void stop() {
        if (kafka != null) {
            kafka.close();
            client.close();
        }
        if (testbed != null) {
            testbed.destroy();
        }
    }

    @Test
    void aListenerWhoseAdvertisedPortIsClosedIsANoticeAndTheOthersServe() throws Exception {
        await().atMost(DEADLINE)
                .untilAsserted(() -> assertThat(client.admin()
                                .describeCluster()
                                .join()
                                .nodes()
                                .get(0)
                                .status()
                                .orElseThrow()
                                .notices())
                        .anySatisfy(notice -> assertThat(notice.message()).contains(CLOSED_PORT, "kafka.advertised")));

        assertThat(kafka.describeCluster().nodes().get())
                .map((Node node) -> node.host() + ":" + node.port())
                .containsExactly(SECOND_LISTENER);
    }

    @Test
    void aTransactionTimesOutAlthoughTheClockGoesBack() throws Exception {
        var back = new ClockJump(1, Duration.ofMinutes(-30));
        try (KafkaProducer<String, String> producer = inTransaction("abandoned", 5_000)) {
            back.inject(testbed);

            await().atMost(DEADLINE)
                    .until(() -> kafka.describeTransactions(List.of("abandoned"))
                                    .description("abandoned")
                                    .get()
                                    .state()
                            == TransactionState.COMPLETE_ABORT);
        } finally {
            back.heal(testbed);
        }
    }

    @Test
    void theMarkerAfterACommittedOffsetIsNoLag() throws Exception {
        try (KafkaProducer<String, String> producer = inTransaction("committed", 60_000)) {
            producer.commitTransaction();
        }

        kafka.alterConsumerGroupOffsets("readers", Map.of(new TopicPartition("committed", 0), new OffsetAndMetadata(1)))
                .all()
                .get();

        await().atMost(DEADLINE)
                .untilAsserted(() -> assertThat(
                                client.admin().groupLag("readers").join().partitions())
                        .singleElement()
                        .satisfies(lag -> {
                            assertThat(lag.endOffset()).hasValue(2);
                            assertThat(lag.records()).hasValue(0);
                        }));
    }

    @Test
    void theLibraryOfSnappyHasNoFileThatAKillWouldLeaveBehind() throws Exception {
        inTransaction("compressed", 60_000).close();

        long pid = testbed.cluster().node(1).pid().orElseThrow();

        assertThat(Files.readAllLines(Path.of("/proc", Long.toString(pid), "maps")))
                .filteredOn(mapping -> mapping.contains("libsnappyjava"))
                .isNotEmpty()
                .allMatch(mapping -> mapping.endsWith("(deleted)"));
    }

    /**
     * Creates a topic, writes a record to it in an open transaction, and returns the producer. The name is also the
     * transactional id.
     */
    private static KafkaProducer<String, String> inTransaction(String name, int timeoutMs) throws Exception {
        client.admin().createTopic(NewTopic.of(name).withPartitions(1)).join();
        Map<String, Object> settings = Map.of(
                "bootstrap.servers",
                testbed.cluster().kafkaServers(),
                "transactional.id",
                name,
                "transaction.timeout.ms",
                timeoutMs,
                "compression.type",
                "snappy");
        var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        producer.initTransactions();
        producer.beginTransaction();
        producer.send(new ProducerRecord<>(name, "value")).get();
        return producer;
    }
}
