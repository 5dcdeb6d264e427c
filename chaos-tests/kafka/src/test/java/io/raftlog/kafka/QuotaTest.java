package io.raftlog.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.Credentials;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.junit.ClusterControl;
import io.raftlog.junit.RaftlogCluster;
import io.raftlog.model.Acl;
import io.raftlog.model.QuotaEntity;
import io.raftlog.tier.LongRunning;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A user's quota holds for the clients of both protocols together. */
@LongRunning("measures throttled traffic in real time, on a machine of its own")
@RaftlogCluster(nodes = 1, secure = true)
class QuotaTest {
    private static final String TOPIC = "events";
    private static final String PASSWORD = "a password for tests";
    private static final int RECORD_BYTES = 10_000;

    private Admin admin;
    private ClusterControl cluster;

    @BeforeEach
    void createUsers(Admin admin, ClusterControl cluster) {
        this.admin = admin;
        this.cluster = cluster;
        admin.createTopic(NewTopic.of(TOPIC).withPartitions(1)).join();
        for (String user : List.of("limited", "free")) {
            var acl = Acl.allow(user, Acl.Operation.ALL, Acl.ResourceType.TOPIC, TOPIC, Acl.PatternType.LITERAL);
            admin.security().createUser(user, PASSWORD, List.of(acl)).join();
        }
    }

    /** A slow machine can only lower the rates, so this test has only upper bounds. */
    @Test
    void bothProtocolsShareTheQuotaAndOtherUsersAreNotThrottled() {
        int rate = 200_000;
        limit(rate);

        assertThat(produceRate(30)).isLessThan(1.4 * rate);
        try (var free = kafkaProducer("free")) {
            send(30, i -> free.send(new ProducerRecord<>(TOPIC, new byte[RECORD_BYTES])));
            assertThat(metric(free.metrics(), "produce-throttle-time-max")).isZero();
        }
        assertThat(consumeRate(60)).isLessThan(1.4 * rate);
    }

    @Test
    void aKafkaClientIsToldToPauseAndASdkClientResumesWhenItsQuotaIsDeleted() throws Exception {
        limit(1);
        try (RaftlogClient client = sdk();
                var producer = client.producer(Serdes.bytes(), Serdes.bytes()).build();
                var kafka = kafkaProducer("limited")) {
            kafka.send(new ProducerRecord<>(TOPIC, new byte[RECORD_BYTES])).get();
            assertThat(metric(kafka.metrics(), "produce-throttle-time-max")).isGreaterThan(RECORD_BYTES * 1_000.0);

            producer.send(TOPIC, null, new byte[RECORD_BYTES]).get();
            var paused = producer.send(TOPIC, null, new byte[RECORD_BYTES]);
            limit(0);

            assertThat(paused).succeedsWithin(KafkaClients.DEADLINE);
        }
    }

    @Test
    void aQuotaOfOneMegabytePerSecondHoldsWithinTenPercent() {
        limit(1_000_000);

        assertThat(produceRate(750)).isCloseTo(1_000_000, withinPercentage(10));
        assertThat(consumeRate(750)).isCloseTo(1_000_000, withinPercentage(10));
    }

    private void limit(long rate) {
        admin.security()
                .alterQuota(
                        new QuotaEntity("limited", null),
                        OptionalLong.of(rate),
                        OptionalLong.of(rate),
                        ChangeMode.APPLY)
                .join();
    }

    /** Writes this many records with each protocol at the same time, and returns the bytes per second of both. */
    private double produceRate(int records) {
        byte[] value = new byte[RECORD_BYTES];
        try (RaftlogClient client = sdk();
                var producer = client.producer(Serdes.bytes(), Serdes.bytes())
                        .batchBytes(RECORD_BYTES + 1_000)
                        .build();
                var kafka = kafkaProducer("limited")) {
            IntFunction<Future<?>> bySdk = i -> producer.send(TOPIC, null, value);
            IntFunction<Future<?>> byKafka = i -> kafka.send(new ProducerRecord<>(TOPIC, value));
            // The first records pay for the logins.
            send(1, bySdk);
            send(1, byKafka);
            return rate(2 * records, () -> send(records, bySdk), () -> send(records, byKafka));
        }
    }

    /** Reads this many records with each protocol at the same time, and returns the bytes per second of both. */
    private double consumeRate(int records) {
        try (RaftlogClient client = sdk();
                var consumer = client.consumer(Serdes.bytes(), Serdes.bytes()).build();
                var kafka = new KafkaConsumer<>(
                        cluster.kafkaConfig("limited", PASSWORD),
                        new ByteArrayDeserializer(),
                        new ByteArrayDeserializer())) {
            kafka.assign(List.of(new TopicPartition(TOPIC, 0)));
            kafka.seek(new TopicPartition(TOPIC, 0), 0);
            kafka.endOffsets(kafka.assignment());
            Duration timeout = Duration.ofMillis(100);
            return rate(
                    2 * records,
                    () -> {
                        consumer.assignTopic(TOPIC);
                        read(records, () ->
                                (int) consumer.poll(timeout).stream().count());
                    },
                    () -> read(records, () -> kafka.poll(timeout).count()));
        }
    }

    private static double rate(int records, Runnable bySdk, Runnable byKafka) {
        long startNanos = System.nanoTime();
        var other = CompletableFuture.runAsync(byKafka, task -> new Thread(task).start());
        bySdk.run();
        other.join();
        return 1e9 * records * RECORD_BYTES / (double) (System.nanoTime() - startNanos);
    }

    private static void send(int records, IntFunction<Future<?>> send) {
        IntStream.range(0, records)
                .mapToObj(send)
                .toList()
                .forEach(sent -> assertThat(sent).succeedsWithin(KafkaClients.DEADLINE));
    }

    private static void read(int records, IntSupplier poll) {
        var read = new AtomicInteger();
        await().atMost(KafkaClients.DEADLINE)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .until(() -> read.addAndGet(poll.getAsInt()) >= records);
    }

    private RaftlogClient sdk() {
        return RaftlogClient.connect(cluster.clientConfig().withCredentials(Credentials.password("limited", PASSWORD)));
    }

    private KafkaProducer<byte[], byte[]> kafkaProducer(String user) {
        return new KafkaProducer<>(
                cluster.kafkaConfig(user, PASSWORD), new ByteArraySerializer(), new ByteArraySerializer());
    }

    private static double metric(Map<MetricName, ? extends Metric> metrics, String name) {
        return metrics.values().stream()
                .filter(metric -> metric.metricName().name().equals(name))
                .map(metric -> (Double) metric.metricValue())
                .findFirst()
                .orElseThrow();
    }
}
