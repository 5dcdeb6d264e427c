package io.raftlog.release;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.Credentials;
import io.raftlog.client.HandlerOptions;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.Subscription;
import io.raftlog.client.Tls;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.GroupLagListing;
import io.raftlog.client.admin.OffsetReset;
import io.raftlog.client.admin.Placement;
import io.raftlog.client.admin.PlacementDescription;
import io.raftlog.client.admin.ReplicaTarget;
import io.raftlog.model.MirrorReport;
import io.raftlog.tools.admin.topic.MirrorStatus;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;

/**
 * Gives a cluster of three nodes every kind of state, and describes what clients see of it. The descriptions of released versions are checked in, so
 * never change the format of a line. New kinds of lines may be added.
 *
 * <p>Confined to one thread.
 */
final class ReleasedState implements AutoCloseable {
    static final String ADMIN_PASSWORD = "a-password-of-the-admin";

    /** The value of {@code group.max.offsets} that {@link #create} needs. */
    static final int MAX_OFFSETS = 24;

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);
    private static final TopicPartition JOBS = new TopicPartition("jobs", 0);
    private static final TopicPartition HISTORY = new TopicPartition("history", 0);

    private static final List<String> IDLE_GROUPS = List.of("idle-1", "idle-2", "idle-3", "idle-4", "idle-5");

    private final Map<String, Object> login;
    private final Admin admin;
    private final RaftlogClient sdk;
    private final List<AutoCloseable> stillOpen = new ArrayList<>();

    /** Logs in as the user {@code admin}. */
    ReleasedState(Map<String, String> listeners, Path caFile) {
        this.login = Map.of(
                "bootstrap.servers",
                Objects.requireNonNull(listeners.get("kafka.listen")),
                "security.protocol",
                "SASL_SSL",
                "sasl.mechanism",
                "SCRAM-SHA-256",
                "sasl.jaas.config",
                "%s required username=admin password=\"%s\";"
                        .formatted(ScramLoginModule.class.getName(), ADMIN_PASSWORD),
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.location",
                caFile.toString());
        this.admin = Admin.create(login);
        this.sdk = RaftlogClient.connect(ClientConfig.of(Objects.requireNonNull(listeners.get("listen")))
                .withTls(Tls.trusting(caFile))
                .withCredentials(Credentials.password("admin", ADMIN_PASSWORD)));
    }

    /** Nothing that a description shows depends on the time, because later builds run years later. */
    void create(Path streamsDirectory) throws Exception {
        sdk.admin()
                .alterTopicDefaults(Map.of("retention.ms", "-1"), Set.of(), ChangeMode.APPLY)
                .join();
        createRecords();
        createCompactedTopic();
        createPackedGroups();
        createGroups();
        createStreamsGroup(streamsDirectory);
        createQueue();
        createAccess();
        createTransactions();
        createTieredTopic();
        createDelayedJob();
    }

    private void createTopic(String name, int partitions, Map<String, String> configs) throws Exception {
        admin.createTopics(List.of(new NewTopic(name, partitions, (short) 3).configs(configs)))
                .all()
                .get();
    }

    private void createRecords() throws Exception {
        createTopic("deleted", 1, Map.of());
        admin.deleteTopics(List.of("deleted")).all().get();
        createTopic("orders", 2, Map.of("max.message.bytes", "500000"));
        admin.createPartitions(Map.of("orders", NewPartitions.increaseTo(3)))
                .all()
                .get();
        createTopic("stamped", 1, Map.of("message.timestamp.type", "LogAppendTime"));
        for (String codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
            try (var producer = producer(Map.of("compression.type", codec, "linger.ms", 100))) {
                for (int i = 0; i < 4; i++) {
                    var record = new ProducerRecord<>(
                            "orders", i % 2, i == 0 ? null : "key-" + i, i == 1 ? null : codec + "-" + i);
                    record.headers().add("codec", codec.getBytes(UTF_8));
                    producer.send(record);
                }
                producer.send(new ProducerRecord<>("stamped", codec)).get();
            }
        }
        admin.deleteRecords(Map.of(new TopicPartition("orders", 0), RecordsToDelete.beforeOffset(3)))
                .all()
                .get();
    }

    /** The large values close a segment. */
    private void createCompactedTopic() throws Exception {
        createTopic(
                "prices",
                1,
                Map.of(
                        "cleanup.policy",
                        "compact",
                        "segment.bytes",
                        "1048576",
                        "delete.retention.ms",
                        "" + Long.MAX_VALUE / 2,
                        "min.cleanable.dirty.ratio",
                        "1"));
        try (var producer = producer(Map.of())) {
            producer.send(new ProducerRecord<>("prices", "gone", "1"));
            producer.send(new ProducerRecord<>("prices", "gone", null));
            for (int i = 0; i < 6; i++) {
                producer.send(new ProducerRecord<>(
                                "prices", "key-" + i % 3, Integer.toString(i).repeat(300_000)))
                        .get();
            }
        }
        sdk.admin().compactNow("prices").join();
    }

    /** These groups have more offsets than the limit allows, unless some are packed. */
    private void createPackedGroups() {
        Map<TopicPartition, OffsetAndMetadata> offsets = Map.of(
                new TopicPartition("orders", 0), new OffsetAndMetadata(3, "packed"),
                new TopicPartition("orders", 1), new OffsetAndMetadata(1),
                new TopicPartition("orders", 2), new OffsetAndMetadata(0),
                new TopicPartition("prices", 0), new OffsetAndMetadata(2),
                new TopicPartition("stamped", 0), new OffsetAndMetadata(4));
        for (String group : IDLE_GROUPS) {
            await().atMost(TIMEOUT)
                    .ignoreExceptions()
                    .untilAsserted(() -> admin.alterConsumerGroupOffsets(group, offsets)
                            .all()
                            .get());
        }
    }

    private void createGroups() throws Exception {
        for (String protocol : List.of("classic", "consumer")) {
            var consumer = consumer(Map.of("group.id", protocol, "group.protocol", protocol));
            stillOpen.add(() -> consumer.close(CloseOptions.timeout(Duration.ZERO)));
            consumer.subscribe(List.of("orders"));
            await().pollInSameThread()
                    .atMost(TIMEOUT)
                    .until(() -> !consumer.poll(POLL_TIMEOUT).isEmpty());
            consumer.commitSync(Map.of(new TopicPartition("orders", 1), new OffsetAndMetadata(4, "of " + protocol)));
        }
        try (var consumer = sdk.consumer(Serdes.string(), Serdes.string())
                .group("sdk")
                .topics("stamped")
                .build()) {
            await().pollInSameThread()
                    .atMost(TIMEOUT)
                    .until(() -> !consumer.poll(POLL_TIMEOUT).isEmpty());
            consumer.commitSync();
        }
        sdk.admin()
                .resetOffsets("sdk", OffsetReset.Scope.EVERYTHING, new OffsetReset.Target.Offset(2), ChangeMode.APPLY)
                .join();
    }

    private void createStreamsGroup(Path directory) {
        var topology = new StreamsBuilder();
        topology.stream("stamped").foreach((key, value) -> {});
        var streams = new KafkaStreams(
                topology.build(),
                new StreamsConfig(with(Map.of(
                        "application.id",
                        "streams",
                        "group.protocol",
                        "streams",
                        "commit.interval.ms",
                        100,
                        "default.key.serde",
                        org.apache.kafka.common.serialization.Serdes.StringSerde.class,
                        "default.value.serde",
                        org.apache.kafka.common.serialization.Serdes.StringSerde.class,
                        "state.dir",
                        directory.toString()))));
        stillOpen.add(() -> streams.close(Duration.ZERO));
        streams.start();
        await().atMost(TIMEOUT)
                .ignoreExceptions()
                .until(() ->
                        admin
                                .listConsumerGroupOffsets("streams")
                                .partitionsToOffsetAndMetadata()
                                .get()
                                .values()
                                .stream()
                                .anyMatch(committed -> committed.offset() == 5));
    }

    /** Keeps the replicas where they are, also when a node joins. */
    void pauseMoves() {
        sdk.admin().placement().setMovesPaused(true).join();
    }

    /** Moves a replica to node 4, once that has joined. The move stays queued, so the founders keep all data. */
    void queueMove() {
        Placement placement = sdk.admin().placement();
        await().atMost(TIMEOUT).until(() -> placement.describe().join().nodes().size() == 4);
        placement
                .move(
                        List.of(new ReplicaTarget(new io.raftlog.model.TopicPartition("orders", 1), List.of(1, 2, 4))),
                        ChangeMode.APPLY)
                .join();
    }

    /** Writes the topics that a mirror copies from another cluster. */
    static void writeMirrorSource(String kafkaAddress) throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", kafkaAddress);
        try (Admin source = Admin.create(settings);
                var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (String topic : List.of("copied", "adopted")) {
                source.createTopics(List.of(new NewTopic(topic, 1, (short) 1).configs(Map.of("retention.ms", "-1"))))
                        .all()
                        .get();
                producer.send(new ProducerRecord<>(topic, "from the source")).get();
            }
        }
    }

    /** Writes a record that the mirror's source lacks. */
    void writeTailToCut() throws Exception {
        try (var producer = producer(Map.of())) {
            producer.send(new ProducerRecord<>("adopted", "only here")).get();
        }
    }

    /** Only the bucket has the oldest records, and the aborted transaction among them. The large values close segments. */
    private void createTieredTopic() throws Exception {
        createTopic(
                HISTORY.topic(),
                1,
                Map.of("remote.storage.enable", "true", "segment.bytes", "1048576", "local.retention.bytes", "0"));
        try (var producer = producer(Map.of("transactional.id", "historian"))) {
            producer.initTransactions();
            for (int i = 0; i < 8; i++) {
                producer.beginTransaction();
                producer.send(new ProducerRecord<>(
                                HISTORY.topic(), "key-" + i, Integer.toString(i).repeat(300_000)))
                        .get();
                if (i == 1) {
                    producer.abortTransaction();
                } else {
                    producer.commitTransaction();
                }
            }
        }
        // A segment has three transactions, each with a record and a marker. The last segment also stays local.
        await().atMost(TIMEOUT)
                .until(() -> offsetOfHistory(OffsetSpec.earliestLocal()) == 12
                        && offsetOfHistory(OffsetSpec.latestTiered()) == 15);
    }

    private long offsetOfHistory(OffsetSpec spec) throws Exception {
        return admin.listOffsets(Map.of(HISTORY, spec))
                .partitionResult(HISTORY)
                .get()
                .offset();
    }

    /** Of the queue's six jobs, the third waits for its retry. No delay lasts for years, so a description only counts it as unfinished. */
    private void createDelayedJob() {
        var finished = new AtomicInteger();
        Subscription worker = sdk.consumer(Serdes.string(), Serdes.string())
                .queue("reminders")
                .topics(JOBS.topic())
                .handle(
                        job -> {
                            if (job.offset() == 2) {
                                throw new IllegalStateException("not yet");
                            }
                            finished.incrementAndGet();
                        },
                        HandlerOptions.defaults().withRetryDelays(Duration.ofDays(365)));
        try (worker) {
            await().atMost(TIMEOUT).until(() -> finished.get() == 5);
        }
    }

    /** Of six jobs the second is dead, and the fourth is unfinished. */
    private void createQueue() throws Exception {
        createTopic(JOBS.topic(), 1, Map.of());
        var fromStart =
                new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(
                        Map.of(new ConfigResource(ConfigResource.Type.GROUP, "workers"), List.of(fromStart)))
                .all()
                .get();
        try (var producer = producer(Map.of())) {
            for (int i = 0; i < 6; i++) {
                producer.send(new ProducerRecord<>(JOBS.topic(), "job-" + i));
            }
        }
        Map<String, Object> settings = with(Map.of("group.id", "workers", "share.acknowledgement.mode", "explicit"));
        try (var worker = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            worker.subscribe(List.of(JOBS.topic()));
            Map<Long, AcknowledgeType> outcomes = Map.of(1L, AcknowledgeType.REJECT, 3L, AcknowledgeType.RELEASE);
            Set<Long> seen = new TreeSet<>();
            await().pollInSameThread().atMost(TIMEOUT).until(() -> {
                for (var job : worker.poll(POLL_TIMEOUT)) {
                    seen.add(job.offset());
                    worker.acknowledge(job, outcomes.getOrDefault(job.offset(), AcknowledgeType.ACCEPT));
                }
                worker.commitSync();
                return seen.size() == 6;
            });
        }
    }

    private void createAccess() throws Exception {
        var credential = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096);
        admin.alterUserScramCredentials(
                        List.of(new UserScramCredentialUpsertion("shop", credential, "a-password-of-shop")))
                .all()
                .get();
        admin.createAcls(List.of(new AclBinding(
                        new ResourcePattern(ResourceType.TOPIC, "orders", PatternType.PREFIXED),
                        new AccessControlEntry("User:shop", "*", AclOperation.WRITE, AclPermissionType.ALLOW))))
                .all()
                .get();
        admin.alterClientQuotas(List.of(new ClientQuotaAlteration(
                        new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, "shop")),
                        List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 1e6)))))
                .all()
                .get();
    }

    private void createTransactions() throws Exception {
        createTopic("payments", 2, Map.of());
        try (var producer = producer(Map.of("transactional.id", "payer"))) {
            producer.initTransactions();
            pay(producer, "aborted");
            producer.abortTransaction();
            pay(producer, "committed");
            producer.commitTransaction();
        }
    }

    /** A backup would wait for this transaction to end. It does not change the description. */
    void openTransaction() {
        var producer = producer(Map.of("transactional.id", "payer"));
        stillOpen.add(() -> producer.close(Duration.ZERO));
        producer.initTransactions();
        pay(producer, "open");
    }

    /** Begins a transaction with two records and an offset. */
    private void pay(KafkaProducer<String, String> producer, String outcome) {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("payments", 0, null, outcome));
        producer.send(new ProducerRecord<>("payments", 1, null, outcome));
        try (var consumer = consumer(Map.of("group.id", "payer"))) {
            producer.sendOffsetsToTransaction(
                    Map.of(new TopicPartition("orders", 1), new OffsetAndMetadata(outcome.length(), outcome)),
                    consumer.groupMetadata());
        }
        producer.flush();
    }

    /** Returns one line for each fact. A read of committed records ends at an open transaction. */
    List<String> describe() throws Exception {
        List<String> lines = new ArrayList<>();
        lines.add("defaults " + new TreeMap<>(sdk.admin().topicDefaults().join()));
        Set<String> topics = new TreeSet<>(admin.listTopics().names().get());
        // Compaction changes this topic as time passes.
        topics.remove("__raftlog_mirror");
        lines.add("topics " + topics);
        for (String topic : topics) {
            describeConfigs(new ConfigResource(ConfigResource.Type.TOPIC, topic), lines);
            describeRecords(topic, lines);
        }
        for (String group : Stream.concat(
                        IDLE_GROUPS.stream(), Stream.of("classic", "consumer", "sdk", "payer", "streams"))
                .toList()) {
            admin.listConsumerGroupOffsets(group)
                    .partitionsToOffsetAndMetadata()
                    .get()
                    .forEach((partition, at) ->
                            lines.add("offset %s %s %d %s".formatted(group, partition, at.offset(), at.metadata())));
        }
        describeConfigs(new ConfigResource(ConfigResource.Type.GROUP, "workers"), lines);
        admin.listShareGroupOffsets(Map.of("workers", new ListShareGroupOffsetsSpec()))
                .partitionsToOffsetInfo("workers")
                .get()
                .forEach((partition, info) -> {
                    lines.add("queue workers " + partition + " " + info.startOffset());
                    lines.add(
                            "unfinished workers " + partition + " " + info.lag().orElseThrow());
                });
        sdk.admin()
                .deadRecords("workers", new io.raftlog.model.TopicPartition(JOBS.topic(), 0))
                .join()
                .forEach(dead -> lines.add("dead workers " + dead.firstOffset()));
        for (GroupLagListing group : sdk.admin().listGroupLags().join()) {
            group.queue()
                    .ifPresent(jobs -> lines.add("jobs %s unfinished=%d dead=%d"
                            .formatted(group.groupId(), jobs.waiting() + jobs.delayed(), jobs.dead())));
        }
        admin.describeUserScramCredentials()
                .all()
                .get()
                .forEach((user, description) -> description
                        .credentialInfos()
                        .forEach(info -> lines.add(
                                "user " + user + " " + info.mechanism().mechanismName())));
        for (AclBinding acl : admin.describeAcls(AclBindingFilter.ANY).values().get()) {
            lines.add("acl %s %s %s %s %s"
                    .formatted(
                            acl.entry().principal(),
                            acl.entry().operation(),
                            acl.pattern().resourceType(),
                            acl.pattern().patternType(),
                            acl.pattern().name()));
        }
        admin.describeClientQuotas(ClientQuotaFilter.all())
                .entities()
                .get()
                .forEach((entity, limits) -> lines.add("quota " + entity.entries() + " " + limits));
        return lines.stream().map(String::strip).sorted().toList();
    }

    /** Describes the state that only a data directory keeps, and no backup. */
    List<String> describeOperations() throws Exception {
        List<String> lines = new ArrayList<>();
        PlacementDescription placement = sdk.admin().placement().describe().join();
        lines.add("moves paused " + placement.movesPaused());
        sdk.admin().describeCluster().join().nodes().stream()
                .filter(node -> node.nodeId() == 1)
                .forEach(
                        node -> lines.add("level " + node.status().orElseThrow().clusterLevel()));
        if (admin.listTopics().names().get().contains(HISTORY.topic())) {
            lines.add("last tiered " + HISTORY + " " + offsetOfHistory(OffsetSpec.latestTiered()));
        }
        placement.nodes().forEach(node -> lines.add("node " + node.nodeId()));
        placement
                .moves()
                .forEach(move -> lines.add("move %s-%d %s %s"
                        .formatted(move.partition().topic(), move.partition().partition(), move.from(), move.to())));
        sdk.admin()
                .groupHistory("consumer", 10)
                .join()
                .forEach(rebalance -> lines.add("rebalance consumer " + rebalance.epoch() + " " + rebalance.cause()));
        sdk.admin()
                .undoReset("sdk", ChangeMode.DRY_RUN)
                .join()
                .moves()
                .forEach(move -> lines.add("undo sdk " + move.to().orElseThrow()));
        admin.describeStreamsGroups(List.of("streams")).all().get().values().stream()
                .flatMap(group -> group.subtopologies().stream())
                .forEach(subtopology -> lines.add("topology streams " + subtopology.sourceTopics()));
        return lines;
    }

    Collection<MirrorReport> mirrorReports() {
        return MirrorStatus.reports(sdk.admin()).join().values();
    }

    private void describeConfigs(ConfigResource resource, List<String> lines) throws Exception {
        admin.describeConfigs(List.of(resource)).all().get().values().stream()
                .flatMap(config -> config.entries().stream())
                .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG
                        || entry.source() == ConfigEntry.ConfigSource.DYNAMIC_GROUP_CONFIG)
                .forEach(entry -> lines.add("config " + resource.name() + " " + entry.name() + "=" + entry.value()));
    }

    void describeRecords(String topic, List<String> lines) {
        try (var consumer = consumer(Map.of("isolation.level", "read_committed"))) {
            List<TopicPartition> partitions = consumer.partitionsFor(topic).stream()
                    .map(info -> new TopicPartition(topic, info.partition()))
                    .toList();
            lines.add("partitions " + topic + " " + partitions.size());
            consumer.assign(partitions);
            Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
            await().pollInSameThread().pollDelay(Duration.ZERO).atMost(TIMEOUT).until(() -> {
                for (var record : consumer.poll(POLL_TIMEOUT)) {
                    String value = String.valueOf(record.value());
                    lines.add("record %s-%d %d %d %s %s %s"
                            .formatted(
                                    topic,
                                    record.partition(),
                                    record.offset(),
                                    record.timestamp(),
                                    record.key(),
                                    value.length() > 100 ? "#" + value.hashCode() : value,
                                    Arrays.stream(record.headers().toArray())
                                            .map(header -> header.key() + "=" + new String(header.value(), UTF_8))
                                            .toList()));
                }
                return ends.entrySet().stream().allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
            });
        }
    }

    /** Fences the open transaction, commits another one to each partition of its topic, and returns what the queue delivers. */
    List<String> continueWork() throws Exception {
        try (var producer = producer(Map.of("transactional.id", "payer"))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("payments", 0, null, "later"));
            producer.send(new ProducerRecord<>("payments", 1, null, "later"));
            producer.flush();
            producer.commitTransaction();
        }
        List<String> jobs = new ArrayList<>();
        try (var worker = new KafkaShareConsumer<>(
                with(Map.of("group.id", "workers")), new StringDeserializer(), new StringDeserializer())) {
            worker.subscribe(List.of(JOBS.topic()));
            await().pollInSameThread().atMost(TIMEOUT).until(() -> {
                worker.poll(POLL_TIMEOUT).forEach(job -> jobs.add(job.value()));
                return !jobs.isEmpty();
            });
        }
        return jobs;
    }

    private KafkaProducer<String, String> producer(Map<String, Object> settings) {
        return new KafkaProducer<>(with(settings), new StringSerializer(), new StringSerializer());
    }

    private KafkaConsumer<String, String> consumer(Map<String, Object> settings) {
        Map<String, Object> all = with(settings);
        all.putAll(Map.of("auto.offset.reset", "earliest", "enable.auto.commit", false, "fetch.max.wait.ms", 50));
        return new KafkaConsumer<>(all, new StringDeserializer(), new StringDeserializer());
    }

    private Map<String, Object> with(Map<String, Object> settings) {
        Map<String, Object> all = new HashMap<>(settings);
        all.putAll(login);
        return all;
    }

    @Override
    public void close() throws Exception {
        for (AutoCloseable client : stillOpen) {
            client.close();
        }
        admin.close(Duration.ZERO);
        sdk.close();
    }
}
