package io.raftlog.log.remote;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.raftlog.log.AbortedTransaction;
import io.raftlog.log.CommittedBatches;
import io.raftlog.log.FoundOffset;
import io.raftlog.log.StoredBatches;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import io.raftlog.record.RecordScanner;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * Reads a partition's remote segments through the node's {@link RemoteCache}.
 *
 * <p>Immutable. No method blocks. One that lacks some bytes starts their download, and throws {@link DownloadPendingException}. If the
 * download has failed, it throws {@link RemoteReadException}.
 */
public record RemoteReader(RemoteLog log, RemoteSegments segments) {
    /** The assumed heap bytes of an index that is not downloaded yet. */
    private static final int INDEX_BYTES = 8 << 10;

    /** The read-ahead grows by this much with each part that is read, so that a short read does not download all that a replay would. */
    private static final int MAX_STARTS_PER_PART = 8;

    /** @param position of a part; -1 for the index */
    private record Key(RemoteLog log, RemoteSegment segment, int position) {}

    /**
     * Returns whole batches from the one that contains {@code offset}, which must be in the list. Empty batches and the first one with
     * records are included even if they exceed {@code maxBytes}. All come from one part, so they may all be empty.
     *
     * @param endOffset no batch ends after it
     */
    public CommittedBatches find(long offset, long endOffset, int maxBytes) throws RemoteReadException {
        RemoteSegment segment = segments.segmentOf(offset).orElseThrow();
        RemoteIndex index = index(segment);
        RemoteIndex.Part part = index.within(offset, offset + 1).get(0);
        ByteBuffer bytes = part(segment, part);
        int from = 0;
        int size = 0;
        long next = offset;
        boolean hasRecords = false;
        for (RecordBatch batch : RecordBatches.in(bytes)) {
            if (batch.nextOffset() <= offset) {
                from += batch.sizeInBytes();
            } else if (batch.nextOffset() > Math.min(endOffset, segment.endOffset())
                    || (hasRecords && size + batch.sizeInBytes() > maxBytes)) {
                break;
            } else {
                size += batch.sizeInBytes();
                next = batch.nextOffset();
                hasRecords |= batch.count() > 0;
            }
        }
        if (next == part.nextOffset()) {
            log.cache().consumed(new Key(log, segment, part.position()));
            // A reader that wants a single batch is looking something up.
            if (maxBytes >= size) {
                readAhead(next, endOffset);
            }
        }
        // A response is charged for its own size, so it must not keep a much larger part in the heap.
        ByteBuffer found = 2 * size > bytes.remaining()
                ? bytes.slice(from, size)
                : ByteBuffer.allocate(size).put(0, bytes, from, size);
        return new CommittedBatches(StoredBatches.inMemory(found), index.abortedIn(offset, next));
    }

    /**
     * Starts to download the parts from an offset on, up to as many as can be in flight. The index of the segment after those is downloaded
     * too, or the pipeline would run empty for a round trip at each segment.
     */
    private void readAhead(long from, long to) {
        RemoteCache cache = log.cache();
        int left = cache.maxInFlightParts();
        int starts = MAX_STARTS_PER_PART;
        for (RemoteSegment segment : segments.within(from, to)) {
            if (!cache.prefetch(new Key(log, segment, -1), INDEX_BYTES, () -> log.readIndex(segment)) || left <= 0) {
                return;
            }
            try {
                for (RemoteIndex.Part part : Iterables.limit(index(segment).within(from, to), left)) {
                    var key = new Key(log, segment, part.position());
                    left--;
                    if (!cache.contains(key)
                            && (starts-- == 0
                                    || !cache.prefetch(key, part.sizeBytes(), () -> log.readPart(segment, part)))) {
                        return;
                    }
                }
            } catch (RemoteReadException indexIsNotThere) {
                // A later read continues here. Meanwhile the indexes of small segments are downloaded together.
                left -= 1 + (segment.sizeBytes() >> 20);
            }
        }
    }

    /** Throws unless the part with an offset can be read now. */
    public void require(long offset) throws RemoteReadException {
        RemoteSegment segment = segments.segmentOf(offset).orElseThrow();
        part(segment, index(segment).within(offset, offset + 1).get(0));
    }

