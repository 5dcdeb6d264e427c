package io.raftlog.log;

import com.google.common.collect.Streams;
import io.raftlog.log.SegmentScan.Boundary;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.FileCache.FileGoneException;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Reads a log while other threads append, truncate, delete or replace segments. Takes no lock: it reads from an
 * immutable view, and retries if a truncation overlapped the read.
 *
 * <p>Thread-safe.
 */
final class LogReader {
    /**
     * The maximum number of empty batches that a single read skips. Compaction merges adjacent empty batches within a
     * segment, so long runs are rare. Each empty batch costs a seek and stays in the heap until the response is sent,
     * regardless of the read's size limit.
     */
    private static final int MAX_LEADING_EMPTY_BATCHES = 128;

    private final Disk disk;
    private final Path directory;
    private final Supplier<LogView> view;
    private final BooleanSupplier closed;
    private final LogInspection inspection;

    LogReader(Disk disk, Path directory, Supplier<LogView> view, BooleanSupplier closed, LogInspection inspection) {
        this.inspection = inspection;
        this.disk = disk;
        this.directory = directory;
        this.view = view;
        this.closed = closed;
    }

    /** See {@link PartitionLog#segments}. */
    List<SegmentInfo> segments() throws IOException {
        return read(snapshot -> {
            List<SegmentInfo> infos = new ArrayList<>();
            for (int i = 0; i < snapshot.segments().size(); i++) {
                Segment segment = snapshot.segments().get(i);
                infos.add(new SegmentInfo(
                        segment.baseOffset(),
                        snapshot.nextOffsetOf(i),
                        snapshot.limitOf(segment),
                        from(snapshot, segment, (retained, limit) -> retained.firstTimeMs(disk, limit)),
                        segment.lastTimeMs(disk, snapshot.limitOf(segment)),
                        snapshot.isActive(segment)));
            }
            return infos;
        });
    }

    /** See {@link PartitionLog#find}. */
    StoredBatches find(long offset, long endOffset, int maxBytes) throws IOException {
        return find(offset, endOffset, maxBytes, (snapshot, range) -> List.of()).batches();
    }

    /** See {@link PartitionLog#findCommitted}. */
    CommittedBatches findCommitted(long offset, long lastStableOffset, int maxBytes) throws IOException {
        return find(offset, lastStableOffset, maxBytes, (snapshot, range) -> {
            // Search for aborted transactions only up to the end of this read. Otherwise each fetch would scan all
            // later aborted transactions, and a lagging consumer would need quadratic time to catch up.
            long end = range.end().offset();
            if ((snapshot.hasUnverifiedFrom(offset)
                            || snapshot.undecidedFor(offset, end).isPresent())
                    && hasTransactions(range)) {
                requireDecided(snapshot, offset, end);
            }
            return snapshot.mayHaveAbortedFrom(offset) ? snapshot.abortedIn(offset, end) : List.of();
        });
    }

    private boolean hasTransactions(Segment.Range range) throws IOException {
        return Streams.stream(RecordBatches.in(new SegmentSlice(range, inspection).read()))
                .anyMatch(batch -> batch.isTransactional() && !batch.isControl());
    }

    /** Throws if the indexes may lack an abort of records in the range. */
    private void requireDecided(LogView snapshot, long from, long to) throws IOException {
        inspection.verifyAborts(snapshot, from, to);
        Optional<CorruptLogException> problem = snapshot.undecidedFor(from, to).flatMap(Segment::problem);
        if (problem.isPresent()) {
            throw problem.get();
        }
    }

    /** See {@link PartitionLog#abortedIn}. */
    List<AbortedTransaction> abortedIn(long from, long to) throws IOException {
        return read(snapshot -> {
            requireDecided(snapshot, from, to);
            return snapshot.abortedIn(from, to);
        });
    }

    /** See {@link PartitionLog#abortMarkerFrom}. */
    Optional<Long> abortMarkerFrom(long offset, int skipped) throws IOException {
        return read(snapshot -> {
            var seen = new AtomicInteger();
            return snapshot.firstAborted(offset, entry -> seen.getAndIncrement() == skipped)
                    .map(AbortedTransaction::lastOffset);
        });
    }

    /**
     * Finds the aborted transactions in a range of batches. It must use the view of the log that the batches came from,
     * because compaction may change both the batches and the aborted transactions.
     */
    private interface AbortedIn {
        List<AbortedTransaction> range(LogView snapshot, Segment.Range range) throws IOException;
    }

