package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.api.Caller;
import io.raftlog.broker.api.Permission;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.common.Futures;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.NodeState;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.TopicConfigs;
import io.raftlog.metadata.TopicRules;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.AlterTopicRequest;
import io.raftlog.protocol.v1.CreateTopicRequest;
import io.raftlog.protocol.v1.CreateTopicResponse;
import io.raftlog.protocol.v1.TopicInfo;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidPartitionsException;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicConfigs;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResultCollection;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.CreatePartitionsRequest;
import org.apache.kafka.common.requests.CreateTopicsRequest;

/**
 * Handles CreateTopics and CreatePartitions. A response waits for the {@linkplain LeaderHandler#awaitPreferredLeaders
 * leaders} of the new partitions. It is a success even if that wait times out, because the partitions exist. A request
 * with several faults gets the error that Kafka would find first.
 *
 * <p>Thread-safe.
 */
final class TopicRequests {
    private static final Duration MAX_LEADER_WAIT = Duration.ofMinutes(2);

    private final KafkaBackend backend;

    private final TopicSettings settings;

    TopicRequests(KafkaBackend backend) {
        this.backend = backend;

        this.settings = new TopicSettings(backend);
    }

    void serveIn(KafkaApis apis) {
        apis.<CreateTopicsRequest>serve(
                ApiKeys.CREATE_TOPICS, (context, request) -> create(request.data(), name -> Optional.empty()));
        apis.<CreatePartitionsRequest>serve(
                ApiKeys.CREATE_PARTITIONS, (context, request) -> addPartitions(request.data()));
    }

    /**
     * The deadline of the wait for leaders. It expires before the request's timeout, because Kafka's clients would
     * retry at the timeout, and then get TOPIC_ALREADY_EXISTS.
     */
    private record Deadline(long nanos) {
        static Deadline within(int timeoutMs) {
            long wait = Math.min(Duration.ofMillis(timeoutMs).toNanos() / 5 * 4, MAX_LEADER_WAIT.toNanos());
            return new Deadline(System.nanoTime() + wait);
        }

        Duration remaining() {
            return Duration.ofNanos(nanos - System.nanoTime());
        }
    }

    private static <T> Stream<T> namedOnce(Collection<T> topics, Function<T, String> name) {
        Map<String, Long> counts = topics.stream().collect(Collectors.groupingBy(name, Collectors.counting()));
        return topics.stream().filter(topic -> counts.getOrDefault(name.apply(topic), 0L) == 1);
    }

    /**
     * Runs the action for each topic, and returns one result for each name. A name that occurs more than once is
     * refused. If the remaining entries together add too many partitions, all entries fail.
     */
    private static <T, R> CompletableFuture<List<R>> forEachTopic(
            Collection<T> topics,
            Function<T, String> name,
            CompletableFuture<Long> newPartitions,
            Function<T, CompletableFuture<R>> action,
            BiFunction<String, ApiError, R> refused) {
        Map<String, List<T>> byName =
                topics.stream().collect(Collectors.groupingBy(name, LinkedHashMap::new, Collectors.toList()));
        Function<List<T>, CompletableFuture<R>> result = named -> ApiResults.attempt(
                () -> {
                    if (named.size() > 1) {
                        throw new InvalidRequestException("the request names this topic more than once");
                    }
                    return action.apply(named.get(0));
                },
                error -> refused.apply(name.apply(named.get(0)), error));
        return ApiResults.attempt(
                () -> newPartitions.thenCompose(count -> {
                    if (count > TopicRules.MAX_NEW_PARTITIONS) {
                        throw new PolicyViolationException(
                                "the request asks for " + count + " new partitions, more than "
                                        + TopicRules.MAX_NEW_PARTITIONS + " (send several requests)");
                    }
                    return Futures.all(byName.values().stream().map(result).toList());
                }),
                error -> topics.stream()
                        .map(topic -> refused.apply(name.apply(topic), error))
                        .toList());
    }

    /** Creates topics as a side effect of another request, so each must be admitted separately. */
    CompletableFuture<CreateTopicsResponseData> createFor(Caller caller, CreateTopicsRequestData request) {
        return create(request, name -> backend.api().admit(caller, Permission.Operation.CREATE.topic(name)));
    }

