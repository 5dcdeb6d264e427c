package io.raftlog.broker.group.hosted;

import io.raftlog.broker.group.hosted.GroupIndex.Member;
import io.raftlog.broker.group.hosted.GroupIndex.MemberKey;
import io.raftlog.metadata.v1.NoteKey;
import io.raftlog.metadata.v1.RebalanceNote;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.v1.Rebalance;
import io.raftlog.protocol.v1.RebalanceCause;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMetadataValue;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupTargetAssignmentMemberKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupTargetAssignmentMemberValue;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupTargetAssignmentMetadataKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupTargetAssignmentMetadataValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupMetadataValue;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMetadataValue;

/**
 * Keeps the history of each group's rebalances: time, cause, member, and number of partitions moved. A history entry is
 * written together with the records that start the rebalance.
 *
 * <p>Confined to the coordinator's thread.
 */
final class RebalanceHistory {
    /** How many rebalances of a group are kept. */
    static final int MAX_ENTRIES = 64;

    /** How many are kept while heap is scarce. A full history takes more than ten times as much as its group. */
    private static final int MIN_ENTRIES = 4;

    /** The prefix of the {@link RebalanceCause} names. It is left out when a cause is stored in a {@link GroupNote}. */
    private static final String CAUSE_PREFIX = "REBALANCE_CAUSE_";

    /** The causes by their stored names. */
    private static final Map<String, RebalanceCause> CAUSES = Stream.of(RebalanceCause.values())
            .filter(cause -> cause != RebalanceCause.UNRECOGNIZED && cause.getNumber() > 0)
            .collect(Collectors.toUnmodifiableMap(RebalanceHistory::storedName, cause -> cause));

    /** The cause and member to record if an operation starts a rebalance. */
    record Trigger(RebalanceCause cause, String memberId) {
        static final Trigger TOPICS = new Trigger(RebalanceCause.REBALANCE_CAUSE_TOPICS_CHANGED, "");

        static Trigger ofHeartbeat(String memberId, int memberEpoch) {
            return new Trigger(
                    memberEpoch == 0
                            ? RebalanceCause.REBALANCE_CAUSE_MEMBER_JOINED
                            : memberEpoch < 0
                                    ? RebalanceCause.REBALANCE_CAUSE_MEMBER_LEFT
                                    : RebalanceCause.REBALANCE_CAUSE_SUBSCRIPTION_CHANGED,
                    memberId);
        }
    }

    private final GroupIndex index;
    private final Time time;

    RebalanceHistory(GroupIndex index, Time time) {
        this.index = index;
        this.time = time;
    }

    /** Adds a history entry to the result if the result starts a rebalance or sets a new target assignment. */
    <T> CoordinatorResult<T, CoordinatorRecord> note(CoordinatorResult<T, CoordinatorRecord> result, Trigger trigger) {

        Map<NoteKey, RebalanceNote> notes = new LinkedHashMap<>();
        Map<String, Integer> moved = new LinkedHashMap<>();
        for (CoordinatorRecord record : result.records()) {
            if (record.value() == null) {
                continue;
            }
            if (record.key() instanceof ConsumerGroupMetadataKey group) {
                int epoch = ((ConsumerGroupMetadataValue) record.value().message()).epoch();
                noteIfNew(group.groupId(), epoch, trigger, result.records(), notes);
            } else if (record.key() instanceof StreamsGroupMetadataKey group) {
                int epoch = ((StreamsGroupMetadataValue) record.value().message()).epoch();
                noteIfNew(group.groupId(), epoch, trigger, result.records(), notes);
            } else if (record.key() instanceof ShareGroupMetadataKey group) {
                int epoch = ((ShareGroupMetadataValue) record.value().message()).epoch();
                noteIfNew(group.groupId(), epoch, trigger, result.records(), notes);
            } else if (record.key() instanceof ConsumerGroupTargetAssignmentMemberKey member) {
                Set<PartitionId> target = GroupIndex.targetIn((ConsumerGroupTargetAssignmentMemberValue)
                        record.value().message());
                Set<PartitionId> before = index.target(new MemberKey(member.groupId(), member.memberId()));
                int added = (int) target.stream()
                        .filter(partition -> !before.contains(partition))
                        .count();
                moved.merge(member.groupId(), added, Integer::sum);
            } else if (record.key() instanceof ConsumerGroupTargetAssignmentMetadataKey group) {
                int epoch = ((ConsumerGroupTargetAssignmentMetadataValue)
                                record.value().message())
                        .assignmentEpoch();
                NoteKey key = slot(group.groupId(), epoch);
                Optional<RebalanceNote> started =
                        Optional.ofNullable(notes.get(key)).or(() -> find(group.groupId(), epoch));
                started.ifPresent(note -> notes.put(
                        key,
                        note.toBuilder()
                                .setPartitionsMoved(moved.getOrDefault(group.groupId(), 0))
                                .build()));
            }
        }
        if (notes.isEmpty()) {
            return result;
        }
        List<CoordinatorRecord> records = new ArrayList<>(result.records());
        notes.forEach((key, note) -> records.add(GroupNote.record(key, note)));
        return CoordinatorResults.withRecords(result, records);
    }

    private void noteIfNew(
            String groupId,
            int epoch,
            Trigger trigger,
            List<CoordinatorRecord> records,
            Map<NoteKey, RebalanceNote> notes) {
        if (epoch > index.epoch(groupId)) {
            notes.put(slot(groupId, epoch), started(groupId, epoch, trigger, records));
        }
    }