    /** @param gaps the bytes of the empty batches that precede {@code range} */
    private record Found(ByteBuffer gaps, Segment.Range range, List<AbortedTransaction> aborted) {}

    private CommittedBatches find(long offset, long endOffset, int maxBytes, AbortedIn abortedIn) throws IOException {
        while (true) {
            Optional<Found> found = read(snapshot -> {
                requireNotDeleted(snapshot, offset);
                long end = Math.min(endOffset, snapshot.endOffset());
                return offset >= end ? Optional.empty() : Optional.of(find(snapshot, offset, end, maxBytes, abortedIn));
            });
            if (found.isEmpty()) {
                return CommittedBatches.NONE;
            }
            StoredBatches gaps = StoredBatches.inMemory(found.get().gaps());
            Segment.Range range = found.get().range();
            if (range.length() == 0) {
                return gaps.sizeInBytes() == 0 ? CommittedBatches.NONE : new CommittedBatches(gaps, List.of());
            }
            if (range.segment().retain()) {
                StoredBatches slice = new SegmentSlice(range, inspection);
                return new CommittedBatches(
                        gaps.sizeInBytes() == 0 ? slice : new JoinedBatches(gaps, slice),
                        found.get().aborted());
            }
        }
    }

    /**
     * Reads past leading empty batches, even across segments, until it reaches a batch with records. Some clients do
     * not advance on a response without records, and would fetch the same offset forever.
     */
    private Found find(LogView snapshot, long offset, long end, int maxBytes, AbortedIn abortedIn) throws IOException {
        ByteArrayOutputStream gaps = new ByteArrayOutputStream(0);
        long next = offset;
        for (int skipped = 0; ; skipped++) {
            long at = next;
            Segment.Range range = from(
                    snapshot,
                    snapshot.segmentOf(at),
                    (segment, limit) -> segment.find(at, end, Math.max(0, maxBytes - gaps.size()), limit));
            if (range.gapEnd() < 0 || range.gapEnd() >= end || skipped == MAX_LEADING_EMPTY_BATCHES) {
                List<AbortedTransaction> aborted = range.length() == 0
                        ? List.of()
                        : from(snapshot, range.segment(), (segment, limit) -> abortedIn.range(snapshot, range));
                return new Found(ByteBuffer.wrap(gaps.toByteArray()), range, aborted);
            }
            gaps.writeBytes(from(snapshot, range.segment(), (segment, limit) -> {
                var gapEnd = new Boundary(range.start().position() + RecordBatch.HEADER_BYTES, range.gapEnd());
                return new SegmentSlice(new Segment.Range(segment, range.start(), gapEnd, -1), inspection)
                        .read()
                        .array();
            }));
            next = range.gapEnd();
        }
    }

    /**
     * Reads exactly {@code length} bytes from the batch at {@code baseOffset} on; see {@link PartitionLog#readExactly}.
     */
    ByteBuffer readExactly(long baseOffset, int length) throws IOException {
        return read(snapshot -> {
            requireNotDeleted(snapshot, baseOffset);
            return from(
                    snapshot,
                    snapshot.segmentOf(baseOffset),
                    (segment, limit) -> segment.readExactly(baseOffset, length, limit));
        });
    }

    /** See {@link PartitionLog#pin}. */
    PinnedLog pin(long endOffset) throws IOException {
        while (true) {
            LogView snapshot = view.get();
            if (closed.getAsBoolean()) {
                throw new LogClosedException(directory, null);
            }
            if (endOffset < snapshot.startOffset() || endOffset > snapshot.endOffset()) {
                throw new IllegalArgumentException("offset " + endOffset + " is not in " + snapshot.startOffset() + ".."
                        + snapshot.endOffset() + " of " + directory);
            }
            try {
                PinnedLog pinned = PinnedLog.of(disk, snapshot, endOffset);
                if (pinned != null) {
                    return pinned;
                }
            } catch (CorruptLogException e) {
                inspection.suspect(e);
                throw e;
            }
        }
    }

    long largestTimestamp() {
        return view.get().segments().stream()
                .mapToLong(Segment::maxTimestamp)
                .max()
                .orElse(TimeIndex.NO_TIMESTAMP);
    }

    /** See {@link PartitionLog#offsetForTime(long, long, long)}. */
    Optional<FoundOffset> offsetForTime(long timestampMs, long fromOffset, long endOffset) throws IOException {
        return read(snapshot -> first(snapshot, new TimeSearch(timestampMs, fromOffset, endOffset)));
    }

