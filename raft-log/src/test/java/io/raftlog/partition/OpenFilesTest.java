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
import org.junit.jupiter.api.Test;

class OpenFilesTest {
    private static final Path DIRECTORY = Path.of("/partition");
    private static final LogSettings SETTINGS = new LogSettings(2_000, 150);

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
