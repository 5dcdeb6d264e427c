package io.raftlog.kafka;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.QueueCounts;
import io.raftlog.common.JavaProgram;
import io.raftlog.junit.ClusterControl;
import io.raftlog.junit.RaftlogCluster;
import io.raftlog.tier.LongRunning;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.connect.cli.ConnectDistributed;
import org.apache.kafka.connect.mirror.MirrorMaker;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Programs written for Kafka keep their delivery guarantees while nodes are killed. {@code docs/reference/kafka.md}
 * lists the programs.
 */
@LongRunning("hundreds of megabytes of programs, and about a minute for each")
@RaftlogCluster(nodes = 4)
@SuppressWarnings("InlineFormatString") // A long template reads better with a name.
class RealProgramsTest {
    /**
     * The Debezium connector. Its {@code topic.creation.*} settings are the example in Debezium's manual. Each record's
     * value is the id of the inserted row.
     */
    private static final String DEBEZIUM = """
            {"name": "shop", "config": {
              "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
              "plugin.name": "pgoutput", "topic.prefix": "shop", "exactly.once.support": "required",
              "database.hostname": "127.0.0.1", "database.port": "%s", "database.dbname": "postgres",
              "database.user": "%s", "database.password": "%s",
              "topic.creation.default.replication.factor": 3,
              "topic.creation.default.partitions": 10,
              "topic.creation.default.cleanup.policy": "compact",
              "topic.creation.default.compression.type": "lz4",
              "transforms": "row,id",
              "transforms.row.type": "io.debezium.transforms.ExtractNewRecordState",
              "transforms.id.type": "org.apache.kafka.connect.transforms.ExtractField$Value",
              "transforms.id.field": "id"}}
            """;

    @TempDir
    Path folder;

    private ClusterControl cluster;
    private KafkaClients raftlog;
    private KafkaProducer<String, String> producer;

    @BeforeEach
    void connect(ClusterControl cluster) {
        this.cluster = cluster;
        raftlog = new KafkaClients(cluster.kafkaServers());
        producer = raftlog.producer();
    }

    @AfterEach
    void disconnect() {
        producer.close();
    }

    @Test
    void flinkCopiesExactlyOnceWithTheDefaultsOfItsSink() throws Exception {
        create(raftlog, topic("input"), topic("output"));

        try (Application flink = Programs.java("flink", "io.raftlog.programs.FlinkCopy", raftlog.servers())) {
            new CopyThroughKills(cluster, input(producer), flink, "output").assertExactlyOnce();
        }
    }

    /** Flink keeps the offsets in its savepoint. The aborted records make them differ from the number of records. */
    @Test
    void flinkMovesFromKafkaWithItsSavepoint() throws Exception {
        String job = "io.raftlog.programs.FlinkTotals";
        try (var broker = new KafkaBroker(folder.resolve("kafka"), Map.of());
                var commands = new Commands(folder, cluster.bootstrapServers())) {
            var kafka = new KafkaClients(broker.address());
            create(kafka, new NewTopic("numbers", 1, (short) 1), new NewTopic("totals", 1, (short) 1));
            kafka.awaitLeaders("numbers");
            commands.start("mirror --apply --from " + broker.address());
            writeNumbers(kafka, 1, 100);
            try (Application flink = Programs.java("flink", job, kafka.servers(), "on-kafka", folder.toString())) {
                kafka.read("totals", totals -> totals.size() >= 100);
                Files.createFile(folder.resolve("stop"));
                flink.awaitSuccess();
            }
            writeNumbers(kafka, 101, 200);
            commands.run("mirror promote --apply --from " + broker.address());
        }

        try (Application flink = Programs.java("flink", job, raftlog.servers(), "on-raftlog", folder.toString())) {
            writeNumbers(raftlog, 201, 300);
            raftlog.read("totals", totals -> totals.size() >= 300);
            Files.createFile(folder.resolve("stop"));
            flink.awaitSuccess();
        }
        assertThat(raftlog.readCommitted("totals"))
                .map(total -> Integer.valueOf(total.value()))
                .isEqualTo(IntStream.rangeClosed(1, 300)
                        .mapToObj(last -> last * (last + 1) / 2)
                        .toList());
    }

