package io.raftlog.broker.group.hosted;

import static org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest.CONSUMER_GENERATED_MEMBER_ID_REQUIRED_VERSION;
import static org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest.JOIN_GROUP_MEMBER_EPOCH;
import static org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest.LEAVE_GROUP_STATIC_MEMBER_EPOCH;

import com.google.re2j.PatternSyntaxException;
import io.raftlog.metadata.Patterns;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.InvalidRegularExpression;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.StreamsInvalidTopologyException;
import org.apache.kafka.common.errors.UnsupportedAssignorException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.CopartitionGroup;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.KeyValue;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskIds;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TopicInfo;
import org.jspecify.annotations.Nullable;

/**
 * Validates the heartbeats of consumer groups (KIP-848) and streams groups (KIP-1071), because the Kafka library's
 * shard assumes valid input. The order of the checks matters: a heartbeat with several faults must get the same error
 * as from Kafka.
 *
 * <p>Each method throws the Kafka exception that corresponds to the error code for the client.
 */
final class HeartbeatValidator {
    private static final int NO_REBALANCE_TIMEOUT = -1;

    /** Limits a topology's size, because the Kafka library takes cubic time to derive its partition counts. */
    private static final int MAX_SUBTOPOLOGIES = 1_000;

    /**
     * Limits the work of deriving a topology's partition counts, as estimated by {@link #steps}. A chain of
     * {@link #MAX_SUBTOPOLOGIES} subtopologies needs a fifth of this limit.
     */
    private static final long MAX_TOPOLOGY_STEPS = 5_000_000;

    /**
     * Long subtopology ids would slow the assignor, which compares them for each task. The ids that Kafka Streams
     * generates are small numbers.
     */
    private static final int MAX_SUBTOPOLOGY_ID_CHARS = 255;

    /** Below this cluster level, the next coordinator may be one that refuses the static members of a streams group. */
    private static final int STATIC_STREAMS_LEVEL = 3;

    private HeartbeatValidator() {}

    /** @param assignors the names of the coordinator's assignors */
    static void validate(ConsumerGroupHeartbeatRequestData request, short version, List<String> assignors) {
        int epoch = request.memberEpoch();
        // In version 0 the coordinator chooses the id of a new member, and identifies a static member by its instance
        // id.
        boolean needsMemberId = version >= CONSUMER_GENERATED_MEMBER_ID_REQUIRED_VERSION
                || (epoch != JOIN_GROUP_MEMBER_EPOCH && epoch != LEAVE_GROUP_STATIC_MEMBER_EPOCH);
        if (needsMemberId) {
            requireNotBlank(request.memberId(), "member id");
        }
        requireNotBlank(request.groupId(), "group id");
        requireNotBlank(request.rackId(), "rack id");
        validateEpoch(epoch, request.instanceId(), request.rebalanceTimeoutMs());
        if (epoch == JOIN_GROUP_MEMBER_EPOCH) {
            require(isEmptyList(request.topicPartitions()), "a joining member must send an empty list of partitions");
            require(
                    request.subscribedTopicNames() != null || request.subscribedTopicRegex() != null,
                    "a joining member must subscribe to topics or to a pattern");
        }
        if (request.serverAssignor() != null && !assignors.contains(request.serverAssignor())) {
            throw new UnsupportedAssignorException("ServerAssignor " + request.serverAssignor()
                    + " is not supported: choose one of " + String.join(", ", assignors));
        }
        validatePattern(request.subscribedTopicRegex());
    }

    static void validate(ShareGroupHeartbeatRequestData request) {
        requireNotBlank(request.memberId(), "member id");
        requireNotBlank(request.groupId(), "group id");
        requireNotBlank(request.rackId(), "rack id");
        require(request.memberEpoch() >= -1, "the member epoch must be -1 or more");
        require(
                request.memberEpoch() != JOIN_GROUP_MEMBER_EPOCH
                        || (request.subscribedTopicNames() != null
                                && !request.subscribedTopicNames().isEmpty()),
                "a joining member must subscribe to topics");
    }

