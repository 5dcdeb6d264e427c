package io.raftlog.broker.listener.kafka;

import static io.raftlog.broker.access.Permission.Operation.ALTER;
import static io.raftlog.broker.access.Permission.Operation.CREATE;
import static io.raftlog.broker.access.Permission.Operation.DESCRIBE_CONFIGS;

import io.raftlog.broker.api.TopicCreation;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.common.Futures;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.TopicConfigs;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.CreateTopicRequest;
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
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidPartitionsException;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.InvalidRequestException;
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
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.CreatePartitionsRequest;
import org.apache.kafka.common.requests.CreateTopicsRequest;
import org.jspecify.annotations.Nullable;

/**
 * Translates CreateTopics and CreatePartitions for {@link TopicCreation}. A request with several faults gets the error
 * that Kafka would find first.
 *
 * <p>Thread-safe.
 */
final class TopicRequests {
    private static final Duration MAX_LEADER_WAIT = Duration.ofMinutes(2);

    private final KafkaBackend backend;
    private final TopicCreation creation;
    private final TopicSettings settings;

    TopicRequests(KafkaBackend backend) {
        this.backend = backend;
        this.creation = backend.creation();
        this.settings = new TopicSettings(backend);
    }

    void serveIn(KafkaApis apis) {
        apis.<CreateTopicsRequest>serve(
                ApiKeys.CREATE_TOPICS, (context, request) -> create(backend.access(context), request.data()));
        apis.<CreatePartitionsRequest>serve(
                ApiKeys.CREATE_PARTITIONS,
                (context, request) -> addPartitions(backend.access(context), request.data()));
    }

    /**
     * Returns the time that is left to wait for leaders. The wait ends before the request times out, because after a
     * timeout Kafka's clients retry and get TOPIC_ALREADY_EXISTS. A client without a timeout does not wait (KIP-4).
     */
    private static Supplier<Optional<Duration>> leaderWait(int timeoutMs) {
        long deadlineNanos =
                System.nanoTime() + Math.min(Duration.ofMillis(timeoutMs).toNanos() / 5 * 4, MAX_LEADER_WAIT.toNanos());
        return () ->
                timeoutMs > 0 ? Optional.of(Duration.ofNanos(deadlineNanos - System.nanoTime())) : Optional.empty();
    }

    private static <T> Stream<T> namedOnce(Collection<T> topics, Function<T, String> name) {
        Map<String, Long> counts = topics.stream().collect(Collectors.groupingBy(name, Collectors.counting()));
        return topics.stream().filter(topic -> counts.getOrDefault(name.apply(topic), 0L) == 1);
    }

    /**
     * Runs the action for each topic, and returns one result for each name. A name that occurs more than once is
     * refused. If the other topics together would add too many partitions ({@code newPartitions}), every topic is
     * refused.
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
                    TopicCreation.requireWithinLimit(count);
                    return Futures.all(byName.values().stream().map(result).toList());
                }),
                error -> topics.stream()
                        .map(topic -> refused.apply(name.apply(topic), error))
                        .toList());
    }

    CompletableFuture<CreateTopicsResponseData> create(RequestAccess access, CreateTopicsRequestData request) {
        Supplier<Optional<Duration>> leaderWait = leaderWait(request.timeoutMs());
        long partitions = namedOnce(request.topics(), CreatableTopic::name)
                .filter(topic -> !topic.name().equals(Topic.CLUSTER_METADATA_TOPIC_NAME))
                .mapToLong(this::partitions)
                .sum();
        return forEachTopic(
                        request.topics(),
                        CreatableTopic::name,
                        CompletableFuture.completedFuture(partitions),
                        topic -> {
                            access.require(CREATE.topic(topic.name()));
                            return creation.create(
                                            access.caller(),
                                            topic.name(),
                                            () -> newTopic(topic, request.validateOnly()),
                                            leaderWait)
                                    .thenApply(created -> result(created, access));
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

    /**
     * Translates a topic. In Kafka's protocol, a count of -1 selects the default and 0 is invalid; in a
     * {@link CreateTopicRequest}, 0 selects the default.
     */
    private TopicCreation.NewTopic newTopic(CreatableTopic topic, boolean validateOnly) {
        Map<String, String> configs = new HashMap<>();
        for (CreatableTopicConfig config : topic.configs()) {
            if (config.value() == null) {
                throw new InvalidConfigurationException(config.name() + " has no value");
            }
            configs.put(config.name(), config.value());
        }
        // Check the configs first, because Kafka reports invalid configs before invalid partitions.
        RequestException.throwIfPresent(TopicConfigs.check(configs, 1));
        List<List<Integer>> assignments = assignments(topic);
        int replicas = assignments.isEmpty()
                ? topic.replicationFactor()
                : assignments.get(0).size();
        if (assignments.isEmpty() && (replicas == 0 || replicas < CreateTopicsRequest.NO_REPLICATION_FACTOR)) {
            throw new InvalidReplicationFactorException("a partition has at least one replica");
        } else if (partitions(topic) == 0) {
            throw new InvalidPartitionsException("a topic has at least one partition");
        }
        var request = CreateTopicRequest.newBuilder()
                .setDryRun(validateOnly)
                .setPartitions(partitions(topic))
                .setReplicationFactor(Math.max(0, replicas))
                .putAllConfigs(configs);
        return new TopicCreation.NewTopic(request, assignments);
    }

