package io.raftlog.log;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.TransactionMarker;
import java.nio.file.Path;

/**
 * The bytes of a segment file between two intact batches, and the offsets that they should hold. Both ranges exclude their end. The
 * first is empty if the file was cut short, and the second if garbage follows the last batch.
 *
 * <p>Immutable.
 *
 * @param singleBatch whether the bytes are known to be one batch
 */
record Damage(int position, int endPosition, long baseOffset, long nextOffset, boolean singleBatch, String reason) {

    private static final int MARKER_BYTES =
            new TransactionMarker(false, 0, 0).toBatch(0, (short) 0, 0).remaining();

    /** A delete horizon lengthens a marker's timestamp delta, which is a varlong. */
    private static final int MAX_MARKER_BYTES = MARKER_BYTES + 10;

    int sizeBytes() {
        return endPosition - position;
    }

    boolean contains(long offset) {
        return baseOffset <= offset && offset < nextOffset;
    }

    /** The same bytes, after the offsets from {@code offset} on were truncated. */
    Damage upTo(long offset) {
        return offset >= nextOffset ? this : new Damage(position, endPosition, baseOffset, offset, false, reason);
    }

    /** Whether one of the damaged batches may be a transaction marker. */
    boolean mayHideMarker() {
        return nextOffset > baseOffset
                && (!singleBatch
                        // See SegmentRepair, which puts a damaged empty batch in place of missing ones.
                        || sizeBytes() == RecordBatch.HEADER_BYTES
                        || (nextOffset == baseOffset + 1
                                && sizeBytes() >= MARKER_BYTES
                                && sizeBytes() <= MAX_MARKER_BYTES));
    }

    CorruptLogException toException(Path file) {
        return new CorruptLogException(file, position, reason);
    }
}
