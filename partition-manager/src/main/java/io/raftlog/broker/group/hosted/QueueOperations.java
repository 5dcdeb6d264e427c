package io.raftlog.broker.group.hosted;

import io.raftlog.broker.config.GroupSettings;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.model.PartitionId;
import io.raftlog.peer.v1.QueueCall;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.protocol.v1.QueueStart;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.apache.kafka.coordinator.group.generated.ShareGroupStatePartitionMetadataKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupStatePartitionMetadataValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupStatePartitionMetadataValue.TopicPartitionsInfo;
import org.apache.kafka.coordinator.group.modern.share.ShareGroup;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * The coordinator's part of each change of a queue. The Kafka library records in which partitions a queue exists, is being
 * created or is being deleted. An operation here records the intent and returns the calls to the partitions, which {@link
 * HostedQueues} makes.
 *
 * <p>Confined to the coordinator's thread.
 */
final class QueueOperations {
    /** A queue with members is restored this often in the partitions that have lost it. */
    private static final long RESTORE_INTERVAL_MS = 30_000;

    private final GroupCoordinatorShard library;
    private final LibraryGroups groups;
    private final GroupIndex index;
    private final TopicNotes topics;
    private final GroupCapacity capacity;
    private final GroupSettings settings;
    private final Time time;
    private final Supplier<MetadataImage> image;

    /** The queues that were restored since {@link #restoredSinceMs}. */
    private final Set<String> restored = new HashSet<>();

    private long restoredSinceMs;

    QueueOperations(
            GroupCoordinatorShard library,
            GroupIndex index,
            TopicNotes topics,
            GroupCapacity capacity,
            GroupSettings settings,
            Time time,
            Supplier<MetadataImage> image) {
        this.library = library;
        this.groups = new LibraryGroups(library);
        this.index = index;
        this.topics = topics;
        this.capacity = capacity;
        this.settings = settings;
        this.time = time;
        this.image = image;
    }

    boolean isQueue(String groupId) {
        return groups.isQueue(groupId);
    }

    void requireNoOtherGroup(String groupId) {
        if (groups.exists(groupId) && !isQueue(groupId)) {
            throw new RequestException(
                    ErrorCode.INVALID_REQUEST,
                    "group \"" + groupId + "\" is a consumer group, and no queue",
                    "choose another name, or delete the group: " + ShellCommand.of("group delete", groupId));
        }
    }

    /** The partitions in which the queue exists. */
    Set<PartitionId> partitions(String groupId) {
        return existing(index.queuePartitions(groupId).initializedTopics());
    }

    /** The calls that create the queue in the partitions that were added to its topics while it had no member. */
    Map<PartitionId, QueueCall> additions(String groupId) {
        Map<UUID, Integer> counts = topics.partitionCounts(groupId);
        Set<PartitionId> present = partitions(groupId);
        QueueCall call = call(groupId, QueueCall.Action.RESTORE).build();
        return present.stream()
                .map(PartitionId::topicId)
                .distinct()
                .flatMap(id -> image.get().topic(id).stream())
                .flatMap(topic -> IntStream.range(
                                counts.getOrDefault(topic.id(), Integer.MAX_VALUE),
                                topic.partitions().size())
                        .mapToObj(topic::partitionId))
                .filter(partition -> !present.contains(partition))
                .collect(Collectors.toMap(partition -> partition, partition -> call));
    }

    private Set<PartitionId> existing(List<TopicPartitionsInfo> listed) {
        Set<PartitionId> partitions = new HashSet<>();
        listed.forEach(topic -> GroupIndex.add(topic.topicId(), topic.partitions(), partitions));
        partitions.removeIf(partition -> !image.get().contains(partition));
        return partitions;
    }

    /** The topics of a member's subscription in which the queue waits to be created. */
    Set<String> missingTopics(String groupId, String memberId) {
        Set<String> subscribed = groups.find(groupId) instanceof ShareGroup group && group.hasMember(memberId)
                ? group.getOrMaybeCreateMember(memberId, /* createIfNotExists= */ false)
                        .subscribedTopicNames()
                : Set.of();
        return index.queuePartitions(groupId).initializingTopics().stream()
                .map(TopicPartitionsInfo::topicName)
                .filter(subscribed::contains)
                .collect(Collectors.toSet());
    }

    /** Returns true once in each interval. */
    boolean tryBeginRestore(String groupId) {
        if (time.hiResClockMs() - restoredSinceMs > RESTORE_INTERVAL_MS) {
            restoredSinceMs = time.hiResClockMs();
            restored.clear();
        }
        return restored.add(groupId);
    }

    private QueueCall.Builder call(String groupId, QueueCall.Action action) {
        return QueueCall.newBuilder()
                .setQueue(groupId)
                .setAction(action)
                .setOwner(capacity.owners().of(groupId));
    }

    /**
     * The calls that create the queue where it is missing in these topics. In a partition that was added later, it starts at the beginning.
     *
     * @param start applies unless the group's settings say otherwise
     */
    Map<PartitionId, QueueCall> creations(String groupId, Set<String> names, QueueStart start) {
        QueueStart configured = settings.queue(image.get().groupConfigs().of(groupId))
                .start(time.milliseconds())
                .orElse(start);
        Map<UUID, Integer> counts = topics.partitionCounts(groupId);
        Set<PartitionId> present = partitions(groupId);
        Map<PartitionId, QueueCall> calls = new HashMap<>();
        List<TopicPartitionsInfo> missing = index.queuePartitions(groupId).initializingTopics().stream()
                .filter(topic -> names.contains(topic.topicName()))
                .toList();
        for (PartitionId partition : existing(missing)) {
            boolean fromBeginning = present.contains(partition)
                    || partition.partition() >= counts.getOrDefault(partition.topicId(), Integer.MAX_VALUE);
            calls.put(
                    partition,
                    call(groupId, QueueCall.Action.CREATE)
                            .setStart(fromBeginning ? QueueStart.getDefaultInstance() : configured)
                            .build());
        }
        return calls;
    }

