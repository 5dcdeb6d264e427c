package io.raftlog.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.client.Consumer;
import io.raftlog.client.Producer;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.ReplicaStatus;
import io.raftlog.fault.ClockJump;
import io.raftlog.fault.FaultKind;
import io.raftlog.fault.Testbed;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests three node processes whose clocks jump by more than a topic's retention time. */
@LongRunning("a cluster whose clocks jump, which needs a C compiler")
class WrongClocksTest {
    private static final Duration DEADLINE = Duration.ofSeconds(90);
    private static final Duration RETENTION = Duration.ofDays(7);
    private static final Duration AHEAD = RETENTION.plusDays(3);
    private static final Duration BACK = AHEAD.negated();
    private static final List<Integer> NODES = List.of(1, 2, 3);
    /** A topic with a long retention time. */
    private static final String LEDGER = "ledger";
    /** A topic with a very short retention time. The deletion of its records shows that a retention check has run. */
    private static final String TICKER = "ticker";
    /**
     * How many retention checks to wait for. One is not enough: a check may be in progress when a clock jumps, and it
     * visits the topics in any order.
     */
    private static final int RETENTION_CHECKS = 3;

    @TempDir
    private Path folder;

    private Testbed testbed;
    private RaftlogClient client;

    @BeforeEach
    void startCluster() {
        assumeTrue(
                FaultKind.CLOCK.unavailable().isEmpty(),
                () -> "clock faults are unavailable: " + FaultKind.CLOCK.unavailable());
        LocalCluster cluster = LocalCluster.create(
                folder.resolve("cluster"),
                LocalCluster.Layout.DEFAULT
                        .withFirstPort(TestPorts.nextCluster())
                        .withConfig(Map.of("retention.check.interval.ms", "100")));
        testbed = Testbed.of(cluster, 1);
        testbed.installClocks();
        cluster.start();
        client = RaftlogClient.connect(cluster.bootstrapServers());
        create(LEDGER, RETENTION);
        create(TICKER, Duration.ofMillis(100));
        awaitLedByEachNode(LEDGER);
        awaitLedByEachNode(TICKER);
    }

    @AfterEach
    void destroyCluster() {
        if (testbed != null) {
            client.close();
            testbed.destroy();
        }
    }

    @Test
    void retentionFollowsTheMajorityOfClocksAndAWrongClockIsReported() {
        write(LEDGER);

        // Avoid two forward jumps in a row. A node that had not yet seen the first clock return to normal would count
        // two of the three clocks as ahead.
        for (ClockJump jump : List.of(new ClockJump(1, AHEAD), new ClockJump(2, BACK), new ClockJump(3, AHEAD))) {
            jump.inject(testbed);
            awaitNodesWithWrongClocks(Set.of(jump.node()));
            awaitRetentionChecks();
            assertThat(firstOffsets(LEDGER)).as(jump.description()).containsOnly(0L);
            jump.heal(testbed);
            awaitNodesWithWrongClocks(Set.of());
        }

        NODES.subList(1, 3).forEach(node -> new ClockJump(node, AHEAD).inject(testbed));
        await().atMost(DEADLINE)
                .untilAsserted(() -> assertThat(firstOffsets(LEDGER)).containsOnly(1L));
        awaitNodesWithWrongClocks(Set.of(1));
    }

    private void awaitNodesWithWrongClocks(Set<Integer> nodes) {
        await().atMost(DEADLINE)
                .untilAsserted(() -> assertThat(
                                client.admin().describeCluster().join().nodes())
                        .filteredOn(node -> node.status().orElseThrow().notices().stream()
                                .anyMatch(notice -> notice.code() == ErrorCode.CLOCK_APART))
                        .extracting(ClusterDescription.Node::nodeId)
                        .containsExactlyInAnyOrderElementsOf(nodes));
    }

    /** Waits until each node has run a complete retention check that began after this call. */
    private void awaitRetentionChecks() {
        for (int check = 0; check < RETENTION_CHECKS; check++) {
            write(TICKER);
            await().atMost(DEADLINE)
                    .untilAsserted(() -> assertThat(firstOffsets(TICKER))
                            .containsExactlyElementsOf(offsets(TICKER, Consumer::endOffsets)));
        }
    }

    private void create(String topic, Duration retention) {
        client.admin()
                .createTopic(NewTopic.of(topic)
                        .withPartitions(NODES.size())
                        .withReplicationFactor(NODES.size())
                        .withConfig("retention.ms", Long.toString(retention.toMillis())))
                .join();
    }

    private void awaitLedByEachNode(String topic) {
        await().atMost(DEADLINE)
                .untilAsserted(() -> assertThat(
                                client.admin().describeTopic(topic).join().partitions())
                        .extracting(partition -> partition
                                .leaderStatus()
                                .filter(ReplicaStatus::writable)
                                .map(leader -> leader.leaderId().orElseThrow())
                                .orElse(0))
                        .containsExactlyInAnyOrderElementsOf(NODES));
    }

    /** Writes one record to each partition. */
    private void write(String topic) {
        try (Producer<String, String> producer =
                client.producer(Serdes.string(), Serdes.string()).build()) {
            partitions(topic).stream()
                    .map(partition -> producer.send(
                            ProducerRecord.of(topic, "key", "value").withPartition(partition.partition())))
                    .toList()
                    .forEach(sent -> sent.join());
        }
    }

    private List<Long> firstOffsets(String topic) {
        return offsets(topic, Consumer::beginningOffsets);
    }

    private List<Long> offsets(String topic, OffsetQuery query) {
        try (Consumer<String, String> consumer =
                client.consumer(Serdes.string(), Serdes.string()).build()) {
            Map<TopicPartition, Long> offsets = query.of(consumer, partitions(topic));
            return partitions(topic).stream().map(offsets::get).toList();
        }
    }

    private interface OffsetQuery {
        Map<TopicPartition, Long> of(Consumer<String, String> consumer, Collection<TopicPartition> partitions);
    }

    private static List<TopicPartition> partitions(String topic) {
        return IntStream.range(0, NODES.size())
                .mapToObj(partition -> new TopicPartition(topic, partition))
                .toList();
    }
}