    /** Writes the numbers in a transaction that is aborted, and then in one that is committed. */
    private static void writeNumbers(KafkaClients clients, int first, int last) {
        try (KafkaProducer<String, String> numbers = clients.producer(Map.of("transactional.id", "numbers"))) {
            numbers.initTransactions();
            for (Runnable end : List.<Runnable>of(numbers::abortTransaction, numbers::commitTransaction)) {
                numbers.beginTransaction();
                IntStream.rangeClosed(first, last)
                        .forEach(number -> numbers.send(new ProducerRecord<>("numbers", "" + number)));
                numbers.flush();
                end.run();
            }
        }
    }

    @Test
    void sparkCopiesAtLeastOnce() throws Exception {
        create(raftlog, topic("input"), topic("output"));

        try (Application spark =
                Programs.java("spark", "io.raftlog.programs.SparkCopy", raftlog.servers(), folder.toString())) {
            new CopyThroughKills(cluster, input(producer), spark, "output").assertAtLeastOnce();
        }
    }

    @Test
    void saramaCopiesAtLeastOnceUncompressedAndWithGzipAndSnappy() throws Exception {
        create(raftlog, topic("input"), topic("output"));

        try (Application sarama = Programs.sarama(folder, raftlog.servers())) {
            new CopyThroughKills(cluster, input(producer), sarama, "output").assertAtLeastOnce();
        }
    }

    @Test
    void springDeclaresItsTopicsAndCopiesExactlyOnce() throws Exception {
        try (Application spring = Programs.java("spring", "io.raftlog.programs.SpringCopy", raftlog.servers())) {
            CopyThroughKills.awaitTopic(raftlog, spring, "input");
            new CopyThroughKills(cluster, input(producer), spring, "output").assertExactlyOnce();
        }

        assertThat(settings(raftlog, "compacted")).containsEntry("cleanup.policy", "compact");
        assertThat(settings(raftlog, "input")).containsEntry("compression.type", "zstd");
        assertThat(partitions(raftlog, "output"))
                .map(partition -> partition.replicas().stream().map(Node::id).toList())
                .containsExactly(List.of(3, 2, 1), List.of(4, 3, 2), List.of(1, 4, 3));
    }

    @Test
    void springsShareListenerAcceptsItsJobsAndRejectsOneThatFails(RaftlogClient client) throws Exception {
        client.admin().createTopic(io.raftlog.client.admin.NewTopic.of("jobs")).get();
        client.admin()
                .copies()
                .alterGroupConfigs("workers", Map.of("share.auto.offset.reset", "earliest"), Set.of())
                .get();
        IntStream.range(0, 100)
                .forEach(job -> producer.send(new ProducerRecord<>("jobs", job == 7 ? "poison" : "job")));
        producer.flush();

        try (Application spring = Programs.java("spring", "io.raftlog.programs.SpringJobs", raftlog.servers())) {
            await().atMost(KafkaClients.DEADLINE)
                    .failFast(spring::assertRunning)
                    .ignoreExceptions()
                    .untilAsserted(() -> assertThat(
                                    client.admin().groupLag("workers").get().queue())
                            .contains(new QueueCounts(0, 0, 0, 1, 0, 0)));
        }
    }

