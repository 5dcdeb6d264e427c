package io.raftlog.log;

import io.raftlog.log.disk.Disk;
import io.raftlog.record.RecordBatch;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Reads a log while other threads append, truncate, delete or replace segments. Takes no lock: it reads from an
 * immutable view, and again if a truncation happened meanwhile.
 *
 * <p>Thread-safe.
 */
final class LogReader {
    /** Bounds the work of one read. Compaction leaves at most one empty batch in a row for each segment. */
    private static final int MAX_LEADING_EMPTY_BATCHES = 10_000;

    private final Disk disk;
    private final Path directory;
    private final Supplier<LogView> view;
    private final BooleanSupplier closed;

    LogReader(Disk disk, Path directory, Supplier<LogView> view, BooleanSupplier closed) {
        this.disk = disk;
        this.directory = directory;
        this.view = view;
        this.closed = closed;
    }

    /** See {@link PartitionLog#segments}. */
    List<SegmentInfo> segments() throws IOException {
        return read(now -> {
            List<SegmentInfo> infos = new ArrayList<>();
            for (int i = 0; i < now.segments().size(); i++) {
                Segment segment = now.segments().get(i);
                infos.add(new SegmentInfo(
                        segment.baseOffset(),
                        now.nextOffsetOf(i),
                        now.limitOf(segment),
                        from(now, segment, (held, limit) -> held.firstTimeMs(disk, limit)),
                        segment.lastTimeMs(disk, now.limitOf(segment)),
                        now.isActive(segment)));
            }
            return infos;
        });
    }

    /** See {@link PartitionLog#find}. */
    StoredBatches find(long offset, long endOffset, int maxBytes) throws IOException {
        return find(offset, endOffset, maxBytes, (now, range, limit) -> List.of())
                .batches();
    }

    /** See {@link PartitionLog#findCommitted}. */
    CommittedBatches findCommitted(long offset, long lastStableOffset, int maxBytes) throws IOException {
        return find(offset, lastStableOffset, maxBytes, (now, range, limit) -> {
            List<AbortedTransaction> aborted = now.abortedIn(offset, lastStableOffset);
            if (aborted.isEmpty()) {
                return aborted;
            }
            long end = range.segment().offsetAt(range.position() + range.length(), limit, lastStableOffset);
            return aborted.stream()
                    .filter(transaction -> transaction.firstOffset() < end)
                    .toList();
        });
    }

    /** Looks for aborted transactions in the view that the batches are from: compaction may change both. */
    private interface AbortedIn {
        List<AbortedTransaction> range(LogView now, Segment.Range range, int limit) throws IOException;
    }

    /** @param gaps the empty batches before the range */
    private record Found(ByteBuffer gaps, Segment.Range range, List<AbortedTransaction> aborted) {}

    private CommittedBatches find(long offset, long endOffset, int maxBytes, AbortedIn abortedIn) throws IOException {
        while (true) {
            Optional<Found> found = read(now -> {
                requireHeld(now, offset);
                long end = Math.min(endOffset, now.endOffset());
                return offset >= end ? Optional.empty() : Optional.of(find(now, offset, end, maxBytes, abortedIn));
            });
            if (found.isEmpty()) {
                return CommittedBatches.NONE;
            }
            StoredBatches gaps = StoredBatches.inMemory(found.get().gaps());
            Segment.Range range = found.get().range();
            if (range.length() == 0) {
                return gaps.sizeInBytes() == 0 ? CommittedBatches.NONE : new CommittedBatches(gaps, List.of());
            }
            if (range.segment().hold()) {
                StoredBatches slice = new SegmentSlice(range.segment(), range.position(), range.length());
                return new CommittedBatches(
                        gaps.sizeInBytes() == 0 ? slice : new JoinedBatches(gaps, slice),
                        found.get().aborted());
            }
        }
    }

