package io.raftlog.broker.api;

import static io.raftlog.broker.access.Permission.Operation.ALTER;
import static io.raftlog.broker.access.Permission.Operation.CLUSTER_ACTION;
import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;
import static io.raftlog.broker.access.Permission.Operation.DESCRIBE_CONFIGS;

import com.google.protobuf.ByteString;
import io.raftlog.broker.access.Authorizer;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.access.Permission;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.metadata.TopicConfigs;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.AssignedTopic;
import io.raftlog.protocol.v1.DescribeGroupResponse;
import io.raftlog.protocol.v1.FetchOffsetsResponse;
import io.raftlog.protocol.v1.FetchedOffset;
import io.raftlog.protocol.v1.GetNodeStatusResponse;
import io.raftlog.protocol.v1.GroupHeartbeatResponse;
import io.raftlog.protocol.v1.GroupLag;
import io.raftlog.protocol.v1.GroupMember;
import io.raftlog.protocol.v1.ListGroupConfigsResponse;
import io.raftlog.protocol.v1.ListGroupsResponse;
import io.raftlog.protocol.v1.ListTransactionsResponse;
import io.raftlog.protocol.v1.ListedTransaction;
import io.raftlog.protocol.v1.Notice;
import io.raftlog.protocol.v1.PartitionLag;
import io.raftlog.protocol.v1.QueueCounts;
import io.raftlog.protocol.v1.ReplicaMove;
import io.raftlog.protocol.v1.Subscription;
import io.raftlog.protocol.v1.TopicInfo;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What one caller may see. Its filters remove from a response the topics, groups and transactional ids that the caller
 * may not describe. They ask the {@link Authorizer} anew each time, and they audit nothing.
 *
 * <p>Thread-safe.
 */
public final class CallerView {
    /** The view of the node itself. */
    public static final CallerView UNRESTRICTED =
            new CallerView(Authorizer.ALLOW_ALL, Caller.anonymous(InetAddress.getLoopbackAddress(), "node"));

    /** Stands for a topic's name. No topic can have it. */
    private static final String HIDDEN = "(hidden)";

    /** Describe is enough to see these settings, because producers, consumers and health checks act on them. */
    private static final Set<String> CLIENT_CONFIGS = Set.of(
            "max.message.bytes",
            "compression.type",
            "cleanup.policy",
            TopicConfigs.MIRROR_SOURCE,
            TopicConfigs.LEADER_RACKS);

    private final Authorizer authorizer;
    private final Caller caller;

    CallerView(Authorizer authorizer, Caller caller) {
        this.authorizer = authorizer;
        this.caller = caller;
    }

    public boolean isRestricted() {
        return authorizer.restricts(caller);
    }

    /** See {@link Authorizer#owner}. */
    String owner() {
        return authorizer.owner(caller);
    }

    public boolean allows(Permission permission) {
        return authorizer.allows(caller, permission);
    }

    /** The permission to hold commits for a moment. ClusterAction changes nothing, so backups and mirrors need not have Alter. */
    public Permission toHoldCommits() {
        return allows(ALTER.cluster()) ? ALTER.cluster() : CLUSTER_ACTION.cluster();
    }

    /** The permissions to export password hashes. In Kafka, too, ClusterAction reads the metadata log, which has them. */
    public List<Permission> toExportUsers() {
        return allows(ALTER.security())
                ? List.of(ALTER.security())
                : List.of(CLUSTER_ACTION.security(), DESCRIBE_CONFIGS.security());
    }

    /** Returns the error for one entry of a request, or empty if the caller has the permission. */
    public Optional<Refusal> refusal(Permission permission) {
        return allows(permission) ? Optional.empty() : Optional.of(denial(permission));
    }

    Refusal denial(Permission lacking) {
        return authorizer.refusal(caller, lacking);
    }

    boolean showsTopic(String name) {
        return allows(DESCRIBE.topic(name));
    }

    boolean showsTopic(ByteString id) {
        return allows(DESCRIBE.topic(Protos.uuid("topic_id", id)));
    }

    boolean showsGroup(String id) {
        return allows(DESCRIBE.group(id));
    }

    /** Whether the caller may see free text, in which no filter could find the names. */
    boolean showsAllNames() {
        return allows(DESCRIBE.allTopics()) && allows(DESCRIBE.allGroups());
    }

    public TopicInfo filter(TopicInfo topic) {
        if (allows(DESCRIBE_CONFIGS.topic(topic.getName()))) {
            return topic;
        }
        Map<String, String> shown = new HashMap<>(topic.getEffectiveConfigsMap());
        shown.keySet().retainAll(CLIENT_CONFIGS);
        // The commands and the console of 0.10.0 take a missing key for a hidden setting, and then fail.
        shown.putIfAbsent(TopicConfigs.MIRROR_SOURCE, "");
        return topic.toBuilder()
                .clearConfigs()
                .clearEffectiveConfigs()
                .putAllEffectiveConfigs(shown)
                .build();
    }

    /** Who may describe the cluster sees every move, if need be without its name: a drain must not look finished. */
    public List<ReplicaMove> filterMoves(List<ReplicaMove> moves) {
        boolean showsAll = allows(DESCRIBE.cluster());
        return moves.stream()
                .flatMap(move -> showsTopic(move.getTopic())
                        ? Stream.of(move)
                        : Stream.of(move.toBuilder().setTopic(HIDDEN).build()).filter(hidden -> showsAll))
                .toList();
    }

