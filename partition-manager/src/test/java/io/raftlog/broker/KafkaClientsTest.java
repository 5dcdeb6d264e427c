package io.raftlog.broker;

import static io.raftlog.broker.KafkaAccess.get;
import static io.raftlog.broker.KafkaAccess.read;
import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.protocol.v1.PauseMovesRequest;
import io.raftlog.record.RecordBatch;
import io.raftlog.tier.Slow;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterPartitionReassignmentsOptions;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreateTopicsResult;
import org.apache.kafka.clients.admin.DeletedRecords;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ElectionNotNeededException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.NoReassignmentInProgressException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.apache.kafka.common.requests.DescribeQuorumResponse;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests Kafka's Java client against four nodes, so that every partition has a node without a replica. */
@Slow("four nodes, and clients that wait for their groups")
class KafkaClientsTest {
    private static final int NODES = 4;
    private static final int PARTITIONS = 3;
    /** Cluster time is derived from heartbeats, so it can differ a little from the system clock. */
    private static final long MAX_CLOCK_SKEW_MS = 1_000;

    private static TestCluster nodes;
    private static KafkaAccess kafka;

    @TempDir
    private static Path folder;

    @BeforeAll
    static void start() throws Exception {
        nodes = new TestCluster(folder, 3)
                .withKafka()
                .with(TestCluster.STEADY_LEADERS)
                .with(Map.of("auto.create.topics.enable", "true", "default.partitions", "3"))
                .start(NODES);
        nodes.awaitStable();
        kafka = new KafkaAccess(nodes);
        // A node lists a peer as a broker only after it has received the peer's first heartbeat.
        for (int node = 1; node <= NODES; node++) {
            try (Admin admin = kafka.admin(node)) {
                TestCluster.eventually()
                        .untilAsserted(() ->
                                assertThat(get(admin.describeCluster().nodes())).hasSize(NODES));
            }
        }
    }

    @AfterAll
    static void stop() {
        nodes.close();
    }

