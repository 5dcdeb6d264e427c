package io.raftlog.raft.gate;

import static io.raftlog.raft.gate.CorruptionTableTest.Outcome.FOUND_WHEN_READ;
import static io.raftlog.raft.gate.CorruptionTableTest.Outcome.INTACT;
import static io.raftlog.raft.gate.CorruptionTableTest.Outcome.QUARANTINED;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Range;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.partition.CheckpointFile;
import io.raftlog.partition.LostCommands;
import io.raftlog.raft.ReplicaHistory;
import io.raftlog.raft.journal.Journal;
import io.raftlog.raft.journal.VoteFile;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a damaged replica either opens with all acknowledged entries or is quarantined.
 *
 * <p>Each row runs twice. The first run uses the files of a killed process, whose last entries are only in the journal. The second uses the files of a clean stop, whose checkpoint includes everything. Entries included in
 * a checkpoint may be missing from the Raft log.
 */
@Slow("starts and stops Raft servers for each row, twice")
class CorruptionTableTest {
    private static final int SESSIONS = 4;
    private static final int RECORDS_PER_SESSION = 30;
    private static final List<String> ALL = IntStream.range(0, SESSIONS * RECORDS_PER_SESSION)
            .mapToObj(i -> "value " + i)
            .toList();

    @TempDir
    static Path images;

    @TempDir
    Path directory;

    enum Outcome {
        INTACT,
        QUARANTINED,
        /** The replica opens; the CRC reveals the damage when the record is read. */
        FOUND_WHEN_READ
    }

    interface Mutation {
        void of(ReplicaFiles files) throws IOException;
    }

    record Row(String name, Mutation mutation, Outcome afterKill, Outcome afterStop) {
        Row(String name, Mutation mutation, Outcome always) {
            this(name, mutation, always, always);
        }

        @Override
        public String toString() {
            return name;
        }
    }

    /**
     * Writes the replica files on which the rows run. Each restart begins a new term.
     */
    @BeforeAll
    static void writeImages() throws Exception {
        Path live = images.resolve("stopped");
        try (var partition = new LonePartition(live)) {
            for (int session = 0; session < SESSIONS; session++) {
                assertThat(partition.start(ReplicaHistory.UNKNOWN)).isEmpty();
                for (int i = 0; i < RECORDS_PER_SESSION; i++) {
                    partition.append(ALL.get(session * RECORDS_PER_SESSION + i));
                }
                partition.awaitMark();
                if (session == SESSIONS - 1) {
                    LonePartition.copy(live, images.resolve("killed"));
                }
                partition.stop();
            }
        }
        assertThat(images.resolve("killed/raft/clean-shutdown")).doesNotExist();
        assertThat(images.resolve("stopped/raft/clean-shutdown")).exists();
    }

    static Stream<Row> rows() {
        return Stream.of(
                new Row("nothing happened", files -> {}, INTACT),
                new Row("one bit in the saved log", files -> files.flip(files.saved(), 500), QUARANTINED),
                new Row("saved log truncated", files -> files.truncate(files.saved(), 500), QUARANTINED),
                new Row("saved log deleted", files -> Files.delete(files.saved()), QUARANTINED),
                new Row("one bit in a record's header", files -> files.flip(files.journal(), 20), QUARANTINED, INTACT),
                new Row("a hole in the journal", files -> files.zero(files.journal(), 1_000, 700), QUARANTINED, INTACT),
                new Row("journal truncated", files -> files.truncate(files.journal(), 1_000), QUARANTINED, INTACT),
                new Row("journal deleted", files -> Files.delete(files.journal()), QUARANTINED, INTACT),
                new Row("a torn batch after the last one", files -> files.appendTornBatch(), INTACT),
                new Row("the vote of an earlier term", files -> files.setTerm(1), QUARANTINED),
                new Row(
                        "first copy of the vote zeroed",
                        files -> files.zero(files.votes(), 0, VoteFile.COPY_BYTES),
                        INTACT),
                new Row(
                        "second copy of the vote cut off",
                        files -> files.truncate(files.votes(), VoteFile.COPY_BYTES),
                        INTACT),
                new Row("the vote empty", files -> files.empty(files.votes()), QUARANTINED),
                new Row("the vote deleted", files -> Files.delete(files.votes()), QUARANTINED),
                new Row(
                        "Ratis' raft-meta torn",
                        files -> files.truncate(files.current().resolve("raft-meta"), 3),
                        INTACT),
                new Row(
                        "Ratis' raft-meta.conf damaged",
                        files -> Files.writeString(files.current().resolve("raft-meta.conf"), "torn"),
                        INTACT),
                new Row("Ratis' directory deleted", files -> files.delete(files.current()), INTACT),
                new Row("Raft log's directory deleted", files -> files.delete(files.group()), QUARANTINED),
                new Row("partition's directory deleted", files -> files.delete(files.partition()), QUARANTINED),
                new Row("newest records cut", files -> files.truncate(files.records(), 200), INTACT, FOUND_WHEN_READ),
                new Row(
                        "newest records cut, and the journal deleted",
                        files -> {
                            files.truncate(files.records(), 200);
                            Files.delete(files.journal());
                        },
                        QUARANTINED,
                        FOUND_WHEN_READ),
                new Row(
                        "one bit in the newest records",
                        files -> files.flip(files.records(), 200),
                        INTACT,
                        FOUND_WHEN_READ),
                new Row(
                        "the durable mark deleted",
                        files -> Files.delete(files.partition().resolve(DurableMark.FILE)),
                        INTACT),
                new Row(
                        "the durable mark damaged",
                        files -> Files.write(files.partition().resolve(DurableMark.FILE), new byte[1024]),
                        INTACT),
                new Row(
                        "the durable mark damaged and the log torn",
                        files -> {
                            Files.write(files.partition().resolve(DurableMark.FILE), new byte[1024]);
                            files.appendTornBatch();
                        },
                        QUARANTINED));
    }

