package io.raftlog.raft.gate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.hostile.Garbled;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.log.disk.NewerFormatException;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.journal.SavedLog;
import io.raftlog.raft.journal.Vote;
import io.raftlog.raft.journal.VoteFile;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.zip.CRC32C;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.lifecycle.AfterTry;
import net.jqwik.api.lifecycle.BeforeTry;

/** Tests that the start gate never throws, and instead reports the problem, whatever its files contain. */
class HostileGateFilesProperties {
    private static final UUID GROUP = new UUID(1, 2);
    private static final String REASON = "quarantine.reason";

    private Path directory = Path.of("");

    @BeforeTry
    void makeDirectory() throws IOException {
        directory = Files.createTempDirectory("gate");
    }

    @AfterTry
    void deleteDirectory() throws IOException {
        try (var files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    @Property(tries = 300)
    void anyMarkIsReadOrReportedAsUnreadable(@ForAll("marks") byte[] mark) throws IOException {
        Files.write(directory.resolve(DurableMark.FILE), mark);

        assertThat(DurableMark.read(new LocalDisk(), directory)).isNotInstanceOf(DurableMarkContent.Absent.class);
    }

    @Property(tries = 300)
    void anyVoteFileHasTheVoteOrIsReportedAsDamaged(@ForAll("votes") byte[] votes) throws IOException {
        Files.write(directory.resolve(VoteFile.FILE), votes);

        RaftLogScan scan = SyntheticRaftLog.scan(directory, EntryPosition.NONE);

        assertThat(scan.unreadable().isPresent() || scan.vote().equals(Optional.of(new Vote(3, "n1"))))
                .isTrue();
    }

    @Property(tries = 300)
    void anyRecordOfACleanStopIsReadOrIgnored(@ForAll("shutdownRecords") byte[] content) throws IOException {
        Files.write(directory.resolve(CleanShutdown.FILE), content);

        try {
            assertThat(new CleanShutdown(new LocalDisk(), directory).readAndDelete())
                    .hasSizeLessThanOrEqualTo(1);
        } catch (NewerFormatException refused) {
            assertThat(refused).hasMessageContaining(CleanShutdown.FILE);
        }
    }

    @Property(tries = 300)
    void aQuarantinedGroupStaysQuarantinedWhateverItsReasonFileHas(@ForAll("reasons") byte[] reason)
            throws IOException {
        Path quarantined = Files.createDirectories(directory.resolve("quarantined/" + GROUP));
        Files.write(quarantined.resolve(REASON), reason);

        try {
            assertThat(new QuarantinedGroups(new LocalDisk(), directory).all()).containsOnlyKeys(GROUP);
        } catch (NewerFormatException refused) {
            assertThat(refused).hasMessageContaining(REASON);
        }
    }

    @Example
    void filesThatHaveBecomeHugeAreNotReadIntoMemory() throws IOException {
        for (String name : List.of(SavedLog.FILE, DurableMark.FILE, VoteFile.FILE, CleanShutdown.FILE)) {
            try (var file = new RandomAccessFile(directory.resolve(name).toFile(), "rw")) {
                file.setLength(3L << 30);
            }
        }

        assertThatThrownBy(() -> SavedLog.read(new LocalDisk(), directory)).isInstanceOf(CorruptLogException.class);
        assertThat(DurableMark.read(new LocalDisk(), directory)).isInstanceOf(DurableMarkContent.Unreadable.class);
        assertThatThrownBy(() -> VoteFile.read(new LocalDisk(), directory)).isInstanceOf(CorruptLogException.class);
        assertThat(new CleanShutdown(new LocalDisk(), directory).readAndDelete())
                .isEmpty();
    }

    @Property
    void anySavedLogWithAValidCrcIsReadOrReportedAsDamaged(@ForAll("savedLogs") byte[] bytes) throws IOException {
        var crc = new CRC32C();
        crc.update(bytes, 0, Math.max(0, bytes.length - Integer.BYTES));
        if (bytes.length >= Integer.BYTES) {
            ByteBuffer.wrap(bytes).putInt(bytes.length - Integer.BYTES, (int) crc.getValue());
        }
        Files.write(directory.resolve(SavedLog.FILE), bytes);

        try {
            RaftLogScan scan = SyntheticRaftLog.scan(directory, EntryPosition.NONE);
            assertThat(scan.saved().isPresent() || scan.unreadable().isPresent())
                    .isTrue();
        } catch (NewerFormatException refused) {
            assertThat(refused).hasMessageContaining(SavedLog.FILE);
        }
    }

    @Provide
    Arbitrary<byte[]> marks() throws IOException {
        return Garbled.of(Arbitraries.of(List.of(written(at -> {
            try (DurableMark mark = DurableMark.open(new LocalDisk(), at)) {
                mark.advance(new EntryPosition(3, 70));
                mark.write();
            }
            return DurableMark.FILE;
        }))));
    }

    @Provide
    Arbitrary<byte[]> votes() throws IOException {
        return Garbled.of(Arbitraries.of(List.of(written(at -> {
            VoteFile.open(new LocalDisk(), at).save(new Vote(3, "n1"));
            return VoteFile.FILE;
        }))));
    }

    @Provide
    Arbitrary<byte[]> shutdownRecords() throws IOException {
        return Garbled.of(Arbitraries.of(List.of(written(at -> {
            new CleanShutdown(new LocalDisk(), at).write(Map.of(new UUID(1, 2), new EntryPosition(3, 70)));
            return CleanShutdown.FILE;
        }))));
    }

    @Provide
    Arbitrary<byte[]> reasons() throws IOException {
        return Garbled.of(Arbitraries.of(List.of(written(at -> {
            Path log = Files.createDirectories(at.resolve(GROUP.toString()));
            new QuarantinedGroups(new LocalDisk(), at).add(GROUP, "its log is short");
            Path quarantined = at.resolve("quarantined").resolve(GROUP.toString());
            Files.move(quarantined.resolve(REASON), at.resolve(REASON));
            Files.delete(quarantined);
            Files.delete(quarantined.resolveSibling(""));
            assertThat(log).doesNotExist();
            return REASON;
        }))));
    }

    @Provide
    Arbitrary<byte[]> savedLogs() throws IOException {
        return Garbled.of(Arbitraries.of(List.of(written(at -> {
            new SyntheticRaftLog(at, 0, List.of(6));
            Files.delete(at.resolve(VoteFile.FILE));
            return SavedLog.FILE;
        }))));
    }

    @FunctionalInterface
    private interface Writing {
        String in(Path directory) throws IOException;
    }

    /** The bytes of a valid file. */
    private static byte[] written(Writing writing) throws IOException {
        Path at = Files.createTempDirectory("gate");
        Path file = at.resolve(writing.in(at));
        byte[] bytes = Files.readAllBytes(file);
        Files.delete(file);
        Files.delete(at);
        return bytes;
    }
}
