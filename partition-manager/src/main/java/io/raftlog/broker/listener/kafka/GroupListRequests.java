package io.raftlog.broker.listener.kafka;

import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;

import io.raftlog.broker.access.Permission;
import io.raftlog.broker.group.hosted.KafkaGroups;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TopicInfo;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.SchemaException;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.ConsumerGroupDescribeRequest;
import org.apache.kafka.common.requests.DescribeGroupsRequest;
import org.apache.kafka.common.requests.DescribeGroupsResponse;
import org.apache.kafka.common.requests.ListGroupsRequest;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.ShareGroupDescribeRequest;
import org.apache.kafka.common.requests.StreamsGroupDescribeRequest;
import org.apache.kafka.common.requests.StreamsGroupDescribeResponse;
import org.apache.kafka.common.utils.Utils;

/**
 * Lists and describes groups. No response names a group or a topic that the caller may not describe.
 *
 * <p>Thread-safe.
 */
final class GroupListRequests {
    private static final short FIRST_DESCRIBE_VERSION_WITH_MESSAGE = 6;
    private static final String HIDDEN_TOPICS = "the group uses topics that this user may not describe";

    private final KafkaBackend backend;
    private final KafkaGroups groups;

    GroupListRequests(KafkaBackend backend) {
        this.backend = backend;
        this.groups = backend.groups();
    }

    void serveIn(KafkaApis apis) {
        apis.serve(ApiKeys.LIST_GROUPS, this::list);
        apis.serve(ApiKeys.DESCRIBE_GROUPS, this::classicGroups);
        apis.serve(ApiKeys.CONSUMER_GROUP_DESCRIBE, this::consumerGroups);
        apis.serve(ApiKeys.STREAMS_GROUP_DESCRIBE, this::streamsGroups);
        apis.serve(ApiKeys.SHARE_GROUP_DESCRIBE, this::shareGroups);
    }

    private CompletableFuture<ListGroupsResponseData> list(RequestContext context, ListGroupsRequest request) {
        RequestAccess access = backend.access(context);
        return groups.list(request.data())
                .thenApplyAsync(
                        response -> response.setGroups(response.groups().stream()
                                .filter(group -> access.allows(DESCRIBE.group(group.groupId())))
                                .toList()),
                        backend.executor());
    }

    /**
     * Describes the groups that the caller may describe, and refuses the others.
     *
     * @param redact runs off the coordinator's thread, which all groups share
     */
    private <G> CompletableFuture<List<G>> describe(
            List<String> ids,
            RequestAccess access,
            Function<List<String>, CompletableFuture<List<G>>> describe,
            Function<G, G> redact,
            BiFunction<String, ApiError, G> refuse) {
        List<String> allowed = new ArrayList<>();
        List<G> denied = new ArrayList<>();
        for (String id : Duplicates.limit(ids)) {
            ApiError error = access.explain(DESCRIBE.group(id));
            if (error.isSuccess()) {
                allowed.add(id);
            } else {
                denied.add(refuse.apply(id, error));
            }
        }
        return describe.apply(allowed)
                .thenApplyAsync(
                        described -> Stream.concat(
                                        denied.stream(), described.stream().map(redact))
                                .toList(),
                        backend.executor());
    }

    private static int operations(RequestAccess access, boolean requested, String groupId, short errorCode) {
        return access.operations(requested && errorCode == Errors.NONE.code(), new Permission.Resource.Group(groupId));
    }

