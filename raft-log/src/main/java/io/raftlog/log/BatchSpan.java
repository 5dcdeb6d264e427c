package io.raftlog.log;

import org.jspecify.annotations.Nullable;

/**
 * The metadata of a record batch, with which the log can append and index the batch without parsing it.
 *
 * <p>Immutable.
 *
 * @param nextOffset offset after its last record
 * @param sizeBytes size of the whole batch, header included
 * @param maxTimestamp largest timestamp of its records; -1 if there is none
 * @param aborted the aborted transaction if the batch is an abort marker, otherwise null
 */
public record BatchSpan(
        long baseOffset,
        long nextOffset,
        int sizeBytes,
        long maxTimestamp,
        @Nullable AbortedTransaction aborted) {
    public BatchSpan {
        if (baseOffset < 0 || nextOffset <= baseOffset || sizeBytes <= 0) {
            throw new IllegalArgumentException(
                    "invalid batch: offsets " + baseOffset + " to " + nextOffset + " in " + sizeBytes + " bytes");
        }
    }

    /** Creates the span of a batch that is not an abort marker. */
    public BatchSpan(long baseOffset, long nextOffset, int sizeBytes, long maxTimestamp) {
        this(baseOffset, nextOffset, sizeBytes, maxTimestamp, null);
    }
}
