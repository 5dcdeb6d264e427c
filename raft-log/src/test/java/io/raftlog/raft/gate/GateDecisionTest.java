package io.raftlog.raft.gate;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.disk.LocalDisk;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.MachineContent;
import io.raftlog.raft.ReplicaHistory;
import io.raftlog.raft.gate.GateVerdict.Open;
import io.raftlog.raft.gate.GateVerdict.Quarantine;
import io.raftlog.raft.workaround.SavedVote;
import io.raftlog.raft.workaround.Vote;
import io.raftlog.raft.workaround.VoteBackup;
import io.raftlog.raft.workaround.VoteBackupContent;
import io.raftlog.raft.workaround.VoteFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests each case of {@link GateDecision}. */
class GateDecisionTest {
    private static final DurableMarkContent NO_MARK = new DurableMarkContent.Absent();

    @TempDir
    Path group;

    private DurableMarkContent mark = new DurableMarkContent.At(EntryPosition.NONE);
    private EntryPosition checkpoint = EntryPosition.NONE;
    private boolean seeded;
    private Optional<CleanShutdown.GroupState> stopped = Optional.empty();
    private VoteBackupContent copy = new VoteBackupContent.Of(SavedVote.NOTHING, Optional.empty());
    private ReplicaHistory history = ReplicaHistory.UNKNOWN;

    private GateVerdict decide() throws IOException {
        return GateDecision.decide(
                SyntheticRaftLog.scan(group, checkpoint),
                new LogLowerBounds(mark, new MachineContent(checkpoint, seeded), stopped, copy, history));
    }

    private static String reason(GateVerdict verdict) {
        return ((Quarantine) verdict).reason();
    }

    @Test
    void aNewReplicaOpens() throws IOException {
        copy = VoteBackup.read(new LocalDisk(), group);
        assertThat(repairs()).isEmpty();

        mark = NO_MARK;
        assertThat(repairs()).isEmpty();
    }

    @Test
    void anEmptyDirectoryOfAReplicaThatHadEntriesIsQuarantined() throws IOException {
        history = ReplicaHistory.HELD_ENTRIES;

        assertThat(reason(decide())).contains("metadata shows that this replica");
    }

    @Test
    void aMissingRaftLogIsDetectedByEachOtherRecord() throws IOException {
        mark = new DurableMarkContent.At(new EntryPosition(1, 7));
        assertThat(reason(decide())).contains("the durable mark records entry 7 of term 1");

        mark = new DurableMarkContent.At(EntryPosition.NONE);
        stopped = Optional.of(new CleanShutdown.GroupState(new EntryPosition(1, 9), 0));
        assertThat(reason(decide())).contains("clean shutdown").contains("entry 9");

        stopped = Optional.empty();
        checkpoint = new EntryPosition(1, 8);
        assertThat(reason(decide())).contains("checkpoint of entry 8");
    }

    @Test
    void anIntactLogOpensWithoutAMark() throws IOException {
        mark = NO_MARK;
        new SyntheticRaftLog(group, 0, List.of(5, 5));

        assertThat(repairs()).isEmpty();
    }

    @Test
    void withoutAMarkATornTailIsQuarantined() throws IOException {
        mark = NO_MARK;
        var log = new SyntheticRaftLog(group, 0, List.of(5, 5));
        log.journaledAfter(0).damage(8);

        assertThat(reason(decide())).contains("no durable mark");
    }

    @Test
    void aTornTailAfterTheMarkIsTruncated() throws IOException {
        var log = new SyntheticRaftLog(group, 0, List.of(5, 5));
        log.journaledAfter(0).damage(8);
        mark = new DurableMarkContent.At(new EntryPosition(2, 7));

        assertThat(repairs()).isNotEmpty();
    }

    @Test
    void damageAtOrBeforeTheMarkIsDataLoss() throws IOException {
        var log = new SyntheticRaftLog(group, 0, List.of(5, 5));
        log.journaledAfter(0).damage(8);
        mark = new DurableMarkContent.At(new EntryPosition(2, 8));

        assertThat(reason(decide())).contains("entry 7 of term 2").contains("entry 8 of term 2");
    }

    @Test
    void aLogThatContradictsTheDurableMarkIsQuarantined() throws IOException {
        new SyntheticRaftLog(group, 0, List.of(5, 5));
        mark = new DurableMarkContent.At(new EntryPosition(1, 7));

        assertThat(reason(decide())).contains("an entry that conflicts with entry 7 of term 1");
    }

    @Test
    void aRaftLogMayStartRightAfterItsCheckpointButNotLater() throws IOException {
        new SyntheticRaftLog(group, 100, List.of(5, 5));
        assertThat(reason(decide())).contains("begins with entry 100").contains("no checkpoint");

        checkpoint = new EntryPosition(1, 98);
        assertThat(reason(decide())).contains("the checkpoint ends with entry 98");

        checkpoint = new EntryPosition(1, 99);
        assertThat(repairs()).isEmpty();
    }

    @Test
    void aCheckpointReplacesPurgedEntries() throws IOException {
        new SyntheticRaftLog(group, 0, List.of(5));
        checkpoint = new EntryPosition(1, 50);
        mark = new DurableMarkContent.At(new EntryPosition(1, 50));
        assertContinuesEmptyAt(51);

        mark = new DurableMarkContent.At(new EntryPosition(1, 51));
        assertThat(reason(decide())).contains("ends with entry 50").contains("records entry 51");
    }

