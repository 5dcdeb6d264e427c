package io.raftlog.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.Producer;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.verify.nodelog.LogRecord;
import io.raftlog.verify.nodelog.NodeLogChecker;
import io.raftlog.verify.nodelog.NodeLogFiles;
import java.io.IOException;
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

/**
 * Producers of both protocols that write to one topic of a local cluster without a break, for tests of operations that must
 * not disturb clients.
 *
 * <p>Confined to the test's thread.
 */
final class SteadyLoad implements AutoCloseable {
    static final String TOPIC = "orders";
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final LocalCluster cluster;
    private final List<Writer> writers = new ArrayList<>();

    SteadyLoad(LocalCluster cluster) {
        this.cluster = cluster;
    }

    @Override
    public void close() {
        writers.forEach(writer -> writer.stopping = true);
    }

    /** The messages of the errors in all nodes' logs, apart from those that are known to be harmless. */
    List<String> loggedErrors() throws IOException {
        List<String> errors = new ArrayList<>();
        for (LocalCluster.NodeReport node : cluster.nodes()) {
            List<LogRecord> log = new ArrayList<>();
            NodeLogFiles.read(node.logFile().resolveSibling(""), log::add);
            log.stream()
                    .filter(new NodeLogChecker(node.id(), List.of())::isUnexplained)
                    .map(LogRecord::message)
                    .forEach(errors::add);
        }
        return errors;
    }

    /** Starts one writer for each protocol, and waits until both have written. */
    List<Writer> start(String name, ClientConfig config, Map<String, String> kafkaSecurity) {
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

    /** Requires that all writers have stopped. */
    void assertAllWritesAreStoredOnceInOrder(RaftlogClient client) {
        List<String> written = writers.stream()
                .flatMap(writer -> IntStream.range(0, writer.acknowledged).mapToObj(writer::value))
                .sorted()
                .toList();
        List<String> read = new ArrayList<>();
        Map<String, Integer> last = new HashMap<>();
        try (var consumer = client.consumer(Serdes.string(), Serdes.string()).build()) {
            consumer.assignTopic(TOPIC);
            long stored = consumer.endOffsets(consumer.assignment()).values().stream()
                    .mapToLong(end -> end)
                    .sum();
            await().atMost(TIMEOUT).pollInSameThread().until(() -> {
                for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofSeconds(1))) {
                    String[] value = record.value().split(" ", -1);
                    int number = Integer.parseInt(value[1]);
                    Integer previous = last.put(value[0] + " in partition " + record.partition(), number);
                    assertThat(previous == null || previous < number)
                            .as("%s follows %s", record.value(), previous)
                            .isTrue();
                    read.add(record.value());
                }
                return read.size() >= stored;
            });
        }
        assertThat(read.stream().sorted().toList()).isEqualTo(written);
    }

    /** Writes numbered records to all partitions, on a thread of its own. Any failed write fails the test. */
    static final class Writer {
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
