package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.format.Format;
import io.raftlog.log.BatchSpan;
import io.raftlog.log.LogSettings;
import io.raftlog.log.PartitionLog;
import io.raftlog.log.disk.SimulatedDisk;
import io.raftlog.partition.v1.StoredQueues;
import io.raftlog.raft.EntryPosition;
import io.raftlog.record.RecordBatch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OpenFilesTest {
    private static final Path DIRECTORY = Path.of("/partition");
    private static final LogSettings SETTINGS = new LogSettings(2_000, 150);

    @ParameterizedTest
    @ValueSource(ints = {0, 3, 29})
    void aTruncationThatHasBegunIsCompletedWhereverItCrashes(int offset) throws IOException {
        var random = new Random(offset);
        boolean crashed = true;
        for (int changes = 0; crashed; changes++) {
            var disk = new SimulatedDisk();
            RecordBatch batch = RecordBatch.of(Batches.of("x".repeat(200)));
            try (PartitionLog log = PartitionLog.open(DIRECTORY, SETTINGS, disk)) {
                for (int i = 0; i < 30; i++) {
                    log.append(
                            List.of(new BatchSpan(i, i + 1, batch.sizeInBytes(), batch.maxTimestamp())),
                            List.of(batch.stampedPrefix(i, 1), batch.buffer().position(RecordBatch.PREFIX_BYTES)));
                }
                log.deleteBefore(offset == 0 ? 20 : 0);
            }
            new CheckpointFile(disk, DIRECTORY).write(checkpointAt(5, offset == 0 ? 20 : 0, 30), Format.NEWEST_LEVEL);
            LogTruncation.begin(disk, DIRECTORY, checkpointAt(6, 0, offset), Format.NEWEST_LEVEL);
            disk.crashAfter(changes);
            try {
                OpenFiles.open(DIRECTORY, SETTINGS, disk);
                crashed = false;
            } catch (SimulatedDisk.CrashedException expected) {
                // The next start continues.
            }
            disk.crash(random);

            OpenFiles files = OpenFiles.open(DIRECTORY, SETTINGS, disk);

            assertThat(List.of(
                            files.log().startOffset(),
                            files.log().endOffset(),
                            files.applied().nextOffset()))
                    .as("after %d changes", changes)
                    .containsExactly(0L, (long) offset, (long) offset);
            assertThat(files.log().inspection().firstProblem()).isEmpty();
        }
    }

    private static PartitionCheckpoint checkpointAt(long index, long start, long end) {
        return new PartitionCheckpoint(
                new EntryPosition(1, index),
                end,
                start,
                end == 0 ? List.of() : List.of(new EpochStart(1, 0)),
                new ProducerTable(),
                StoredQueues.getDefaultInstance());
    }

    @Test
    void anOlderSegmentWhoseBatchWasReplacedBeforeTheCheckpointIsDamaged() throws IOException {
        var disk = new SimulatedDisk();
        RecordBatch truncated = RecordBatch.of(Batches.of("never committed"));
        try (PartitionLog log = PartitionLog.open(DIRECTORY, SETTINGS, disk)) {
            log.append(
                    List.of(new BatchSpan(0, 1, truncated.sizeInBytes(), truncated.maxTimestamp())),
                    List.of(truncated.stampedPrefix(0, 1), truncated.buffer().position(RecordBatch.PREFIX_BYTES)));
        }
        var checkpoint = new PartitionCheckpoint(
                new EntryPosition(2, 5),
                1,
                0,
                List.of(new EpochStart(2, 0)),
                new ProducerTable(),
                StoredQueues.getDefaultInstance());
        new CheckpointFile(disk, DIRECTORY).write(checkpoint, Format.NEWEST_LEVEL);

        assertThat(OpenFiles.open(DIRECTORY, SETTINGS, disk).log().inspection().firstProblem())
                .get()
                .asString()
                .contains("leader epoch 1 instead of 2");
    }
}
