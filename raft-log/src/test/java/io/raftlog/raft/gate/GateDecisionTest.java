package io.raftlog.raft.gate;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.disk.LocalDisk;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.MachineContent;
import io.raftlog.raft.ReplicaHistory;
import io.raftlog.raft.gate.GateVerdict.Open;
import io.raftlog.raft.gate.GateVerdict.Quarantine;
import io.raftlog.raft.journal.SavedLog;
import io.raftlog.raft.journal.Vote;
import io.raftlog.raft.journal.VoteFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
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
    private Set<Long> damagedData = Set.of();
    private Optional<EntryPosition> stopped = Optional.empty();
    private ReplicaHistory history = ReplicaHistory.UNKNOWN;

    private GateVerdict decide() throws IOException {
        return GateDecision.decide(
                SyntheticRaftLog.scan(group, checkpoint, damagedData),
                new LogLowerBounds(mark, new MachineContent(checkpoint, seeded), stopped, history));
    }

    private static String reason(GateVerdict verdict) {
        return ((Quarantine) verdict).reason();
    }

    @Test
    void aNewReplicaOpens() throws IOException {
        assertThat(repair()).isEmpty();

        mark = NO_MARK;
        assertThat(repair()).isEmpty();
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
        stopped = Optional.of(new EntryPosition(1, 9));
        assertThat(reason(decide())).contains("clean shutdown").contains("entry 9");

        stopped = Optional.empty();
        checkpoint = new EntryPosition(1, 8);
        assertThat(reason(decide())).contains("checkpoint of entry 8");
    }

    @Test
    void withoutAMarkALogThatLooksIntactIsQuarantined() throws IOException {
        mark = NO_MARK;
        new SyntheticRaftLog(group, 0, List.of(5, 5));

        assertThat(reason(decide())).contains("may have lost its last entries");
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

        assertThat(repair()).isNotEmpty();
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
        assertThat(repair()).isEmpty();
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
        SavedLog log = ((Open) decide()).log();
        assertThat(log.startIndex()).isEqualTo(index);
        assertThat(log.entries()).isEmpty();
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
    void theJournalsRecordsAreTakenWithoutAWarning() throws IOException {
        var log = new SyntheticRaftLog(group, 0, List.of(5, 5)).journaledAfter(3);

        assertThat(repair()).isEmpty();
        assertThat(((Open) decide()).log().entries()).isEqualTo(log.entries);
    }

    @Test
    void aLostRecordIsDataLossEvenIfItsEntryWasNotKnownToBeCommitted() throws IOException {
        new SyntheticRaftLog(group, 0, List.of(5)).journaledAfter(0).damage(4);
        long id = SyntheticRaftLog.scan(group, checkpoint).log().id();

        mark = new DurableMarkContent.At(EntryPosition.NONE, id, 5, 0);
        assertThat(reason(decide())).contains("ends with journal record 4").contains("has record 5");
        mark = new DurableMarkContent.At(EntryPosition.NONE, id, 4, 0);
        assertThat(decide()).isInstanceOf(Open.class);
        mark = new DurableMarkContent.At(EntryPosition.NONE, id + 1, 5, 0);
        assertThat(decide()).as("with the mark of another log").isInstanceOf(Open.class);
    }

    @Test
    void damagedDataIsATornWriteOnlyAfterTheMarkedRecord() throws IOException {
        new SyntheticRaftLog(group, 0, List.of(5)).journaledAfter(0);
        damagedData = Set.of(3L);

        mark = new DurableMarkContent.At(EntryPosition.NONE, SyntheticRaftLog.ID, 4, 0);
        assertThat(reason(decide())).contains("entry 3 of term 1: wrong CRC").contains("has record 4");
        mark = new DurableMarkContent.At(EntryPosition.NONE, SyntheticRaftLog.ID, 3, 0);
        assertThat(repair()).isNotEmpty();
    }

    @Test
    void damagedDataOfASavedEntryIsDataLossHoweverOldTheMarkIs() throws IOException {
        new SyntheticRaftLog(group, 0, List.of(5));
        damagedData = Set.of(4L);

        assertThat(reason(decide())).contains(SavedLog.FILE).contains("entry 4 of term 1: wrong CRC");
    }

    @Test
    void aSeedDoesNotExcuseTheLossOfAllEntriesAfterIt() throws IOException {
        new SyntheticRaftLog(group, 100, List.of(1)).journaledAfter(0).damage(0);
        checkpoint = new EntryPosition(1, 99);
        seeded = true;
        mark = new DurableMarkContent.At(checkpoint, SyntheticRaftLog.ID, 1, 0);

        assertThat(reason(decide())).contains("has record 1");
    }

    private Optional<String> repair() throws IOException {
        return ((Open) decide()).repair();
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
        VoteFile.open(new LocalDisk(), group).save(new Vote(3, "n1"));
        assertThat(reason(decide())).contains("an entry that conflicts with entry 9 of term 3");

        seeded = true;
        assertThat(repair()).isNotEmpty();
    }

    @Test
    void entriesAfterASeedAreCheckedLikeAnyOthers() throws IOException {
        var log = new SyntheticRaftLog(group, 100, List.of(5, 5));
        checkpoint = new EntryPosition(1, 99);
        seeded = true;
        assertThat(repair()).isEmpty();

        log.journaledAfter(0).damage(7);
        mark = new DurableMarkContent.At(new EntryPosition(2, 107));
        assertThat(reason(decide())).contains("ends with entry 106").contains("records entry 107");
    }

    @Test
    void damageRightAfterACheckpointIsATornTail() throws IOException {
        var log = new SyntheticRaftLog(group, 100, List.of(5));
        checkpoint = new EntryPosition(1, 99);
        log.journaledAfter(0).damage(0);

        assertThat(repair()).isNotEmpty();
    }

    @Test
    void aMissingDamagedOrOldVoteIsQuarantined() throws IOException {
        new SyntheticRaftLog(group, 0, List.of(5, 5, 5));
        Path file = group.resolve(VoteFile.FILE);

        Files.write(file, new byte[0]);
        assertThat(reason(decide())).contains("both copies of the vote are damaged");
        Files.delete(file);
        assertThat(reason(decide())).contains(file + " is missing");
        VoteFile.open(new LocalDisk(), group).save(new Vote(2, "n1"));
        assertThat(reason(decide())).contains("has term 2").contains("entries of term 3");
    }

    /** A replica may vote before its first entry, and must not forget that vote. */
    @Test
    void anInterruptedCreationIsToldFromTheLossOfAFile() throws IOException {
        VoteFile votes = VoteFile.open(new LocalDisk(), group);
        assertThat(repair()).isEmpty();

        votes.save(new Vote(4, "n2"));
        assertThat(reason(decide())).contains(SavedLog.FILE + " is missing");
        SavedLog.empty().write(new LocalDisk(), group);
        assertThat(repair()).isEmpty();
        Files.delete(group.resolve(VoteFile.FILE));
        assertThat(reason(decide())).contains("has forgotten its votes");
    }
}
