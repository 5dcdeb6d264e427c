package io.raftlog.broker.group.hosted;

import io.raftlog.broker.group.GroupOffsets.Commit;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.broker.group.hosted.GroupIndex.MemberKey;
import io.raftlog.metadata.GroupRecord;
import io.raftlog.metadata.transaction.Transaction.Phase;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.Refusal;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.StaleMemberEpochException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.group.GroupCoordinatorRecordHelpers;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.apache.kafka.coordinator.group.OffsetAndMetadata;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;

/** Injected bugs in the group coordinator. */
public final class CoordinatorBugs {
    private CoordinatorBugs() {}

    /** Lets a marker end whichever transaction the producer has open, even a later one. */
    public static boolean anyPhase(
            GroupLogPartition.OffsetTransactions transactions, long producerId, short producerEpoch, Phase phase) {
        return true;
    }

    /** Commits a transactional offset by the topic's name only. */
    public static TxnOffsetCommitRequestTopic withoutTopicId(TxnOffsetCommitRequestTopic topic, Uuid id) {
        return topic;
    }

    /** Keeps the pending transactional records of a key when a tombstone deletes the key. */
    public static List<GroupRecord> ignoresTombstones(PendingRecords pending, GroupRecord later) {
        return later.value() == null ? List.of() : pending.replace(later);
    }

    /** Accepts the commit of a fenced member. */
    public static CoordinatorResult<OffsetCommitResponseData, CoordinatorRecord> commitOfAnyMember(
            GroupCoordinatorShard library, AuthorizableRequestContext origin, OffsetCommitRequestData commit) {
        try {
            return library.commitOffset(origin, commit);
        } catch (StaleMemberEpochException | UnknownMemberIdException e) {
            List<CoordinatorRecord> records = new ArrayList<>();
            commit.topics()
                    .forEach(topic -> topic.partitions()
                            .forEach(partition -> records.add(GroupCoordinatorRecordHelpers.newOffsetCommitRecord(
                                    commit.groupId(),
                                    topic.name(),
                                    partition.partitionIndex(),
                                    OffsetAndMetadata.fromRequest(
                                            topic.topicId(), partition, 1, OptionalLong.empty())))));
            return new CoordinatorResult<>(records, new OffsetCommitResponseData());
        }
    }

    /** Allows every commit, even one that moves the offset back. */
    public static Optional<Refusal> mayGoBack(Commit commit, Offset offset, Offset before) {
        return Optional.empty();
    }

    /** Assigns partitions to a member while other members still own them. */
    public static Set<PartitionId> target(GroupIndex index, MemberKey member) {
        return index.target(member);
    }
}
