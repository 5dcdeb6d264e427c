package io.raftlog.kafka;

import static io.raftlog.model.Acl.Operation.ALTER;
import static io.raftlog.model.Acl.Operation.ALTER_CONFIGS;
import static io.raftlog.model.Acl.Operation.CREATE;
import static io.raftlog.model.Acl.Operation.DELETE;
import static io.raftlog.model.Acl.Operation.DESCRIBE;
import static io.raftlog.model.Acl.Operation.DESCRIBE_CONFIGS;
import static io.raftlog.model.Acl.Operation.READ;
import static io.raftlog.model.Acl.Operation.WRITE;
import static io.raftlog.model.Acl.ResourceType.GROUP;
import static io.raftlog.model.Acl.ResourceType.TOPIC;
import static io.raftlog.model.Acl.ResourceType.TRANSACTIONAL_ID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.junit.ClusterControl;
import io.raftlog.junit.RaftlogCluster;
import io.raftlog.model.Acl;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalKeys;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.connect.cli.ConnectDistributed;
import org.apache.kafka.connect.mirror.MirrorMaker;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's programs run on a secured cluster, as users that have only the ACLs that Kafka documents for them. */
@LongRunning("Streams, Connect and MirrorMaker, with TLS and logins")
@RaftlogCluster(secure = true)
class SecuredProgramsTest {
    private static final String PASSWORD = "a password for tests";

    @TempDir
    Path folder;