    @ParameterizedTest
    @MethodSource("rows")
    void afterAKill(Row row) throws Exception {
        assertThat(outcome("killed", row)).isEqualTo(row.afterKill());
    }

    @ParameterizedTest
    @MethodSource("rows")
    void afterACleanStop(Row row) throws Exception {
        assertThat(outcome("stopped", row)).isEqualTo(row.afterStop());
    }

    private Outcome outcome(String image, Row row) throws Exception {
        Path copy = directory.resolve("copy");
        LonePartition.copy(images.resolve(image), copy);
        row.mutation().of(new ReplicaFiles(copy));
        try (var partition = new LonePartition(copy)) {
            Optional<String> refused = partition.start(ReplicaHistory.UNKNOWN);
            if (refused.isPresent()) {
                assertThat(refused.get()).isNotBlank();
                assertThat(LonePartition.raftLog(copy)).doesNotExist();
                return QUARANTINED;
            }
            if (partition.findsDamage()) {
                return FOUND_WHEN_READ;
            }
            assertThat(partition.readAll()).isEqualTo(ALL);
            partition.append("one more");
            return INTACT;
        }
    }

    /** Large batches are not in the journal, so the segment has their only copy on this node. */
    @ParameterizedTest
    @ValueSource(ints = {0, 10, 200})
    void aDamagedBatchAfterTheCheckpointDoesNotCutOffTheLaterOnes(int position) throws Exception {
        Path live = directory.resolve("live");
        var files = new ReplicaFiles(directory.resolve("killed"));
        try (var partition = new LonePartition(live)) {
            partition.start(ReplicaHistory.UNKNOWN);
            for (int i = 0; i < 3; i++) {
                partition.append("x".repeat(2 * Journal.MAX_DATA_BYTES));
            }
            partition.awaitMark();
            LonePartition.copy(live, files.directory());
        }
        Path segment = files.records();
        files.flip(segment, position);
        byte[] damaged = Files.readAllBytes(segment);

        try (var partition = new LonePartition(files.directory())) {
            assertThat(partition.start(ReplicaHistory.UNKNOWN)).isEmpty();
            partition.append("one more");
            assertThat(partition.findsDamage()).isTrue();
        }

        assertThat(Files.readAllBytes(segment)).startsWith(damaged);
    }

