package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.remote.RemoteSegment;
import io.raftlog.log.remote.RemoteSegments;
import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.partition.PartitionLogCommand.ChangeRemote;
import io.raftlog.partition.v1.RemoteChange;
import io.raftlog.partition.v1.UploadsRequest;
import io.raftlog.raft.EntryPosition;
import java.util.List;
import org.junit.jupiter.api.Test;

class AppliedCommandsTest {
    private static final List<PartitionLogCommand> ENTRIES = List.of(
            append(1, 0),
            append(2, 10),
            append(2, 20),
            new ChangeRemote(
                    2,
                    RemoteChange.newBuilder()
                            .setAdded(new RemoteSegment(0, 30, 30, 300, 1, 0, 0, 0, 7).toProto())
                            .build()));

    private final AppliedCommands leader = apply(AppliedCommands.none(), ENTRIES);

    private static AppendBatches append(long term, long offset) {
        return new AppendBatches(term, offset, List.of(new BatchMeta(100, 10, 0, 0, -1, (short) -1, -1)));
    }

    private static AppliedCommands apply(AppliedCommands replica, List<PartitionLogCommand> entries) {
        for (int index = 0; index < entries.size(); index++) {
            replica.apply(new EntryPosition(entries.get(index).term(), index), entries.get(index));
        }
        return replica;
    }

    @Test
    void anEarlyUploadSurvivesARestartAndIsCompletedByItsEntry() {
        AppliedCommands follower = apply(AppliedCommands.none(), ENTRIES.subList(0, 2));
        UploadsRequest request = follower.uploadsRequest();

        assertThat(follower.listEarly(request, leader.uploadsFor(request))).isTrue();

        AppliedCommands restarted = AppliedCommands.upTo(follower.checkpoint().orElseThrow());
        assertThat(restarted.remote().endOffset()).isEqualTo(20);
        assertThat(apply(restarted, ENTRIES).stateCopy()).isEqualTo(leader.stateCopy());
    }

    @Test
    void aFollowerWithOtherRecordsIsToldOfNoUploads() {
        AppliedCommands diverged = apply(AppliedCommands.none(), List.of(append(1, 0), append(1, 10)));

        assertThat(leader.uploadsFor(diverged.uploadsRequest())).isEqualTo(RemoteSegments.NONE);
    }

    @Test
    void anAnswerToAnEarlierStateIsIgnored() {
        AppliedCommands follower = apply(AppliedCommands.none(), ENTRIES.subList(0, 1));
        UploadsRequest request = follower.uploadsRequest();

        apply(follower, ENTRIES.subList(0, 2));

        assertThat(follower.listEarly(request, leader.uploadsFor(request))).isFalse();
    }
}