    @Test
    void streamsCountsExactlyOnceThroughAKilledLeader(Admin admin, ClusterControl cluster) throws Exception {
        admin.createTopic(NewTopic.of("visits").withPartitions(2)).get();
        admin.createTopic(NewTopic.of("counts").withPartitions(1)).get();
        new User("counter")
                .may(TOPIC, "visits", READ)
                .may(TOPIC, "counts", WRITE)
                .may(TOPIC, "counter-", CREATE, DELETE, READ, WRITE, DESCRIBE_CONFIGS)
                .may(GROUP, "counter", READ)
                .may(TRANSACTIONAL_ID, "counter-", WRITE)
                .createIn(admin);
        var topology = new StreamsBuilder();
        topology.<String, String>stream("visits")
                .groupBy((page, visitor) -> visitor)
                .count()
                .toStream()
                .mapValues(count -> Long.toString(count))
                .to("counts");
        var settings = new Properties();
        settings.putAll(cluster.kafkaConfig("counter", PASSWORD));
        settings.put(StreamsConfig.APPLICATION_ID_CONFIG, "counter");
        settings.put(StreamsConfig.STATE_DIR_CONFIG, folder.toString());
        settings.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
        settings.put(StreamsConfig.STATESTORE_CACHE_MAX_BYTES_CONFIG, 0);
        settings.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
        settings.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
        KafkaClients clients = superuser(cluster);

        var streams = new KafkaStreams(topology.build(), settings);
        try (KafkaProducer<String, String> producer = clients.producer()) {
            streams.start();
            IntStream.range(0, 50).forEach(i -> producer.send(new ProducerRecord<>("visits", "/" + i, "ann")));
            clients.read("counts", read -> !read.isEmpty());
            cluster.killLeader("counts", 0);
            IntStream.range(50, 100).forEach(i -> producer.send(new ProducerRecord<>("visits", "/" + i, "ann")));

            assertThat(clients.read("counts", read -> read.size() >= 100))
                    .extracting(ConsumerRecord::value)
                    .containsExactlyElementsOf(numbers(1, 101));
        } finally {
            streams.close(CloseOptions.groupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP)
                    .withTimeout(KafkaClients.DEADLINE));
        }
    }

    @Test
    void connectCopiesAFileThroughATopicExactlyOnce(Admin admin, ClusterControl cluster) throws Exception {
        admin.createTopic(NewTopic.of("lines").withPartitions(1)).get();
        new User("connect")
                .may(TOPIC, "connect-", CREATE, READ, WRITE, DESCRIBE_CONFIGS)
                .may(TOPIC, "lines", READ, WRITE)
                .may(GROUP, "connect", READ)
                .may(TRANSACTIONAL_ID, "connect-", WRITE)
                .createIn(admin);
        Path file = Files.write(folder.resolve("app.log"), numbers(0, 100));
        Path copy = folder.resolve("copy.log");
        String settings =
                ConnectWorker.settings(cluster.kafkaServers(), cluster.kafkaConfig("connect", PASSWORD), folder);

        try (Application worker = new Application(ConnectDistributed.class, settings)) {
            ConnectWorker.create("""
                    {"name": "lines", "config": {"connector.class": "io.raftlog.examples.connect.FileSource",
                      "file": "%s", "topic": "lines", "exactly.once.support": "required"}}
                    """.formatted(file));
            ConnectWorker.create("""
                    {"name": "copy", "config": {"connector.class": "io.raftlog.examples.connect.FileSink",
                      "file": "%s", "topics": "lines", "consumer.override.isolation.level": "read_committed"}}
                    """.formatted(copy));

            await().atMost(KafkaClients.DEADLINE)
                    .untilAsserted(() -> assertThat(copy).exists().hasSameTextualContentAs(file));
            worker.assertRunning();
        }
    }

    @Test
    void mirrorMakerCopiesRecordsAndOffsetsButNoTopicThatItMayNotSee(Admin admin, ClusterControl cluster)
            throws Exception {
        admin.createTopic(NewTopic.of("visits").withPartitions(1)).get();
        admin.createTopic(NewTopic.of("payroll").withPartitions(1)).get();
        mirrorUser()
                .may(TOPIC, "visits", READ, DESCRIBE_CONFIGS)
                .may(GROUP, "audit", DESCRIBE)
                .createIn(admin);
        KafkaClients from = superuser(cluster);
        try (var kafka = from.admin();
                KafkaProducer<String, String> producer = from.producer()) {
            numbers(0, 300).forEach(visit -> producer.send(new ProducerRecord<>("visits", visit)));
            producer.flush();
            kafka.alterConsumerGroupOffsets(
                            "audit", Map.of(new TopicPartition("visits", 0), new OffsetAndMetadata(200)))
                    .all()
                    .get();
        }
        LocalCluster other = LocalCluster.create(
                folder.resolve("new"),
                LocalCluster.Layout.DEFAULT
                        .withNodes(1)
                        .withFirstPort(TestPorts.nextCluster())
                        .withSecure(true));
        try {
            other.start();
            try (RaftlogClient client = RaftlogClient.connect(other.clientConfig())) {
                // The target allows both topics, so that only the source's ACLs keep one from being copied.
                mirrorUser()
                        .may(TOPIC, "old.", CREATE, READ, WRITE, ALTER, DESCRIBE_CONFIGS, ALTER_CONFIGS)
                        .may(TOPIC, "visits", CREATE, READ, WRITE, ALTER, DESCRIBE_CONFIGS, ALTER_CONFIGS)
                        .may(TOPIC, "payroll", CREATE, READ, WRITE, ALTER, DESCRIBE_CONFIGS, ALTER_CONFIGS)
                        .may(GROUP, "audit", READ)
                        .createIn(client.admin());
            }
            LocalKeys keys = other.keys().orElseThrow();
            Map<String, String> settings = MirrorMakerTest.settings(cluster.kafkaServers(), other.kafkaServers());
            cluster.kafkaConfig("mirror", PASSWORD)
                    .forEach((key, value) -> settings.put("old." + key, value.toString()));
            keys.kafkaConfig("mirror", PASSWORD).forEach((key, value) -> settings.put("new." + key, value));
            // Copying ACLs would need the permission to alter the cluster.
            settings.put("sync.topic.acls.enabled", "false");

            assertMirrored(
                    new MirrorMaker(settings, List.of(), Time.SYSTEM),
                    new KafkaClients(other.kafkaServers(), keys.kafkaConfig()));
        } finally {
            other.destroy();
        }
    }

    /** A user for MirrorMaker's own topics and groups, which it has in both clusters. */
    private static User mirrorUser() {
        return new User("mirror")
                .may(TOPIC, "mm2-", CREATE, READ, WRITE, DESCRIBE_CONFIGS)
                .may(TOPIC, "heartbeats", CREATE, READ, WRITE, DESCRIBE_CONFIGS)
                .may(GROUP, "old-mm2", READ)
                .may(GROUP, "new-mm2", READ);
    }

    private static void assertMirrored(MirrorMaker mirror, KafkaClients to) throws Exception {
        try (var target = to.admin()) {
            mirror.start();

            await().atMost(KafkaClients.DEADLINE)
                    .untilAsserted(
                            () -> assertThat(target.listTopics().names().get()).contains("visits"));
            assertThat(to.read("visits", read -> read.size() >= 300))
                    .extracting(ConsumerRecord::value)
                    .containsExactlyElementsOf(numbers(0, 300));
            await().atMost(KafkaClients.DEADLINE)
                    .untilAsserted(() -> assertThat(target.listConsumerGroupOffsets("audit")
                                    .partitionsToOffsetAndMetadata()
                                    .get())
                            .containsKey(new TopicPartition("visits", 0)));
            assertThat(target.listTopics().names().get()).doesNotContain("payroll");
        } finally {
            mirror.stop();
            mirror.awaitStop();
        }
    }

    private static KafkaClients superuser(ClusterControl cluster) {
        return new KafkaClients(cluster.kafkaServers(), cluster.kafkaConfig());
    }

    private static List<String> numbers(int first, int end) {
        return IntStream.range(first, end).mapToObj(Integer::toString).toList();
    }

    private static final class User {
        private final String name;
        private final List<Acl> acls = new ArrayList<>();

        User(String name) {
            this.name = name;
        }

        User may(Acl.ResourceType type, String prefix, Acl.Operation... operations) {
            Stream.of(operations)
                    .forEach(operation -> acls.add(Acl.allow(name, operation, type, prefix, Acl.PatternType.PREFIXED)));
            return this;
        }

        void createIn(Admin admin) {
            admin.security().createUser(name, PASSWORD, acls).join();
        }
    }
}
