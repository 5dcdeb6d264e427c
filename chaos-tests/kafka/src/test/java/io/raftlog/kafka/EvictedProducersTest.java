package io.raftlog.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.broker.Node;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.TestPorts;
import java.io.File;
import java.lang.reflect.RecordComponent;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Long-lived producers go on after their partition has forgotten them. The test needs kcat. */
@LongRunning("a node visits an idle replica only every 30 s")
class EvictedProducersTest {
    private static final String TOPIC = "orders";
    private static final int RECORDS = 50;
    private static final List<String> CLIENTS = List.of("java", "transactional", "sdk", "librdkafka");

    @Test
    void everyClientWritesEachRecordOnceAndInOrder(@TempDir Path folder) throws Exception {
        String address = "127.0.0.1:" + TestPorts.next();
        var kafka = new KafkaClients("127.0.0.1:" + TestPorts.next());
        Process node = startNode(folder, address, kafka.servers());
        try {
            try (var admin = kafka.admin()) {
                admin.createTopics(List.of(new NewTopic(TOPIC, 1, (short) 1)))
                        .all()
                        .get();
            }
            Process kcat = new ProcessBuilder(
                            "kcat",
                            "-b",
                            kafka.servers(),
                            "-Pt",
                            TOPIC,
                            "-klibrdkafka",
                            "-Xenable.idempotence=true",
                            "-Xbatch.num.messages=1")
                    .redirectError(folder.resolve("kcat.log").toFile())
                    .start();
            try {
                writeBeforeAndAfterEviction(address, kafka, kcat);
            } finally {
                kcat.destroyForcibly();
            }

            var records = kafka.readCommitted(TOPIC);
            for (String client : CLIENTS) {
                assertThat(records)
                        .as(client)
                        .filteredOn(record -> client.equals(record.key()))
                        .map(ConsumerRecord::value)
                        .isEqualTo(values(0, 2 * RECORDS));
            }
        } finally {
            node.destroyForcibly().waitFor();
        }
    }

    private static void writeBeforeAndAfterEviction(String address, KafkaClients kafka, Process kcat) throws Exception {
        try (var java = kafka.producer(Map.of("batch.size", 1));
                var transactional = kafka.producer(Map.of("batch.size", 1, "transactional.id", "shop"));
                var client = RaftlogClient.connect(address);
                var sdk = client.producer(Serdes.string(), Serdes.string()).build()) {
            transactional.initTransactions();
            for (int round = 0; round < 2; round++) {
                awaitNoProducers(kafka);
                transactional.beginTransaction();
                for (String value : values(round * RECORDS, RECORDS)) {
                    java.send(new ProducerRecord<>(TOPIC, "java", value));
                    transactional.send(new ProducerRecord<>(TOPIC, "transactional", value));
                    sdk.send(TOPIC, "sdk", value);
                    kcat.getOutputStream().write((value + "\n").getBytes(UTF_8));
                }
                kcat.getOutputStream().flush();
                transactional.commitTransaction();
                kafka.read(
                        TOPIC,
                        records -> records.stream()
                                .map(ConsumerRecord::key)
                                .toList()
                                .containsAll(CLIENTS));
            }
        }
        kcat.getOutputStream().close();
        assertThat(kcat.waitFor()).isZero();
    }

    /** The values are long, because kcat buffers its input. */
    private static List<String> values(int first, int count) {
        return IntStream.range(first, first + count)
                .mapToObj(i -> i + ".".repeat(200))
                .toList();
    }

    private static void awaitNoProducers(KafkaClients kafka) {
        var partition = new TopicPartition(TOPIC, 0);
        try (var admin = kafka.admin()) {
            await().atMost(KafkaClients.DEADLINE)
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() -> admin.describeProducers(List.of(partition))
                            .partitionResult(partition)
                            .get()
                            .activeProducers()
                            .isEmpty());
        }
    }

    /** The node needs a process of its own, because its classes must precede Kafka's on the class path. */
    private static Process startNode(Path folder, String address, String kafkaAddress) throws Exception {
        Path classes = Path.of(
                Node.class.getProtectionDomain().getCodeSource().getLocation().toURI());
        String raft = "127.0.0.1:" + TestPorts.next();
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx384m",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        classes + File.pathSeparator + System.getProperty("java.class.path"),
                        EvictedProducersTest.class.getName(),
                        "cluster.id=evictions",
                        "cluster.nodes=1@" + raft,
                        "node.id=1",
                        "data.dir=" + folder.resolve("node"),
                        "raft.listen=" + raft,
                        "listen=" + address,
                        "kafka.listen=" + kafkaAddress,
                        "http.listen=127.0.0.1:0",
                        "disk.ballast.bytes=0")
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("node.log").toFile())
                .start();
    }

    /** Runs a node whose producers expire sooner than its settings allow. */
    public static void main(String[] settings) throws Exception {
        NodeConfig config = NodeConfig.of(Arrays.stream(settings)
                .map(setting -> setting.split("=", 2))
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1])));
        var maintenance = with(config.maintenance(), "producerIdExpiration", Duration.ofSeconds(5));
        Node.start(with(config, "maintenance", maintenance)).stopped().get();
    }

    @SuppressWarnings("unchecked") // The copy has the class of the original.
    private static <R extends Record> R with(R original, String name, Object value)
            throws ReflectiveOperationException {
        RecordComponent[] components = original.getClass().getRecordComponents();
        List<Object> values = new ArrayList<>();
        for (RecordComponent component : components) {
            values.add(
                    component.getName().equals(name)
                            ? value
                            : component.getAccessor().invoke(original));
        }
        return (R) original.getClass()
                .getConstructor(
                        Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new))
                .newInstance(values.toArray());
    }
}