    /** The aborted transactions that overlap an offset. */
    public List<AbortedTransaction> abortedAt(long offset) throws RemoteReadException {
        return index(segments.segmentOf(offset).orElseThrow()).abortedIn(offset, offset + 1);
    }

    /** The first record with this timestamp or a later one, from {@code from}, inclusive, to {@code to}, exclusive. */
    public Optional<FoundOffset> offsetForTime(long timestampMs, long from, long to) throws RemoteReadException {
        for (RemoteSegment segment : segments.within(from, to)) {
            if (segment.maxTimestamp() < timestampMs || (segment.firstTimestamp() < 0 && timestampMs >= 0)) {
                continue;
            }
            long end = Math.min(to, segment.endOffset());
            for (RemoteIndex.Part part : index(segment).within(from, end)) {
                Optional<FoundOffset> found = part.maxTimestamp() < timestampMs
                        ? Optional.empty()
                        : search(part(segment, part), timestampMs, from, end, false);
                if (found.isPresent()) {
                    return found;
                }
            }
        }
        return Optional.empty();
    }

    /** The largest timestamp from {@code from}, inclusive, to {@code to}, exclusive; -1 if no record has one. Reads at most the parts at the two ends. */
    public long largestTimestamp(long from, long to) throws RemoteReadException {
        long largest = RecordBatch.NO_TIMESTAMP;
        for (RemoteSegment segment : Lists.reverse(segments.within(from, to))) {
            long end = Math.min(to, segment.endOffset());
            if (segment.firstTimestamp() < 0 || segment.maxTimestamp() <= largest) {
                continue;
            }
            if (segment.baseOffset() > from && segment.objectEndOffset() <= end) {
                largest = segment.maxTimestamp();
                continue;
            }
            for (RemoteIndex.Part part : index(segment).within(from, end)) {
                if (part.maxTimestamp() > largest) {
                    largest = part.baseOffset() > from && part.nextOffset() <= end
                            ? part.maxTimestamp()
                            : search(part(segment, part), largest + 1, from, end, true)
                                    .map(FoundOffset::timestamp)
                                    .orElse(largest);
                }
            }
        }
        return largest;
    }

    /** Finds the first record in a range with at least a timestamp, or the one with the largest. */
    private static Optional<FoundOffset> search(
            ByteBuffer batches, long timestampMs, long from, long to, boolean largest) {
        Optional<FoundOffset> found = Optional.empty();
        long wanted = timestampMs;
        for (RecordBatch batch : RecordBatches.in(batches)) {
            if (batch.nextOffset() <= from
                    || batch.nextOffset() > to
                    || batch.count() == 0
                    || batch.maxTimestamp() < wanted) {
                continue;
            }
            try (RecordScanner record = RecordScanner.withoutKeys(batch)) {
                while (record.next()) {
                    long timestamp = Math.max(RecordBatch.NO_TIMESTAMP, record.timestamp());
                    if (record.offset() >= from && timestamp >= wanted) {
                        found = Optional.of(new FoundOffset(record.offset(), timestamp));
                        if (!largest) {
                            return found;
                        }
                        wanted = timestamp;
                    }
                }
            }
        }
        return found;
    }

    private RemoteIndex index(RemoteSegment segment) throws RemoteReadException {
        return get(new Key(log, segment, -1), RemoteIndex.class, INDEX_BYTES, () -> log.readIndex(segment));
    }

    private ByteBuffer part(RemoteSegment segment, RemoteIndex.Part part) throws RemoteReadException {
        return get(
                new Key(log, segment, part.position()),
                ByteBuffer.class,
                part.sizeBytes(),
                () -> log.readPart(segment, part));
    }

    private <T> T get(Key key, Class<T> type, int bytes, RemoteCache.Download<T> download) throws RemoteReadException {
        try {
            T value = log.cache().get(key, type, bytes, download);
            log.failedDownloads().remove(key.segment(), key.position());
            return value;
        } catch (DownloadPendingException pending) {
            throw pending;
        } catch (RemoteReadException e) {
            log.failedDownloads().add(key.segment(), key.position(), download, e);
            throw e;
        }
    }
}