    private Optional<FoundOffset> first(LogView snapshot, TimeSearch search) throws IOException {
        for (Segment segment : snapshot.segments()
                .subList(
                        snapshot.indexOf(search.fromOffset()),
                        snapshot.segments().size())) {
            if (segment.maxTimestamp() >= search.timestampMs()) {
                Optional<FoundOffset> found = from(snapshot, segment, search::in);
                if (found.isPresent()) {
                    return found;
                }
            }
        }
        return Optional.empty();
    }

    /** See {@link PartitionLog#offsetOfLargestTimestamp}. */
    Optional<FoundOffset> offsetOfLargestTimestamp(long fromOffset, long endOffset) throws IOException {
        return read(snapshot -> {
            TimeSearch.PartialBatch partial = from(
                    snapshot, snapshot.segmentOf(fromOffset), new TimeSearch(0, fromOffset, endOffset)::partialBatch);
            long start = partial.nextOffset();
            // A lower bound on the result lets the time index skip most batch headers. The first bound is the largest
            // timestamp of the whole log, which is usually in the range. If it is not, search again with the timestamp
            // of the range's last batch as the bound.
            long largest = largestInHeaders(snapshot, Math.max(0, largestTimestamp()), start, endOffset);
            if (largest < 0) {
                long last = largestInHeaders(snapshot, 0, Math.max(start, endOffset - 1), endOffset);
                largest = largestInHeaders(snapshot, Math.max(0, last), start, endOffset);
            }
            return largest > partial.largest().map(FoundOffset::timestamp).orElse(RecordBatch.NO_TIMESTAMP)
                    ? first(snapshot, new TimeSearch(largest, start, endOffset))
                    : partial.largest();
        });
    }

    /** The largest timestamp of the batches in a range; -1 if it is below {@code atLeast}. */
    private long largestInHeaders(LogView snapshot, long atLeast, long fromOffset, long endOffset) throws IOException {
        long largest = RecordBatch.NO_TIMESTAMP;
        // Search the newest segment first. It usually has the largest timestamp, so the older segments can be skipped.
        for (int i = snapshot.indexOf(endOffset), oldest = snapshot.indexOf(fromOffset); i >= oldest; i--) {
            Segment segment = snapshot.segments().get(i);
            if (segment.maxTimestamp() >= atLeast && segment.maxTimestamp() > largest) {
                var search = new TimeSearch(Math.max(atLeast, largest), fromOffset, endOffset);
                largest = Math.max(largest, from(snapshot, segment, search::largestInHeaders));
            }
        }
        return largest;
    }

    private static void requireNotDeleted(LogView snapshot, long offset) throws OffsetDeletedException {
        if (offset < snapshot.startOffset()) {
            throw new OffsetDeletedException(snapshot.segments().get(0).path(), offset, snapshot.startOffset());
        }
    }

    private interface Reading<T> {
        T in(LogView snapshot) throws IOException;
    }

    private interface SegmentReading<T> {
        T in(Segment segment, int limit) throws IOException;
    }

    /**
     * Runs a read, and retries it if the log was truncated concurrently, because the bytes that were read may then
     * belong to different batches.
     */
    private <T> T read(Reading<T> work) throws IOException {
        while (true) {
            LogView snapshot = view.get();
            try {
                T result = work.in(snapshot);
                if (snapshot.truncations() == view.get().truncations()) {
                    return result;
                }
            } catch (SegmentGoneException e) {
                if (closed.getAsBoolean()) {
                    throw new LogClosedException(directory, e);
                }
            } catch (FileGoneException e) {
                if (snapshot.equals(view.get())) {
                    throw closed.getAsBoolean() ? new LogClosedException(directory, e) : e;
                }
            } catch (IOException | RuntimeException e) {
                if (snapshot.truncations() == view.get().truncations()) {
                    if (e instanceof CorruptLogException damaged) {
                        inspection.suspect(damaged);
                    }
                    throw e;
                }
            }
        }
    }

    private <T> T from(LogView snapshot, Segment segment, SegmentReading<T> work) throws IOException {
        if (!segment.retain()) {
            throw new SegmentGoneException(segment.path());
        }
        try {
            return work.in(segment, snapshot.limitOf(segment));
        } finally {
            if (segment.indexes().hasDamagedFiles()
                    && segment.condition().indexProblem().isEmpty()) {
                inspection.suspect(segment);
            }
            segment.release();
        }
    }

    /** Thrown when a segment was deleted or replaced after a reader looked it up. */
    private static final class SegmentGoneException extends IOException {
        private static final long serialVersionUID = 1L;

        SegmentGoneException(Path path) {
            super(path + " was deleted or replaced");
        }
    }
}
