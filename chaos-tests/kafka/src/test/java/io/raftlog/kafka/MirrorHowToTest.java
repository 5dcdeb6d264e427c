package io.raftlog.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.junit.ClusterControl;
import io.raftlog.junit.RaftlogCluster;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of the how-tos about mirrors. */
@LongRunning("a Kafka broker, two further clusters, and promotions that wait for a quiet source")
class MirrorHowToTest {
    private static final TopicPartition FIRST = new TopicPartition("orders", 0);

    @TempDir
    Path folder;

    @Test
    @RaftlogCluster(nodes = 4)
    void moveFromKafka(ClusterControl cluster) throws Exception {
        try (var broker = new KafkaBroker(folder.resolve("kafka"), Map.of());
                var commands = new Commands(folder, cluster.bootstrapServers())) {
            var kafka = new KafkaClients(broker.address());
            var raftlog = new KafkaClients(cluster.kafkaServers());
            createOrders(kafka);
            var page = new HowTo("migrate.md", commands, Map.of("kafka1:9092", broker.address()));
            assertThat(Files.readAllLines(Path.of("../../README.md")))
                    .filteredOn(line -> line.startsWith("raftlog mirror"))
                    .map(line -> line.replaceAll(" +#.*", ""))
                    .isNotEmpty()
                    .isSubsetOf(page.remaining());

            page.run();
            page.follow();
            page.repeat();
            page.run();
            page.run();

            assertThat(page.remaining()).isEmpty();
            assertThat(write(raftlog, 1)).isEqualTo(1_000);
        }
    }

    @Test
    void surviveTheLossOfASite() throws Exception {
        try (LocalCluster east = site("east");
                LocalCluster west = site("west");
                var commands = new Commands(folder, "unused:1")) {
            var inEast = new KafkaClients(east.kafkaServers());
            var inWest = new KafkaClients(west.kafkaServers());
            createOrders(inEast);
            var page = new HowTo(
                    "standby.md",
                    commands,
                    Map.of(
                            "east:9401",
                            east.bootstrapServers(),
                            "east:9092",
                            east.kafkaServers(),
                            "west:9401",
                            west.bootstrapServers(),
                            "west:9092",
                            west.kafkaServers()));

            Commands.Command toWest = page.follow();
            page.repeat();
            assertRefusesProducers(inWest);

            east.kill(1);
            toWest.kill();
            page.run();
            assertThat(write(inWest, 500)).isEqualTo(1_499);
            try (Admin admin = inWest.admin()) {
                assertThat(admin.listConsumerGroupOffsets("billing")
                                .partitionsToOffsetAndMetadata()
                                .get())
                        .containsEntry(FIRST, new OffsetAndMetadata(400));
            }

            east.start();
            Commands.Command toEast = page.follow();
            assertRefusesProducers(inEast);
            page.run();
            assertRefusesProducers(inWest);
            toEast.kill();
            assertThat(write(inEast, 500)).isEqualTo(1_999);
            page.follow();

            assertThat(page.remaining()).isEmpty();
            assertThat(inWest.rows("orders")).hasSize(4_000).isEqualTo(inEast.rows("orders"));
        }
    }

    @Test
    void theOldSiteKeepsWhatItTookAfterAForcedPromotion() throws Exception {
        try (LocalCluster east = site("east");
                LocalCluster west = site("west");
                var commands = new Commands(folder, west.bootstrapServers())) {
            var inEast = new KafkaClients(east.kafkaServers());
            var inWest = new KafkaClients(west.kafkaServers());
            createOrders(inEast);
            commands.start("mirror --apply --from " + east.kafkaServers())
                    .awaitOutput("in sync")
                    .kill();
            write(inEast, 10);
            commands.run("mirror promote --force --apply");
            write(inWest, 20);
            List<String> before = inEast.rows("orders");

            commands.start("mirror --adopt --apply -b " + east.bootstrapServers() + " --from " + west.kafkaServers())
                    .awaitOutput("orders/0 stopped at offset 100", "different records", "topic delete orders");

            assertThat(inEast.rows("orders")).isEqualTo(before);
        }
    }

    private LocalCluster site(String name) {
        LocalCluster site = LocalCluster.create(
                folder.resolve(name), LocalCluster.Layout.DEFAULT.withNodes(1).withFirstPort(TestPorts.nextCluster()));
        site.start();
        return site;
    }

    private static void createOrders(KafkaClients clients) throws Exception {
        try (Admin admin = clients.admin();
                KafkaProducer<String, String> producer = clients.producer()) {
            admin.createTopics(List.of(new NewTopic("orders", 3, (short) 1).configs(Map.of("retention.ms", "-1"))))
                    .all()
                    .get();
            clients.awaitLeaders("orders");
            for (int i = 0; i < 3_000; i++) {
                producer.send(new ProducerRecord<>("orders", i % 3, "customer", "order " + i));
            }
            producer.flush();
            admin.alterConsumerGroupOffsets("billing", Map.of(FIRST, new OffsetAndMetadata(400)))
                    .all()
                    .get();
        }
    }

    /** Writes to the first partition, and returns the last offset. */
    private static long write(KafkaClients clients, int records) throws Exception {
        try (KafkaProducer<String, String> producer = clients.producer()) {
            return IntStream.range(0, records)
                    .mapToObj(i ->
                            producer.send(new ProducerRecord<>("orders", 0, "customer", clients.servers() + " " + i)))
                    .toList()
                    .get(records - 1)
                    .get()
                    .offset();
        }
    }

    private static void assertRefusesProducers(KafkaClients clients) {
        assertThatThrownBy(() -> write(clients, 1)).hasCauseInstanceOf(PolicyViolationException.class);
    }
}
