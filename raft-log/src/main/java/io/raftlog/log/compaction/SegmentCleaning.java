package io.raftlog.log.compaction;

import io.raftlog.log.BatchCursor;
import io.raftlog.log.BatchReader;
import io.raftlog.log.CleanedFile;
import io.raftlog.log.CleaningStoppedException;
import io.raftlog.log.CompactionProgress;
import io.raftlog.log.PartitionLog;
import io.raftlog.log.RemovedTombstones;
import io.raftlog.log.SealedSegment;
import io.raftlog.log.Segment;
import io.raftlog.log.SegmentFiles;
import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchFilter.Filtered;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The second pass of a compaction: writes the remaining records of adjacent segments to a new file, which then replaces
 * them. A group of one segment is not rewritten if compaction would not change it.
 *
 * <p>Used by one thread at a time.
 */
final class SegmentCleaning {
    /** Limits the rate of compaction. It is called with the size of each read or write that the {@link BatchReader} does not count. */
    interface Throttle {
        void acquire(long bytes) throws CleaningStoppedException;
    }

    private final PartitionLog log;
    private final CompactionRule rule;
    private final BatchReader batches;
    private final Throttle throttle;
    /** The producers that have an open transaction with retained records at the current cleaning position. */
    private Set<Long> inTransaction = new HashSet<>();

    private long earliestDeleteHorizonMs = CompactionProgress.NO_TOMBSTONE;
    private long removedRecords;
    private long removedTombstonesEnd;
    private long bytesAfter;

    SegmentCleaning(PartitionLog log, CompactionRule rule, BatchReader batches, Throttle throttle) {
        this.log = log;
        this.rule = rule;
        this.batches = batches;
        this.throttle = throttle;
    }

    /** Returns the earliest delete horizon of the retained tombstones. */
    long earliestDeleteHorizonMs() {
        return earliestDeleteHorizonMs;
    }

    long removedRecords() {
        return removedRecords;
    }

    long bytesAfter() {
        return bytesAfter;
    }

    void clean(List<SealedSegment> group) throws IOException {
        if (group.size() == 1 && !group.get(0).open(this::changes)) {
            bytesAfter += group.get(0).sizeBytes();
            return;
        }
        SegmentFiles files = group.get(0).segment().files();
        CleanedFile cleaned = CleanedFile.create(log.disk(), files, log.settings());
        boolean replaced = false;
        try {
            long lastModifiedMs = -1;
            for (SealedSegment segment : group) {
                lastModifiedMs = Math.max(
                        lastModifiedMs,
                        log.disk().lastModifiedMs(segment.segment().files().log()));
                segment.open(open -> {
                    copy(open, cleaned);
                    return cleaned;
                });
            }
            Segment complete = cleaned.complete(lastModifiedMs);
            RemovedTombstones.raise(log, removedTombstonesEnd);
            removedTombstonesEnd = 0;
            try {
                replaced =
                        log.replace(group.stream().map(SealedSegment::segment).toList(), complete);
            } finally {
                // Even a failed swap may have added the cleaned segment to the log. Its file must then be kept for
                // readers.
                replaced |= log.owns(complete);
            }
            if (!replaced) {
                throw new CleaningStoppedException(files.log() + " was deleted while it was cleaned");
            }
            bytesAfter += complete.sizeBytes();
        } finally {
            if (!replaced) {
                cleaned.discard();
            }
        }
    }

    /** Whether compaction would remove anything from a segment; stops at the first such record. */
    private boolean changes(Segment segment) throws IOException {
        Set<Long> producers = new HashSet<>(inTransaction);
        BatchCursor cursor = segment.scanFrom(segment.baseOffset(), segment.sizeBytes());
        while (cursor.next()) {
            if (batches.read(cursor, batch -> changes(batch, producers))) {
                return true;
            }
        }
        inTransaction = producers;
        return false;
    }

    private boolean changes(RecordBatch batch, Set<Long> producers) throws IOException {
        Filtered filtered = filter(batch, producers);
        if (!filtered.changed()) {
            trackDeleteHorizon(filtered);
        }
        return filtered.changed();
    }

    private void copy(Segment segment, CleanedFile target) throws IOException {
        BatchCursor cursor = segment.scanFrom(segment.baseOffset(), segment.sizeBytes());
        while (cursor.next()) {
            int written = batches.read(cursor, batch -> copy(batch, target));
            if (written > 0) {
                throttle.acquire(written);
            }
        }
    }

    /** Copies the retained part of the batch, and returns its size in bytes. */
    private int copy(RecordBatch batch, CleanedFile target) throws IOException {
        Filtered filtered = filter(batch, inTransaction);
        removedRecords += batch.count() - filtered.kept();
        if (filtered.kept() < batch.count() && rule.dropsTombstonesOf(batch)) {
            removedTombstonesEnd = batch.nextOffset();
        }
        trackDeleteHorizon(filtered);
        if (filtered.kept() == 0) {
            target.skipTo(batch.nextOffset(), batch.leaderEpoch());
            return 0;
        }
        RecordBatch left = filtered.rewritten().orElse(batch);
        target.add(left);
        return left.sizeInBytes();
    }

    private void trackDeleteHorizon(Filtered filtered) {
        if (filtered.tombstonesKept()) {
            earliestDeleteHorizonMs = Math.min(earliestDeleteHorizonMs, filtered.deleteHorizonMs());
        }
    }

    private Filtered filter(RecordBatch batch, Set<Long> producers) throws IOException {
        if (batch.baseOffset() >= rule.keysEnd()) {
            return Filtered.unchanged(batch);
        }
        try {
            return rule.applyTo(batch, producers);
        } catch (CorruptBatchException undecodable) {
            // The CRC is valid, so this is not disk damage: the producer sent an undecodable batch. Keep it unchanged.
            if (batch.isTransactional()) {
                producers.add(batch.producerId());
            }
            return Filtered.unchanged(batch);
        }
    }
}
