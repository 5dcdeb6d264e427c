package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.tier.Slow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Transactions of Kafka's own Java client. */
@Slow("three nodes, some of which are restarted")
class KafkaTransactionsTest {
    private static final int NODES = 3;
    private static final int PARTITIONS = 3;
    private static TestCluster nodes;
    private static KafkaAccess kafka;

    @TempDir
    private static Path folder;

    @BeforeAll
    static void start() throws Exception {
        nodes = new TestCluster(folder, NODES)
                .withKafka()
                .with(Map.of("auto.create.topics.enable", "true", "default.partitions", String.valueOf(PARTITIONS)))
                .start();
        nodes.awaitStable();
        kafka = new KafkaAccess(nodes);
    }

    @AfterAll
    static void stop() {
        nodes.close();
    }

    @Test
    void readCommittedConsumersSeeOnlyCommittedTransactions() throws Exception {
        String topic = "ledger";
        List<String> committed = new ArrayList<>();
        try (KafkaProducer<String, String> producer = producer("writer")) {
            producer.initTransactions();
            for (int i = 0; i < 40; i++) {
                boolean commits = i % 3 != 0;
                List<Future<?>> sends = new ArrayList<>();
                producer.beginTransaction();
                for (int j = 0; j < 5; j++) {
                    String value = i + "/" + j;
                    sends.add(producer.send(new ProducerRecord<>(topic, j % PARTITIONS, value, value)));
                    if (commits) {
                        committed.add(value);
                    }
                }
                // Flush first, because an abort would drop the records that were not sent yet.
                producer.flush();
                for (Future<?> send : sends) {
                    KafkaAccess.get(send);
                }
                if (commits) {
                    producer.commitTransaction();
                } else {
                    producer.abortTransaction();
                }
            }
        }

        assertThat(read(topic, "read_committed", committed.size()))
                .extracting(ConsumerRecord::value)
                .containsExactlyInAnyOrderElementsOf(committed);
        assertThat(read(topic, "read_uncommitted", 200)).hasSize(200);
    }

    @Test
    void recordsOfAnOpenTransactionMayBeDeleted() throws Exception {
        String topic = "trimmed";
        try (KafkaProducer<String, String> producer = producer("trimmed-1");
                Admin admin = kafka.admin(1)) {
            producer.initTransactions();
            for (int partition = 0; partition < 2; partition++) {
                producer.beginTransaction();
                for (String value : List.of("deleted", "kept")) {
                    producer.send(new ProducerRecord<>(topic, partition, "k", value + " " + partition))
                            .get();
                }
                admin.deleteRecords(Map.of(new TopicPartition(topic, partition), RecordsToDelete.beforeOffset(1)))
                        .all()
                        .get();
                if (partition == 0) {
                    producer.abortTransaction();
                } else {
                    producer.commitTransaction();
                }
            }
        }

        assertThat(read(topic, "read_committed", 1))
                .extracting(ConsumerRecord::value)
                .containsExactly("kept 1");
    }

    @Test
    void aFencedProducerCannotCommit() throws Exception {
        String topic = "fenced";
        try (KafkaProducer<String, String> zombie = producer("one-of-two");
                KafkaProducer<String, String> successor = producer("one-of-two")) {
            zombie.initTransactions();
            zombie.beginTransaction();
            zombie.send(new ProducerRecord<>(topic, 0, "k", "of the zombie")).get();

            successor.initTransactions();

            assertThatThrownBy(zombie::commitTransaction)
                    .isInstanceOfAny(ProducerFencedException.class, InvalidProducerEpochException.class);
            successor.beginTransaction();
            // Wait for the acknowledgement. If the sender thread of Kafka's producer is preempted between its checks
            // for incomplete batches and for a pending EndTxn, it sends the commit first, which is an invalid state.
            KafkaAccess.get(successor.send(new ProducerRecord<>(topic, 0, "k", "of the successor")));
            successor.commitTransaction();
        }

        assertThat(read(topic, "read_committed", 1))
                .extracting(ConsumerRecord::value)
                .containsExactly("of the successor");
    }

