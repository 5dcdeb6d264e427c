package io.raftlog.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.Producer;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.Security;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.model.SecurityMode;
import io.raftlog.tier.LongRunning;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.verify.WorkloadUser;
import io.raftlog.verify.nodelog.LogRecord;
import io.raftlog.verify.nodelog.NodeLogChecker;
import io.raftlog.verify.nodelog.NodeLogFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Takes a running cluster from {@code open} to {@code enforce}, while clients of both protocols write to it. */
@LongRunning("a rolling restart under load")
class SecuringUnderLoadTest {
    private static final String TOPIC = "orders";
    private static final int PARTITIONS = 3;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    private final List<Writer> writers = new ArrayList<>();

    @AfterEach
    void endCluster() {
        writers.forEach(writer -> writer.stopping = true);
        LocalCluster.open(folder).ifPresent(LocalCluster::end);
    }

    @Test
    void noWriteFailsAndNoneIsLost() throws Exception {
        LocalCluster cluster = LocalCluster.create(folder, LocalCluster.Layout.DEFAULT.withFirstPort(23_701));
        cluster.start();
        ClientConfig plain = cluster.clientConfig();
        try (RaftlogClient client = RaftlogClient.connect(plain)) {
            client.admin()
                    .createTopic(NewTopic.of(TOPIC).withPartitions(PARTITIONS))
                    .get();
        }
        List<Writer> anonymous = startWriters("plain", cluster, plain, Map.of());

        cluster.createKeys();
        for (LocalCluster.NodeReport node : cluster.nodes()) {
            cluster.restart(node.id(), TIMEOUT, ready -> {});
            anonymous.forEach(Writer::awaitProgress);
        }
        try (RaftlogClient admin = RaftlogClient.connect(cluster.clientConfig())) {
            Security security = admin.admin().security();
            assertThat(security.status().get().mode()).isEqualTo(SecurityMode.OPEN);
            security.setMode(SecurityMode.OBSERVE, 0, ChangeMode.APPLY).get();
            anonymous.forEach(Writer::awaitProgress);

            WorkloadUser user = WorkloadUser.create(cluster);
            List<Writer> loggedIn = startWriters("user", cluster, user.clientConfig(), user.kafkaConfig());
            anonymous.forEach(Writer::stop);
            security.setMode(SecurityMode.ENFORCE, 0, ChangeMode.APPLY).get();
            loggedIn.forEach(Writer::awaitProgress);
            loggedIn.forEach(Writer::stop);

            assertAllWritesAreStoredOnce(admin);
        }
        assertThatThrownBy(() -> RaftlogClient.connect(plain.withRequestTimeout(Duration.ofSeconds(5)))
                        .close())
                .isInstanceOf(RaftlogException.class);
        for (LocalCluster.NodeReport node : cluster.nodes()) {
            List<LogRecord> log = new ArrayList<>();
            NodeLogFiles.read(node.logFile().resolveSibling(""), log::add);
            assertThat(log).noneMatch(new NodeLogChecker(node.id(), List.of())::isUnexplained);
        }
    }

    private List<Writer> startWriters(
            String name, LocalCluster cluster, ClientConfig config, Map<String, String> kafkaSecurity) {
        RaftlogClient client = RaftlogClient.connect(config);
        Producer<String, String> sdk =
                client.producer(Serdes.string(), Serdes.string()).build();
        Map<String, Object> settings = new HashMap<>(kafkaSecurity);
        settings.put("bootstrap.servers", cluster.kafkaServers());
        var kafka = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        List<Writer> started = List.of(
                new Writer(name + "-sdk", (key, value) -> sdk.send(TOPIC, key, value), client::close),
                new Writer(
                        name + "-kafka",
                        (key, value) -> kafka.send(new ProducerRecord<>(TOPIC, key, value)),
                        kafka::close));
        writers.addAll(started);
        started.forEach(Writer::awaitProgress);
        return started;
    }

    private void assertAllWritesAreStoredOnce(RaftlogClient client) {
        List<String> written = writers.stream()
                .flatMap(writer -> IntStream.range(0, writer.acknowledged).mapToObj(writer::value))
                .sorted()
                .toList();
        List<String> read = new ArrayList<>();
        try (var consumer = client.consumer(Serdes.string(), Serdes.string()).build()) {
            consumer.assignTopic(TOPIC);
            long stored = consumer.endOffsets(consumer.assignment()).values().stream()
                    .mapToLong(end -> end)
                    .sum();
            await().atMost(TIMEOUT).pollInSameThread().until(() -> {
                consumer.poll(Duration.ofSeconds(1)).stream()
                        .map(ConsumerRecord::value)
                        .forEach(read::add);
                return read.size() >= stored;
            });
        }
        assertThat(read.stream().sorted().toList()).isEqualTo(written);
    }

    /** Writes numbered records to all partitions, on a thread of its own. Any failed write fails the test. */
    private static final class Writer {
        private static final int RECORDS_IN_FLIGHT = 10;

        private final String name;
        private final CompletableFuture<Void> ended;
        private volatile int acknowledged;
        private volatile boolean stopping;

        Writer(String name, BiFunction<String, String, Future<?>> send, Runnable close) {
            this.name = name;
            this.ended = CompletableFuture.runAsync(() -> write(send), task -> new Thread(task, name).start())
                    .whenComplete((done, failure) -> close.run());
        }

        private void write(BiFunction<String, String, Future<?>> send) {
            for (int next = 0; !stopping; next += RECORDS_IN_FLIGHT) {
                IntStream.range(next, next + RECORDS_IN_FLIGHT)
                        .mapToObj(number -> send.apply(value(number), value(number)))
                        .toList()
                        .forEach(sent -> assertThat(sent).succeedsWithin(TIMEOUT));
                acknowledged = next + RECORDS_IN_FLIGHT;
            }
        }

        String value(int number) {
            return name + " " + number;
        }

        void awaitProgress() {
            int target = acknowledged + 20 * RECORDS_IN_FLIGHT;
            await().atMost(TIMEOUT).until(() -> acknowledged >= target || ended.isDone());
            assertThat(ended).isNotDone();
        }

        void stop() {
            stopping = true;
            ended.join();
        }
    }
}
