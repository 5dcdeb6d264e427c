package io.raftlog.raft.gate;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.log.disk.ChecksummedFile;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.log.disk.NewerFormatException;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.MachineContent;
import io.raftlog.raft.ReplicaFiles;
import io.raftlog.raft.ReplicaHistory;
import io.raftlog.raft.journal.SavedLog;
import io.raftlog.raft.journal.Vote;
import io.raftlog.raft.journal.VoteFile;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the state that the start gate keeps across restarts. */
class StartGateTest {
    private static final UUID GROUP = new UUID(17, 42);

    @TempDir
    Path raft;

    private StartGate gate;

    @BeforeEach
    void open() throws IOException {
        gate = StartGate.open(new LocalDisk(), raft, failure -> {
            throw new AssertionError(failure);
        });
    }

    @AfterEach
    void close() {
        gate.close();
    }

    private StartGate start() throws IOException {
        close();
        open();
        return gate;
    }

    private Optional<DurableMark> admit(ReplicaHistory history) throws IOException {
        return gate.admit(GROUP, Optional.empty(), MachineContent.NOTHING, history);
    }

    private Path log() {
        return raft.resolve(GROUP.toString());
    }

    @Test
    void aQuarantinedGroupStaysQuarantinedUntilItIsDiscarded() throws IOException {
        new SyntheticRaftLog(log(), 3, List.of(3, 3));

        assertThat(start().present()).containsExactly(GROUP);
        assertThat(admit(ReplicaHistory.UNKNOWN)).isEmpty();
        String reason = gate.quarantined().get(GROUP);
        assertThat(reason).contains("begins with entry 3");
        assertThat(log()).doesNotExist();

        start();
        assertThat(gate.present()).isEmpty();
        assertThat(gate.quarantined()).containsExactly(Map.entry(GROUP, reason));
        assertThat(admit(ReplicaHistory.UNKNOWN)).isEmpty();

        gate.discard(GROUP);
        assertThat(gate.quarantined()).isEmpty();
        admit(ReplicaHistory.UNKNOWN).orElseThrow().close();
        assertThat(start().quarantined()).isEmpty();
    }

    @Test
    void aDeletionInterruptedByACrashIsCompletedAndQuarantinesNothing() throws IOException {
        new SyntheticRaftLog(log(), 0, List.of(3, 3));
        var crashed = new AtomicBoolean();
        Disk local = new LocalDisk();
        var crashing = (Disk) Proxy.newProxyInstance(
                Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, (disk, method, arguments) -> {
                    if (crashed.get()) {
                        throw new IOException("crashed");
                    }
                    crashed.set(method.getName().equals("rename"));
                    return method.invoke(local, arguments);
                });
        try (StartGate before = StartGate.open(crashing, raft, failure -> {})) {
            assertThatThrownBy(() -> before.discard(GROUP)).hasMessage("crashed");
        }

        start();

        assertThat(new LocalDisk().list(raft)).containsExactly("journal");
    }

    /**
     * If the stored members contradict the Raft log, the replica must be quarantined. Otherwise Ratis would fail to
     * start, which affects all groups of the node.
     */
    @ParameterizedTest
    @CsvSource({"n1, false", "n2, true"})
    void storedMembersMustAgreeWithTheEntryOfTheirIndex(String storedMember, boolean quarantined) throws IOException {
        var log = new SyntheticRaftLog(log(), 0, List.of(3));
        log.entries.add(configuration("n1"));
        log.members = Optional.of(configuration(storedMember));
        log.saveFirst(4);

        Optional<DurableMark> admitted = admit(ReplicaHistory.UNKNOWN);

        assertThat(admitted.isEmpty()).isEqualTo(quarantined);
        if (quarantined) {
            assertThat(gate.quarantined().get(GROUP)).contains("differ from those of entry 3");
        } else {
            admitted.orElseThrow().close();
        }
    }

    private static LogEntryProto configuration(String member) {
        var entry = LogEntryProto.newBuilder().setTerm(1).setIndex(3);
        entry.getConfigurationEntryBuilder()
                .addPeersBuilder()
                .setId(ByteString.copyFromUtf8(member))
                .setAddress("127.0.0.1:1")
                .setStartupRole(RaftPeerRole.FOLLOWER);
        return entry.build();
    }

    @Test
    void aReplicaWithoutAnyFileCanBeQuarantinedToo() throws IOException {
        start();
        assertThat(admit(ReplicaHistory.HELD_ENTRIES)).isEmpty();

        assertThat(start().quarantined().get(GROUP)).contains("metadata shows that this replica");
    }

    @Test
    void aQuarantineInterruptedByACrashIsCompleted() throws IOException {
        new SyntheticRaftLog(log(), 0, List.of(3));
        Path elsewhere = raft.resolve("other");
        Files.createDirectories(elsewhere);
        var otherQuarantine = new QuarantinedGroups(new LocalDisk(), elsewhere);
        otherQuarantine.add(GROUP, "rot");
        Files.copy(
                elsewhere.resolve("quarantined").resolve(GROUP.toString()).resolve("quarantine.reason"),
                log().resolve("quarantine.reason"));

        start();
        assertThat(admit(ReplicaHistory.UNKNOWN)).isEmpty();

        assertThat(gate.quarantined()).containsEntry(GROUP, "rot");
        assertThat(log()).doesNotExist();
    }

