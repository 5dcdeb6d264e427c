package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.raftlog.metadata.DigestMarker.Part;
import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.MetadataDigest;
import io.raftlog.metadata.v1.Snapshot;
import io.raftlog.raft.EntryPosition;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class DigestMarkerTest {
    private final Snapshot snapshot = withEveryField();
    private long index;

    private static Snapshot withEveryField() {
        Snapshot.Builder all = MetadataSnapshotCodec.toProto(GoldenMetadataTest.snapshot()).toBuilder()
                .putTopicDefaults("retention.ms", "1");
        all.addGroupConfigsBuilder().setGroupId("g").putConfigs("a", "1");
        all.addGroupRecordsBuilder().setOffset(6).getRecordBuilder().setValue(ByteString.EMPTY);
        return all.build();
    }

    /** Nodes of different versions compare these numbers. */
    @Test
    void theDigestOfAStateNeverChanges() {
        assertThat(digestOf(snapshot.toBuilder()).getPartsList())
                .containsExactly(-544357834, 1323091993, -1518882054, 1179216610, -328347990, -494670757);
    }

    @Test
    void everyFieldOfTheSnapshotIsInOnePart() {
        Snapshot.Builder all = snapshot.toBuilder().setFoundingId(ByteString.copyFrom(new byte[16]));
        for (FieldDescriptor field : Snapshot.getDescriptor().getFields()) {
            Snapshot.Builder altered = all.clone().clearField(field);
            altered.setLevel(field.getName().equals("level") ? 2 : 1);

            assertThat(DigestMarker.differences(digestOf(all), digestOf(altered)))
                    .as(field.getName())
                    .hasSize(Set.of("term", "index").contains(field.getName()) ? 0 : 1);
        }
    }

    @Test
    void groupRecordsCountByTheirContentAndNotByTheirOrder() {
        Snapshot.Builder swapped = snapshot.toBuilder()
                .setGroupRecords(0, snapshot.getGroupRecords(1))
                .setGroupRecords(1, snapshot.getGroupRecords(0));
        assertThat(differences(swapped)).isEmpty();

        swapped.getGroupRecordsBuilder(0).getRecordBuilder().setValue(ByteString.copyFromUtf8("2"));
        assertThat(differences(swapped)).containsExactly(Part.GROUPS);
    }

    @Test
    void anObserverHasTheVotersDigestWithoutTheGroups() {
        var ofVoter = new LatestMetadata();
        var voter = new MetadataStateMachine(ofVoter);
        for (int nodeId = 1; nodeId <= 4; nodeId++) {
            apply(voter, MetadataFixture.registration(nodeId, 9400 + nodeId));
        }
        var ofObserver = new LatestMetadata();
        var observer = new MetadataCopy(ofObserver);
        observer.install(voter.observerState().orElseThrow());
        apply(voter, Commands.openGroupLog(1));
        apply(voter, Commands.appendGroupRecords(1, 0, List.of(new GroupRecord(ByteBuffer.allocate(1), null))));
        apply(voter, Commands.digestMarker(7));
        apply(voter, Commands.drainNode(1));

        observer.apply(voter.feed().after(observer.index()).orElseThrow());

        MetadataDigest expected = ofVoter.takeMarker().orElseThrow().digest();
        assertThat(expected.getIndex()).isEqualTo(index - 1);
        assertThat(ofObserver.takeMarker().orElseThrow().digest())
                .isEqualTo(expected.toBuilder()
                        .clearParts()
                        .addAllParts(expected.getPartsList().subList(0, Part.values().length - 1))
                        .build());
    }

    private void apply(MetadataStateMachine machine, Command command) {
        machine.apply(new EntryPosition(1, ++index), MetadataCodec.encodeCommand(command, 1));
    }

    private List<Part> differences(Snapshot.Builder altered) {
        return DigestMarker.differences(digestOf(snapshot.toBuilder()), digestOf(altered));
    }

    private static MetadataDigest digestOf(Snapshot.Builder state) {
        return new DigestMarker(
                        1,
                        MetadataSnapshotCodec.decode(
                                state.build().toByteString().asReadOnlyByteBuffer()),
                        true)
                .digest();
    }
}
