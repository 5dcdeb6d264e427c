package io.raftlog.raft.workaround;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.log.disk.CrashStates;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.log.disk.NewerFormatException;
import io.raftlog.log.disk.SimulatedDisk;
import io.raftlog.log.disk.SmallFile;
import io.raftlog.raft.gate.RepairStep;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class VoteBackupTest {
    private static final LocalDisk DISK = new LocalDisk();
    private static final int STATES = 10_000;

    @TempDir
    Path group;

    @Test
    void theBackupFollowsTheOriginalFiles() throws IOException {
        VoteBackup backup = VoteBackup.open(DISK, group);
        assertThat(saved()).isEqualTo(SavedVote.NOTHING);

        vote(3, "n1");
        backup.settle();
        assertThat(saved()).isEqualTo(new SavedVote(new Vote(3, "n1"), Optional.empty(), false));

        Files.write(VoteFiles.members(current()), entry(7, members(3)).toByteArray());
        backup.settle();
        assertThat(saved())
                .isEqualTo(new SavedVote(
                        new Vote(3, "n1"), Optional.of(entry(7, members(3)).toByteString()), false));
        assertThat(backup.hasMembers(members(3))).isTrue();
        assertThat(backup.hasMembers(members(4))).isFalse();

        vote(4, "");
        VoteBackup.open(DISK, group);
        assertThat(saved().vote()).isEqualTo(new Vote(4, ""));
    }

    @Test
    void theBackupNeverGrowsAndIsWrittenOnlyOnChanges() throws IOException {
        VoteBackup backup = VoteBackup.open(DISK, group);
        Path file = group.resolve(VoteBackup.FILE);
        for (int term = 1; term < 9; term++) {
            vote(term, "n" + term);
            backup.settle();
            byte[] bytes = Files.readAllBytes(file);
            backup.settle();

            assertThat(bytes).hasSize(2 * VoteBackup.SLOT_BYTES).isEqualTo(Files.readAllBytes(file));
        }
    }

    @Test
    void anEmptyVoteFileIsNotBackedUp() throws IOException {
        vote(3, "n1");
        VoteBackup backup = VoteBackup.open(DISK, group);
        Files.write(VoteFiles.vote(current()), new byte[0]);

        assertThatThrownBy(backup::settle).isInstanceOf(IOException.class).hasMessageContaining("raft-meta is damaged");
        Files.delete(VoteFiles.vote(current()));
        assertThatThrownBy(backup::settle)
                .isInstanceOf(IOException.class)
                .hasMessageContaining("but its backup has term 3");
        vote(2, "n1");
        assertThatThrownBy(backup::settle)
                .isInstanceOf(IOException.class)
                .hasMessageContaining("but its backup has term 3");
        assertThat(saved().vote()).isEqualTo(new Vote(3, "n1"));
    }

    @Test
    void onlyTheFirstVoteInATermIsConfirmed() throws IOException {
        VoteBackup backup = VoteBackup.open(DISK, group);
        vote(3, "n1");
        assertThat(backup.confirms(3, "n1")).isTrue();
        for (String second : List.of("n2", "")) {
            vote(3, second);

            assertThat(backup.confirms(3, "n2")).as("%s", second).isFalse();
            assertThat(backup.confirms(3, "n1")).as("%s", second).isTrue();
            assertThat(saved().vote()).isEqualTo(new Vote(3, "n1"));
        }
        vote(4, "n2");
        assertThat(backup.confirms(3, "n1")).isFalse();
        assertThat(backup.confirms(4, "n2")).isTrue();
        assertThat(VoteBackup.open(DISK, group).confirms(4, "n2")).isTrue();

        vote(3, "n1");
        assertThat(backup.confirms(3, "n1")).isFalse();
        assertThatThrownBy(() -> backup.confirms(4, "n2")).isInstanceOf(IOException.class);
    }

    @Test
    void tooManyMembersAreOmittedFromTheBackup() throws IOException {
        vote(3, "n1");
        Files.write(VoteFiles.members(current()), entry(7, members(4_000)).toByteArray());

        VoteBackup.open(DISK, group);

        assertThat(saved()).isEqualTo(new SavedVote(new Vote(3, "n1"), Optional.empty(), true));
    }

    @Test
    void aDamagedOrShortenedBackupIsRewritten() throws IOException {
        vote(3, "n1");
        Path file = group.resolve(VoteBackup.FILE);
        for (byte[] damaged : List.of(new byte[0], new byte[2 * VoteBackup.SLOT_BYTES], new byte[100_000])) {
            Files.write(file, damaged);
            assertThat(VoteBackup.read(DISK, group)).isInstanceOf(VoteBackupContent.Unreadable.class);

            VoteBackup.open(DISK, group);

            assertThat(VoteBackup.read(DISK, group))
                    .isEqualTo(intact(new SavedVote(new Vote(3, "n1"), Optional.empty(), false)));
        }
    }

    @Test
    void aBackupOfANewerVersionIsRefused() throws IOException {
        VoteBackup.open(DISK, group);
        Path file = group.resolve(VoteBackup.FILE);
        var bytes = ByteBuffer.wrap(Files.readAllBytes(file));
        bytes.putInt(8, 2);
        int crcAt = VoteBackup.SLOT_BYTES - Integer.BYTES;
        bytes.putInt(crcAt, SmallFile.crcOf(bytes, crcAt));
        Files.write(file, bytes.array());

        assertThatThrownBy(() -> VoteBackup.read(DISK, group))
                .isInstanceOf(NewerFormatException.class)
                .hasMessageContaining("votes.copy has format 2");
    }

    @Test
    void aCrashAtAnyStepLeavesTheOldOrTheNewBackup() throws IOException {
        var disk = new SimulatedDisk();
        disk.createDirectories(group);
        var random = new Random(17);
        VoteBackup backup = VoteBackup.at(disk, group);
        backup.save(SavedVote.NOTHING);
        var explored = new ArrayList<SavedVote>();
        for (int term = 1; term <= 5; term++) {
            SavedVote before = new SavedVote(new Vote(term - 1, term == 1 ? "" : "n1"), Optional.empty(), false);
            SavedVote next = new SavedVote(new Vote(term, "n1"), Optional.empty(), false);
            disk.beforeEachStep(operation -> {
                for (SimulatedDisk state : CrashStates.of(disk).atMost(STATES, random)) {
                    SavedVote left = ((VoteBackupContent.Of) VoteBackup.read(state, group)).saved();
                    assertThat(left).as("before %s", operation).isIn(before, next);
                    explored.add(left);

                    VoteBackup.at(state, group).save(next);
                    assertThat(VoteBackup.read(state, group)).isEqualTo(intact(next));
                }
            });
            backup.save(next);
            disk.beforeEachStep(operation -> {});

            for (SimulatedDisk state : CrashStates.of(disk).atMost(STATES, random)) {
                assertThat(VoteBackup.read(state, group)).isEqualTo(intact(next));
            }
        }
        assertThat(explored).hasSizeGreaterThan(25);
    }

    @Test
    void aCrashWhileAFileIsRestoredLeavesTheOldFileOrTheNewOne() throws IOException {
        var disk = new SimulatedDisk();
        Path file = VoteFiles.vote(current());
        disk.createDirectories(current());
        disk.create(file).close();
        disk.syncDirectory(current());
        ByteString content = new Vote(3, "n1").raftMeta();
        var step = new RepairStep.Replace(file, content);
        disk.beforeEachStep(operation -> {
            for (SimulatedDisk state : CrashStates.of(disk).atMost(STATES, new Random(17))) {
                assertThat(state.files().get(file)).as("before %s", operation).isIn(new byte[0], content.toByteArray());
                step.apply(state);
                assertThat(state.files().get(file)).isEqualTo(content.toByteArray());
            }
        });

        step.apply(disk);

        disk.beforeEachStep(operation -> {});
        for (SimulatedDisk state : CrashStates.of(disk).atMost(STATES, new Random(17))) {
            assertThat(state.files().get(file)).isEqualTo(content.toByteArray());
        }
    }

    private static VoteBackupContent intact(SavedVote saved) {
        return new VoteBackupContent.Of(saved, Optional.empty());
    }

    private Path current() {
        return group.resolve("current");
    }

    private SavedVote saved() throws IOException {
        return ((VoteBackupContent.Of) VoteBackup.read(DISK, group)).saved();
    }

    private void vote(long term, String votedFor) throws IOException {
        Files.createDirectories(current());
        Files.write(
                VoteFiles.vote(current()), new Vote(term, votedFor).raftMeta().toByteArray());
    }

    private static RaftConfigurationProto members(int count) {
        var members = RaftConfigurationProto.newBuilder();
        for (int i = 1; i <= count; i++) {
            members.addPeers(RaftPeerProto.newBuilder().setId(ByteString.copyFromUtf8("n" + i)));
        }
        return members.build();
    }

    private static LogEntryProto entry(long index, RaftConfigurationProto members) {
        return LogEntryProto.newBuilder()
                .setIndex(index)
                .setConfigurationEntry(members)
                .build();
    }
}
