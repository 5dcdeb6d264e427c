package io.raftlog.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.junit.ClusterControl;
import io.raftlog.junit.RaftlogCluster;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka Streams processes each input record exactly once. */
@Slow("a Streams application that is killed and restarted")
@RaftlogCluster(nodes = 4)
class KafkaStreamsTest {
    private static final List<String> REGIONS = List.of("north", "south", "west");
    private static final int CUSTOMERS = 20;

    /** The base timestamp of the records: a full hour, recent enough that retention does not delete them. */
    private final long begin = Instant.now()
            .truncatedTo(ChronoUnit.HOURS)
            .minus(Duration.ofHours(6))
            .toEpochMilli();

    /** The expected sales, by region and hour. */
    private final Map<String, String> sold = new TreeMap<>();

    private int orders;

    @Test
    void windowsJoinsAndStateSurviveAKilledNodeAndAKilledApplication(ClusterControl cluster, @TempDir Path state)
            throws Exception {
        KafkaClients clients = new KafkaClients(cluster.kafkaServers());
        try (KafkaProducer<String, String> producer = clients.producer()) {
            createTopics(clients, producer);

            try (Application app = new Application(Sales.class, cluster.kafkaServers(), state.toString())) {
                clients.untilWritten(Sales.SALES, () -> sell(producer, 1));
                cluster.killLeader(Sales.ORDERS, 0);
                clients.untilWritten(Sales.SALES, () -> sell(producer, 1));
                app.kill();
                clients.removeMembers(Sales.APPLICATION);
                app.startAgain();
                sell(producer, 100);
                awaitAll(clients);
            }
            clients.removeMembers(Sales.APPLICATION);
        }
    }

    /** The application is killed on Kafka with a transaction open, and starts on raftlog without its local state. */
    @LongRunning("a Kafka broker, a promotion, and two starts of the application")
    @Test
    void anApplicationMovesFromKafkaWithItsState(ClusterControl cluster, @TempDir Path folder) throws Exception {
        var raftlog = new KafkaClients(cluster.kafkaServers());
        try (var broker = new KafkaBroker(
                        folder.resolve("kafka"),
                        Map.of("transaction.abort.timed.out.transaction.cleanup.interval.ms", "500"));
                var commands = new Commands(folder, cluster.bootstrapServers())) {
            var kafka = new KafkaClients(broker.address());
            try (KafkaProducer<String, String> producer = kafka.producer();
                    Application app = startOn(kafka, producer, folder.resolve("old"))) {
                commands.start("mirror --apply --from " + broker.address());
                sell(producer, 60);
                awaitAll(kafka);
                kafka.untilWritten(Sales.SALES, () -> sell(producer, 1));
                app.kill();
                sell(producer, 30);
            }
            await().atMost(KafkaClients.DEADLINE.multipliedBy(2))
                    .pollInSameThread()
                    .untilAsserted(() -> commands.run("mirror promote --apply --from " + broker.address()));
        }

        try (KafkaProducer<String, String> producer = raftlog.producer();
                Application app = new Application(
                        Sales.class, raftlog.servers(), folder.resolve("new").toString())) {
            sell(producer, 60);
            awaitAll(raftlog);
            app.assertRunning();
        }
        raftlog.removeMembers(Sales.APPLICATION);
    }

    private Application startOn(KafkaClients clients, KafkaProducer<String, String> producer, Path state)
            throws Exception {
        createTopics(clients, producer);
        return new Application(Sales.class, clients.servers(), state.toString());
    }

    private void createTopics(KafkaClients clients, KafkaProducer<String, String> producer) throws Exception {
        List<String> topics = List.of(Sales.ORDERS, Sales.PAYMENTS, Sales.REGIONS, Sales.SALES);
        try (Admin admin = clients.admin()) {
            admin.createTopics(topics.stream().map(KafkaStreamsTest::topic).toList())
                    .all()
                    .get();
        }
        topics.forEach(clients::awaitLeaders);
        for (int customer = 0; customer < CUSTOMERS; customer++) {
            producer.send(new ProducerRecord<>(Sales.REGIONS, null, begin, "customer" + customer, region(customer)));
        }
        producer.flush();
    }

    @LongRunning("a second Streams application, with less than the one that CI runs")
    @Test
    void theDocumentedExampleCountsVisits(ClusterControl cluster, @TempDir Path state) throws Exception {
        String source = Files.readString(Path.of("src/test/java/io/raftlog/kafka/PageExample.java"));
        String compiled = source.substring(source.indexOf("// page begins\n") + 15, source.indexOf("    // page ends"));
        KafkaClients clients = new KafkaClients(cluster.kafkaServers());
        try (KafkaProducer<String, String> producer = clients.producer()) {
            producer.send(new ProducerRecord<>("visits", "ann", "/home")).get();
            producer.send(new ProducerRecord<>("visits", "ann", "/cart")).get();
        }

        KafkaStreams streams = PageExample.countVisits(cluster.kafkaServers(), state.toString());
        try {
            // The count is an eight-byte long, so the value 2 ends with the byte 0x02.
            clients.read(
                    "visits-by-user",
                    read -> read.stream().anyMatch(count -> count.value().endsWith("\u0002")));
        } finally {
            // Leave the group at once, because it must be empty after the test.
            streams.close(CloseOptions.groupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP)
                    .withTimeout(KafkaClients.DEADLINE));
        }

        assertThat(String.join("\n", Page.blocks("java")))
                .isEqualTo(compiled.stripTrailing().stripIndent() + "\n");
    }

    private static NewTopic topic(String name) {
        return new NewTopic(name, Optional.of(3), Optional.empty());
    }

    private static String region(int customer) {
        return REGIONS.get(customer % REGIONS.size());
    }

    /** Sends orders that are spread over three hours, each followed by its payment a minute later. */
    private void sell(KafkaProducer<String, String> producer, int count) {
        for (int end = orders + count; orders < end; orders++) {
            String order = String.valueOf(1_000 + orders);
            int customer = orders % CUSTOMERS;
            long hour = begin + orders % 3 * Sales.WINDOW.toMillis();
            producer.send(new ProducerRecord<>(Sales.ORDERS, null, hour, order, "customer" + customer));
            producer.send(new ProducerRecord<>(Sales.PAYMENTS, null, hour + 60_000, order, "paid"));
            sold.merge(region(customer) + "@" + hour, order, Sales::with);
        }
        producer.flush();
    }

    private void awaitAll(KafkaClients clients) {
        Map<String, String> last = new HashMap<>();
        clients.read(Sales.SALES, read -> {
            last.clear();
            read.forEach((ConsumerRecord<String, String> sale) -> last.put(sale.key(), sale.value()));
            last.forEach(
                    (region, sales) -> assertThat(sales.split(",")).as(region).doesNotHaveDuplicates());
            return last.equals(sold);
        });
    }
}
