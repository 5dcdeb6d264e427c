package io.raftlog.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A single node, which has no other copy, gets a flipped bit in its index of aborted transactions. */
@LongRunning("repeats a history of the cluster search with a node process and Kafka's clients")
class DamagedIndexTest {
    private static final int KEYS = 20;

    /** The last byte of the first entry's producer id, which follows a version of two bytes. */
    private static final int PRODUCER_ID_POSITION = Short.BYTES + Long.BYTES - 1;

    @TempDir
    Path folder;

    @Test
    void abortedValuesAreNeitherReadNorKeptByCompaction() throws Exception {
        var layout = LocalCluster.Layout.DEFAULT
                .withNodes(1)
                .withFirstPort(TestPorts.nextCluster())
                .withConfig(Map.of("scrub.interval.ms", "0"));
        List<String> committed =
                IntStream.range(0, KEYS).mapToObj(key -> key + "=committed").toList();
        try (LocalCluster cluster = LocalCluster.create(folder, layout)) {
            cluster.start();
            try (RaftlogClient client = RaftlogClient.connect(cluster.bootstrapServers())) {
                client.admin()
                        .createTopic(
                                NewTopic.of("table").withPartitions(1).withConfigs(Map.of("cleanup.policy", "compact")))
                        .get();
            }
            commitAndAbort(cluster);
            assertThat(read(cluster)).isEqualTo(committed);
            cluster.stop();

            flipProducerId();
            cluster.start();

            assertThat(read(cluster)).as("after the damage").isEqualTo(committed);
            try (RaftlogClient client = RaftlogClient.connect(cluster.bootstrapServers())) {
                var requested = client.admin().compactNow("table").get();
                await().atMost(DiskCluster.TIMEOUT)
                        .until(() -> client.admin().compaction("table").get().reaches(requested));
            }
            cluster.stop();
            cluster.start();
            assertThat(read(cluster)).as("after compaction").isEqualTo(committed);
        }
    }

    private static void commitAndAbort(LocalCluster cluster) {
        try (var producer = new KafkaProducer<>(
                Map.<String, Object>of("bootstrap.servers", cluster.kafkaServers(), "transactional.id", "writer"),
                new StringSerializer(),
                new StringSerializer())) {
            producer.initTransactions();
            for (String value : List.of("committed", "aborted")) {
                producer.beginTransaction();
                IntStream.range(0, KEYS)
                        .forEach(key -> producer.send(new ProducerRecord<>("table", String.valueOf(key), value)));
                producer.flush();
                if (value.equals("committed")) {
                    producer.commitTransaction();
                } else {
                    producer.abortTransaction();
                }
            }
        }
    }

    private void flipProducerId() throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            List<Path> indexes = files.filter(file -> file.toString().endsWith(".txnindex")
                            && file.toFile().length() > 0)
                    .toList();
            assertThat(indexes).hasSize(1);
            byte[] bytes = Files.readAllBytes(indexes.get(0));
            bytes[PRODUCER_ID_POSITION] ^= 1;
            Files.write(indexes.get(0), bytes);
        }
    }

    /** Reads up to the marker of the abort, inclusive. */
    private static List<String> read(LocalCluster cluster) {
        var partition = new TopicPartition("table", 0);
        List<String> records = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(
                Map.<String, Object>of(
                        "bootstrap.servers",
                        cluster.kafkaServers(),
                        "isolation.level",
                        "read_committed",
                        "auto.offset.reset",
                        "earliest"),
                new StringDeserializer(),
                new StringDeserializer())) {
            consumer.assign(List.of(partition));
            await().atMost(DiskCluster.TIMEOUT).pollInSameThread().until(() -> {
                consumer.poll(Duration.ofMillis(100))
                        .forEach(record -> records.add(record.key() + "=" + record.value()));
                return consumer.position(partition) == 2 * (KEYS + 1);
            });
        }
        return records;
    }
}