    private CompletableFuture<CreateTopicsResponseData> create(
            CreateTopicsRequestData request, Function<String, Optional<Refusal>> admit) {
        Deadline deadline = Deadline.within(request.timeoutMs());
        long partitions = namedOnce(request.topics(), CreatableTopic::name)
                .filter(topic -> !topic.name().equals(Topic.CLUSTER_METADATA_TOPIC_NAME))
                .mapToLong(this::partitions)
                .sum();
        return forEachTopic(
                        request.topics(),
                        CreatableTopic::name,
                        CompletableFuture.completedFuture(partitions),
                        topic -> {
                            RequestException.throwIfPresent(admit.apply(topic.name()));
                            return create(topic, request.validateOnly(), deadline);
                        },
                        (name, error) -> new CreatableTopicResult()
                                .setName(name)
                                .setErrorCode(error.error().code())
                                .setErrorMessage(error.message()))
                .thenApply(results -> new CreateTopicsResponseData()
                        .setTopics(new CreatableTopicResultCollection(results.iterator())));
    }

    private int partitions(CreatableTopic topic) {
        if (!topic.assignments().isEmpty()) {
            return topic.assignments().size();
        }
        return topic.numPartitions() == CreateTopicsRequest.NO_NUM_PARTITIONS
                ? backend.config().topicDefaults().partitions()
                : Math.max(0, topic.numPartitions());
    }

    private CompletableFuture<CreatableTopicResult> create(
            CreatableTopic topic, boolean validateOnly, Deadline deadline) {
        MetadataImage image = backend.metadata().image();
        // The name may be free although this node's copy of the metadata still has it.
        CompletableFuture<MetadataImage> current =
                collidingTopic(topic.name(), image).isPresent()
                        ? backend.metadata().freshImage()
                        : CompletableFuture.completedFuture(image);
        return current.thenCompose(now ->
                        backend.handlers().topics().create(newTopic(topic, validateOnly, now), assignments(topic)))
                .thenApply(CreateTopicResponse::getTopic)
                .thenCompose(created -> backend.leaders()
                        .awaitPreferredLeaders(ByteStrings.uuid(created.getTopicId()), 0, deadline.remaining())
                        .thenApply(led -> result(created)));
    }

    /** The topic with this name, or with one that differs only in '.' and '_', which Kafka treats as a collision. */
    static Optional<String> collidingTopic(String name, MetadataImage image) {
        return image.topic(name).isPresent() || !Topic.hasCollisionChars(name)
                ? image.topic(name).map(RegisteredTopic::name)
                : image.topics().keySet().stream()
                        .filter(other -> Topic.hasCollision(name, other))
                        .findFirst();
    }

    private CreateTopicRequest newTopic(CreatableTopic topic, boolean validateOnly, MetadataImage image) {
        RequestException.throwIfPresent(TopicRules.checkNewName(topic.name(), image));
        collidingTopic(topic.name(), image).ifPresent(other -> {
            throw new InvalidTopicException("topic " + topic.name() + " collides with the existing topic " + other);
        });
        Map<String, String> configs = new HashMap<>();
        for (CreatableTopicConfig config : topic.configs()) {
            if (config.value() == null) {
                throw new InvalidConfigurationException(config.name() + " has no value");
            }
            configs.put(config.name(), config.value());
        }
        RequestException.throwIfPresent(TopicConfigs.check(configs, 1));
        List<List<Integer>> assignments = assignments(topic);
        requireProposable(assignments, image);
        int replicas = assignments.isEmpty()
                ? topic.replicationFactor()
                : assignments.get(0).size();
        if (assignments.isEmpty() && (replicas == 0 || replicas < CreateTopicsRequest.NO_REPLICATION_FACTOR)) {
            throw new InvalidReplicationFactorException("a partition has at least one replica");
        } else if (partitions(topic) == 0) {
            throw new InvalidPartitionsException("a topic has at least one partition");
        }
        int replicationFactor = replicas == CreateTopicsRequest.NO_REPLICATION_FACTOR
                ? backend.config().topicDefaults().replicationFactor()
                : TopicRules.oddReplicationFactor(replicas, activeNodes(image));
        return CreateTopicRequest.newBuilder()
                .setName(topic.name())
                .setPartitions(partitions(topic))
                .setReplicationFactor(replicationFactor)
                .putAllConfigs(configs)
                .setDryRun(validateOnly)
                .build();
    }

