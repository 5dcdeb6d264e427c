package io.raftlog.partition;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import io.raftlog.log.IntactBatches;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The files of a replica that was rebuilt, moved away or replaced by a seed. They may hold the last intact copy of a batch, so they
 * serve repairs until another replica is verified; see {@link io.raftlog.partition.seed.Retirement}.
 *
 * <p>Thread-safe. All methods read the disk.
 */
public record RetiredCopy(Disk disk, Path directory) {

    /** A record that a copy knew to be committed, identified as in Raft by its position and its term. */
    public record Committed(long offset, int leaderEpoch) {}

    /** The last record of the copy's checkpoint; empty if there is none, or the checkpoint is damaged. */
    public Optional<Committed> lastCommitted() throws IOException {
        try {
            return new CheckpointFile(disk, directory)
                    .read()
                    .filter(checkpoint -> checkpoint.nextOffset() > checkpoint.logStartOffset())
                    .map(checkpoint -> new Committed(
                            checkpoint.nextOffset() - 1,
                            EpochStart.byOffset(checkpoint.epochs()).applyAsInt(checkpoint.nextOffset() - 1)));
        } catch (CorruptLogException damaged) {
            return Optional.empty();
        }
    }

    /** Whether the copy has an intact batch with records at any of these offsets. */
    public boolean hasRecordsIn(RangeSet<Long> offsets) throws IOException {
        for (Range<Long> range : offsets.asRanges()) {
            for (long offset = range.lowerEndpoint(); offset < range.upperEndpoint(); ) {
                IntactBatches found = IntactBatches.read(disk, directory, offset, range.upperEndpoint());
                offset = range.upperEndpoint();
                for (RecordBatch batch : RecordBatches.in(found.batches())) {
                    if (batch.count() > 0) {
                        return true;
                    }
                    offset = batch.nextOffset();
                }
            }
        }
        return false;
    }
}
