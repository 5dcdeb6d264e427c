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
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the start gate handles damaged vote and membership files. */
class VoteRepairTest {
    @TempDir
    Path group;

    private DurableMarkContent mark = new DurableMarkContent.At(EntryPosition.NONE);
    private MachineContent restored = MachineContent.NOTHING;
    private VoteBackupContent backup = new VoteBackupContent.Of(SavedVote.NOTHING, Optional.empty());

    private GateVerdict decide() throws IOException {
        return GateDecision.decide(
                SyntheticRaftLog.scan(group, restored.last()),
                new LogLowerBounds(mark, restored, Optional.empty(), backup, ReplicaHistory.UNKNOWN));
    }

    private List<String> repairs() throws IOException {
        return ((Open) decide()).repairs();
    }

    private static String reason(GateVerdict verdict) {
        return ((Quarantine) verdict).reason();
    }

    @Test
    void aMissingVoteIsRestoredFromItsBackup() throws IOException {
        new SyntheticRaftLog(group, 0, List.of(5, 5, 5));
        backUp(new Vote(7, "n2"));
        for (var loss : LOSSES) {
            loss.of(VoteFiles.vote(current()));

            assertThat(voteAfterRepair()).isEqualTo(new Vote(7, "n2"));
        }
    }

    /** A replica may vote before its first entry, and must not forget that vote. */
    @Test
    void aReplicaWithoutEntriesIsNotOpenedWithoutItsVoteIfHalfOfTheBackupIsDamaged() throws IOException {
        Files.createDirectories(current());
        var voted = new SavedVote(new Vote(7, "n2"), Optional.empty(), false);

        backup = new VoteBackupContent.Of(voted, Optional.empty());
        assertThat(repairs()).isNotEmpty();
        backup = new VoteBackupContent.Of(voted, Optional.of("one half of it is damaged"));
        assertThat(reason(decide())).contains("raft-meta is missing").contains("one half of it is damaged");
        // A crash has torn the first write of the backup.
        backup = new VoteBackupContent.Of(SavedVote.NOTHING, Optional.of("one half of it is damaged"));
        assertThat(repairs()).isEmpty();
    }

    @Test
    void aTermAfterTheBackupsIsRestoredWithoutAVote() throws IOException {
        new SyntheticRaftLog(group, 0, List.of(5, 5, 5));
        backUp(new Vote(2, "n2"));
        Files.write(VoteFiles.vote(current()), new byte[0]);
        assertThat(voteAfterRepair()).isEqualTo(new Vote(3, ""));

        restored = new MachineContent(new EntryPosition(9, 14), true);
        Files.write(VoteFiles.vote(current()), new byte[0]);
        assertThat(voteAfterRepair()).isEqualTo(new Vote(9, ""));
    }

    @Test
    void aVoteInTheTermOfTheLastEntryIsRestored() throws IOException {
        new SyntheticRaftLog(group, 0, List.of(5, 5, 5));
        backUp(new Vote(3, "n2"));
        Files.write(VoteFiles.vote(current()), new byte[0]);

        assertThat(voteAfterRepair()).isEqualTo(new Vote(3, "n2"));
    }

    @Test
    void missingMembersAreRestoredFromTheBackupOrTheRaftLog() throws IOException {
        new SyntheticRaftLog(group, 0, List.of(5));
        Path members = VoteFiles.members(current());
        ByteString three = members(3);
        for (var loss : LOSSES) {
            Files.write(members, three.toByteArray());
            loss.of(members);
            backup = new VoteBackupContent.Of(
                    new SavedVote(new Vote(1, "n1"), Optional.of(three), false), Optional.empty());
            repair();
            assertThat(Files.readAllBytes(members)).isEqualTo(three.toByteArray());

            loss.of(members);
            backUp(new Vote(1, "n1"));
            repair();
            assertThat(members).doesNotExist();
        }

        Files.write(members, new byte[0]);
        backup = new VoteBackupContent.Of(new SavedVote(new Vote(1, "n1"), Optional.empty(), true), Optional.empty());
        assertThat(reason(decide())).contains("raft-meta.conf is damaged").contains("too many members");
    }

    @Test
    void aRestoredVoteDoesNotHideMissingEntries() throws IOException {
        new SyntheticRaftLog(group, 0, List.of(5, 5, 5));
        backUp(new Vote(7, "n2"));
        Files.write(VoteFiles.vote(current()), new byte[0]);
        mark = new DurableMarkContent.At(new EntryPosition(3, 20));

        assertThat(reason(decide())).contains("records entry 20");
    }

    @Test
    void aReplicaThatHasVotedButHasNoEntryYetKeepsItsVote() throws IOException {
        backUp(new Vote(4, "n2"));

        assertThat(voteAfterRepair()).isEqualTo(new Vote(4, "n2"));

        Files.delete(VoteFiles.vote(current()));
        backUp(Vote.NONE);
        assertThat(repairs()).isEmpty();
    }