    /** The replicas of each partition. */
    private static List<List<Integer>> assignments(CreatableTopic topic) {
        if (!topic.assignments().isEmpty()
                && (topic.replicationFactor() != CreateTopicsRequest.NO_REPLICATION_FACTOR
                        || topic.numPartitions() != CreateTopicsRequest.NO_NUM_PARTITIONS)) {
            throw new InvalidRequestException(
                    "with assignments, the number of partitions and the replication factor must be -1");
        }
        return IntStream.range(0, topic.assignments().size())
                .mapToObj(partition -> Optional.ofNullable(topic.assignments().find(partition))
                        .map(CreatableReplicaAssignment::brokerIds)
                        .orElseThrow(() -> new InvalidReplicaAssignmentException("partition " + partition
                                + " has no assignment (number the partitions from 0, each once)")))
                .toList();
    }

    /** Bounds the size of the assignments, so that they fit into a command. The metadata group validates the rest. */
    private static void requireProposable(List<List<Integer>> assignments, MetadataImage image) {
        if (assignments.stream().anyMatch(nodes -> nodes.size() > image.nodes().size())) {
            throw new InvalidReplicaAssignmentException("an assignment has more nodes than the cluster");
        }
    }

    private static int activeNodes(MetadataImage image) {
        return (int) image.nodes().keySet().stream()
                .filter(node -> image.membership().state(node) == NodeState.ACTIVE)
                .count();
    }

    private CreatableTopicResult result(TopicInfo topic) {
        return new CreatableTopicResult()
                .setName(topic.getName())
                .setErrorMessage(null)
                .setTopicId(KafkaBackend.uuid(ByteStrings.uuid(topic.getTopicId())))
                .setNumPartitions(topic.getPartitionsCount())
                .setReplicationFactor((short) topic.getReplicationFactor())
                .setConfigs(settings.of(topic.getConfigsMap(), topic.getReplicationFactor()).stream()
                        .map(setting -> new CreatableTopicConfigs()
                                .setName(setting.name())
                                // Unlike DescribeConfigs, this response repeats a value as it was written.
                                .setValue(topic.getConfigsMap().getOrDefault(setting.name(), setting.value()))
                                .setConfigSource(setting.source().id()))
                        .toList());
    }

    private CompletableFuture<CreatePartitionsResponseData> addPartitions(CreatePartitionsRequestData request) {
        Deadline deadline = Deadline.within(request.timeoutMs());
        // How many partitions are new depends on how many there are now.
        CompletableFuture<MetadataImage> current = backend.metadata().freshImage();
        CompletableFuture<Long> newPartitions = current.thenApply(image -> namedOnce(
                        request.topics(), CreatePartitionsTopic::name)
                .mapToLong(topic -> image.topic(topic.name())
                        .map(known -> Math.max(
                                0, (long) topic.count() - known.partitions().size()))
                        .orElse(0L))
                .sum());
        return forEachTopic(
                        request.topics(),
                        CreatePartitionsTopic::name,
                        newPartitions,
                        topic -> current.thenCompose(
                                        image -> addPartitions(topic, request.validateOnly(), image, deadline))
                                .thenApply(led -> new CreatePartitionsTopicResult().setName(topic.name())),
                        (name, error) -> new CreatePartitionsTopicResult()
                                .setName(name)
                                .setErrorCode(error.error().code())
                                .setErrorMessage(error.message()))
                .thenApply(results -> new CreatePartitionsResponseData().setResults(results));
    }

    private CompletableFuture<?> addPartitions(
            CreatePartitionsTopic entry, boolean validateOnly, MetadataImage image, Deadline deadline) {
        RegisteredTopic topic = image.topic(entry.name())
                .orElseThrow(() -> new RequestException(
                        TopicRules.unknownTopic(entry.name(), image.topics().keySet())));
        int before = topic.partitions().size();
        if (entry.count() <= before) {
            throw new InvalidPartitionsException(
                    "the topic already has " + before + " partitions; " + entry.count() + " would be no increase");
        } else if (entry.assignments() != null && entry.assignments().size() != entry.count() - before) {
            throw new InvalidReplicaAssignmentException("each new partition needs one assignment (or give null)");
        }
        List<List<Integer>> assignments = entry.assignments() == null
                ? List.of()
                : entry.assignments().stream()
                        .map(CreatePartitionsAssignment::brokerIds)
                        .toList();
        requireProposable(assignments, image);
        // Kafka's protocol has no flag to accept that keys move to other partitions.
        var change = AlterTopicRequest.newBuilder()
                .setName(topic.name())
                .setPartitions(entry.count())
                .setAcceptKeyOrderBreak(true)
                .setDryRun(validateOnly)
                .build();
        return backend.handlers()
                .topics()
                .alter(change, assignments)
                .thenCompose(
                        added -> backend.leaders().awaitPreferredLeaders(topic.id(), before, deadline.remaining()));
    }
}
