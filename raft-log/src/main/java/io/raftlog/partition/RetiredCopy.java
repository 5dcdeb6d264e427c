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
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The files of a replica that was rebuilt, moved away or replaced by a seed. They may hold the last intact copy of a batch, so they
 * serve repairs until another replica is verified; see {@link io.raftlog.partition.seed.Retirement}.
 *
 * <p>Thread-safe. All methods read the disk.
 */
public record RetiredCopy(Disk disk, Path directory) {

    /**
     * A record of the copy, identified as in Raft by its position and its term. A log that has it has all earlier ones too.
     *
     * @param committed whether the copy knew it to be committed
     */
    public record Last(long offset, int leaderEpoch, boolean committed) {}

    /** See {@link IntactBatches#firstOffset}. */
    public long firstOffset() throws IOException {
        return IntactBatches.firstOffset(disk, directory);
    }

    /** The last record of the copy's checkpoint, if that is readable, and the last intact one after it, if there is one. */
    public List<Last> lastRecords() throws IOException {
        Optional<Last> checkpointed = lastCheckpointed();
        Optional<Last> later = Optional.empty();
        long offset = checkpointed.map(last -> last.offset() + 1).orElse(0L);
        for (long before = -1; offset > before; ) {
            before = offset;
            for (RecordBatch batch : RecordBatches.in(
                    IntactBatches.read(disk, directory, offset, Long.MAX_VALUE).batches())) {
                offset = batch.nextOffset();
                later = batch.count() > 0
                        ? Optional.of(new Last(batch.lastOffset(), batch.leaderEpoch(), false))
                        : later;
            }
        }
        return Stream.concat(checkpointed.stream(), later.stream()).toList();
    }

    private Optional<Last> lastCheckpointed() throws IOException {
        try {
            return new CheckpointFile(disk, directory)
                    .read()
                    .filter(checkpoint -> checkpoint.nextOffset() > checkpoint.logStartOffset())
                    .map(checkpoint -> new Last(
                            checkpoint.nextOffset() - 1,
                            EpochStart.byOffset(checkpoint.epochs()).applyAsInt(checkpoint.nextOffset() - 1),
                            true));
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
