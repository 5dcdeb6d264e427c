package io.raftlog.log;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.RecordScanner;
import java.io.IOException;
import java.util.Optional;

/**
 * Finds the first record with a timestamp at or after a given one, in a range of offsets. The search starts where the
 * time index points, scans batch headers for a batch that can match, and decodes only that batch's records.
 *
 * <p>Immutable.
 */
record TimeSearch(long timestampMs, long fromOffset, long endOffset) {
    /** Searches one segment, of which {@code limit} bytes are valid. */
    Optional<FoundOffset> in(Segment segment, int limit) throws IOException {
        return segment.walkFromTime(timestampMs, fromOffset, limit, cursor -> in(segment, cursor));
    }

    private Optional<FoundOffset> in(Segment segment, BatchCursor cursor) throws IOException {
        while (cursor.nextTo(fromOffset) && cursor.nextOffset() <= endOffset) {
            if (cursor.header().maxTimestamp() >= timestampMs) {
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
                if (record.offset() >= fromOffset && record.timestamp() >= timestampMs) {
                    return Optional.of(new FoundOffset(record.offset(), record.timestamp()));
                }
            }
            return Optional.empty();
        } catch (CorruptBatchException e) {
            throw new CorruptLogException(segment.path(), cursor.position(), e);
        }
    }
}