    private RebalanceNote started(String groupId, int epoch, Trigger trigger, List<CoordinatorRecord> records) {
        Member member = index.members(groupId).getOrDefault(trigger.memberId(), new Member("", ""));
        return RebalanceNote.newBuilder()
                .setAtMs(time.milliseconds())
                .setEpoch(epoch)
                .setCause(storedName(trigger.cause()))
                .setMemberId(trigger.memberId())
                .setInstanceId(member.instanceId())
                .setClientId(member.clientId())
                .setMembers(index.membersAfter(groupId, records).size())
                .setPartitionsMoved(-1)
                .setSettledAfterMs(-1)
                .build();
    }

    /** Whether the history shows the group's latest rebalance as still in progress. */
    boolean unsettled(String groupId) {
        return find(groupId, index.epoch(groupId))
                .filter(note -> note.getSettledAfterMs() < 0)
                .isPresent();
    }

    /** Records that every member has its target assignment. */
    CoordinatorResult<Void, CoordinatorRecord> settled(String groupId) {
        int epoch = index.epoch(groupId);
        return find(groupId, epoch)
                .filter(note -> note.getSettledAfterMs() < 0)
                .map(note -> note.toBuilder()
                        .setSettledAfterMs(Math.max(0, time.milliseconds() - note.getAtMs()))
                        .build())
                .map(note -> new CoordinatorResult<Void, CoordinatorRecord>(
                        List.of(GroupNote.record(slot(groupId, epoch), note))))
                .orElseGet(() -> new CoordinatorResult<>(List.of()));
    }

    /** Returns the tombstones that leave each group only its latest rebalances. */
    static List<CoordinatorRecord> trim(GroupIndex index) {
        return index.groupsWithNotes().stream()
                .flatMap(groupId -> index.notes(groupId).keySet().stream())
                .filter(key -> key.hasRebalanceSlot()
                        && Math.floorMod(index.epoch(key.getGroupId()) - key.getRebalanceSlot(), MAX_ENTRIES)
                                >= MIN_ENTRIES)
                .map(GroupNote::tombstone)
                .toList();
    }

    /** The rebalances of a group, newest first. */
    List<Rebalance> history(String groupId) {
        return index.notes(groupId).entrySet().stream()
                .filter(note -> note.getKey().getKindCase() == NoteKey.KindCase.REBALANCE_SLOT)
                .map(note -> GroupNote.parse(RebalanceNote.parser(), note.getValue()))
                // Skips causes that only a later version knows.
                .filter(note -> CAUSES.containsKey(note.getCause()))
                .sorted(Comparator.comparingInt(RebalanceNote::getEpoch).reversed())
                .map(RebalanceHistory::rebalance)
                .toList();
    }

    private static Rebalance rebalance(RebalanceNote note) {
        RebalanceCause cause = Objects.requireNonNull(CAUSES.get(note.getCause()));
        return Rebalance.newBuilder()
                .setAtMs(note.getAtMs())
                .setGroupEpoch(note.getEpoch())
                .setCause(cause)
                .setMemberId(note.getMemberId())
                .setInstanceId(note.getInstanceId())
                .setClientId(note.getClientId())
                .setDetail(detail(note, cause))
                .setMembers(note.getMembers())
                .setPartitionsMoved(note.getPartitionsMoved())
                .setSettledAfterMs(note.getSettledAfterMs())
                .build();
    }

    private static String detail(RebalanceNote note, RebalanceCause cause) {
        String member = "member "
                + (note.getInstanceId().isEmpty() ? note.getMemberId() : "\"" + note.getInstanceId() + "\"")
                + (note.getClientId().isEmpty() ? "" : " (client \"" + note.getClientId() + "\")");
        return switch (cause) {
            case REBALANCE_CAUSE_MEMBER_JOINED -> member + " joined";
            case REBALANCE_CAUSE_MEMBER_LEFT -> member + " left";
            case REBALANCE_CAUSE_MEMBER_EXPIRED -> member + " sent no heartbeat for a whole session timeout";
            case REBALANCE_CAUSE_MEMBER_TOO_SLOW_TO_REVOKE ->
                member + " did not revoke a partition within its rebalance timeout";
            case REBALANCE_CAUSE_SUBSCRIPTION_CHANGED -> member + " subscribed to other topics";
            case REBALANCE_CAUSE_TOPICS_CHANGED -> "topics or partitions were created or deleted";
            case REBALANCE_CAUSE_MEMBER_REPLACED -> member + " came back";
            case REBALANCE_CAUSE_MEMBER_WITHOUT_PROGRESS -> member + " made no progress within its progress timeout";
            case REBALANCE_CAUSE_UNSPECIFIED, UNRECOGNIZED -> throw new AssertionError(cause);
        };
    }

    private static String storedName(RebalanceCause cause) {
        return cause.name().substring(CAUSE_PREFIX.length());
    }

    private Optional<RebalanceNote> find(String groupId, int epoch) {
        return index.note(slot(groupId, epoch))
                .map(bytes -> GroupNote.parse(RebalanceNote.parser(), bytes))
                .filter(note -> note.getEpoch() == epoch);
    }

    private static NoteKey slot(String groupId, int epoch) {
        return NoteKey.newBuilder()
                .setGroupId(groupId)
                .setRebalanceSlot(epoch % MAX_ENTRIES)
                .build();
    }
}
