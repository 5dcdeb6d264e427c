package io.raftlog.log.compaction;

import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchFilter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides which records compaction keeps.
 *
 * <p>A transaction's marker is kept while any of its records remain, and then expires like a tombstone. The entry in
 * the transaction index is removed together with the marker, because an entry without a marker would make readers skip
 * all later transactions of the producer.
 *
 * <p>Used by one thread at a time.
 *
 * @param keysEnd the offset at which the first pass stopped reading keys; all records from there on are kept
 * @param deleteHorizonMs the time until which tombstones are kept if this run is the first to read them
 */
record CompactionRule(Superseded superseded, AbortedWindow aborted, long keysEnd, long nowMs, long deleteHorizonMs) {
    /** The records whose key the first pass has also found at a later offset. */
    interface Superseded {
        boolean contains(ByteBuffer key, long offset) throws IOException;
    }

    /**
     * @param producers the producers that have an open transaction with retained records at this point of the log. This
     *     method updates the set for the next batch
     */
    RecordBatchFilter.Filtered applyTo(RecordBatch batch, Set<Long> producers) throws IOException {
        if (batch.isControl() && producers.remove(batch.producerId())) {
            return RecordBatchFilter.Filtered.unchanged(batch);
        }
        RecordBatchFilter.Filtered filtered = applyTo(batch);
        if (batch.isTransactional() && !batch.isControl() && filtered.kept() > 0) {
            producers.add(batch.producerId());
        }
        return filtered;
    }

    private RecordBatchFilter.Filtered applyTo(RecordBatch batch) throws IOException {
        boolean dropsTombstones = dropsTombstonesOf(batch);
        boolean dropsAll = batch.isControl() ? dropsTombstones : aborted.contains(batch);
        try {
            return RecordBatchFilter.filter(
                    batch,
                    (offset, key, hasValue) ->
                            !dropsAll && (batch.isControl() || keeps(offset, key, hasValue || !dropsTombstones)),
                    deleteHorizonMs,
                    RecordBatch.MAX_UNCOMPRESSED_BYTES);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    boolean dropsTombstonesOf(RecordBatch batch) {
        OptionalLong horizon = batch.deleteHorizonMs();
        return horizon.isPresent() && horizon.getAsLong() <= nowMs;
    }

    private boolean keeps(long offset, @Nullable ByteBuffer key, boolean newestStays) {
        try {
            return key == null || offset >= keysEnd || (newestStays && !superseded.contains(key, offset));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
