package io.raftlog.log;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.EmptyBatch;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongToIntFunction;

/**
 * Collects the batches that replace one {@link Damage}, each from the first source that has it.
 *
 * <p>A batch is identified by its offset and its leader epoch (Raft §5.3, log matching). So a source need not know what is committed.
 *
 * <p>Copies are compacted independently, and mixing them could bring a deleted key back: one has the value, and the other has
 * already removed the tombstone. So a batch is taken only if the copy with the earlier offsets is compacted as far as the other one
 * has removed tombstones. That holds unless one copy's compaction lags by more than {@code delete.retention.ms}.
 *
 * <p>Confined to one thread, and used for one {@link #fill}.
 */
final class RepairSources {

    /** Receives the replacement in the order of the offsets. */
    interface Sink {

        void add(RecordBatch batch) throws IOException;

        /** No source has the offsets from {@code fromOffset} (inclusive) to {@code toOffset} (exclusive). */
        void missing(long fromOffset, long toOffset) throws IOException;
    }

    private final List<BatchSource> sources;
    private final Damage damage;
    private final LongToIntFunction epochAt;
    private final boolean acceptsIncompatible;

    /** The offsets that a source has, but in a batch that does not fit this log's compaction. */
    private final RangeSet<Long> incompatible = TreeRangeSet.create();

    // The compaction state of the log, with the batches that were taken so far.
    private long firstDirtyOffset;
    private long removedTombstonesEnd;

    private long offset;

    /** The lowest offset after {@link #offset} at which a source may have a usable batch. */
    private long resumeOffset;

    /**
     * @param sources a source that fails is skipped
     * @param acceptsIncompatible whether a deleted key that comes back is preferred to missing records
     */
    RepairSources(PartitionLog log, List<BatchSource> sources, Damage damage, boolean acceptsIncompatible)
            throws IOException {
        this.sources = new ArrayList<>(sources);
        this.damage = damage;
        this.epochAt = log.inspection()::epochAt;
        this.acceptsIncompatible = acceptsIncompatible;
        this.firstDirtyOffset = CompactionMark.read(log.disk(), log.directory()).firstDirtyOffset();
        this.removedTombstonesEnd = RemovedTombstones.endOffset(log);
        this.offset = damage.baseOffset();
    }

    void fill(Sink sink) throws IOException {
        while (offset < damage.nextOffset()) {
            long before = offset;
            resumeOffset = damage.nextOffset();
            for (int i = 0; i < sources.size() && offset == before; i++) {
                for (IntactBatches copy : read(sources.get(i))) {
                    if (offset == before) {
                        take(copy, sink);
                    }
                }
                if (offset > before) {
                    // A source that lacks a large range would search all of it again for each request.
                    sources.add(0, sources.remove(i));
                }
            }
            if (offset == before) {
                sink.missing(offset, resumeOffset);
                offset = resumeOffset;
            }
        }
    }

    long firstDirtyOffset() {
        return firstDirtyOffset;
    }

    long removedTombstonesEnd() {
        return removedTombstonesEnd;
    }

    RangeSet<Long> incompatible() {
        return incompatible;
    }

    private List<IntactBatches> read(BatchSource source) {
        try {
            return source.read(offset, damage.nextOffset());
        } catch (IOException reportedByTheSource) {
            return List.of();
        }
    }

    private void take(IntactBatches found, Sink sink) throws IOException {
        try {
            for (RecordBatch batch : RecordBatches.in(found.batches())) {
                if (batch.baseOffset() > offset || offset == damage.nextOffset()) {
                    resumeOffset = Math.min(resumeOffset, batch.baseOffset());
                    return;
                }
                if (batch.nextOffset() > offset && !take(batch, found, sink)) {
                    resumeOffset = Math.min(resumeOffset, batch.nextOffset());
                    return;
                }
            }
        } catch (CorruptBatchException malformed) {
            // The source counts as one that lacks the batch.
        }
    }

    private boolean take(RecordBatch batch, IntactBatches source, Sink sink) throws IOException {
        long end = Math.min(batch.nextOffset(), damage.nextOffset());
        if (!isCommitted(batch, end)) {
            return false;
        }
        if (!isCompatible(batch, end, source) && !acceptsIncompatible) {
            incompatible.add(Range.closedOpen(offset, end));
            return false;
        }
        if (batch.count() < batch.offsets() && source.removedTombstonesEnd() > offset) {
            removedTombstonesEnd = Math.max(removedTombstonesEnd, Math.min(end, source.removedTombstonesEnd()));
        }
        if (batch.count() > 0) {
            firstDirtyOffset = Math.min(firstDirtyOffset, Math.max(offset, source.firstDirtyOffset()));
        }
        // Compaction merges adjacent empty batches, so another copy's may reach beyond the damage.
        boolean fits = batch.baseOffset() == offset && batch.nextOffset() == end;
        sink.add(fits ? batch : RecordBatch.of(EmptyBatch.spanning(offset, end, batch.leaderEpoch())));
        offset = end;
        return true;
    }

    private boolean isCommitted(RecordBatch batch, long end) {
        int epoch = epochAt.applyAsInt(end - 1);
        // An empty batch has the epoch of the last batch that it replaces.
        return batch.crcMatches()
                && (batch.count() == 0
                        ? batch.leaderEpoch() >= epoch
                        : batch.baseOffset() == offset
                                && batch.nextOffset() == end
                                && (epoch == batch.leaderEpoch() || epoch == RecordBatch.NO_LEADER_EPOCH));
    }

    private boolean isCompatible(RecordBatch batch, long end, IntactBatches source) {
        boolean sameRecords = offset == damage.baseOffset()
                && end == damage.nextOffset()
                && batch.count() > 0
                && batch.sizeInBytes() == damage.sizeBytes();
        boolean mayLackTombstones = batch.count() < batch.offsets()
                && source.removedTombstonesEnd() > offset
                && firstDirtyOffset < Math.min(end, source.removedTombstonesEnd());
        boolean mayHaveDeletedValues =
                batch.count() > 0 && removedTombstonesEnd > end && source.firstDirtyOffset() < removedTombstonesEnd;
        return sameRecords || !(mayLackTombstones || mayHaveDeletedValues);
    }
}