    @Test
    void debeziumCreatesItsTopicAndCapturesEachInsertExactlyOnce() throws Exception {
        String topic = "shop.public.orders";
        String workerSettings = ConnectWorker.settings(raftlog.servers(), folder);

        try (Postgres database = new Postgres();
                Application worker = Programs.java("debezium", ConnectDistributed.class.getName(), workerSettings)) {
            database.execute("create table orders (id integer primary key)");
            ConnectWorker.create(DEBEZIUM.formatted(
                    database.variable("PGPORT"), database.variable("PGUSER"), database.variable("PGPASSWORD")));
            CopyThroughKills.Input orders = id -> database.execute("insert into orders values (" + id + ")");
            new CopyThroughKills(cluster, orders, worker, topic).assertExactlyOnce();
        }

        assertThat(partitions(raftlog, topic)).hasSize(10);
        assertThat(settings(raftlog, topic))
                .containsEntry("cleanup.policy", "compact")
                .containsEntry("compression.type", "lz4");
    }

    @Test
    void mirrorMakerCopiesFromKafkaAtLeastOnceAndKeepsTheSettingsOfTheTopic() throws Exception {
        Map<String, String> chosen = Map.of(
                "cleanup.policy", "compact",
                "retention.ms", "-1",
                "compression.type", "lz4",
                "max.message.bytes", "10485760");

        try (KafkaBroker broker = new KafkaBroker(folder.resolve("kafka"), Map.of())) {
            KafkaClients kafka = new KafkaClients(broker.address());
            create(kafka, topic("input").configs(chosen));
            try (KafkaProducer<String, String> source = kafka.producer();
                    Application mirror = new Application(
                            "mirror-maker", JavaProgram.withHeap("1g", MirrorMaker.class, mirrorSettings(kafka)))) {
                new CopyThroughKills(cluster, input(source), mirror, "input").assertAtLeastOnce();
            }

            assertThat(partitions(raftlog, "input")).hasSameSizeAs(partitions(kafka, "input"));
            assertThat(settings(raftlog, "input"))
                    .isEqualTo(settings(kafka, "input"))
                    .isEqualTo(chosen);
        }
    }

    private String mirrorSettings(KafkaClients kafka) throws Exception {
        Map<String, String> settings = Page.settings("clusters");
        settings.put("old.bootstrap.servers", kafka.servers());
        settings.put("new.bootstrap.servers", raftlog.servers());
        // MirrorMaker and each of its two workers would otherwise scan the tests' whole class path for plug-ins.
        List.of("", "old.", "new.").forEach(prefix -> settings.put(prefix + "plugin.discovery", "service_load"));
        // The source Kafka cluster has only one broker, so its topics need a replication factor of 1.
        for (String topic : List.of(
                "old.config.storage",
                "old.offset.storage",
                "old.status.storage",
                "offset-syncs.topic",
                "new->old.heartbeats.topic")) {
            settings.put(topic + ".replication.factor", "1");
        }
        return Application.writeSettings(folder.resolve("mirror.properties"), settings);
    }

    /**
     * Returns an input that writes each number as both key and value. Unique keys keep compaction from removing
     * records, and map a number to the same partition in all topics with the same partition count.
     */
    private static CopyThroughKills.Input input(KafkaProducer<String, String> producer) {
        return number -> producer.send(new ProducerRecord<>("input", "" + number, "" + number))
                .get();
    }

    private static NewTopic topic(String name) {
        return new NewTopic(name, Optional.of(3), Optional.empty());
    }

    private static void create(KafkaClients clients, NewTopic... topics) throws Exception {
        try (Admin admin = clients.admin()) {
            admin.createTopics(List.of(topics)).all().get();
        }
    }

    private static List<TopicPartitionInfo> partitions(KafkaClients clients, String topic) throws Exception {
        try (Admin admin = clients.admin()) {
            return admin.describeTopics(List.of(topic))
                    .allTopicNames()
                    .get()
                    .get(topic)
                    .partitions();
        }
    }

    /** Returns the settings that were set explicitly on the topic. */
    private static Map<String, String> settings(KafkaClients clients, String topic) throws Exception {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        try (Admin admin = clients.admin()) {
            return admin.describeConfigs(List.of(resource)).all().get().get(resource).entries().stream()
                    .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG)
                    .collect(toMap(ConfigEntry::name, ConfigEntry::value));
        }
    }
}