    @Test
    void clientsCanBootstrapFromAnyNode() throws Exception {
        List<String> sent = IntStream.range(0, 300).mapToObj(i -> "value " + i).toList();

        for (int node = 1; node <= NODES; node++) {
            String topic = "bootstrapped-from-" + node;
            List<RecordMetadata> written = new ArrayList<>();
            try (KafkaProducer<String, String> producer = kafka.producer(node, Map.of())) {
                for (var result : sent.stream()
                        .map(value -> producer.send(new ProducerRecord<>(topic, value, value)))
                        .toList()) {
                    written.add(get(result));
                }
            }

            assertThat(written).extracting(RecordMetadata::partition).contains(0, 1, 2);
            try (KafkaConsumer<String, String> consumer = kafka.consumer(node, Map.of())) {
                List<TopicPartition> all = IntStream.range(0, PARTITIONS)
                        .mapToObj(partition -> new TopicPartition(topic, partition))
                        .toList();
                consumer.assign(all);
                consumer.seekToBeginning(all);
                assertThat(read(consumer, sent.size()))
                        .extracting(ConsumerRecord::value)
                        .containsExactlyInAnyOrderElementsOf(sent);
                assertThat(consumer.endOffsets(all).values().stream()
                                .mapToLong(end -> end)
                                .sum())
                        .isEqualTo(sent.size());
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void aGroupReadsEveryRecordOnceAndResumesAtItsCommittedOffsets(String protocol) throws Exception {
        String topic = "read-by-" + protocol;
        try (KafkaProducer<String, String> producer = kafka.producer(1, Map.of("compression.type", "lz4"))) {
            for (int i = 0; i < 200; i++) {
                producer.send(new ProducerRecord<>(topic, "key " + i, "value " + i));
            }
        }
        Map<String, Object> member =
                Map.of("group.id", "readers-" + protocol, "group.protocol", protocol, "auto.offset.reset", "earliest");

        List<String> first = new ArrayList<>();
        try (KafkaConsumer<String, String> consumer = kafka.consumer(2, member)) {
            consumer.subscribe(List.of(topic));
            read(consumer, 200).forEach(record -> first.add(record.value()));
            consumer.commitSync();
        }
        try (KafkaProducer<String, String> producer = kafka.producer(1, Map.of())) {
            producer.send(new ProducerRecord<>(topic, "later", "later")).get();
        }
        try (KafkaConsumer<String, String> consumer = kafka.consumer(3, member)) {
            consumer.subscribe(List.of(topic));

            assertThat(first).hasSize(200).doesNotHaveDuplicates();
            assertThat(read(consumer, 1)).extracting(ConsumerRecord::value).containsExactly("later");
        }
    }

    /** Topics are created with the settings that Kafka Streams, Connect and MirrorMaker use. */
    @Test
    void createTopicsAcceptsTheSettingsOfKafkasToolsAndDescribesTheResult() throws Exception {
        Map<String, String> ofStreams =
                Map.of("message.timestamp.type", "CreateTime", "cleanup.policy", "delete", "segment.bytes", "52428800");
        try (Admin admin = kafka.admin(1)) {
            CreateTopicsResult created = admin.createTopics(List.of(
                    new NewTopic("streamed", Optional.of(5), Optional.empty()).configs(ofStreams),
                    new NewTopic("even", 1, (short) 2),
                    new NewTopic("mirrored", 1, (short) 3).configs(Map.of("min.insync.replicas", "1")),
                    new NewTopic("on-all", 1, (short) 3).configs(Map.of("min.insync.replicas", "3"))));

            assertThat(get(created.numPartitions("streamed"))).isEqualTo(5);
            assertThat(get(created.replicationFactor("streamed"))).isEqualTo(3);
            assertThat(get(created.replicationFactor("mirrored"))).isEqualTo(3);
            assertThat(get(created.config("mirrored"))
                            .get("min.insync.replicas")
                            .value())
                    .isEqualTo("1");
            assertThatThrownBy(() -> get(created.replicationFactor("even")))
                    .hasCauseInstanceOf(InvalidReplicationFactorException.class)
                    .hasMessageContaining("use replication factor 3");
            assertThatThrownBy(() -> get(created.replicationFactor("on-all")))
                    .hasCauseInstanceOf(InvalidConfigurationException.class)
                    .hasMessageContaining("on disk on 2 of 3 replicas");
        }
        try (Admin admin = kafka.admin(4)) {
            nodes.awaitStable();
            var pages = new DescribeTopicsOptions().partitionSizeLimitPerResponse(2);
            Map<String, TopicDescription> described = get(
                    admin.describeTopics(List.of("mirrored", "streamed"), pages).allTopicNames());

            assertThat(of(described, "streamed").partitions())
                    .extracting(TopicPartitionInfo::partition)
                    .containsExactly(0, 1, 2, 3, 4);
            assertThat(of(described, "mirrored").partitions())
                    .allSatisfy(partition -> assertThat(partition.replicas()).hasSize(3));
        }
    }

    @Test
    void newPartitionsFollowExplicitAssignments() throws Exception {
        try (Admin admin = kafka.admin(4)) {
            get(admin.createTopics(List.of(new NewTopic("placed", Map.of(0, List.of(4, 2, 1), 1, List.of(3, 1, 2)))))
                    .all());
            get(admin.createPartitions(Map.of("placed", NewPartitions.increaseTo(3, List.of(List.of(2, 3, 4)))))
                    .all());

            // The node that serves the request may not know the new partition yet.
            eventually()
                    .untilAsserted(() -> assertThat(described(admin, "placed").partitions())
                            .extracting(partition ->
                                    partition.replicas().stream().map(Node::id).toList())
                            .containsExactly(List.of(4, 2, 1), List.of(3, 1, 2), List.of(2, 3, 4)));
            assertThatThrownBy(() ->
                            get(admin.createTopics(List.of(new NewTopic("placed-twice", Map.of(0, List.of(2, 4)))))
                                    .all()))
                    .hasCauseInstanceOf(InvalidReplicationFactorException.class);
        }
    }

    @Test
    void everyNodeDescribesTheQuorumAsItsLeaderSeesIt() throws Exception {
        for (int node = 1; node <= NODES; node++) {
            try (var client = new RawKafkaClient(nodes.node(node).kafkaAddress().orElseThrow())) {
                eventually().untilAsserted(() -> {
                    var request = DescribeQuorumRequest.singletonRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION);
                    var quorum = ((DescribeQuorumResponse) client.call(ApiKeys.DESCRIBE_QUORUM, (short) 2, request))
                            .data()
                            .topics()
                            .get(0)
                            .partitions()
                            .get(0);

                    assertThat(quorum.currentVoters())
                            .allSatisfy(voter -> assertThat(voter.logEndOffset())
                                    .isPositive()
                                    .isEqualTo(quorum.highWatermark()))
                            .extracting(ReplicaState::replicaId)
                            .hasSize(3)
                            .contains(quorum.leaderId());
                    assertThat(quorum.observers())
                            .singleElement()
                            .returns(quorum.highWatermark(), ReplicaState::logEndOffset)
                            .matches(observer -> quorum.currentVoters().stream()
                                    .noneMatch(voter -> voter.replicaId() == observer.replicaId()));
                });
            }
        }
    }

    @Test
    void aTopicCanBeExpandedTruncatedAndDeletedById() throws Exception {
        TopicPartition first = new TopicPartition("purged", 0);
        try (Admin admin = kafka.admin(2)) {
            Uuid id = get(admin.createTopics(List.of(new NewTopic("purged", 1, (short) 3)))
                    .topicId("purged"));
            try (KafkaProducer<String, String> producer = kafka.producer(3, Map.of())) {
                for (int i = 0; i < 3; i++) {
                    producer.send(new ProducerRecord<>("purged", 0, "key", "value"));
                }
            }

            DeletedRecords upToTheEnd = get(of(
                    admin.deleteRecords(Map.of(first, RecordsToDelete.beforeOffset(-1)))
                            .lowWatermarks(),
                    first));
            get(admin.createPartitions(Map.of("purged", NewPartitions.increaseTo(2)))
                    .all());

            nodes.awaitStable();
            assertThat(upToTheEnd.lowWatermark()).isEqualTo(3);
            assertThat(described(admin, "purged").partitions()).hasSize(2);
            get(admin.deleteTopics(TopicCollection.ofTopicIds(List.of(id))).all());
            nodes.awaitStable();
            assertThat(get(admin.listTopics().names())).doesNotContain("purged");
            assertThatThrownBy(() -> get(admin.deleteTopics(TopicCollection.ofTopicIds(List.of(id)))
                            .all()))
                    .hasCauseInstanceOf(UnknownTopicIdException.class);
        }
    }

    @Test
    void settingsAreShownWithTheirSourceAndChangedOneByOne() throws Exception {
        ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, "configured");
        ConfigResource node = new ConfigResource(ConfigResource.Type.BROKER, "2");
        try (Admin admin = kafka.admin(1)) {
            get(admin.createTopics(List.of(new NewTopic("configured", 1, (short) 3)
                            .configs(Map.of("retention.ms", "60000", "flush.ms", "5"))))
                    .all());

            get(admin.incrementalAlterConfigs(Map.of(
                            topic,
                            List.of(
                                    alter("cleanup.policy", "compact", AlterConfigOp.OpType.APPEND),
                                    alter("max.message.bytes", "1048588", AlterConfigOp.OpType.SET),
                                    alter("retention.ms", "", AlterConfigOp.OpType.DELETE),
                                    alter("segment.ms", "", AlterConfigOp.OpType.DELETE))))
                    .all());

            nodes.awaitStable();
            Map<ConfigResource, Config> shown =
                    get(admin.describeConfigs(List.of(topic, node)).all());
            assertThat(of(shown, topic).entries())
                    .filteredOn(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG)
                    .extracting(entry -> entry.name() + "=" + entry.value())
                    .containsExactlyInAnyOrder(
                            "cleanup.policy=delete,compact", "max.message.bytes=1048588", "flush.ms=5");
            assertThat(of(shown, topic).get("retention.ms").value()).isEqualTo("604800000");
            assertThat(of(shown, topic).get("min.insync.replicas").value()).isEqualTo("2");
            assertThat(of(shown, node).get("num.partitions").value()).isEqualTo("3");
            assertThat(of(shown, node).get("log.segment.bytes").value()).isEqualTo("1048576");
        }
    }

    @Test
    void aReassignmentMovesAReplicaToAnotherNode() throws Exception {
        TopicPartition partition = new TopicPartition("moved", 0);
        try (Admin admin = kafka.admin(3)) {
            get(admin.createTopics(List.of(new NewTopic("moved", 1, (short) 3))).all());
            nodes.awaitStable();
            List<Integer> before = replicas(admin, "moved");
            int free = IntStream.rangeClosed(1, NODES)
                    .filter(node -> !before.contains(node))
                    .findFirst()
                    .orElseThrow();
            List<Integer> target = List.of(before.get(0), before.get(1), free);

            get(admin.alterPartitionReassignments(Map.of(partition, Optional.of(new NewPartitionReassignment(target))))
                    .all());

            eventually().untilAsserted(() -> {
                assertThat(get(admin.listPartitionReassignments().reassignments()))
                        .isEmpty();
                assertThat(replicas(admin, "moved")).containsExactlyInAnyOrderElementsOf(target);
                assertThat(of(get(admin.describeLogDirs(List.of(free)).allDescriptions()), free)
                                .values())
                        .anySatisfy(directory ->
                                assertThat(directory.replicaInfos()).containsKey(partition));
            });
            assertThatThrownBy(() -> get(admin.alterPartitionReassignments(Map.of(partition, Optional.empty()))
                            .all()))
                    .hasCauseInstanceOf(NoReassignmentInProgressException.class);
        }
    }

    @Test
    void aReassignmentChangesTheReplicationFactorUnderLoadUnlessItIsCancelled() throws Exception {
        var partition = new TopicPartition("resized", 0);
        var id = TestClient.partition(nodes.create("resized", 1, 1, Map.of()), 0);
        nodes.awaitStable();
        try (Admin admin = kafka.admin(1);
                var writer = new SteadyWriter(nodes, id)) {
            int first = replicas(admin, "resized").get(0);
            List<Integer> three = List.of(first % NODES + 1, first, (first + 1) % NODES + 1);
            for (List<Integer> target : List.of(three, three.subList(2, 3), three)) {
                List<Integer> before = replicas(admin, "resized");
                var change = Map.of(partition, Optional.of(new NewPartitionReassignment(target)));
                assertThatThrownBy(() -> get(admin.alterPartitionReassignments(
                                        change,
                                        new AlterPartitionReassignmentsOptions().allowReplicationFactorChange(false))
                                .all()))
                        .hasCauseInstanceOf(InvalidReplicationFactorException.class);

                pauseMoves(true);
                get(admin.alterPartitionReassignments(change).all());
                eventually()
                        .untilAsserted(() -> assertThat(
                                        get(admin.listPartitionReassignments().reassignments()))
                                .hasEntrySatisfying(partition, listed -> {
                                    assertThat(listed.replicas()).containsExactlyInAnyOrderElementsOf(three);
                                    assertThat(listed.addingReplicas().size()
                                                    - listed.removingReplicas().size())
                                            .isEqualTo(target.size() - before.size());
                                }));
                get(admin.alterPartitionReassignments(Map.of(partition, Optional.empty()))
                        .all());
                pauseMoves(false);
                nodes.awaitStable();
                assertThat(replicas(admin, "resized")).isEqualTo(before);

                get(admin.alterPartitionReassignments(change).all());
                eventually()
                        .untilAsserted(
                                () -> assertThat(replicas(admin, "resized")).isEqualTo(target));
                nodes.awaitStable();
                writer.awaitMore(10);
            }
            List<String> written = writer.stop();
            assertThat(nodes.endOffset(id)).isEqualTo(written.size());
            assertThat(written).startsWith(nodes.readAll(id).toArray(String[]::new));
        } finally {
            pauseMoves(false);
        }
    }

    private void pauseMoves(boolean paused) {
        assertThat(nodes.anyClient()
                        .cluster()
                        .pauseMoves(
                                PauseMovesRequest.newBuilder().setPaused(paused).build())
                        .hasError())
                .isFalse();
    }

    @Test
    void theLargestRecordIsAcceptedOnlyByATopicThatAllowsIt() throws Exception {
        byte[] largest = new byte[RecordBatch.MAX_BYTES - 100];
        new Random(1).nextBytes(largest);
        try (Admin admin = kafka.admin(1)) {
            get(admin.createTopics(List.of(
                            new NewTopic("wide", 1, (short) 3).configs(Map.of("max.message.bytes", "16777216")),
                            new NewTopic("usual", 1, (short) 3)))
                    .all());
        }
        nodes.awaitStable();
        Map<String, Object> large = Map.of("max.request.size", 20 << 20, "buffer.memory", 64 << 20);
        try (var producer = new KafkaProducer<>(
                        kafka.settings(1, large), new ByteArraySerializer(), new ByteArraySerializer());
                var consumer = new KafkaConsumer<>(
                        kafka.settings(2, Map.of()), new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            TopicPartition wide = new TopicPartition("wide", 0);
            get(producer.send(new ProducerRecord<>("wide", largest)));
            consumer.assign(List.of(wide));
            consumer.seekToBeginning(List.of(wide));

            assertThat(read(consumer, 1))
                    .first()
                    .satisfies(record -> assertThat(record.value()).isEqualTo(largest));
            assertThatThrownBy(() -> get(producer.send(new ProducerRecord<>("usual", largest))))
                    .hasCauseInstanceOf(RecordTooLargeException.class);
            assertThatThrownBy(() -> get(producer.send(new ProducerRecord<>("wide", new byte[RecordBatch.MAX_BYTES]))))
                    .hasCauseInstanceOf(RecordTooLargeException.class);
        }
    }

    @Test
    void aRecordBeyondTheLargestRequestFailsAlone() throws Exception {
        try (Admin admin = kafka.admin(1)) {
            get(admin.createTopics(List.of(new NewTopic("alone", 1, (short) 3))).all());
        }
        nodes.awaitStable();
        Map<String, Object> large = Map.of("max.request.size", 50 << 20, "buffer.memory", 64 << 20);
        try (var producer =
                new KafkaProducer<>(kafka.settings(1, large), new ByteArraySerializer(), new ByteArraySerializer())) {
            var huge = producer.send(new ProducerRecord<>("alone", new byte[40_000_000]));
            var small = IntStream.range(0, 20)
                    .mapToObj(i -> producer.send(new ProducerRecord<>("alone", new byte[200])))
                    .toList();

            assertThatThrownBy(() -> get(huge)).hasCauseInstanceOf(RecordTooLargeException.class);
            for (int i = 0; i < small.size(); i++) {
                assertThat(get(small.get(i)).offset()).isEqualTo(i);
            }
        }
    }

    @Test
    void aSettingThatCannotBeHonouredIsRefused() throws Exception {
        var topic = new ConfigResource(ConfigResource.Type.TOPIC, "honoured");
        try (Admin admin = kafka.admin(1)) {
            get(admin.createTopics(List.of(new NewTopic("honoured", 1, (short) 3)))
                    .all());

            Map.of(
                            "max.message.bytes",
                            "50000000",
                            "unclean.leader.election.enable",
                            " TRUE",
                            "preallocate",
                            "true",
                            "index.interval.bytes",
                            "1",
                            "file.delete.delay.ms",
                            "60001")
                    .forEach((key, value) -> {
                        var created = admin.createTopics(
                                List.of(new NewTopic("refused", 1, (short) 3).configs(Map.of(key, value))));
                        var altered = admin.incrementalAlterConfigs(
                                Map.of(topic, List.of(alter(key, value, AlterConfigOp.OpType.SET))));
                        for (var result : List.of(created.all(), altered.all())) {
                            assertThatThrownBy(() -> get(result))
                                    .hasCauseInstanceOf(InvalidConfigurationException.class)
                                    .hasMessageContainingAll(key, "cannot be honoured");
                        }
                    });
        }
    }

    @Test
    void clusterDefaultsHoldForEveryTopicThatDoesNotSetItsOwn() throws Exception {
        var cluster = new ConfigResource(ConfigResource.Type.BROKER, "");
        var topic = new ConfigResource(ConfigResource.Type.TOPIC, "inheriting");
        try (Admin admin = kafka.admin(1);
                var producer = new KafkaProducer<>(
                        kafka.settings(1, Map.of()), new ByteArraySerializer(), new ByteArraySerializer())) {
            get(admin.createTopics(List.of(
                            new NewTopic("inheriting", 1, (short) 3),
                            new NewTopic("overriding", 1, (short) 3).configs(Map.of("max.message.bytes", "9000"))))
                    .all());
            try {
                get(admin.incrementalAlterConfigs(Map.of(
                                cluster,
                                List.of(
                                        alter("log.retention.ms", "-1", AlterConfigOp.OpType.SET),
                                        alter("message.max.bytes", "1000", AlterConfigOp.OpType.SET))))
                        .all());
                nodes.awaitStable();

                Map<ConfigResource, Config> shown =
                        get(admin.describeConfigs(List.of(topic, cluster)).all());
                assertThat(of(shown, cluster).entries())
                        .extracting(entry -> entry.name() + "=" + entry.value())
                        .containsExactlyInAnyOrder("log.retention.ms=-1", "message.max.bytes=1000");
                assertThat(of(shown, topic).get("retention.ms").value()).isEqualTo("-1");
                assertThat(of(shown, topic).get("retention.ms").source())
                        .isEqualTo(ConfigEntry.ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG);
                get(producer.send(new ProducerRecord<>("overriding", new byte[2_000])));
                assertThatThrownBy(() -> get(producer.send(new ProducerRecord<>("inheriting", new byte[2_000]))))
                        .hasCauseInstanceOf(RecordTooLargeException.class);
            } finally {
                get(admin.incrementalAlterConfigs(Map.of(
                                cluster,
                                List.of(
                                        alter("log.retention.ms", "", AlterConfigOp.OpType.DELETE),
                                        alter("message.max.bytes", "", AlterConfigOp.OpType.DELETE))))
                        .all());
                nodes.awaitStable();
            }
            get(producer.send(new ProducerRecord<>("inheriting", new byte[2_000])));
        }
    }

    @Test
    void logAppendTimeReplacesTheProducersTimestamp() throws Exception {
        try (Admin admin = kafka.admin(1)) {
            get(admin.createTopics(List.of(new NewTopic("stamped", 1, (short) 3)
                            .configs(Map.of("message.timestamp.type", "LogAppendTime"))))
                    .all());
        }
        nodes.awaitStable();
        long before = System.currentTimeMillis();
        RecordMetadata sent;
        try (KafkaProducer<String, String> producer = kafka.producer(1, Map.of("compression.type", "zstd"))) {
            sent = get(producer.send(new ProducerRecord<>("stamped", 0, 5L, "key", "value")));
        }
        try (KafkaConsumer<String, String> consumer = kafka.consumer(2, Map.of())) {
            List<TopicPartition> partition = List.of(new TopicPartition("stamped", 0));
            consumer.assign(partition);
            consumer.seekToBeginning(partition);

            assertThat(read(consumer, 1)).singleElement().satisfies(record -> {
                assertThat(record.timestampType()).isEqualTo(TimestampType.LOG_APPEND_TIME);
                assertThat(record.timestamp())
                        .isEqualTo(sent.timestamp())
                        .isBetween(before - MAX_CLOCK_SKEW_MS, System.currentTimeMillis() + MAX_CLOCK_SKEW_MS);
            });
        }
    }

    @Test
    void adminRequestsAboutPartitionsAndNodesAreServed() throws Exception {
        TopicPartition partition = new TopicPartition("inspected", 0);
        ConfigResource.Type topic = ConfigResource.Type.TOPIC;
        try (Admin admin = kafka.admin(4);
                KafkaProducer<String, String> producer = kafka.producer(1, Map.of())) {
            get(admin.createTopics(List.of(new NewTopic("inspected", 1, (short) 3)))
                    .all());
            nodes.awaitStable();
            for (int i = 0; i < 3; i++) {
                get(producer.send(new ProducerRecord<>("inspected", "key", "value")));
            }

            assertThat(get(admin.describeProducers(List.of(partition)).partitionResult(partition))
                            .activeProducers())
                    .singleElement()
                    .satisfies(state -> assertThat(state.lastSequence()).isEqualTo(2));
            assertThat(get(admin.electLeaders(ElectionType.PREFERRED, null).partitions())
                            .values())
                    .allSatisfy(failure -> assertThat(failure).isEmpty());
            assertThat(get(admin.electLeaders(ElectionType.UNCLEAN, Set.of(partition))
                                    .partitions())
                            .get(partition))
                    .hasValueSatisfying(failure -> assertThat(failure).isInstanceOf(ElectionNotNeededException.class));
            assertThat(get(admin.listConfigResources(Set.of(topic), new ListConfigResourcesOptions())
                            .all()))
                    .contains(new ConfigResource(topic, "inspected"));
            assertThatThrownBy(() -> get(admin.unregisterBroker(1).all())).hasMessageContaining("replicas");
        }
    }

    @Test
    void unsupportedFeaturesBehaveAsIfDisabledInKafka() throws Exception {
        try (Admin admin = kafka.admin(1)) {
            assertThatThrownBy(
                            () -> get(admin.describeAcls(AclBindingFilter.ANY).values()))
                    .hasCauseInstanceOf(SecurityDisabledException.class);
            assertThat(get(admin.describeClientQuotas(ClientQuotaFilter.all()).entities()))
                    .isEmpty();
            assertThat(get(admin.describeUserScramCredentials().users())).isEmpty();
            assertThat(get(admin.listTransactions().all())).isEmpty();
        }
    }

    private static List<Integer> replicas(Admin admin, String topic) throws Exception {
        return described(admin, topic).partitions().get(0).replicas().stream()
                .map(Node::id)
                .toList();
    }

    private static TopicDescription described(Admin admin, String topic) throws Exception {
        return of(get(admin.describeTopics(List.of(topic)).allTopicNames()), topic);
    }

    private static <K, V> V of(Map<K, V> results, K key) {
        return Objects.requireNonNull(results.get(key));
    }

    private static AlterConfigOp alter(String key, String value, AlterConfigOp.OpType type) {
        return new AlterConfigOp(new ConfigEntry(key, value), type);
    }
}
