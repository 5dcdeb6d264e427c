package io.raftlog.log;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.record.BatchHeader;
import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordScanner;
import java.io.IOException;
import java.util.Optional;

/**
 * Finds the first record with a timestamp at or after a given one, in a range of offsets. The search starts where the
 * time index points, scans batch headers for a batch that can match, and decodes only that batch's records.
 *
 * <p>If a header matches, its batch must contain a matching record. Otherwise one search could decode the whole log.
 * Empty batches are therefore skipped, and timestamps below -1 count as -1, as they do in headers. Only the batch that
 * contains {@code fromOffset} can be decoded without a match.
 *
 * <p>Immutable.
 */
record TimeSearch(long timestampMs, long fromOffset, long endOffset) {
    /** Searches one segment, of which {@code limit} bytes are valid. */
    Optional<FoundOffset> in(Segment segment, int limit) throws IOException {
        return segment.walkFromTime(timestampMs, fromOffset, limit, cursor -> in(segment, cursor));
    }

    /**
     * The largest timestamp in the batch headers of the range; -1 if none reaches {@code timestampMs}. Decodes no
     * records.
     */
    long largestInHeaders(Segment segment, int limit) throws IOException {
        return segment.walkFromTime(timestampMs, fromOffset, limit, cursor -> {
            long largest = RecordBatch.NO_TIMESTAMP;
            while (cursor.nextTo(fromOffset) && cursor.nextOffset() <= endOffset) {
                if (matches(cursor.header())) {
                    largest = Math.max(largest, cursor.header().maxTimestamp());
                }
            }
            return largest;
        });
    }

    /**
     * The search result for a batch that begins before {@code fromOffset} and so is only partly in the range. Its
     * records must be decoded, because the header's timestamp covers the whole batch.
     *
     * @param nextOffset the offset after this batch, where the search continues with whole batches
     * @param largest the record with the largest timestamp in the searched part of the batch; the first one if there
     *     are several
     */
    record PartialBatch(long nextOffset, Optional<FoundOffset> largest) {}

    /** @param segment the segment that contains {@code fromOffset}, the offset at which the search starts */
    PartialBatch partialBatch(Segment segment, int limit) throws IOException {
        return segment.walk(fromOffset, limit, cursor -> {
            if (!cursor.nextTo(fromOffset)
                    || cursor.header().baseOffset() >= fromOffset
                    || cursor.nextOffset() > endOffset) {
                return new PartialBatch(fromOffset, Optional.empty());
            }
            cursor.requireCrc();
            FoundOffset largest = null;
            try (RecordScanner record = RecordScanner.withoutKeys(cursor.batch())) {
                while (record.next()) {
                    if (record.offset() >= fromOffset
                            && record.timestamp() >= timestampMs
                            && (largest == null || record.timestamp() > largest.timestamp())) {
                        largest = new FoundOffset(record.offset(), record.timestamp());
                    }
                }
            } catch (CorruptBatchException e) {
                throw new CorruptLogException(segment.path(), cursor.position(), e);
            }
            return new PartialBatch(cursor.nextOffset(), Optional.ofNullable(largest));
        });
    }

    private boolean matches(BatchHeader header) {
        return header.count() > 0 && header.maxTimestamp() >= timestampMs;
    }

    private Optional<FoundOffset> in(Segment segment, BatchCursor cursor) throws IOException {
        while (cursor.nextTo(fromOffset) && cursor.nextOffset() <= endOffset) {
            // A damaged timestamp would make the search pass the batch, and so would the consumer.
            cursor.requireCrc();
            if (matches(cursor.header())) {
                Optional<FoundOffset> found = in(cursor, segment);
                if (found.isPresent()) {
                    return found;
                }
            }
        }
        return Optional.empty();
    }

    private Optional<FoundOffset> in(BatchCursor cursor, Segment segment) throws IOException {
        try (RecordScanner record = RecordScanner.withoutKeys(cursor.batch())) {
            while (record.next()) {
                long timestamp = Math.max(RecordBatch.NO_TIMESTAMP, record.timestamp());
                if (record.offset() >= fromOffset && timestamp >= timestampMs) {
                    return Optional.of(new FoundOffset(record.offset(), timestamp));
                }
            }
            return Optional.empty();
        } catch (CorruptBatchException e) {
            throw new CorruptLogException(segment.path(), cursor.position(), e);
        }
    }
}
