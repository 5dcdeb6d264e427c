package io.raftlog.raft.gate;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.hostile.Garbled;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.log.disk.NewerFormatException;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.journal.SavedLog;
import io.raftlog.raft.workaround.SavedVote;
import io.raftlog.raft.workaround.Vote;
import io.raftlog.raft.workaround.VoteBackup;
import io.raftlog.raft.workaround.VoteBackupContent;
import io.raftlog.raft.workaround.VoteFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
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
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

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
    void anyVoteFileIsReadOrReportedAsDamaged(@ForAll("votes") byte[] votes, @ForAll("votes") byte[] members)
            throws IOException {
        Files.write(directory.resolve("raft-meta"), votes);
        Files.write(directory.resolve("raft-meta.conf"), members);

        assertThat(VoteFiles.read(directory).absent()).isFalse();
    }

    @Property(tries = 300)
    void anyMarkIsReadOrReportedAsUnreadable(@ForAll("marks") byte[] mark) throws IOException {
        Files.write(directory.resolve(DurableMark.FILE), mark);

        assertThat(DurableMark.read(directory)).isNotInstanceOf(DurableMarkContent.Absent.class);
    }

    @Property(tries = 300)
    void anyVoteBackupIsReadOrReportedAsUnreadable(@ForAll("copies") byte[] copy) throws IOException {
        Files.write(directory.resolve(VoteBackup.FILE), copy);

        try {
            assertThat(VoteBackup.read(new LocalDisk(), directory))
                    .isNotEqualTo(new VoteBackupContent.Unreadable(directory.resolve(VoteBackup.FILE) + " is missing"));
        } catch (NewerFormatException refused) {
            assertThat(refused).hasMessageContaining(VoteBackup.FILE);
        }
    }

    /** Decodes random slot content, as if it had passed the CRC check. */
    @Property(tries = 300)
    void anyBackupContentIsDecodedOrRejected(@ForAll byte[] content) {
        var slot = ByteBuffer.allocate(content.length + 16).put(content).rewind();

        assertThat(SavedVote.readFrom(slot)).isNotNull();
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
        for (String name :
                List.of("raft-meta", "raft-meta.conf", DurableMark.FILE, VoteBackup.FILE, CleanShutdown.FILE)) {
            try (var file = new RandomAccessFile(directory.resolve(name).toFile(), "rw")) {
                file.setLength(3L << 30);
            }
        }

        assertThat(VoteFiles.read(directory).problem())
                .hasValueSatisfying(problem -> assertThat(problem).contains("raft-meta at byte"));
        assertThat(DurableMark.read(directory)).isInstanceOf(DurableMarkContent.Unreadable.class);
        assertThat(VoteBackup.read(new LocalDisk(), directory)).isInstanceOf(VoteBackupContent.Unreadable.class);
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
            assertThat(scan.saved().isPresent() || scan.damage().isPresent()).isTrue();
        } catch (NewerFormatException refused) {
            assertThat(refused).hasMessageContaining(SavedLog.FILE);
        }
    }

    @Provide
    Arbitrary<byte[]> votes() {
        return Garbled.of(Arbitraries.of("term=3\nvotedFor=n1\n", "#x\nterm=\\u0033\nvotedFor=\\u00", "")
                .map(text -> text.getBytes(StandardCharsets.UTF_8)));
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
    Arbitrary<byte[]> copies() throws IOException {
        return Garbled.of(Arbitraries.of(List.of(written(at -> {
            VoteBackup.open(new LocalDisk(), at)
                    .save(new SavedVote(new Vote(3, "n1"), Optional.of(ByteString.copyFromUtf8("members")), false));
            return VoteBackup.FILE;
        }))));
    }

    @Provide
    Arbitrary<byte[]> shutdownRecords() throws IOException {
        return Garbled.of(Arbitraries.of(List.of(written(at -> {
            new CleanShutdown(new LocalDisk(), at)
                    .write(Map.of(new UUID(1, 2), new CleanShutdown.GroupState(new EntryPosition(3, 70), 42)));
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
            Files.delete(at.resolve("current/raft-meta"));
            Files.delete(at.resolve("current"));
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
