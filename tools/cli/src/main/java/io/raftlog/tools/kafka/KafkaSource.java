package io.raftlog.tools.kafka;

import io.raftlog.broker.config.ConfigKeys;
import io.raftlog.broker.config.GroupSettings;
import io.raftlog.common.Futures;
import io.raftlog.metadata.TopicConfigs;
import io.raftlog.model.MirrorReport;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.record.RecordHeader;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.mirror.Comparison;
import io.raftlog.tools.mirror.Fetcher;
import io.raftlog.tools.mirror.MirrorStore;
import io.raftlog.tools.mirror.Refusals;
import io.raftlog.tools.mirror.Source;
import io.raftlog.tools.mirror.TopicSelection;
import io.raftlog.tools.mirror.TopicSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsResult;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsResult;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * A cluster that speaks Kafka's protocol, as the source of a mirror. Only {@link #fence} writes to it, which Kafka refuses.
 *
 * <p>Confined to one thread at a time, except for {@link #open}.
 */
public final class KafkaSource implements Source, Comparison.Readers, AutoCloseable {
    static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(15);

    /** A partition without a leader delays each round by this time. */
    private static final Duration OFFSETS_TIMEOUT = Duration.ofSeconds(5);

    private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

    /** A name that nothing has. A user who may not describe it may not describe everything. */
    private static final String PROBE = "raftlog-mirror-probe";

    private static final String PARTIAL = "give the source's user that permission, or leave these out:  --partial";

    /** The target's quorum replaces the first, and its racks have other names. */
    private static final Set<String> NOT_COPIED = Set.of("min.insync.replicas", TopicConfigs.LEADER_RACKS);

    /** The settings of a queue for which a broker has defaults of its own, and that change what is delivered. */
    private static final Set<String> INHERITED_BY_QUEUES =
            Set.of("share.record.lock.duration.ms", "share.delivery.count.limit", "share.partition.max.record.locks");

    private static final Map<String, Object> GROUP_DEFAULTS =
            GroupSettings.definitions().defaultValues();

    private final String servers;
    private final Map<String, Object> settings;
    private final Admin admin;
    private final String clusterId;

    private KafkaSource(String servers, Map<String, Object> settings, Admin admin, Duration timeout)
            throws InterruptedException {
        this.servers = servers;
        this.settings = settings;
        this.admin = admin;
        this.clusterId = await(admin.describeCluster(new DescribeClusterOptions().timeoutMs((int) timeout.toMillis()))
                .clusterId());
    }

    /**
     * Connects, and returns when the source has responded.
     *
     * @param clientSettings those of Kafka's Java client, for TLS and SASL
     */
    public static KafkaSource connect(String servers, Map<String, String> clientSettings, Duration timeout)
            throws InterruptedException {
        Map<String, Object> settings = new HashMap<>(Map.of("client.id", "raftlog-mirror", "receive.buffer.bytes", -1));
        settings.putAll(clientSettings);
        // The file may be that of an application. Its group, its offsets and its rack are not the mirror's.
        settings.keySet()
                .removeIf(key ->
                        key.startsWith("group.") || key.equals("client.rack") || key.equals("interceptor.classes"));
        settings.putAll(Map.of(
                "bootstrap.servers",
                servers,
                "enable.metrics.push",
                false,
                "enable.auto.commit",
                false,
                "allow.auto.create.topics",
                false,
                "auto.offset.reset",
                "none",
                "isolation.level",
                "read_committed",
                "key.deserializer",
                ByteArrayDeserializer.class,
                "value.deserializer",
                ByteArrayDeserializer.class,
                "request.timeout.ms",
                (int) REQUEST_TIMEOUT.toMillis(),
                "default.api.timeout.ms",
                (int) REQUEST_TIMEOUT.toMillis()));
        Admin admin;
        try {
            admin = Admin.create(settings);
        } catch (KafkaException e) {
            Throwable cause = e;
            while (cause.getCause() != null) {
                cause = cause.getCause();
            }
            throw CommandFailure.usage(
                    "cannot connect to the source " + servers + ": " + cause.getMessage(),
                    "check --from and --from-config; the jars of a login plugin belong into the directory plugins, beside lib");
        }
        try {
            return new KafkaSource(servers, settings, admin, timeout);
        } catch (RuntimeException | InterruptedException e) {
            admin.close(Duration.ZERO);
            throw e;
        }
    }

    static io.raftlog.model.TopicPartition nameOf(TopicPartition partition) {
        return new io.raftlog.model.TopicPartition(partition.topic(), partition.partition());
    }

    @Override
    public String id() {
        return clusterId;
    }

    @Override
    public boolean isLive() {
        return true;
    }

    Admin admin() {
        return admin;
    }

    /** Returns the result of a call, or throws a {@link CommandFailure} that names the source. */
    <T> T await(KafkaFuture<T> call) throws InterruptedException {
        return awaitUnless(call, Set.of()).orElseThrow();
    }

    /** Like {@link #await}, but returns empty after one of these errors. */
    <T> Optional<T> awaitUnless(KafkaFuture<T> call, Set<Class<? extends Exception>> expected)
            throws InterruptedException {
        try {
            return Optional.ofNullable(call.get());
        } catch (ExecutionException e) {
            Throwable cause = Futures.cause(e);
            if (expected.stream().anyMatch(type -> type.isInstance(cause))) {
                return Optional.empty();
            }
            String source = "the source " + servers;
            switch (cause) {
                case AuthenticationException _ ->
                    throw CommandFailure.of(
                            ErrorCode.AUTHENTICATION_FAILED,
                            source + " refuses the login: " + cause.getMessage(),
                            "check --from-config");
                case AuthorizationException _ ->
                    throw CommandFailure.of(
                            ErrorCode.NOT_AUTHORIZED,
                            source + " denies a request: " + cause.getMessage(),
                            "the permissions are listed in docs/how-to/migrate.md");
                case TimeoutException _ ->
                    throw CommandFailure.of(
                            ErrorCode.UNREACHABLE,
                            source + " does not respond",
                            "--from names a port of Kafka's protocol; for TLS or SASL, add --from-config FILE");
                default -> throw CommandFailure.failed(source + " has failed: " + cause);
            }
        }
    }

    private static boolean isDenied(KafkaFuture<?> call) throws InterruptedException {
        try {
            call.get();
            return false;
        } catch (ExecutionException e) {
            return e.getCause() instanceof AuthorizationException;
        }
    }

    @Override
    public List<Topic> topics(TopicSelection selected, Refusals refusals) throws InterruptedException {
        if (!selected.isByName()
                && isDenied(admin.describeTopics(List.of(PROBE)).allTopicNames())) {
            refusals.add(
                    "the source may hide topics, because its user may not describe all of them",
                    "name the topics with --topic, or copy the visible ones:  --partial");
        }
        Set<String> all = new TreeSet<>(
                selected.isByName()
                        ? selected.included()
                        : await(admin.listTopics().names()));
        all.removeIf(name -> !selected.includes(name));
        var descriptions = admin.describeTopics(all, new DescribeTopicsOptions().includeAuthorizedOperations(true))
                .topicNameValues();
        var configs = admin.describeConfigs(
                        all.stream().map(KafkaSource::topicResource).toList())
                .values();
        List<Topic> topics = new ArrayList<>();
        for (String name : all) {
            KafkaFuture<TopicDescription> describing = Objects.requireNonNull(descriptions.get(name));
            KafkaFuture<Config> configuring = Objects.requireNonNull(configs.get(topicResource(name)));
            if (isDenied(describing) || isDenied(configuring)) {
                refusals.add("topic " + name + ": the source denies Describe or DescribeConfigs", PARTIAL);
                continue;
            }
            Set<Class<? extends Exception>> deleted =
                    Set.of(UnknownTopicOrPartitionException.class, InvalidTopicException.class);
            TopicDescription topic = awaitUnless(describing, deleted).orElse(null);
            Config config = awaitUnless(configuring, deleted).orElse(null);
            if (topic == null || config == null || topic.isInternal()) {
                continue;
            }
            if (topic.authorizedOperations() != null
                    && !topic.authorizedOperations().contains(AclOperation.READ)) {
                refusals.add("topic " + name + ": the source denies Read", PARTIAL);
            } else {
                topics.add(new Topic(
                        name, topic.topicId().toString(), topic.partitions().size(), 0, configsOf(config)));
            }
        }
        return topics;
    }

    private static ConfigResource topicResource(String name) {
        return new ConfigResource(ConfigResource.Type.TOPIC, name);
    }

    /** The topic's own settings, and those that it inherits and that differ from raftlog's defaults. */
    private static Map<String, String> configsOf(Config config) {
        Map<String, String> configs = new TreeMap<>();
        for (ConfigEntry entry : config.entries()) {
            String ours = TopicSettings.DEFAULTS.get(entry.name());
            boolean isOwn = entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG;
            if (entry.value() != null
                    && !NOT_COPIED.contains(entry.name())
                    && (isOwn || (ours != null && !ours.equals(entry.value())))) {
                configs.put(entry.name(), entry.value());
            }
        }
        return configs;
    }

    @Override
    public List<Group> groups(Refusals refusals) throws InterruptedException {
        Set<AclOperation> onCluster = awaitUnless(
                        admin.describeCluster(new DescribeClusterOptions().includeAuthorizedOperations(true))
                                .authorizedOperations(),
                        Set.of(UnsupportedVersionException.class))
                .orElse(Set.of(AclOperation.DESCRIBE));
        if (!onCluster.contains(AclOperation.DESCRIBE)
                && isDenied(admin.listConsumerGroupOffsets(PROBE).all())) {
            refusals.add("the source may hide groups, because its user may not describe all of them", PARTIAL);
        }
        List<GroupListing> listed = new ArrayList<>(await(admin.listGroups().all()));
        listed.removeIf(group -> group.groupId().equals(MirrorReport.GROUP));
        if (listed.isEmpty()) {
            return List.of();
        }
        Map<String, KafkaFuture<Map<TopicPartition, Offset>>> offsets = offsets(listed);
        var configs = admin.describeConfigs(
                        listed.stream().map(KafkaSource::groupResource).toList())
                .values();
        List<Group> groups = new ArrayList<>();
        for (GroupListing group : listed) {
            String label = "group \"" + Names.printable(group.groupId()) + "\"";
            var committed = Objects.requireNonNull(offsets.get(group.groupId()));
            KafkaFuture<Config> configuring = Objects.requireNonNull(configs.get(groupResource(group)));
            if (isDenied(committed)) {
                refusals.add(label + ": the source denies Describe", PARTIAL);
                continue;
            }
            // A consumer group's settings are only timeouts, but those of a queue decide which records it delivers, and
            // how often.
            if (isQueue(group) && isDenied(configuring)) {
                refusals.add(label + ": the source denies DescribeConfigs, which a queue needs", PARTIAL);
                continue;
            }
            Optional<Map<TopicPartition, Offset>> read = awaitUnless(
                    committed,
                    isQueue(group)
                            ? Set.of(GroupIdNotFoundException.class, RetriableException.class)
                            : Set.of(GroupIdNotFoundException.class));
            Map<io.raftlog.model.TopicPartition, Offset> found = new HashMap<>();
            read.orElse(Map.of()).forEach((partition, offset) -> found.put(nameOf(partition), offset));
            boolean active = group.groupState()
                    .filter(state -> state != GroupState.EMPTY && state != GroupState.DEAD)
                    .isPresent();
            groups.add(new Group(
                    group.groupId(),
                    found,
                    groupConfigs(configuring, isQueue(group)),
                    active,
                    isQueue(group),
                    read.isPresent() || !isQueue(group)));
        }
        return List.copyOf(groups);
    }

    private static ConfigResource groupResource(GroupListing group) {
        return new ConfigResource(ConfigResource.Type.GROUP, group.groupId());
    }

    private static boolean isQueue(GroupListing group) {
        return group.type().equals(Optional.of(GroupType.SHARE));
    }

    private Map<String, KafkaFuture<Map<TopicPartition, Offset>>> offsets(List<GroupListing> listed) {
        Map<String, ListConsumerGroupOffsetsSpec> groups = new HashMap<>();
        Map<String, ListShareGroupOffsetsSpec> queues = new HashMap<>();
        for (GroupListing group : listed) {
            if (isQueue(group)) {
                queues.put(group.groupId(), new ListShareGroupOffsetsSpec());
            } else {
                groups.put(group.groupId(), new ListConsumerGroupOffsetsSpec());
            }
        }
        ListConsumerGroupOffsetsResult ofGroups = admin.listConsumerGroupOffsets(groups);
        ListShareGroupOffsetsResult ofQueues = admin.listShareGroupOffsets(
                queues, new ListShareGroupOffsetsOptions().timeoutMs((int) OFFSETS_TIMEOUT.toMillis()));
        Map<String, KafkaFuture<Map<TopicPartition, Offset>>> offsets = new HashMap<>();
        groups.keySet()
                .forEach(id -> offsets.put(
                        id,
                        known(
                                ofGroups.partitionsToOffsetAndMetadata(id),
                                found -> new Offset(found.offset(), found.metadata()))));
        queues.keySet()
                .forEach(id -> offsets.put(
                        id,
                        known(
                                ofQueues.partitionsToOffsetInfo(id),
                                found -> new Offset(
                                        found.startOffset(),
                                        "",
                                        Optional.empty(),
                                        found.lag().orElse(-1L)))));
        return offsets;
    }

    /** Leaves out the partitions without an offset, for which Kafka's client has null. */
    private static <T> KafkaFuture<Map<TopicPartition, Offset>> known(
            KafkaFuture<Map<TopicPartition, T>> response, Function<T, Offset> offset) {
        return response.thenApply(all -> all.entrySet().stream()
                .filter(each -> each.getValue() != null)
                .collect(Collectors.toMap(Map.Entry::getKey, each -> offset.apply(each.getValue()))));
    }

    /** The group's own settings, and those that a queue inherits and that differ from raftlog's defaults. Empty before Kafka 4.0. */
    private Map<String, String> groupConfigs(KafkaFuture<Config> configuring, boolean isQueue)
            throws InterruptedException {
        Set<Class<? extends Exception>> absent =
                isQueue ? Set.of(GroupIdNotFoundException.class) : Set.of(ApiException.class);
        Map<String, String> configs = new TreeMap<>();
        for (ConfigEntry entry :
                awaitUnless(configuring, absent).map(Config::entries).orElse(List.of())) {
            boolean isOwn = entry.source() == ConfigEntry.ConfigSource.DYNAMIC_GROUP_CONFIG;
            boolean differs = isQueue
                    && INHERITED_BY_QUEUES.contains(entry.name())
                    && !String.valueOf(GROUP_DEFAULTS.get(entry.name())).equals(entry.value());
            if (entry.value() != null && (isOwn || differs)) {
                configs.put(entry.name(), entry.value());
            }
        }
        return configs;
    }

    /**
     * Whether the source is a raftlog, which supports one level of each feature where a Kafka supports a range. The features need no
     * permission, so a denial cannot make a promotion skip its fence.
     */
    public boolean isRaftlog() throws InterruptedException {
        var features = await(admin.describeFeatures().featureMetadata()).supportedFeatures();
        return features.containsKey("transaction.version")
                && features.values().stream().allMatch(range -> range.minVersion() == range.maxVersion());
    }

    /** The addresses of the nodes' own protocol if this is a raftlog cluster; empty if it is not, or does not show its settings. */
    public List<NodeAddress> raftlogAddresses() throws InterruptedException {
        List<NodeAddress> addresses = new ArrayList<>();
        for (Node node : await(admin.describeCluster().nodes())) {
            var broker = new ConfigResource(ConfigResource.Type.BROKER, node.idString());
            Optional<Config> config = awaitUnless(
                            admin.describeConfigs(List.of(broker), new DescribeConfigsOptions().timeoutMs((int)
                                                    OFFSETS_TIMEOUT.toMillis()))
                                    .all(),
                            Set.of(ApiException.class))
                    .map(all -> all.get(broker));
            if (config.isEmpty()) {
                continue;
            }
            Function<String, Optional<NodeAddress>> address =
                    key -> Optional.ofNullable(config.get().get(key))
                            .map(ConfigEntry::value)
                            .filter(value -> !value.isBlank())
                            .map(NodeAddress::parse);
            Optional<NodeAddress> listen = address.apply(ConfigKeys.LISTEN);
            if (listen.isEmpty()) {
                return List.of();
            }
            addresses.add(address.apply(ConfigKeys.ADVERTISED)
                    .orElse(new NodeAddress(node.host(), listen.get().port())));
        }
        return List.copyOf(addresses);
    }

    /** Whether the connections have neither TLS nor a login. */
    public boolean isPlaintext() {
        return settings.getOrDefault("security.protocol", "PLAINTEXT").equals("PLAINTEXT");
    }

    @Override
    public Map<io.raftlog.model.TopicPartition, Range> ranges(Set<io.raftlog.model.TopicPartition> names)
            throws InterruptedException {
        List<TopicPartition> partitions = names.stream()
                .map(name -> new TopicPartition(name.topic(), name.partition()))
                .toList();
        ListOffsetsResult starts = listOffsets(partitions, OffsetSpec.earliest(), IsolationLevel.READ_UNCOMMITTED);
        ListOffsetsResult stables = listOffsets(partitions, OffsetSpec.latest(), IsolationLevel.READ_COMMITTED);
        ListOffsetsResult ends = listOffsets(partitions, OffsetSpec.latest(), IsolationLevel.READ_UNCOMMITTED);
        Map<io.raftlog.model.TopicPartition, Range> ranges = new HashMap<>();
        for (TopicPartition partition : partitions) {
            long start = offsetOf(starts, partition);
            long stable = offsetOf(stables, partition);
            long end = offsetOf(ends, partition);
            if (start >= 0 && stable >= 0 && end >= 0) {
                ranges.put(
                        nameOf(partition),
                        new Range(start, Math.max(start, Math.min(stable, end)), Math.max(start, end)));
            }
        }
        return ranges;
    }

    private ListOffsetsResult listOffsets(List<TopicPartition> partitions, OffsetSpec spec, IsolationLevel isolation) {
        return admin.listOffsets(
                partitions.stream().collect(Collectors.toMap(partition -> partition, partition -> spec)),
                new ListOffsetsOptions(isolation).timeoutMs((int) OFFSETS_TIMEOUT.toMillis()));
    }

    /** Returns -1 if the partition is unavailable. */
    private long offsetOf(ListOffsetsResult result, TopicPartition partition) throws InterruptedException {
        return awaitUnless(result.partitionResult(partition), Set.of(RetriableException.class))
                .map(ListOffsetsResult.ListOffsetsResultInfo::offset)
                .orElse(-1L);
    }

    @Override
    public Fetcher fetcher() {
        return new KafkaFetcher(new ConsumerConfig(settings));
    }

    private static Map<ConfigResource, Collection<AlterConfigOp>> changesTo(Map<String, String> marks) {
        Map<ConfigResource, Collection<AlterConfigOp>> changes = new HashMap<>();
        marks.forEach((topic, mark) -> changes.put(
                topicResource(topic),
                List.of(new AlterConfigOp(
                        new ConfigEntry(TopicConfigs.MIRROR_SOURCE, mark), AlterConfigOp.OpType.SET))));
        return changes;
    }

    /** Throws unless the source would accept this {@link #fence}, and changes nothing. */
    public void requireFence(Map<String, String> marks) throws InterruptedException {
        var validated = admin.incrementalAlterConfigs(changesTo(marks), new AlterConfigsOptions().validateOnly(true))
                .all();
        if (isDenied(validated)) {
            throw CommandFailure.of(
                    ErrorCode.NOT_AUTHORIZED,
                    "nothing is promoted, because the source denies the fence",
                    "give --from-profile a user with alter-configs on these topics and write on the topic "
                            + MirrorStore.TOPIC + ", such as the one that mirrors to that cluster");
        }
        if (awaitUnless(validated.thenApply(done -> true), Set.of(InvalidConfigurationException.class))
                .isEmpty()) {
            throw CommandFailure.usage(
                    "--fence needs a source that is a raftlog cluster",
                    "stop the producers yourself, and leave it out");
        }
    }

    /**
     * Makes topics of a raftlog cluster refuse their producers. Returns when every node that responds has that metadata.
     *
     * @param marks the new {@code mirror.source} of each topic
     */
    public void fence(Map<String, String> marks) throws InterruptedException {
        requireFence(marks);
        await(admin.incrementalAlterConfigs(changesTo(marks)).all().thenApply(done -> true));
        var request = new DescribeConfigsRequestData();
        marks.keySet()
                .forEach(topic -> request.resources()
                        .add(new DescribeConfigsRequestData.DescribeConfigsResource()
                                .setResourceType(ConfigResource.Type.TOPIC.id())
                                .setResourceName(topic)
                                .setConfigurationKeys(List.of(TopicConfigs.MIRROR_SOURCE))));
        long deadline = System.nanoTime() + REQUEST_TIMEOUT.toNanos();
        try (var nodes = new KafkaFetcher(new ConsumerConfig(settings))) {
            for (Node node : await(admin.describeCluster().nodes())) {
                while (nodes.call(node, new DescribeConfigsRequest.Builder(request), OFFSETS_TIMEOUT)
                                        .orElse(null)
                                instanceof DescribeConfigsResponse response
                        && response.data().results().stream()
                                .anyMatch(topic -> topic.configs().isEmpty())) {
                    if (System.nanoTime() - deadline > 0) {
                        throw CommandFailure.of(
                                ErrorCode.TIMED_OUT,
                                "node " + node.id() + " of the source does not know of the fence yet",
                                "run this again");
                    }
                    Thread.sleep(POLL_TIMEOUT.toMillis());
                }
            }
        }
    }

    @Override
    public Comparison.Reader open(io.raftlog.model.TopicPartition name, long offset) {
        var partition = new TopicPartition(name.topic(), name.partition());
        Map<String, Object> own = new HashMap<>(settings);
        own.put("client.id", settings.get("client.id") + "-" + name.topic() + "-" + name.partition());
        own.put("fetch.max.wait.ms", (int) POLL_TIMEOUT.toMillis());
        var consumer = new KafkaConsumer<byte[], byte[]>(own);
        consumer.assign(List.of(partition));
        consumer.seek(partition, offset);
        return new Comparison.Reader() {
            @Override
            public List<Comparison.Row> poll() {
                try {
                    return consumer.poll(POLL_TIMEOUT).records(partition).stream()
                            .map(KafkaSource::rowOf)
                            .toList();
                } catch (OffsetOutOfRangeException e) {
                    throw new Comparison.DeletedException(e);
                } catch (KafkaException e) {
                    throw CommandFailure.failed(
                            "the source cannot read " + name + " at offset " + position() + ": " + e.getMessage());
                }
            }

            @Override
            public long position() {
                return consumer.position(partition);
            }

            @Override
            public void close() {
                consumer.close(CloseOptions.timeout(Duration.ZERO));
            }
        };
    }

    private static Comparison.Row rowOf(ConsumerRecord<byte[], byte[]> record) {
        return new Comparison.Row(
                record.offset(),
                record.timestamp(),
                Comparison.wrap(record.key()),
                Comparison.wrap(record.value()),
                Stream.of(record.headers().toArray())
                        .map(header -> new RecordHeader(header.key(), Comparison.wrap(header.value())))
                        .toList());
    }

    @Override
    public void close() {
        admin.close(Duration.ZERO);
    }
}