    /** Kills a replica with a checkpoint after ten records, then one entry of ten batches, and then three large entries. */
    private ReplicaFiles killedAfterACheckpoint(int valueBytes) throws Exception {
        Path live = directory.resolve("live");
        try (var partition = new LonePartition(live)) {
            partition.start(ReplicaHistory.UNKNOWN);
            partition.appendTogether(10, 100);
        }
        try (var partition = new LonePartition(live)) {
            partition.start(ReplicaHistory.UNKNOWN);
            partition.appendTogether(10, valueBytes);
            for (int i = 0; i < 3; i++) {
                partition.appendTogether(1, Journal.MAX_DATA_BYTES + 1);
            }
            partition.awaitMark();
            LonePartition.copy(live, directory.resolve("killed"));
        }
        return new ReplicaFiles(directory.resolve("killed"));
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 20_000})
    void aDamagedBatchInsideAnEntryCostsAtMostItself(int valueBytes) throws Exception {
        boolean journaled = 10 * valueBytes < Journal.MAX_DATA_BYTES;
        ReplicaFiles files = killedAfterACheckpoint(valueBytes);
        files.flip(files.records(), files.positionOf(15) + 70);

        try (var partition = new LonePartition(files.directory())) {
            assertThat(partition.start(ReplicaHistory.UNKNOWN)).isEmpty();
            assertThat(partition.repairFrom(List.of()).asRanges())
                    .isEqualTo(journaled ? Set.of() : Set.of(Range.closedOpen(15L, 16L)));
            assertThat(partition.endOffset()).isEqualTo(23);
        }
    }

    @Test
    void aBadSectorAcrossTheCheckpointCostsOnlyTheBatchesThatTheJournalLacks() throws Exception {
        ReplicaFiles files = killedAfterACheckpoint(100);
        files.zero(files.records(), files.positionOf(9), files.positionOf(12) - files.positionOf(9));

        try (var partition = new LonePartition(files.directory())) {
            assertThat(partition.start(ReplicaHistory.UNKNOWN)).isEmpty();
            Path kept = Path.of(files.partition() + ".retired-10");
            assertThat(partition.repairFrom(List.of(kept)).asRanges()).containsExactly(Range.closedOpen(9L, 10L));
        }
    }

    /** They may be the unacknowledged tail of a deposed leader, and must not win against what a later one has committed. */
    @Test
    void theBatchesBehindDamageDoNotCountAsCommittedWhileARecoveryIsPlanned() throws Exception {
        ReplicaFiles files = killedAfterACheckpoint(100);
        files.flip(files.records(), files.positionOf(20) + 70);
        var checkpoint = new CheckpointFile(new LocalDisk(), files.partition());
        var before = checkpoint.read();

        assertThat(LostCommands.findSkip(new LocalDisk(), files.partition(), 20).orElseThrow())
                .returns(10L, LostCommands.Skip::committedOffset)
                .returns(23L, LostCommands.Skip::endOffset);
        assertThat(checkpoint.read()).isEqualTo(before);
    }

    @Test
    void aRecoveryKeepsTheBatchesAfterADamagedOne() throws Exception {
        ReplicaFiles files = killedAfterACheckpoint(20_000);
        files.flip(files.records(), files.positionOf(20) + 70);
        Files.delete(files.votes());

        try (var partition = new LonePartition(files.directory())) {
            assertThat(partition.start(ReplicaHistory.UNKNOWN)).isPresent();
            partition.takeOver(2_000_000);
            assertThat(partition.repairFrom(List.of()).asRanges()).containsExactly(Range.closedOpen(20L, 21L));
            assertThat(partition.endOffset()).isEqualTo(23);
        }
    }

    @ParameterizedTest
    @CsvSource({"15, true", "21, false", "22, false"})
    void aFlippedEpochCostsARecoveryAtMostItsBatch(long offset, boolean isInJournal) throws Exception {
        ReplicaFiles files = killedAfterACheckpoint(100);
        int epochPosition = 12;
        files.flip(files.records(), files.positionOf(offset) + epochPosition);
        Files.delete(files.saved());

        try (var partition = new LonePartition(files.directory())) {
            assertThat(partition.start(ReplicaHistory.UNKNOWN)).isPresent();
            partition.takeOver(2_000_000);
            assertThat(partition.repairFrom(List.of()).asRanges())
                    .containsExactlyElementsOf(isInJournal ? List.of() : List.of(Range.closedOpen(offset, offset + 1)));
            assertThat(partition.endOffset()).isEqualTo(23);
            if (isInJournal) {
                assertThat(partition.readAll()).hasSize(23);
            }
        }
    }

    @Test
    void aFlippedEpochInASealedSegmentAfterTheCheckpointCostsOnlyItsBatch() throws Exception {
        ReplicaFiles files = killedAfterACheckpoint(20_000);
        Path segment = files.records();
        int rolledAt = (int) files.positionOf(20);
        files.flip(segment, files.positionOf(10) + 12);
        byte[] bytes = Files.readAllBytes(segment);
        Files.write(
                segment.resolveSibling("00000000000000000020.log"), Arrays.copyOfRange(bytes, rolledAt, bytes.length));
        Files.write(segment, Arrays.copyOf(bytes, rolledAt));

        try (var partition = new LonePartition(files.directory())) {
            assertThat(partition.start(ReplicaHistory.UNKNOWN)).isEmpty();
            assertThat(partition.repairFrom(List.of()).asRanges()).containsExactly(Range.closedOpen(10L, 11L));
            assertThat(partition.endOffset()).isEqualTo(23);
        }
    }

    @Test
    void aKnownReplicaWithoutFilesIsNotCreatedAgain() throws Exception {
        try (var partition = new LonePartition(directory.resolve("empty"))) {
            assertThat(partition.start(ReplicaHistory.HELD_ENTRIES)).isPresent();
        }
    }

    @Test
    void aMissingDurableMarkIsWrittenAgain() throws Exception {
        Path copy = directory.resolve("copy");
        LonePartition.copy(images.resolve("killed"), copy);
        Files.delete(LonePartition.files(copy).resolve(DurableMark.FILE));

        try (var partition = new LonePartition(copy)) {
            assertThat(partition.start(ReplicaHistory.UNKNOWN)).isEmpty();
            assertThat(partition.readAll()).isEqualTo(ALL);
            partition.awaitMark();
        }
    }
}