    /**
     * Returns the node ids that the request assigns to each partition, in partition order. Empty if the request has no
     * assignments.
     */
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

    private CreatableTopicResult result(TopicInfo topic, RequestAccess access) {
        var result = new CreatableTopicResult()
                .setName(topic.getName())
                .setErrorMessage(null)
                .setTopicId(KafkaBackend.uuid(ByteStrings.uuid(topic.getTopicId())));
        if (!access.allows(DESCRIBE_CONFIGS.topic(topic.getName()))) {
            return result.setTopicConfigErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code());
        }
        return result.setNumPartitions(topic.getPartitionsCount())
                .setReplicationFactor((short) topic.getReplicationFactor())
                .setConfigs(settings.of(topic.getConfigsMap(), topic.getReplicationFactor()).stream()
                        .map(setting -> new CreatableTopicConfigs()
                                .setName(setting.name())
                                // Unlike DescribeConfigs, this response returns a value exactly as the client sent it.
                                .setValue(topic.getConfigsMap().getOrDefault(setting.name(), setting.value()))
                                .setConfigSource(setting.source().id()))
                        .toList());
    }

    private CompletableFuture<CreatePartitionsResponseData> addPartitions(
            RequestAccess access, CreatePartitionsRequestData request) {
        Supplier<Optional<Duration>> leaderWait = leaderWait(request.timeoutMs());
        // Use a fresh image, because the number of new partitions depends on the current count.
        CompletableFuture<MetadataImage> current = backend.metadata().freshImage();
        CompletableFuture<Long> newPartitions =
                current.thenApply(image -> namedOnce(request.topics(), CreatePartitionsTopic::name)

                        // The error for too many partitions would reveal the size of a denied topic.
                        .filter(topic -> access.allows(ALTER.topic(topic.name())))
                        .mapToLong(topic -> TopicCreation.newPartitions(image, topic.name(), topic.count()))
                        .sum());
        return forEachTopic(
                        request.topics(),
                        CreatePartitionsTopic::name,
                        newPartitions,
                        topic -> {
                            access.require(ALTER.topic(topic.name()));
                            return current.thenCompose(image -> creation.addPartitions(
                                            access.caller(),
                                            image,
                                            topic.name(),
                                            topic.count(),
                                            assignments(topic),
                                            request.validateOnly(),
                                            leaderWait))
                                    .thenApply(led -> new CreatePartitionsTopicResult().setName(topic.name()));
                        },
                        (name, error) -> new CreatePartitionsTopicResult()
                                .setName(name)
                                .setErrorCode(error.error().code())
                                .setErrorMessage(error.message()))
                .thenApply(results -> new CreatePartitionsResponseData().setResults(results));
    }

    private static @Nullable List<List<Integer>> assignments(CreatePartitionsTopic topic) {
        return topic.assignments() == null
                ? null
                : topic.assignments().stream()
                        .map(CreatePartitionsAssignment::brokerIds)
                        .toList();
    }
}