    private void assertContinuesEmptyAt(long index) throws IOException {
        assertThat(((Open) decide()).steps()).singleElement().isInstanceOfSatisfying(RepairStep.Save.class, save -> {
            assertThat(save.log().startIndex()).isEqualTo(index);
            assertThat(save.log().entries()).isEmpty();
        });
    }

    @Test
    void aMissingOrDamagedSavedLogIsQuarantined() throws IOException {
        var log = new SyntheticRaftLog(group, 0, List.of(5));

        Files.write(log.saved(), new byte[100]);
        assertThat(reason(decide())).contains(log.saved() + " at byte 0");
        Files.delete(log.saved());
        assertThat(reason(decide())).contains(log.saved() + " is missing");
    }

    @Test
    void theJournalsRecordsAreSavedWithoutAWarning() throws IOException {
        var log = new SyntheticRaftLog(group, 0, List.of(5, 5)).journaledAfter(3);

        assertThat(repairs()).isEmpty();
        assertThat(((Open) decide()).steps())
                .singleElement()
                .isInstanceOfSatisfying(
                        RepairStep.Save.class,
                        save -> assertThat(save.log().entries()).isEqualTo(log.entries));
    }

    @Test
    void aLostRecordIsDataLossEvenIfItsEntryWasNotKnownToBeCommitted() throws IOException {
        new SyntheticRaftLog(group, 0, List.of(5)).journaledAfter(0).damage(4);
        long id = SyntheticRaftLog.scan(group, checkpoint).log().id();

        mark = new DurableMarkContent.At(EntryPosition.NONE, id, 5);
        assertThat(reason(decide())).contains("ends with journal record 4").contains("has record 5");
        mark = new DurableMarkContent.At(EntryPosition.NONE, id, 4);
        assertThat(decide()).isInstanceOf(Open.class);
        mark = new DurableMarkContent.At(EntryPosition.NONE, id + 1, 5);
        assertThat(decide()).as("with the mark of another log").isInstanceOf(Open.class);
    }

    private List<String> repairs() throws IOException {
        return ((Open) decide()).repairs();
    }

    @Test
    void aSeedReplacesARaftLogThatEndsNoLater() throws IOException {
        var log = new SyntheticRaftLog(group, 0, List.of(5, 5));
        log.journaledAfter(0).damage(7);
        checkpoint = new EntryPosition(2, 9);
        mark = new DurableMarkContent.At(new EntryPosition(2, 6));
        assertThat(reason(decide())).contains("before the end of the checkpoint");

        seeded = true;
        assertContinuesEmptyAt(10);

        mark = new DurableMarkContent.At(new EntryPosition(2, 10));
        assertThat(reason(decide())).contains("records entry 10");
    }

    @Test
    void aSeedMayConflictWithTheRaftLogThatItReplaces() throws IOException {
        new SyntheticRaftLog(group, 0, List.of(5, 5));
        checkpoint = new EntryPosition(3, 9);
        Files.writeString(group.resolve("current/raft-meta"), "term=3\nvotedFor=n1\n");
        assertThat(reason(decide())).contains("an entry that conflicts with entry 9 of term 3");

        seeded = true;
        assertThat(repairs()).isNotEmpty();
    }

    @Test
    void entriesAfterASeedAreCheckedLikeAnyOthers() throws IOException {
        var log = new SyntheticRaftLog(group, 100, List.of(5, 5));
        checkpoint = new EntryPosition(1, 99);
        seeded = true;
        assertThat(repairs()).isEmpty();

        log.journaledAfter(0).damage(7);
        mark = new DurableMarkContent.At(new EntryPosition(2, 107));
        assertThat(reason(decide())).contains("ends with entry 106").contains("records entry 107");
    }

    @Test
    void damageRightAfterACheckpointIsATornTail() throws IOException {
        var log = new SyntheticRaftLog(group, 100, List.of(5));
        checkpoint = new EntryPosition(1, 99);
        log.journaledAfter(0).damage(0);

        assertThat(repairs()).isNotEmpty();
    }

    @Test
    void missingDamagedOrOldVotesWithoutABackupAreQuarantined() throws IOException {
        copy = new VoteBackupContent.Unreadable("votes.copy is missing");
        new SyntheticRaftLog(group, 0, List.of(5, 5, 5));
        Path votes = group.resolve("current/raft-meta");

        Files.writeString(votes, "term=2\nvotedFor=n1\n");
        assertThat(reason(decide())).contains("has term 2").contains("entries of term 3");
        Files.writeString(votes, "");
        assertThat(reason(decide())).contains("raft-meta is damaged");
        Files.delete(votes);
        assertThat(reason(decide())).contains("raft-meta is missing");
    }

    @Test
    void votesThatChangedWhileTheNodeWasStoppedAreNotTrusted() throws IOException {
        new SyntheticRaftLog(group, 0, List.of(5));
        int crc = VoteFiles.read(group.resolve("current")).crc();
        stopped = Optional.of(new CleanShutdown.GroupState(new EntryPosition(1, 4), crc));
        assertThat(repairs()).isEmpty();

        Files.writeString(group.resolve("current/raft-meta"), "term=1\nvotedFor=n2\n");
        assertThat(reason(decide())).contains("has changed since the node was stopped");

        for (VoteBackupContent saved : List.of(
                new VoteBackupContent.Unreadable("all zeros"),
                new VoteBackupContent.Of(
                        new SavedVote(new Vote(1, "n1"), Optional.empty(), false), Optional.empty()))) {
            copy = saved;
            assertThat(reason(decide())).contains("has changed since the node was stopped");
        }
    }
}