    private CompletableFuture<DescribeGroupsResponseData> classicGroups(
            RequestContext context, DescribeGroupsRequest request) {
        RequestAccess access = backend.access(context);
        return describe(
                        request.data().groups(),
                        access,
                        ids -> groups.describe(context, ids),
                        group -> {
                            if (access.isRestricted() && group.protocolType().equals(ConsumerProtocol.PROTOCOL_TYPE)) {
                                group.members().forEach(member -> redact(member, access));
                            }
                            return group.setAuthorizedOperations(operations(
                                    access,
                                    request.data().includeAuthorizedOperations(),
                                    group.groupId(),
                                    group.errorCode()));
                        },
                        (id, error) -> DescribeGroupsResponse.groupError(
                                id,
                                error.error(),
                                request.version() >= FIRST_DESCRIBE_VERSION_WITH_MESSAGE ? error.message() : null))
                .thenApply(new DescribeGroupsResponseData()::setGroups);
    }

    /**
     * Removes the hidden topics from a classic consumer's subscription and assignment, which Kafka shows as they are. The
     * assignor's user data is removed with them, because it can repeat the names.
     */
    private static void redact(DescribedGroupMember member, RequestAccess access) {
        Optional<Subscription> subscription = parse(member.memberMetadata(), ConsumerProtocol::deserializeSubscription);
        List<String> topics = subscription.map(Subscription::topics).orElse(List.of());
        List<TopicPartition> owned =
                subscription.map(Subscription::ownedPartitions).orElse(List.of());
        List<TopicPartition> assigned = parse(member.memberAssignment(), ConsumerProtocol::deserializeAssignment)
                .map(Assignment::partitions)
                .orElse(List.of());
        Set<String> hidden = Stream.concat(
                        topics.stream(),
                        Stream.concat(owned.stream(), assigned.stream()).map(TopicPartition::topic))
                .distinct()
                .filter(topic -> !access.sees(topic))
                .collect(Collectors.toSet());
        if (!hidden.isEmpty()) {
            member.setMemberMetadata(Utils.toArray(ConsumerProtocol.serializeSubscription(new Subscription(
                    topics.stream().filter(topic -> !hidden.contains(topic)).toList()))));
            member.setMemberAssignment(Utils.toArray(
                    ConsumerProtocol.serializeAssignment(new Assignment(assigned.stream()
                            .filter(partition -> !hidden.contains(partition.topic()))
                            .toList()))));
        }
    }

    /** Returns empty for malformed bytes, which a member is free to send. */
    private static <T> Optional<T> parse(byte[] bytes, Function<ByteBuffer, T> parser) {
        try {
            return Optional.of(parser.apply(ByteBuffer.wrap(bytes)));
        } catch (SchemaException e) {
            return Optional.empty();
        }
    }

    private CompletableFuture<ConsumerGroupDescribeResponseData> consumerGroups(
            RequestContext context, ConsumerGroupDescribeRequest request) {
        RequestAccess access = backend.access(context);
        BiFunction<String, ApiError, ConsumerGroupDescribeResponseData.DescribedGroup> refuse =
                (id, error) -> new ConsumerGroupDescribeResponseData.DescribedGroup()
                        .setGroupId(id)
                        .setErrorCode(error.error().code())
                        .setErrorMessage(error.message());
        return describe(
                        request.data().groupIds(),
                        access,
                        groups::describeConsumerGroups,
                        group -> {
                            ApiError hidden = checkTopics(
                                    access,
                                    group.members().stream()
                                            .flatMap(
                                                    member -> Stream.of(member.assignment(), member.targetAssignment()))
                                            .flatMap(assignment -> assignment.topicPartitions().stream())
                                            .map(ConsumerGroupDescribeResponseData.TopicPartitions::topicName));
                            // Kafka shows the subscribed topics that are not assigned to anybody.
                            group.members()
                                    .forEach(member ->
                                            member.setSubscribedTopicNames(member.subscribedTopicNames().stream()
                                                    .filter(access::sees)
                                                    .toList()));
                            return hidden.isFailure()
                                    ? refuse.apply(group.groupId(), hidden)
                                    : group.setAuthorizedOperations(operations(
                                            access,
                                            request.data().includeAuthorizedOperations(),
                                            group.groupId(),
                                            group.errorCode()));
                        },
                        refuse)
                .thenApply(new ConsumerGroupDescribeResponseData()::setGroups);
    }