    /** Replicas and elections have only ids, so they all stay. Free text is replaced by the meaning of its code. */
    public GetNodeStatusResponse filter(GetNodeStatusResponse status) {
        if (showsAllNames()) {
            return status;
        }
        var filtered = status.toBuilder();
        for (Notice.Builder notice : filtered.getNoticesBuilderList()) {
            notice.setMessage(ErrorCode.ofId(notice.getCode())
                            .map(ErrorCode::meaning)
                            .orElse(HIDDEN))
                    .setHint("the details need the permission describe on all topics and groups");
        }
        filtered.getQuarantinedBuilderList().forEach(replica -> replica.setReason(HIDDEN));
        return filtered.build();
    }

    public ListGroupsResponse filter(ListGroupsResponse list) {
        return list.toBuilder()
                .clearGroups()
                .addAllGroups(only(list.getGroupsList(), group -> showsGroup(group.getGroupId())))
                .build();
    }

    public ListGroupConfigsResponse filter(ListGroupConfigsResponse list) {
        return list.toBuilder()
                .clearGroups()
                .addAllGroups(only(
                        list.getGroupsList(),
                        group -> showsGroup(group.getGroupId()) && allows(DESCRIBE_CONFIGS.group(group.getGroupId()))))
                .build();
    }

    public DescribeGroupResponse filter(DescribeGroupResponse description) {
        if (!isRestricted()) {
            return description;
        }
        // Members can share one large subscription, and their filtered copies must be shared too.
        Map<Subscription, Subscription> subscriptions = new HashMap<>();
        var group = description.getGroup().toBuilder().clearMembers();
        for (GroupMember member : description.getGroup().getMembersList()) {
            group.addMembers(member.toBuilder()
                    .setSubscription(subscriptions.computeIfAbsent(
                            member.getSubscription(),
                            all -> all.toBuilder()
                                    .clearTopics()
                                    .addAllTopics(only(all.getTopicsList(), this::showsTopic))
                                    .build()))
                    .clearAssigned()
                    .addAllAssigned(filterTopics(member.getAssignedList()))
                    .clearTarget()
                    .addAllTarget(filterTopics(member.getTargetList()))
                    .clearProgress()
                    .addAllProgress(only(
                            member.getProgressList(),
                            progress -> showsTopic(progress.getPartition().getTopicId()))));
        }
        return description.toBuilder().setGroup(group).build();
    }

    /**
     * A hidden topic is left out, unless the request names it by its id.
     *
     * @param named whether the request names its partitions
     */
    public FetchOffsetsResponse filter(FetchOffsetsResponse offsets, boolean named) {
        var filtered = offsets.toBuilder().clearPartitions();
        for (FetchedOffset offset : offsets.getPartitionsList()) {
            Permission describe =
                    DESCRIBE.topic(Protos.partitionId(offset.getPartition()).topicId());
            if (offset.getTopic().isEmpty() || allows(describe)) {
                filtered.addPartitions(offset);
            } else if (named) {
                filtered.addPartitionsBuilder()
                        .setPartition(offset.getPartition())
                        .setOffset(-1)
                        .setLeaderEpoch(-1)
                        .setError(Protos.error(denial(describe)));
            }
        }
        return filtered.build();
    }

    /**
     * Throws if the member is assigned a topic that it may not describe. A group resolves a pattern once for all its
     * members. To leave the topic out would leave its partitions unread without a word.
     */
    public GroupHeartbeatResponse requireShown(GroupHeartbeatResponse heartbeat) {
        for (AssignedTopic topic : heartbeat.getAssignment().getTopicsList()) {
            if (!showsTopic(topic.getName())) {
                throw new RequestException(denial(DESCRIBE.topic(Protos.uuid("topic_id", topic.getTopicId()))));
            }
        }
        return heartbeat;
    }

    /** The lag of a group with a hidden topic is unknown, or it could pass for zero. A queue's counts cover what is shown. */
    GroupLag filter(GroupLag lag) {
        List<PartitionLag> shown = only(lag.getPartitionsList(), partition -> showsTopic(partition.getTopic()));
        if (shown.size() == lag.getPartitionsCount()) {
            return lag;
        }
        GroupLag.Builder totals = GroupLagQuery.totals(shown);
        if (lag.hasQueue() && !totals.hasQueue()) {
            totals.setQueue(QueueCounts.getDefaultInstance());
        }
        return totals.setRecords(GroupLagQuery.UNKNOWN)
                .setBehindMs(GroupLagQuery.UNKNOWN)
                .setGroupId(lag.getGroupId())
                .setState(lag.getState())
                .setMembers(lag.getMembers())
                .build();
    }

    /** The transaction of a group member belongs to its group. */
    public ListTransactionsResponse filter(ListTransactionsResponse list) {
        var filtered = list.toBuilder().clearTransactions();
        for (ListedTransaction listed : list.getTransactionsList()) {
            if (listed.getGroupId().isEmpty()
                    ? allows(DESCRIBE.transactionalId(listed.getTransaction().getTransactionalId()))
                    : showsGroup(listed.getGroupId())) {
                filtered.addTransactions(listed.toBuilder()
                        .clearPartitions()
                        .addAllPartitions(filterTopics(listed.getPartitionsList())));
            }
        }
        return filtered.build();
    }

    private List<AssignedTopic> filterTopics(List<AssignedTopic> topics) {
        return only(topics, topic -> showsTopic(topic.getName()));
    }

    private <T> List<T> only(List<T> entries, Predicate<T> shown) {
        return isRestricted() ? entries.stream().filter(shown).toList() : entries;
    }
}