    /** Refuses a pattern that would cost too much when the Kafka library compiles it. */
    static void validatePattern(@Nullable String pattern) {
        try {
            Patterns.check(Objects.requireNonNullElse(pattern, ""));
        } catch (PatternSyntaxException e) {
            throw new InvalidRegularExpression("the subscription's pattern is refused: " + e.getDescription());
        }
    }

    static void validate(StreamsGroupHeartbeatRequestData request, int clusterLevel) {
        List<Subtopology> subtopologies =
                request.topology() == null ? List.of() : request.topology().subtopologies();
        require(
                subtopologies.size() <= MAX_SUBTOPOLOGIES,
                "a topology has at most " + MAX_SUBTOPOLOGIES + " subtopologies: split it");
        require(
                steps(subtopologies) <= MAX_TOPOLOGY_STEPS,
                "the topology connects too many source and repartition topics: split it");
        require(
                subtopologies.stream().allMatch(one -> one.subtopologyId().length() <= MAX_SUBTOPOLOGY_ID_CHARS),
                "a subtopology id has at most " + MAX_SUBTOPOLOGY_ID_CHARS + " characters: shorten it");
        subtopologies.stream().flatMap(HeartbeatValidator::topics).forEach(HeartbeatValidator::validateTopic);
        require(
                subtopologies.stream().allMatch(one -> one.sourceTopicRegex().isEmpty()),
                "streams groups do not support patterns of source topics: name the topics, or use group.protocol=classic");
        require(
                request.instanceId() == null || clusterLevel >= STATIC_STREAMS_LEVEL,
                "static members of streams groups need cluster level " + STATIC_STREAMS_LEVEL
                        + ": finish the upgrade of the cluster, or remove group.instance.id");
        requireNotBlank(request.memberId(), "member id");
        requireNotBlank(request.groupId(), "group id");
        requireNotBlank(request.rackId(), "rack id");
        validateEpoch(request.memberEpoch(), request.instanceId(), request.rebalanceTimeoutMs());
        var tasks = Stream.of(request.activeTasks(), request.standbyTasks(), request.warmupTasks());
        if (request.memberEpoch() == JOIN_GROUP_MEMBER_EPOCH) {
            require(tasks.allMatch(HeartbeatValidator::isEmptyList), "a joining member must send empty lists of tasks");
            require(request.topology() != null, "a joining member must send its topology");
            require(request.topology().epoch() >= 0, "the topology epoch must not be negative");
            subtopologies.stream()
                    .flatMap(subtopology -> subtopology.stateChangelogTopics().stream())
                    .forEach(HeartbeatValidator::validateChangelog);
            validateStructure(subtopologies);
            require(
                    RecordCosts.size(request.topology(), request.highestSupportedVersion())
                            <= GroupCapacity.MAX_WRITE_BYTES,
                    "a topology has at most " + GroupCapacity.MAX_WRITE_BYTES + " bytes: split it");
        } else {
            require(
                    tasks.map(Objects::isNull).distinct().count() == 1,
                    "active, standby and warm-up tasks must be sent together or not at all");
            require(request.topology() == null, "only a joining member may send a topology");
        }
        require(
                request.clientTags() == null || isDistinct(request.clientTags(), KeyValue::key),
                "a client tag is repeated");
        require(
                Stream.of(request.activeTasks(), request.standbyTasks(), request.warmupTasks())
                        .allMatch(list -> list == null || isDistinct(list, TaskIds::subtopologyId)),
                "a list of tasks repeats a subtopology");
    }