    /** Ratis may write a second vote in a term, but that vote is never sent. */
    @Test
    void aVoteThatContradictsItsBackupInTheSameTermIsReplaced() throws IOException {
        new SyntheticRaftLog(group, 0, List.of(5));
        for (String other : List.of("term=4\nvotedFor=\n", "term=4\nvotedFor=n3\n")) {
            backUp(new Vote(4, "n2"));
            Files.writeString(VoteFiles.vote(current()), other);
            assertThat(voteAfterRepair()).isEqualTo(new Vote(4, "n2"));

            Files.writeString(VoteFiles.vote(current()), other);
        }
    }

    /** The replica may have sent a different vote in its current term, so it must continue in the next term. */
    @Test
    void withoutAValidBackupAReplicaDoesNotVoteInItsPresentTerm() throws IOException {
        new SyntheticRaftLog(group, 0, List.of(5));
        var half = new VoteBackupContent.Of(
                new SavedVote(new Vote(4, "n2"), Optional.empty(), false), Optional.of("one half is damaged"));
        for (var reading :
                List.of(half, new VoteBackupContent.Unreadable("all zeros"), VoteBackup.read(new LocalDisk(), group))) {
            for (String valid : List.of("term=4\nvotedFor=n2\n", "term=4\nvotedFor=n3\n")) {
                Files.writeString(VoteFiles.vote(current()), valid);
                backup = reading;
                var cut = (Open) decide();
                backUp(new Vote(5, ""));
                for (RepairStep step : cut.steps()) {
                    step.apply(new LocalDisk());
                }

                assertThat(VoteFiles.read(current()).vote()).as("%s", reading).isEqualTo(new Vote(5, ""));
            }
            Files.writeString(VoteFiles.vote(current()), "term=0\nvotedFor=n2\n");
            backup = new VoteBackupContent.Unreadable("all zeros");
            assertThat(reason(decide())).contains("has term 0, but there are entries of term 1");
        }
    }

    @Test
    void aVoteOlderThanItsBackupIsQuarantined() throws IOException {
        new SyntheticRaftLog(group, 0, List.of(5));
        Path votes = VoteFiles.vote(current());
        backUp(new Vote(4, "n2"));
        Files.writeString(votes, "term=3\nvotedFor=n2\n");
        assertThat(reason(decide())).contains("its backup has term 4 and a vote for n2");

        for (String valid : List.of("term=4\nvotedFor=n2\n", "term=5\nvotedFor=\n")) {
            Files.writeString(votes, valid);
            assertThat(repairs()).isEmpty();
        }
        backUp(new Vote(4, ""));
        Files.writeString(votes, "term=4\nvotedFor=n3\n");
        assertThat(repairs()).isEmpty();
    }

    @Test
    void nothingIsRestoredFromADamagedBackup() throws IOException {
        new SyntheticRaftLog(group, 0, List.of(5));
        Files.write(VoteFiles.vote(current()), new byte[0]);

        backup = new VoteBackupContent.Unreadable("it is all zeros");
        assertThat(reason(decide())).contains("raft-meta is damaged").contains("it is all zeros");
        backup = VoteBackup.read(new LocalDisk(), group);
        assertThat(reason(decide())).contains("raft-meta is damaged").contains("votes.copy is missing");
        backup = new VoteBackupContent.Of(
                new SavedVote(new Vote(4, "n2"), Optional.empty(), false), Optional.of("one half is damaged"));
        assertThat(reason(decide())).contains("raft-meta is damaged").contains("one half is damaged");
        // Even an intact vote file is rejected if its term is older than the term in the backup's undamaged half.
        Files.writeString(VoteFiles.vote(current()), "term=3\nvotedFor=n2\n");
        assertThat(reason(decide())).contains("its backup has term 4 and a vote for n2");
    }

    private static ByteString members(int count) {
        var members = RaftConfigurationProto.newBuilder();
        for (int i = 1; i <= count; i++) {
            members.addPeers(RaftPeerProto.newBuilder().setId(ByteString.copyFromUtf8("n" + i)));
        }
        return LogEntryProto.newBuilder().setConfigurationEntry(members).build().toByteString();
    }

    private interface Loss {
        void of(Path file) throws IOException;
    }

    /** Ways to damage a file: a write to a full disk, a torn write, and invalid content. */
    private static final List<Loss> LOSSES = List.of(
            file -> Files.write(file, new byte[0]),
            file -> Files.write(file, new byte[] {'t', 'e', 'r'}),
            Files::deleteIfExists);

    private Path current() {
        return group.resolve("current");
    }

    private void backUp(Vote vote) {
        backup = new VoteBackupContent.Of(new SavedVote(vote, Optional.empty(), false), Optional.empty());
    }

    private void repair() throws IOException {
        if (decide() instanceof Open cut) {
            for (RepairStep step : cut.steps()) {
                step.apply(new LocalDisk());
            }
        }
        assertThat(repairs()).isEmpty();
    }

    private Vote voteAfterRepair() throws IOException {
        repair();
        return VoteFiles.read(current()).vote();
    }
}
