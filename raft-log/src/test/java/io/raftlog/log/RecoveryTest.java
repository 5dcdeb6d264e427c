package io.raftlog.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Range;
import io.raftlog.log.Batches.Batch;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.SimulatedDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RecoveryTest {
    private static final LogSettings SETTINGS = new LogSettings(1_500, 300);

    private final Path directory = Path.of("/partition");
    private final SimulatedDisk disk = new SimulatedDisk();
    private List<Batch> batches = List.of();
    private Path last = Path.of("");

    @BeforeEach
    void threeSegments() throws IOException {
        try (PartitionLog log = PartitionLog.open(directory, SETTINGS, disk)) {
            batches = Batches.appendSingly(log, 32, 50);
        }
        List<Path> logs = logFiles();
        assertThat(logs).hasSize(3);
        last = logs.get(2);
    }

    @Test
    void everyPrefixOfTheLastFileRecoversToTheWholeBatchesInIt() throws IOException {
        byte[] whole = disk.contentOf(last);
        long base = baseOf(last);

        for (int length = 0; length <= whole.length; length++) {
            disk.place(last, Arrays.copyOf(whole, length));
            int batchesLeft = length / sizeOfBatch();

            try (PartitionLog log = PartitionLog.open(directory, SETTINGS, disk)) {
                assertThat(log.endOffset()).isEqualTo(base + batchesLeft);
                assertThat(PartitionLogTest.readAll(log))
                        .isEqualTo(Batches.bytesOf(batches.subList(0, (int) base + batchesLeft)));
                if (length % sizeOfBatch() == 0) {
                    assertThat(log.recovery().tailCut()).isEmpty();
                } else {
                    RecoveryReport.TailCut cut = log.recovery().tailCut().orElseThrow();
                    assertThat(cut.file()).isEqualTo(last);
                    assertThat(cut.position()).isEqualTo((long) batchesLeft * sizeOfBatch());
                    assertThat(cut.bytes()).isEqualTo(length % sizeOfBatch());
                }
            }
            assertThat(disk.contentOf(last)).hasSize(batchesLeft * sizeOfBatch());
        }
    }

    @Test
    void aFlippedBitInTheLastFileCutsTheBatchItIsIn() throws IOException {
        byte[] whole = disk.contentOf(last);
        long base = baseOf(last);

        for (int at = 0; at < whole.length; at++) {
            if (isLeaderEpoch(at % sizeOfBatch())) {
                continue;
            }
            byte[] flipped = whole.clone();
            flipped[at] ^= (byte) (1 << at % 8);
            disk.place(last, flipped);
            int goodBatches = at / sizeOfBatch();

            try (PartitionLog log = PartitionLog.open(directory, SETTINGS, disk)) {
                assertThat(log.endOffset()).as("byte %d flipped", at).isEqualTo(base + goodBatches);
                assertThat(log.recovery().tailCut().orElseThrow().bytes())
                        .isEqualTo(whole.length - (long) goodBatches * sizeOfBatch());
            }
        }
    }

    /** The CRC does not cover the leader epoch, so a change there cannot be detected. */
    private static boolean isLeaderEpoch(int at) {
        return at >= 12 && at < 16;
    }

    @Test
    void appendsContinueAfterTheTailWasCut() throws IOException {
        disk.place(last, Arrays.copyOf(disk.contentOf(last), 1));

        try (PartitionLog log = PartitionLog.open(directory, SETTINGS, disk)) {
            long base = baseOf(last);
            assertThat(log.endOffset()).isEqualTo(base);
            List<Batch> more = Batches.appendSingly(log, 20, 70);
            assertThat(Batches.bytesOf(log.readExactly(base, more.get(0).span().sizeBytes())))
                    .isEqualTo(more.get(0).bytes());
        }
    }

    @Test
    void aLogWithoutItsFirstFileIsRefused() throws IOException {
        loseFirstFile();

        assertThatThrownBy(() -> PartitionLog.open(directory, SETTINGS, disk))
                .isInstanceOf(CorruptLogException.class)
                .hasMessageContaining("00000000000000000000.log")
                .hasMessageContaining("is missing");
    }

    @Test
    void aLogStartsAfterItsDeletedSegmentsEvenIfItWasNotClosed() throws IOException {
        long second = baseOf(logFiles().get(1));
        PartitionLog.open(directory, SETTINGS, disk).deleteBefore(second + 1);

        try (PartitionLog log = PartitionLog.open(directory, SETTINGS, disk)) {
            assertThat(log.startOffset()).isEqualTo(second);
        }
        loseFirstFile();
        assertThatThrownBy(() -> PartitionLog.open(directory, SETTINGS, disk)).isInstanceOf(CorruptLogException.class);
    }

    /**
     * If {@code first.segment} is missing, recovery must assume that missing leading segments were deleted on purpose.
     */
    @Test
    void aLogWithoutAFirstSegmentFileGetsOneWhenItIsOpened() throws IOException {
        disk.delete(directory.resolve(FirstSegment.NAME));
        loseFirstFile();
        long second = baseOf(logFiles().get(0));

        try (PartitionLog log = PartitionLog.open(directory, SETTINGS, disk)) {
            assertThat(log.startOffset()).isEqualTo(second);
        }
        loseFirstFile();
        assertThatThrownBy(() -> PartitionLog.open(directory, SETTINGS, disk)).isInstanceOf(CorruptLogException.class);
    }

    /** Losing segments below the log start offset is harmless, because their records are no longer readable. */
    @Test
    void aLogMayStartAtItsCheckpointsLogStart() throws IOException {
        loseFirstFile();
        long second = baseOf(logFiles().get(0));

        try (PartitionLog log = PartitionLog.open(directory, SETTINGS, disk, new CheckpointedExtent(second, 32))) {
            assertThat(log.startOffset()).isEqualTo(second);
        }
    }

    @Test
    void aMissingFirstSegmentBelowTheCheckpointIsDamage() throws IOException {
        loseFirstFile();
        long second = baseOf(logFiles().get(0));

        try (PartitionLog log = PartitionLog.open(directory, SETTINGS, disk, new CheckpointedExtent(second - 1, 32))) {
            assertThat(log.inspection().damagedOffsets().asRanges()).containsExactly(Range.closedOpen(0L, second));
        }
    }

    /** Linux keeps the pages of a failed writeback in the cache, as clean ones, and reports the failure only once. */
    @Test
    void batchesThatOnlyThePageCacheHasAreWrittenAgain() throws IOException {
        PartitionLog failed = PartitionLog.open(directory, SETTINGS, disk);
        failed.roll();
        List<Batch> more = Batches.appendSingly(failed, 3, 50);
        disk.failNextForce();
        assertThatThrownBy(failed::flush).isInstanceOf(IOException.class);

        PartitionLog restarted = PartitionLog.open(directory, SETTINGS, disk, new CheckpointedExtent(0, 32));
        assertThat(restarted.durableEndOffset()).isEqualTo(35);
        disk.crash();

        try (PartitionLog log = PartitionLog.open(directory, SETTINGS, disk)) {
            assertThat(Batches.bytesOf(Batches.read(log, 32, 35, 1 << 20))).isEqualTo(Batches.bytesOf(more));
        }
    }

    @Test
    void aDamagedFirstSegmentFileIsRewritten() throws IOException {
        disk.place(directory.resolve(FirstSegment.NAME), new byte[26]);

        PartitionLog.open(directory, SETTINGS, disk).close();

        loseFirstFile();
        assertThatThrownBy(() -> PartitionLog.open(directory, SETTINGS, disk)).isInstanceOf(CorruptLogException.class);
    }

    @Test
    void aDamagedOrOlderFirstSegmentFileDoesNotMakeADeletionLookLikeALoss() throws IOException {
        Path file = directory.resolve(FirstSegment.NAME);
        byte[] older = disk.contentOf(file);
        long second = baseOf(logFiles().get(1));
        PartitionLog.open(directory, SETTINGS, disk).deleteBefore(second);

        for (byte[] content : List.of(older, new byte[older.length])) {
            disk.place(file, content);
            try (PartitionLog log = PartitionLog.open(directory, SETTINGS, disk, new CheckpointedExtent(0, 32))) {
                assertThat(log.startOffset()).isEqualTo(second);
            }
        }
    }

    private void loseFirstFile() throws IOException {
        disk.delete(logFiles().get(0));
    }

    @Test
    void missingOrWrongIndexFilesOfSealedSegmentsAreRebuilt() throws IOException {
        assertRebuilt(".index", bytes -> null);
        assertRebuilt(".timeindex", bytes -> null);
        assertRebuilt(".index", bytes -> new byte[bytes.length]);
        assertRebuilt(".timeindex", bytes -> new byte[bytes.length]);
        assertRebuilt(".index", bytes -> Arrays.copyOf(bytes, bytes.length - 1));
        assertRebuilt(".timeindex", bytes -> Arrays.copyOf(bytes, bytes.length - 12));
        assertRebuilt(".index", bytes -> flipped(bytes, bytes.length - 1));
        assertRebuilt(".index", bytes -> flipped(bytes, bytes.length - 4));
    }

    private static byte[] flipped(byte[] bytes, int at) {
        byte[] flipped = bytes.clone();
        flipped[at] ^= 1;
        return flipped;
    }

    private void assertRebuilt(String suffix, UnaryOperator<byte[]> damage) throws IOException {
        Path index = directory.resolve(String.format("%020d", baseOf(logFiles().get(1))) + suffix);
        byte[] right = disk.contentOf(index);
        byte[] damaged = damage.apply(right);
        disk.delete(index);
        if (damaged != null) {
            disk.place(index, damaged);
        }

        try (PartitionLog log = PartitionLog.open(directory, SETTINGS, disk)) {
            Batches.readAndRepair(log);
        }

        assertThat(disk.contentOf(index)).isEqualTo(right);
    }

    @Test
    void aMissingSegmentIsRefusedWithFileAndPosition() throws IOException {
        disk.delete(logFiles().get(1));

        Path first = logFiles().get(0);
        assertThatThrownBy(() -> PartitionLog.open(directory, SETTINGS, disk))
                .isInstanceOf(CorruptLogException.class)
                .hasMessageContaining(first + " at byte " + disk.contentOf(first).length)
                .hasMessageContaining("next segment begins at");
    }

    @Test
    void aSegmentThatOverlapsTheNextIsRefused() throws IOException {
        Path second = logFiles().get(1);
        disk.rename(second, directory.resolve(String.format("%020d.log", baseOf(second) - 1)));

        assertThatThrownBy(() -> PartitionLog.open(directory, SETTINGS, disk)).isInstanceOf(CorruptLogException.class);
    }

    @Test
    void aShortenedSealedSegmentIsRefused() throws IOException {
        Path second = logFiles().get(1);
        disk.place(second, Arrays.copyOf(disk.contentOf(second), disk.contentOf(second).length - 1));

        assertThatThrownBy(() -> PartitionLog.open(directory, SETTINGS, disk))
                .isInstanceOf(CorruptLogException.class)
                .hasMessageContaining(second + " at byte ");
    }

    @Test
    void leftoversAreRemovedAndReported() throws IOException {
        Path temporary = directory.resolve("00000000000000000000.index.tmp");
        Path orphan = directory.resolve("00000000000000000999.timeindex");
        Path foreign = directory.resolve("partition.metadata");
        List.of(temporary, orphan, foreign).forEach(file -> disk.place(file, new byte[3]));

        try (PartitionLog log = PartitionLog.open(directory, SETTINGS, disk)) {
            assertThat(log.recovery().removedFiles()).containsExactlyInAnyOrder(temporary, orphan);
        }
        assertThat(disk.exists(temporary)).isFalse();
        assertThat(disk.exists(orphan)).isFalse();
        assertThat(disk.exists(foreign)).isTrue();
    }

    private int sizeOfBatch() {
        // All batches in the last file have the same size.
        return batches.get(batches.size() - 1).span().sizeBytes();
    }

    private static long baseOf(Path log) {
        return SegmentFiles.baseOfLog(String.valueOf(log.getFileName())).orElseThrow();
    }

    private List<Path> logFiles() throws IOException {
        return disk.list(directory).stream()
                .filter(name -> name.endsWith(".log"))
                .sorted()
                .map(directory::resolve)
                .toList();
    }
}