    /**
     * Goes on past empty batches, into later segments too. Some clients do not advance on a response without records, and
     * would ask for the same offset for ever.
     */
    private static Found find(LogView now, long offset, long end, int maxBytes, AbortedIn abortedIn)
            throws IOException {
        ByteArrayOutputStream gaps = new ByteArrayOutputStream(0);
        long next = offset;
        for (int skipped = 0; ; skipped++) {
            long at = next;
            Segment.Range range = from(
                    now,
                    now.segmentOf(at),
                    (segment, limit) -> segment.find(at, end, Math.max(0, maxBytes - gaps.size()), limit));
            if (range.gapEnd() < 0 || range.gapEnd() >= end || skipped == MAX_LEADING_EMPTY_BATCHES) {
                List<AbortedTransaction> aborted = range.length() == 0
                        ? List.of()
                        : from(now, range.segment(), (segment, limit) -> abortedIn.range(now, range, limit));
                return new Found(ByteBuffer.wrap(gaps.toByteArray()), range, aborted);
            }
            gaps.writeBytes(from(now, range.segment(), (segment, limit) -> {
                byte[] gap = new byte[RecordBatch.HEADER_BYTES];
                segment.readBytes(ByteBuffer.wrap(gap), range.position());
                return gap;
            }));
            next = range.gapEnd();
        }
    }

    /** See {@link PartitionLog#readExactly}. */
    ByteBuffer readExactly(long baseOffset, int length) throws IOException {
        return read(now -> {
            requireHeld(now, baseOffset);
            return from(
                    now, now.segmentOf(baseOffset), (segment, limit) -> segment.readExactly(baseOffset, length, limit));
        });
    }

    /** See {@link PartitionLog#pin}. */
    PinnedLog pin(long endOffset) throws IOException {
        while (true) {
            LogView now = view.get();
            if (closed.getAsBoolean()) {
                throw new LogClosedException(directory, null);
            }
            if (endOffset < now.startOffset() || endOffset > now.endOffset()) {
                throw new IllegalArgumentException("offset " + endOffset + " is not in " + now.startOffset() + ".."
                        + now.endOffset() + " of " + directory);
            }
            PinnedLog pinned = PinnedLog.of(now, endOffset);
            if (pinned != null) {
                return pinned;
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
        TimeSearch search = new TimeSearch(timestampMs, fromOffset, endOffset);
        return read(now -> {
            for (Segment segment : now.segments()
                    .subList(now.indexOf(fromOffset), now.segments().size())) {
                if (segment.maxTimestamp() >= timestampMs) {
                    Optional<FoundOffset> found = from(now, segment, search::in);
                    if (found.isPresent()) {
                        return found;
                    }
                }
            }
            return Optional.empty();
        });
    }

    private static void requireHeld(LogView now, long offset) throws OffsetDeletedException {
        if (offset < now.startOffset()) {
            throw new OffsetDeletedException(now.segments().get(0).path(), offset, now.startOffset());
        }
    }

    private interface Reading<T> {
        T in(LogView now) throws IOException;
    }

    private interface SegmentReading<T> {
        T in(Segment segment, int limit) throws IOException;
    }

    /**
     * Repeats the read until no truncation overlapped it: bytes after a truncation point may belong to other batches.
     */
    private <T> T read(Reading<T> work) throws IOException {
        while (true) {
            LogView now = view.get();
            try {
                T result = work.in(now);
                if (now.truncations() == view.get().truncations()) {
                    return result;
                }
            } catch (SegmentGoneException e) {
                if (closed.getAsBoolean()) {
                    throw new LogClosedException(directory, e);
                }
            } catch (IOException | RuntimeException e) {
                if (now.truncations() == view.get().truncations()) {
                    throw e;
                }
            }
        }
    }

    private static <T> T from(LogView now, Segment segment, SegmentReading<T> work) throws IOException {
        if (!segment.hold()) {
            throw new SegmentGoneException(segment.path());
        }
        try {
            return work.in(segment, now.limitOf(segment));
        } finally {
            segment.release();
        }
    }

    /** The segment was deleted or replaced after a reader had looked it up. */
    private static final class SegmentGoneException extends IOException {
        private static final long serialVersionUID = 1L;

        SegmentGoneException(Path path) {
            super(path + " was deleted or replaced");
        }
    }
}
