package io.raftlog.broker.group.hosted;

import static io.raftlog.broker.group.hosted.SimulatedGroups.GROUP;
import static io.raftlog.broker.group.hosted.SimulatedGroups.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.group.GroupCoordinator;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.metadata.GroupLogImage.Kept;
import io.raftlog.metadata.v1.NoteKey;
import io.raftlog.metadata.v1.NoteKey.KindCase;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.Refusal;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests that a deleted group leaves no records behind, regardless of how it was deleted. */
class DeletedGroupNotesTest {
    private static final UUID MEMBER = new UUID(5, 1);
    private static final int BEYOND_EMPTY_GROUP_RETENTION_MS = 11 * 60_000;

    private final SimulatedGroups groups = new SimulatedGroups(2);

    @Test
    void anExpiredGroupLeavesNoNotes() {
        joinAndLeave();
        assertThat(notes()).extracting(NoteKey::getKindCase).contains(KindCase.REBALANCE_SLOT, KindCase.TOPIC_ID);

        groups.advance(BEYOND_EMPTY_GROUP_RETENTION_MS);
        groups.settle();

        assertThat(groups.log.image().records()).isEmpty();
        groups.failOver(0, true);
        groups.settle();
        assertThat(groups.log.image().records()).isEmpty();
    }

    @Test
    void aGroupThatAUserDeletesLeavesNoNotes() {
        joinAndLeave();

        groups.await(groups.coordinator().delete(GROUP));

        assertThat(groups.log.image().records()).isEmpty();
    }

    @Test
    void anOffsetsOnlyGroupIsDeletedWithItsLastOffset() {
        committed(groups.offset(0, 5));
        groups.await(groups.reset(GROUP, List.of(groups.offset(0, 2))));
        assertThat(notes()).extracting(NoteKey::getKindCase).contains(KindCase.RESET, KindCase.TOPIC_ID);

        groups.log.deleteTopic(TOPIC);
        groups.settle();

        assertThat(groups.log.image().records()).isEmpty();
    }

    @Test
    void aRemainingGroupLosesOnlyTheNoteOfADeletedTopic() {
        PartitionId other = groups.log.createTopic("u", 1);
        groups.settle();
        committed(groups.offset(0, 5), new Offset(other, "u", 5, -1, ""));

        groups.log.deleteTopic(TOPIC);
        groups.settle();

        assertThat(notes()).extracting(NoteKey::getTopicId).containsExactly(ByteStrings.of(other.topicId()));
        assertThat(groups.offsets().offsets()).containsOnlyKeys(other);
    }

    @Test
    void anOffsetsOnlyGroupKeepsItsNotesWhenItGetsItsFirstMember() {
        committed(groups.offset(0, 5));
        NoteKey noted = notes().get(0);

        groups.await(groups.heartbeat(MEMBER, GroupCoordinator.JOIN_EPOCH, Set.of()));

        assertThat(notes()).contains(noted);
    }

    private void joinAndLeave() {
        groups.await(groups.heartbeat(MEMBER, GroupCoordinator.JOIN_EPOCH, Set.of()));
        groups.await(groups.heartbeat(MEMBER, GroupCoordinator.LEAVE_EPOCH, Set.of()));
    }

    private void committed(Offset... offsets) {
        Map<PartitionId, Refusal> committed = groups.await(groups.commit(GROUP, List.of(offsets)));
        assertThat(committed).isEmpty();
    }

    private List<NoteKey> notes() {
        GroupRecordSerde bytes = new GroupRecordSerde();
        return groups.log.image().records().stream()
                .map(kept -> bytes.read(kept.offset(), kept.record().key(), value(kept)))
                .filter(GroupNote::is)
                .map(GroupNote::keyOf)
                .toList();
    }

    private static ByteBuffer value(Kept kept) {
        return Objects.requireNonNull(kept.record().value());
    }
}