    @Test
    void theRecordOfACleanStopIsUsedOnlyOnce() throws IOException {
        var log = new SyntheticRaftLog(log(), 0, List.of(3, 3));
        Marks.open(log()).close();
        start();
        admit(ReplicaHistory.UNKNOWN).orElseThrow().close();
        gate.stopped(Set.of(GROUP));
        assertThat(raft.resolve("clean-shutdown")).exists();

        start();
        assertThat(raft.resolve("clean-shutdown")).doesNotExist();
        log.saveFirst(3);
        assertThat(admit(ReplicaHistory.UNKNOWN)).isEmpty();

        assertThat(gate.quarantined().get(GROUP)).contains("ends with entry 2").contains("clean shutdown");
    }

    /** The node crashed after the later entries were journaled, but before their data was forced. */
    @Test
    void entriesWithoutTheirDataAreDroppedAndNotReplayedAgain() throws IOException {
        Path files = Files.createDirectories(raft.resolve("files"));
        Marks.open(files).close();
        var log = new SyntheticRaftLog(log(), 0, List.of(3, 3)).journaledAfter(1, StartGate.journalsIn(raft));

        start();
        admitWith(new FilesUpTo(3, files));
        start();
        admitWith(new FilesUpTo(5, files));
        gate.finishRecovery();

        assertThat(SavedLog.read(new LocalDisk(), log()).orElseThrow().entries())
                .isEqualTo(log.entries.subList(0, 4));
        assertThat(StartGate.journalsIn(raft)).isEmptyDirectory();
    }

    @Test
    void theRecordsBehindADamagedOneAreKeptUntilTheReplicaIsDiscarded() throws IOException {
        new SyntheticRaftLog(log(), 0, List.of(3, 3)).journaledAfter(1, StartGate.journalsIn(raft));
        Path journal = StartGate.journalsIn(raft).resolve("test.0");
        byte[] damaged = Files.readAllBytes(journal);
        damaged[1] ^= 1;
        Files.write(journal, damaged);
        Path kept = raft.resolve("quarantined/" + GROUP + "-unreplayed/journal/test.0");

        start();
        assertThat(admit(ReplicaHistory.UNKNOWN)).isEmpty();
        gate.finishRecovery();
        start();

        assertThat(kept).hasBinaryContent(damaged);
        assertThat(gate.quarantined()).containsOnlyKeys(GROUP);
        gate.discard(GROUP);
        assertThat(kept).doesNotExist();
    }

    /** Two voters of the metadata group would otherwise found it again, beside the third that has its history. */
    @Test
    void aDirectoryThatHasLostAllItsFilesDoesNotBecomeANewReplica() throws IOException {
        Files.createDirectories(log());

        start();

        assertThat(admit(ReplicaHistory.UNKNOWN)).isEmpty();
        assertThat(gate.present()).isEmpty();
        assertThat(gate.quarantined()).isEmpty();
    }

    @Test
    void aNewReplicaIgnoresTheRecordsOfADeletedOne() throws IOException {
        new SyntheticRaftLog(log(), 0, List.of(3)).journaledAfter(0, StartGate.journalsIn(raft));
        gate.discard(GROUP);
        admit(ReplicaHistory.NEW).orElseThrow().close();

        start();
        admit(ReplicaHistory.UNKNOWN).orElseThrow().close();

        assertThat(SavedLog.read(new LocalDisk(), log()).orElseThrow().entries())
                .isEmpty();
    }

    private void admitWith(ReplicaFiles files) throws IOException {
        gate.admit(GROUP, Optional.of(files), MachineContent.NOTHING, ReplicaHistory.UNKNOWN)
                .orElseThrow(() -> new AssertionError(gate.quarantined()))
                .close();
    }

    /** State machine files that contain the data of all entries up to {@code last}, inclusive. */
    private record FilesUpTo(long last, Path directory) implements ReplicaFiles {
        @Override
        public Optional<String> problemWith(EntryPosition entry, ByteBuffer command, Depth depth) {
            return entry.index() <= last ? Optional.empty() : Optional.of("its data is missing");
        }
    }

    @Test
    void theVoteIsDeletedWithTheRaftLog() throws IOException {
        new SyntheticRaftLog(log(), 0, List.of(3));
        Marks.open(log()).close();
        start();
        admit(ReplicaHistory.UNKNOWN).orElseThrow().close();
        assertThat(log().resolve(VoteFile.FILE)).exists();

        gate.quarantine(GROUP, "rot");
        assertThat(log()).doesNotExist();
        gate.discard(GROUP);
        admit(ReplicaHistory.UNKNOWN).orElseThrow().close();

        assertThat(VoteFile.read(new LocalDisk(), log())).contains(Vote.NONE);
    }

    @Test
    void theMarkFollowsAppliedEntriesWhileItIsOpen() throws IOException {
        new SyntheticRaftLog(log(), 0, List.of(3));
        Marks.open(log()).close();
        start();
        try (DurableMark mark = admit(ReplicaHistory.UNKNOWN).orElseThrow()) {
            mark.advance(new EntryPosition(1, 2));

            await().untilAsserted(() -> assertThat(DurableMark.read(new LocalDisk(), log()))
                    .isEqualTo(new DurableMarkContent.At(new EntryPosition(1, 2))));
        }
    }

    @Test
    void aFileOfANewerVersionPreventsTheStart() throws IOException {
        new ChecksummedFile(new LocalDisk(), raft.resolve(CleanShutdown.FILE), CleanShutdown.MAGIC, 2)
                .write(ByteBuffer.allocate(4));

        assertThatThrownBy(this::start)
                .isInstanceOf(NewerFormatException.class)
                .hasMessageContaining("clean-shutdown has format 2")
                .hasMessageContaining("understands formats up to 1");
    }
}