    /**
     * Refuses the topologies on which the Kafka library fails with an internal error. Kafka's broker has no such check.
     */
    private static void validateStructure(List<Subtopology> subtopologies) {
        requireValidTopology(isDistinct(subtopologies, Subtopology::subtopologyId), "repeats a subtopology id");
        for (Subtopology subtopology : subtopologies) {
            for (List<TopicInfo> topics :
                    List.of(subtopology.repartitionSourceTopics(), subtopology.stateChangelogTopics())) {
                requireValidTopology(isDistinct(topics, TopicInfo::name), "repeats an internal topic");
                for (TopicInfo topic : topics) {
                    requireValidTopology(topic.partitions() >= 0, "has a negative partition count");
                    requireValidTopology(
                            isDistinct(topic.topicConfigs(), KeyValue::key), "repeats a setting of a topic");
                }
            }
            for (CopartitionGroup group : subtopology.copartitionGroups()) {
                requireValidTopology(
                        areIndexes(group.sourceTopics(), subtopology.sourceTopics())
                                && areIndexes(group.repartitionSourceTopics(), subtopology.repartitionSourceTopics()),
                        "has a copartition group with an index that is out of range");
            }
        }
    }

    private static <T> boolean isDistinct(List<T> entries, Function<T, String> key) {
        return entries.stream().map(key).distinct().count() == entries.size();
    }

    private static boolean areIndexes(List<Short> indexes, List<?> list) {
        return indexes.stream().allMatch(index -> index >= 0 && index < list.size());
    }

    private static void requireValidTopology(boolean condition, String fault) {
        if (!condition) {
            throw new StreamsInvalidTopologyException("the topology " + fault);
        }
    }

    /**
     * Returns an upper bound on the steps that the Kafka library needs to derive the partition counts of repartition
     * topics. The library may need one round per subtopology. Each round visits every (source, sink) pair of every
     * subtopology.
     */
    private static long steps(List<Subtopology> subtopologies) {
        return subtopologies.size()
                * subtopologies.stream()
                        .mapToLong(one -> (long) one.repartitionSinkTopics().size()
                                * (one.sourceTopics().size()
                                        + one.repartitionSourceTopics().size()))
                        .sum();
    }

    static Stream<String> topics(Subtopology subtopology) {
        return Stream.concat(
                Stream.concat(subtopology.sourceTopics().stream(), subtopology.repartitionSinkTopics().stream()),
                Stream.concat(
                                subtopology.repartitionSourceTopics().stream(),
                                subtopology.stateChangelogTopics().stream())
                        .map(TopicInfo::name));
    }

    private static void validateTopic(String name) {
        if (Topic.isInternal(name) || !Topic.isValid(name)) {
            throw new StreamsInvalidTopologyException(
                    "the topology uses \"" + name + "\", which is reserved or not a valid topic name");
        }
    }

    private static void validateChangelog(TopicInfo changelog) {
        if (changelog.partitions() != 0) {
            throw new StreamsInvalidTopologyException("changelog topic " + changelog.name()
                    + " gets one partition for each task; the topology must not set their number");
        }
    }

    private static void validateEpoch(int epoch, @Nullable String instanceId, int rebalanceTimeoutMs) {
        requireNotBlank(instanceId, "instance id");
        require(epoch >= LEAVE_GROUP_STATIC_MEMBER_EPOCH, "the member epoch must be -2 or more");
        require(
                epoch != LEAVE_GROUP_STATIC_MEMBER_EPOCH || instanceId != null,
                "only a member with an instance id may leave with epoch -2");
        require(
                epoch != JOIN_GROUP_MEMBER_EPOCH || rebalanceTimeoutMs != NO_REBALANCE_TIMEOUT,
                "a joining member must send its rebalance timeout");
    }

    private static boolean isEmptyList(@Nullable List<?> list) {
        return list != null && list.isEmpty();
    }

    /** Rejects a blank value. Null is allowed, because it means that the field is absent or unchanged. */
    private static void requireNotBlank(@Nullable String value, String name) {
        if (value != null && value.trim().isEmpty()) {
            throw new InvalidRequestException("the " + name + " must not be empty");
        }
    }

    private static void require(boolean condition, String rule) {
        if (!condition) {
            throw new InvalidRequestException(rule);
        }
    }
}