    /** The calls that bring the queue back, from the log start, where a recovery from a lost majority has removed it. */
    Map<PartitionId, QueueCall> restorations(String groupId) {
        QueueCall call = call(groupId, QueueCall.Action.RESTORE).build();
        return partitions(groupId).stream().collect(Collectors.toMap(partition -> partition, partition -> call));
    }

    /** Records that the queue exists in these partitions, so that the next heartbeat assigns them. */
    CoordinatorResult<Void, CoordinatorRecord> created(String groupId, Set<PartitionId> partitions) {
        Map<Uuid, Set<Integer>> byTopic = new HashMap<>();
        partitions.stream()
                .filter(partition -> isQueue(groupId) && image.get().contains(partition))
                .forEach(partition -> byTopic.computeIfAbsent(
                                TopicsImage.uuid(partition.topicId()), id -> new HashSet<>())
                        .add(partition.partition()));
        return library.initializeShareGroupState(groupId, byTopic);
    }

    /** Begins to set start offsets. Creates the group if necessary, and throws if it has members. */
    CoordinatorResult<Map<PartitionId, QueueCall>, CoordinatorRecord> reset(
            String groupId, List<Offset> offsets, boolean copied) {
        capacity.requireRoomForGroup(groupId);
        var request = new AlterShareGroupOffsetsRequestData();
        Map<PartitionId, QueueCall> calls = new HashMap<>();
        for (Offset offset : offsets) {
            if (request.topics().find(offset.topic()) == null) {
                request.topics().add(new AlterShareGroupOffsetsRequestTopic().setTopicName(offset.topic()));
            }
            request.topics()
                    .find(offset.topic())
                    .partitions()
                    .add(new AlterShareGroupOffsetsRequestPartition()
                            .setPartitionIndex(offset.partition().partition()));
            calls.put(
                    offset.partition(),
                    call(groupId, QueueCall.Action.RESET)
                            .setStart(QueueStart.newBuilder().setOffset(offset.offset()))
                            .setCopied(copied)
                            .build());
        }
        return topics.note(
                groupId, CoordinatorResults.withResponse(library.alterShareGroupOffsets(groupId, request), calls));
    }

    /**
     * Begins to delete the queue in some of its topics. Throws if the group is no queue, or has members.
     *
     * @param selected by the topic's name
     */
    CoordinatorResult<Map<PartitionId, QueueCall>, CoordinatorRecord> delete(
            String groupId, Predicate<String> selected) {
        if (!isQueue(groupId)) {
            throw new GroupIdNotFoundException("there is no share group " + groupId);
        }
        if (!index.members(groupId).isEmpty()) {
            throw Errors.NON_EMPTY_GROUP.exception();
        }
        ShareGroupStatePartitionMetadataValue next =
                index.queuePartitions(groupId).duplicate();
        Map<Uuid, String> deleting = new HashMap<>();
        next.deletingTopics().forEach(topic -> deleting.put(topic.topicId(), topic.topicName()));
        for (List<TopicPartitionsInfo> listed : List.of(next.initializingTopics(), next.initializedTopics())) {
            listed.stream()
                    .filter(topic -> selected.test(topic.topicName()))
                    .forEach(topic -> deleting.put(topic.topicId(), topic.topicName()));
            listed.removeIf(topic -> selected.test(topic.topicName()));
        }
        QueueCall call = call(groupId, QueueCall.Action.DELETE).build();
        Map<PartitionId, QueueCall> calls = new HashMap<>();
        next.deletingTopics().clear();
        deleting.forEach((id, name) -> {
            next.deletingTopics()
                    .add(new ShareGroupStatePartitionMetadataValue.TopicInfo()
                            .setTopicId(id)
                            .setTopicName(name));
            image.get()
                    .topic(TopicsImage.uuid(id))
                    .filter(topic -> selected.test(name))
                    .ifPresent(topic -> IntStream.range(0, topic.partitions().size())
                            .forEach(partition -> calls.put(topic.partitionId(partition), call)));
        });
        return new CoordinatorResult<>(
                List.of(CoordinatorRecord.record(
                        new ShareGroupStatePartitionMetadataKey().setGroupId(groupId),
                        new ApiMessageAndVersion(next, (short) 0))),
                calls);
    }

    /** Records that the queue is gone from these topics. */
    CoordinatorResult<?, CoordinatorRecord> deleted(String groupId, Set<UUID> topicIds) {
        return library.completeDeleteShareGroupOffsets(
                groupId, topicIds.stream().collect(Collectors.toMap(TopicsImage::uuid, UUID::toString)), List.of());
    }

    /** Throws if a worker has come and gone since {@link #delete}, so that the queue may be in a partition again. */
    void requireDeleted(String groupId) {
        if (!index.queuePartitions(groupId).initializingTopics().isEmpty()
                || !partitions(groupId).isEmpty()) {
            throw Errors.NON_EMPTY_GROUP.exception();
        }
    }
}
