package io.raftlog.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.junit.ClusterControl;
import io.raftlog.junit.RaftlogCluster;
import io.raftlog.tier.LongRunning;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each client reads the topics that have empty batches: a mirror's copy, a restored topic, and a compacted one. */
@LongRunning("a Kafka broker, and clients in four languages")
@RaftlogCluster(nodes = 4)
class EmptyBatchesTest {
    @TempDir
    Path folder;

    private final List<Application> started = new ArrayList<>();
    private KafkaClients raftlog;
    private Commands commands;

    @BeforeEach
    void connect(ClusterControl cluster) {
        raftlog = new KafkaClients(cluster.kafkaServers());
        commands = new Commands(folder, cluster.bootstrapServers());
    }

    @AfterEach
    void stop() throws InterruptedException {
        commands.close();
        stopReaders();
    }

    private void stopReaders() throws InterruptedException {
        for (Application reader : started) {
            reader.close();
        }
    }

    @Test
    void aCopyIsReadLikeItsSourceWhileItGrowsAndAfterARestore() throws Exception {
        try (var broker = new KafkaBroker(folder.resolve("kafka"), Map.of())) {
            var kafka = new KafkaClients(broker.address());
            try (Admin admin = kafka.admin()) {
                admin.createTopics(List.of(new NewTopic("mirrored", 1, (short) 1)))
                        .all()
                        .get();
            }
            kafka.awaitLeaders("mirrored");
            commands.start("mirror --apply --from " + broker.address()).awaitOutput("in sync");

            commitAndAbort(kafka, "first");
            List<Application> readers = startReaders("mirrored");
            assertRead(readers, printed(kafka, "mirrored"));
            commitAndAbort(kafka, "second");
            assertRead(readers, printed(kafka, "mirrored"));

            stopReaders(); // A restore sets the offsets of their groups.
            commands.run("backup --topic mirrored --to backups");
            commands.run("restore backups --rename mirrored=restored --apply");
            assertRead(startReaders("restored"), printed(kafka, "mirrored"));
        }
    }

    /** The last batch of a producer stays when compaction has removed its records. */
    @Test
    void aCompactedTopicIsReadToItsEnd() throws Exception {
        commands.run("topic create compacted --partitions 1 -c cleanup.policy=compact");
        for (String key : List.of("a", "b", "b", "b", "c", "b")) {
            try (KafkaProducer<String, String> producer = raftlog.producer()) {
                producer.send(new ProducerRecord<>("compacted", key, key)).get();
            }
        }
        commands.run("topic compact compacted --now --wait");

        assertRead(startReaders("compacted"), List.of("record 0 a", "record 4 c", "record 5 b"));
    }

    /** The mirror copies each transaction before the next begins, so each marker and each aborted batch becomes an empty batch. */
    private void commitAndAbort(KafkaClients kafka, String name) {
        try (KafkaProducer<String, String> producer = kafka.producer(Map.of("transactional.id", name));
                Admin source = kafka.admin();
                Admin copy = raftlog.admin()) {
            producer.initTransactions();
            for (boolean commits : List.of(false, true, false, false, true, false)) {
                long end = endOf(source);
                producer.beginTransaction();
                producer.send(new ProducerRecord<>("mirrored", name + (commits ? " committed" : " aborted")));
                producer.flush();
                if (commits) {
                    producer.commitTransaction();
                } else {
                    producer.abortTransaction();
                }
                await().atMost(KafkaClients.DEADLINE).until(() -> endOf(copy) == end + 2);
            }
        }
    }

    private static long endOf(Admin admin) {
        var partition = new TopicPartition("mirrored", 0);
        return admin.listOffsets(Map.of(partition, OffsetSpec.latest()))
                .partitionResult(partition)
                .toCompletionStage()
                .toCompletableFuture()
                .join()
                .offset();
    }

    private List<Application> startReaders(String topic) throws Exception {
        List<Application> readers = Programs.readers(folder, raftlog.servers(), topic);
        started.addAll(readers);
        return readers;
    }

    /** The lines that a reader prints for the records that Kafka's Java consumer gets. */
    private static List<String> printed(KafkaClients clients, String topic) {
        return clients.readCommitted(topic).stream()
                .map(record -> "record " + record.offset() + " " + record.value())
                .toList();
    }

    private static void assertRead(List<Application> readers, List<String> expected) {
        assertThat(expected).isNotEmpty();
        for (Application reader : readers) {
            await().atMost(KafkaClients.DEADLINE)
                    .failFast(reader::assertRunning)
                    .untilAsserted(() -> assertThat(Files.readAllLines(reader.output()))
                            .as("%s", reader.output())
                            .filteredOn(line -> line.startsWith("record "))
                            .isEqualTo(expected));
        }
    }
}
