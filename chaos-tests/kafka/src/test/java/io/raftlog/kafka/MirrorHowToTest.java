package io.raftlog.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftlog.junit.ClusterControl;
import io.raftlog.junit.RaftlogCluster;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.serialization.StringDeserializer;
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
        try (LocalCluster east = site("east", 1);
                LocalCluster west = site("west", 1);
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

            toWest.kill();
            write(inEast, 10);
            east.kill(1);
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
    void anExactlyOnceApplicationWritesNoInvoiceTwiceAndEachAcknowledgedOrderIsKept() throws Exception {
        try (LocalCluster east = site("east", 3);
                LocalCluster west = site("west", 3);
                var commands = new Commands(folder, west.bootstrapServers())) {
            var inEast = new KafkaClients(east.kafkaServers());
            var inWest = new KafkaClients(west.kafkaServers());
            commands.run("topic create orders -p 3 -b " + east.bootstrapServers());
            commands.run("topic create invoices -p 2 -b " + east.bootstrapServers());
            Commands.Command toWest = commands.start("mirror --apply --from " + east.kafkaServers())
                    .awaitOutput("in sync");
            Set<String> acknowledged = ConcurrentHashMap.newKeySet();
            try (var billing = new Billing(inEast);
                    KafkaProducer<String, String> shop = inEast.producer()) {
                var orders = new AtomicInteger();
                Runnable order = () -> IntStream.range(0, 10)
                        .mapToObj(i -> "order " + orders.incrementAndGet())
                        .forEach(value -> shop.send(
                                new ProducerRecord<>("orders", value, value),
                                (at, failure) -> acknowledged.addAll(failure == null ? Set.of(value) : Set.of())));
                await().atMost(Duration.ofMinutes(3))
                        .pollInterval(Duration.ofMillis(20))
                        .pollInSameThread()
                        .until(() -> {
                            order.run();
                            billing.requireRunning();
                            return billing.commits.get() > 600;
                        });
                toWest.kill();
                order.run();
                shop.flush();
                IntStream.rangeClosed(1, 3).forEach(east::kill);
                System.out.println("commits took " + billing.latencies());
            }

            String promoted = commands.run("mirror promote --force --apply --save-to west-tails");
            System.out.println(promoted);
            assertThat(promoted)
                    .contains("at the last consistent moment")
                    .doesNotContain("without a consistent moment");
            List<String> orders = values(inWest, "orders");
            try (var billing = new Billing(inWest)) {
                await().atMost(KafkaClients.DEADLINE).until(() -> billing.lag() == 0);
            }
            assertThat(values(inWest, "invoices")).containsExactlyInAnyOrderElementsOf(orders);

            east.start();
            String back = " -b " + east.bootstrapServers() + " --from " + west.kafkaServers();
            System.out.println(commands.start("mirror --adopt --apply --save-to east-tails" + back)
                    .awaitOutput("in sync")
                    .printed());
            assertThat(commands.run("mirror compare" + back)).startsWith("equal");
            try (Stream<Path> tails = Files.list(folder.resolve("east-tails"))) {
                for (Path tail : tails.filter(
                                file -> file.getFileName().toString().startsWith("orders"))
                        .toList()) {
                    Commands.Command replay = commands.start("produce orders --input-format jsonl --keep-partitions");
                    try (OutputStream in = replay.process().getOutputStream()) {
                        Files.copy(tail, in);
                    }
                    assertThat(replay.exitCode()).as(replay.printed()).isZero();
                }
            }
            assertThat(values(inWest, "orders")).doesNotHaveDuplicates().containsAll(acknowledged);
        }
    }

    private static List<String> values(KafkaClients clients, String topic) {
        return clients.readCommitted(topic).stream().map(ConsumerRecord::value).toList();
    }

    /** Writes an invoice for each order, exactly once. Each partition has a transactional producer, and they share the output's partitions. */
    private static final class Billing implements AutoCloseable {
        final AtomicInteger commits = new AtomicInteger();
        private final Map<Integer, Long> lags = new ConcurrentHashMap<>(Map.of(0, 1L, 1, 1L, 2, 1L));
        private final Queue<Long> commitMillis = new ConcurrentLinkedQueue<>();
        private final ExecutorService threads = Executors.newFixedThreadPool(3);
        private final List<Future<?>> tasks = new ArrayList<>();

        Billing(KafkaClients clients) {
            IntStream.range(0, 3)
                    .forEach(partition ->
                            tasks.add(threads.submit(() -> run(clients, new TopicPartition("orders", partition)))));
        }

        /** Throws the failure of a thread that has ended. */
        void requireRunning() throws Exception {
            for (Future<?> task : tasks) {
                if (task.isDone()) {
                    task.get();
                }
            }
        }

        long lag() {
            return lags.values().stream().mapToLong(Long::longValue).sum();
        }

        String latencies() {
            List<Long> sorted = commitMillis.stream().sorted().toList();
            return "p50 " + sorted.get(sorted.size() / 2) + ", p99 " + sorted.get(sorted.size() * 99 / 100) + ", max "
                    + sorted.get(sorted.size() - 1) + " ms";
        }

        private void run(KafkaClients clients, TopicPartition input) {
            KafkaProducer<String, String> producer = clients.producer(
                    Map.of("transactional.id", "billing-" + input.partition(), "transaction.timeout.ms", 10_000));
            var consumer = new KafkaConsumer<>(
                    clients.with(Map.of(
                            "group.id", "billing", "enable.auto.commit", false, "auto.offset.reset", "earliest")),
                    new StringDeserializer(),
                    new StringDeserializer());
            try {
                producer.initTransactions();
                consumer.assign(List.of(input));
                while (true) {
                    ConsumerRecords<String, String> orders = consumer.poll(Duration.ofMillis(50));
                    if (!orders.isEmpty()) {
                        producer.beginTransaction();
                        orders.forEach(
                                order -> producer.send(new ProducerRecord<>("invoices", order.key(), order.value())));
                        producer.sendOffsetsToTransaction(orders.nextOffsets(), consumer.groupMetadata());
                        long beganNanos = System.nanoTime();
                        producer.commitTransaction();
                        commitMillis.add(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNanos));
                        commits.incrementAndGet();
                    }
                    lags.put(input.partition(), consumer.currentLag(input).orElse(1));
                }
            } catch (InterruptException stopped) {
                var _ = Thread.interrupted();
            } finally {
                producer.close(Duration.ZERO);
                consumer.close(CloseOptions.timeout(Duration.ZERO));
            }
        }

        @Override
        public void close() throws InterruptedException {
            threads.shutdownNow();
            assertThat(threads.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
        }
    }

    private LocalCluster site(String name, int nodes) {
        LocalCluster site = LocalCluster.create(
                folder.resolve(name),
                LocalCluster.Layout.DEFAULT.withNodes(nodes).withFirstPort(TestPorts.nextCluster()));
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
