package io.raftlog.log;

import org.jspecify.annotations.Nullable;

/**
 * The metadata of a record batch that the log needs to append and index it without parsing it.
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

    /** A batch that aborts no transaction. */
    public BatchSpan(long baseOffset, long nextOffset, int sizeBytes, long maxTimestamp) {
        this(baseOffset, nextOffset, sizeBytes, maxTimestamp, null);
    }
}
