package io.raftlog.kafka;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.junit.ClusterControl;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Tests a program that copies its input to a topic. Feeds it the numbers 0, 1, 2, ... and kills two nodes in turn:
 * first the leader of an output partition, then the group and transaction coordinator. The program must make progress
 * while each node is down.
 *
 * <p>An instance can be run only once.
 */
final class CopyThroughKills {
    private static final long WRITE_INTERVAL_NANOS = 10_000_000;
    /** Enough consecutive numbers to reach every partition. */
    private static final int NUMBERS_PER_PHASE = 100;

    /** The source that the program copies from. */
    interface Input {
        /** Writes a number, and blocks until the write is acknowledged. */
        void write(int number) throws Exception;
    }

    private final ClusterControl cluster;
    private final KafkaClients clients;
    private final Application program;
    private final String topic;
    private final AtomicInteger written = new AtomicInteger();
    private final AtomicBoolean feeding = new AtomicBoolean(true);
    private final FutureTask<Void> feeder;

    /** @param topic the output topic, to which the program writes each number as a record value */
    CopyThroughKills(ClusterControl cluster, Input input, Application program, String topic) {
        this.cluster = cluster;
        this.clients = new KafkaClients(cluster.kafkaServers());
        this.program = program;
        this.topic = topic;
        this.feeder = new FutureTask<>(() -> {
            while (feeding.get()) {
                input.write(written.get());
                written.incrementAndGet();
                LockSupport.parkNanos(WRITE_INTERVAL_NANOS);
            }
            return null;
        });
    }

    /** Runs the test, and asserts that every number arrived once, and in order within its partition. */
    void assertExactlyOnce() throws Exception {
        assertThat(runAndAssertNoLoss().stream().map(CopyThroughKills::number)).doesNotHaveDuplicates();
    }

    /** Runs the test, and asserts that every number arrived. Ignoring duplicates, each partition must be in order. */
    void assertAtLeastOnce() throws Exception {
        runAndAssertNoLoss();
    }

    private List<ConsumerRecord<String, String>> runAndAssertNoLoss() throws Exception {
        new Thread(feeder, "feeder").start();
        try {
            awaitTopic(clients, program, topic);
            awaitProgress();
            int leader = cluster.killLeader(topic, 0);
            awaitProgress();
            cluster.restart(leader);
            awaitProgress();
            cluster.kill(cluster.metadataLeader());
            awaitProgress();
        } finally {
            feeding.set(false);
            feeder.get();
        }
        awaitCopies(written.get());

        List<ConsumerRecord<String, String>> copies = clients.readCommitted(topic);
        assertThat(copies.stream().map(CopyThroughKills::number).distinct().sorted())
                .containsExactlyElementsOf(
                        IntStream.range(0, written.get()).boxed().toList());
        assertThat(copies.stream()
                        .collect(groupingBy(ConsumerRecord::partition, mapping(CopyThroughKills::number, toList()))))
                .allSatisfy((partition, numbers) -> assertThat(numbers.stream().distinct())
                        .as("partition %d", partition)
                        .isSorted());
        return copies;
    }

    /**
     * Waits until the program has created a topic. Only lists the topics, because a metadata request for this one would
     * auto-create it with default settings.
     */
    static void awaitTopic(KafkaClients clients, Application program, String topic) {
        try (Admin admin = clients.admin()) {
            await().atMost(KafkaClients.DEADLINE)
                    .failFast(program::assertRunning)
                    .until(() -> admin.listTopics().names().get().contains(topic));
        }
    }

    /** Waits until the program has copied numbers that are written after this call, which proves its progress. */
    private void awaitProgress() {
        awaitCopies(written.get() + NUMBERS_PER_PHASE);
    }

    /** Waits for committed copies of all numbers below {@code end}. */
    private void awaitCopies(int end) {
        BitSet missing = new BitSet();
        missing.set(0, end);
        try {
            clients.read(topic, copies -> {
                program.assertRunning();
                copies.forEach(copy -> missing.clear(number(copy)));
                return missing.isEmpty();
            });
        } catch (AssertionError e) {
            throw new AssertionError(topic + " is missing these numbers below " + end + ": " + missing, e);
        }
    }

    private static int number(ConsumerRecord<String, String> copy) {
        return Integer.parseInt(copy.value());
    }
}