    private CompletableFuture<ShareGroupDescribeResponseData> shareGroups(
            RequestContext context, ShareGroupDescribeRequest request) {
        RequestAccess access = backend.access(context);
        BiFunction<String, ApiError, ShareGroupDescribeResponseData.DescribedGroup> refuse =
                (id, error) -> new ShareGroupDescribeResponseData.DescribedGroup()
                        .setGroupId(id)
                        .setErrorCode(error.error().code())
                        .setErrorMessage(error.message());
        return describe(
                        request.data().groupIds(),
                        access,
                        groups::describeShareGroups,
                        group -> {
                            ApiError hidden = checkTopics(
                                    access,
                                    group.members().stream()
                                            .flatMap(member -> member.assignment().topicPartitions().stream())
                                            .map(ShareGroupDescribeResponseData.TopicPartitions::topicName));
                            group.members()
                                    .forEach(member ->
                                            member.setSubscribedTopicNames(member.subscribedTopicNames().stream()
                                                    .filter(access::sees)
                                                    .toList()));
                            return hidden.isFailure()
                                    ? refuse.apply(group.groupId(), hidden)
                                    : group.setAuthorizedOperations(operations(
                                            access,
                                            request.data().includeAuthorizedOperations(),
                                            group.groupId(),
                                            group.errorCode()));
                        },
                        refuse)
                .thenApply(new ShareGroupDescribeResponseData()::setGroups);
    }

    private CompletableFuture<StreamsGroupDescribeResponseData> streamsGroups(
            RequestContext context, StreamsGroupDescribeRequest request) {
        RequestAccess access = backend.access(context);
        BiFunction<String, ApiError, StreamsGroupDescribeResponseData.DescribedGroup> refuse =
                (id, error) -> new StreamsGroupDescribeResponseData.DescribedGroup()
                        .setGroupId(id)
                        .setErrorCode(error.error().code())
                        .setErrorMessage(error.message());
        return describe(
                        request.data().groupIds(),
                        access,
                        groups::describeStreamsGroups,
                        group -> {
                            ApiError hidden = checkTopics(
                                    access,
                                    Stream.ofNullable(group.topology())
                                            .flatMap(topology -> Stream.ofNullable(topology.subtopologies()))
                                            .flatMap(List::stream)
                                            .flatMap(GroupListRequests::topics));
                            if (request.data().includeTopologyDescription()
                                    && group.errorCode() == Errors.NONE.code()) {
                                group.setTopologyDescriptionStatus(
                                        StreamsGroupDescribeResponse.TOPOLOGY_DESCRIPTION_STATUS_NOT_STORED);
                            }
                            return hidden.isFailure()
                                    ? refuse.apply(group.groupId(), hidden)
                                    : group.setAuthorizedOperations(operations(
                                            access,
                                            request.data().includeAuthorizedOperations(),
                                            group.groupId(),
                                            group.errorCode()));
                        },
                        refuse)
                .thenApply(new StreamsGroupDescribeResponseData()::setGroups);
    }

    private static Stream<String> topics(StreamsGroupDescribeResponseData.Subtopology subtopology) {
        return Stream.concat(
                Stream.concat(subtopology.sourceTopics().stream(), subtopology.repartitionSinkTopics().stream()),
                Stream.concat(
                                subtopology.repartitionSourceTopics().stream(),
                                subtopology.stateChangelogTopics().stream())
                        .map(TopicInfo::name));
    }

    /** As in Kafka, a consumer group or streams group is described with all its topics or not at all. */
    private static ApiError checkTopics(RequestAccess access, Stream<String> topics) {
        return topics.distinct()
                .map(topic -> access.check(DESCRIBE.topic(topic)))
                .filter(error -> error != Errors.NONE)
                .findFirst()
                .map(error -> new ApiError(error, HIDDEN_TOPICS))
                .orElse(ApiError.NONE);
    }
}