    @Test
    void anOpenTransactionSurvivesARestartOfEveryNodeAndIsListed() throws Exception {
        String topic = "restarted";
        try (KafkaProducer<String, String> producer = producer("long-running");
                Admin admin = kafka.admin(1)) {
            producer.initTransactions();
            producer.beginTransaction();
            for (int partition = 0; partition < PARTITIONS; partition++) {
                producer.send(new ProducerRecord<>(topic, partition, "k", "before " + partition))
                        .get();
            }
            eventually()
                    .untilAsserted(() -> assertThat(
                                    admin.listTransactions().all().get())
                            .filteredOn(listed -> listed.transactionalId().equals("long-running"))
                            .extracting(TransactionListing::state)
                            .containsExactly(TransactionState.ONGOING));

            for (int node = 1; node <= NODES; node++) {
                nodes.stop(node);
                nodes.startNode(node);
                for (int partition = 0; partition < PARTITIONS; partition++) {
                    producer.send(new ProducerRecord<>(topic, partition, "k", "after the restart of " + node))
                            .get();
                }
            }
            producer.commitTransaction();
        }

        int all = PARTITIONS * (1 + NODES);
        assertThat(read(topic, "read_committed", all)).hasSize(all);
    }

    @Test
    void offsetsAndOutputOfATransactionBecomeVisibleTogether() throws Exception {
        String input = "orders";
        String output = "invoices";
        try (KafkaProducer<String, String> producer = producer("source")) {
            producer.initTransactions();
            producer.beginTransaction();
            for (int i = 0; i < 60; i++) {
                producer.send(new ProducerRecord<>(input, i % PARTITIONS, "k", "order " + i));
            }
            producer.flush();
            producer.commitTransaction();
        }

        // Each attempt copies only a part of the input, and every second attempt is aborted.
        List<String> expected =
                IntStream.range(0, 60).mapToObj(i -> "invoice for order " + i).toList();
        int copied = 0;
        for (int attempt = 0; copied < 60; attempt++) {
            copied += copy(input, output, attempt % 2 == 1);
        }

        assertThat(read(output, "read_committed", 60))
                .extracting(ConsumerRecord::value)
                .containsExactlyInAnyOrderElementsOf(expected);
    }

    /** @return how many records the transaction has copied */
    private static int copy(String input, String output, boolean commits) {
        Map<String, Object> settings = Map.ofEntries(
                Map.entry("group.id", "billing"),
                Map.entry("enable.auto.commit", false),
                Map.entry("auto.offset.reset", "earliest"),
                Map.entry("max.poll.records", 15),
                Map.entry("isolation.level", "read_committed"));
        try (var consumer = kafka.consumer(1, settings);
                KafkaProducer<String, String> producer = producer("billing-1")) {
            producer.initTransactions();
            consumer.subscribe(List.of(input));
            ConsumerRecords<String, String> records = ConsumerRecords.empty();
            long deadline = System.nanoTime() + TestCluster.TIMEOUT.toNanos();
            while (records.isEmpty() && System.nanoTime() < deadline) {
                records = consumer.poll(Duration.ofMillis(200));
            }
            producer.beginTransaction();
            Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
            for (ConsumerRecord<String, String> order : records) {
                producer.send(new ProducerRecord<>(output, order.partition(), "k", "invoice for " + order.value()));
                offsets.put(new TopicPartition(input, order.partition()), new OffsetAndMetadata(order.offset() + 1));
            }
            producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
            if (commits) {
                producer.commitTransaction();
                return records.count();
            }
            producer.abortTransaction();
            return 0;
        }
    }

    private static KafkaProducer<String, String> producer(String transactionalId) {
        return kafka.producer(1, Map.of("transactional.id", transactionalId));
    }

    /**
     * Reads all partitions to their end offsets, and continues until at least {@code atLeast} records have been read.
     */
    private static List<ConsumerRecord<String, String>> read(String topic, String isolation, int atLeast) {
        try (var consumer = kafka.consumer(1, Map.of("isolation.level", isolation))) {
            List<TopicPartition> all = IntStream.range(0, PARTITIONS)
                    .mapToObj(partition -> new TopicPartition(topic, partition))
                    .toList();
            consumer.assign(all);
            consumer.seekToBeginning(all);
            List<ConsumerRecord<String, String>> records = new ArrayList<>();
            long deadline = System.nanoTime() + TestCluster.TIMEOUT.toNanos();
            while (System.nanoTime() < deadline) {
                consumer.poll(Duration.ofMillis(200)).forEach(records::add);
                Map<TopicPartition, Long> ends = consumer.endOffsets(all);
                if (records.size() >= atLeast
                        && ends.entrySet().stream()
                                .allMatch(end -> consumer.position(end.getKey()) >= end.getValue())) {
                    return records;
                }
            }
            throw new AssertionError("only " + records.size() + " of " + atLeast + " records could be read");
        }
    }
}
