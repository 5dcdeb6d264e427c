package io.raftlog.broker.group.hosted;

import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.broker.group.GroupOffsets.PastReset;
import io.raftlog.metadata.v1.FormerOffset;
import io.raftlog.metadata.v1.NoteKey;
import io.raftlog.metadata.v1.ResetNote;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import java.util.List;

/** Encodes and decodes the note that stores a group's last offset reset. */
final class ResetNotes {
    private ResetNotes() {}

    static NoteKey key(String groupId) {
        return NoteKey.newBuilder().setGroupId(groupId).setReset(true).build();
    }

    static ResetNote note(long atMs, List<Offset> previous) {
        ResetNote.Builder note = ResetNote.newBuilder().setAtMs(atMs);
        for (Offset offset : previous) {
            note.addFormer(FormerOffset.newBuilder()
                    .setTopicId(ByteStrings.of(offset.partition().topicId()))
                    .setTopic(offset.topic())
                    .setPartition(offset.partition().partition())
                    .setOffset(offset.offset())
                    .setLeaderEpoch(offset.leaderEpoch())
                    .setMetadata(offset.metadata()));
        }
        return note.build();
    }

    static PastReset read(byte[] bytes) {
        ResetNote note = GroupNote.parse(ResetNote.parser(), bytes);
        return new PastReset(
                note.getAtMs(),
                note.getFormerList().stream()
                        .map(former -> new Offset(
                                new PartitionId(ByteStrings.uuid(former.getTopicId()), former.getPartition()),
                                former.getTopic(),
                                former.getOffset(),
                                former.getLeaderEpoch(),
                                former.getMetadata()))
                        .toList());
    }
}
