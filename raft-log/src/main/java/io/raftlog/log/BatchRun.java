package io.raftlog.log;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * Contiguous batches that one append writes into one segment file.
 *
 * @param spans the batches; contiguous
 * @param bytes the bytes of the batches; buffer boundaries need not be batch boundaries
 * @param endOffset offset after the last batch
 */
record BatchRun(List<BatchSpan> spans, List<ByteBuffer> bytes, int sizeBytes, long endOffset) {

    /**
     * @throws IllegalArgumentException if the batches do not start at this offset, have gaps, or do not have the same
     *     total size as {@code bytes}
     */
    static BatchRun following(long offset, List<BatchSpan> spans, List<ByteBuffer> bytes) {
        long end = offset;
        long total = 0;
        for (BatchSpan span : spans) {
            if (span.baseOffset() != end) {
                throw new IllegalArgumentException("a batch with base offset " + span.baseOffset()
                        + " was found where offset " + end + " is expected");
            }
            end = span.nextOffset();
            total += span.sizeBytes();
        }
        long given = bytes.stream().mapToLong(ByteBuffer::remaining).sum();
        if (given != total) {
            throw new IllegalArgumentException(
                    "batches of " + total + " bytes were given a buffer of " + given + " bytes");
        }
        if (total > Integer.MAX_VALUE || end - offset > Integer.MAX_VALUE) {
            throw new IllegalArgumentException("one append of " + total + " bytes and " + (end - offset)
                    + " offsets is more than a segment file can hold");
        }
        return new BatchRun(spans, bytes, (int) total, end);
    }

    boolean isEmpty() {
        return spans.isEmpty();
    }
}
