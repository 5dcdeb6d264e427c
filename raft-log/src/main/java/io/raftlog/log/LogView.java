package io.raftlog.log;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * A point-in-time view of a partition log: its segments and the number of valid bytes in the active segment.
 *
 * <p>Immutable, but the {@link Segment} objects that it refers to may change.
 *
 * @param segments the segments in offset order; never empty, and the last one is the active segment
 * @param activeBytes how many bytes of the active segment are valid
 * @param endOffset offset after the last batch
 * @param truncations number of truncations before this snapshot
 */
record LogView(List<Segment> segments, int activeBytes, long endOffset, long truncations) {
    LogView {
        segments = List.copyOf(segments);
    }

    long startOffset() {
        return segments.get(0).baseOffset();
    }

    Segment active() {
        return segments.getLast();
    }

    boolean isActive(Segment segment) {
        return segment == active();
    }

    /** How many bytes of a segment are valid. */
    int limitOf(Segment segment) {
        return isActive(segment) ? activeBytes : segment.sizeBytes();
    }

    /** Index in {@link #segments} of the segment that contains this offset. */
    int indexOf(long offset) {
        int low = 0;
        int high = segments.size() - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (segments.get(middle).baseOffset() <= offset) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    Segment segmentOf(long offset) {
        return segments.get(indexOf(offset));
    }

    /**
     * The aborted transactions that overlap the offsets from {@code from} (inclusive) to {@code to} (exclusive). The
     * range must lie below the last stable offset.
     */
    List<AbortedTransaction> abortedIn(long from, long to) throws IOException {
        List<AbortedTransaction> found = new ArrayList<>();
        firstAborted(from, entry -> {
            if (entry.firstOffset() < to) {
                found.add(entry);
            }
            return entry.lastStableOffset() >= to;
        });
        return found;
    }

    /** Tests the transactions whose abort markers are at or after an offset, in their order, until one matches. */
    Optional<AbortedTransaction> firstAborted(long from, Predicate<AbortedTransaction> matches) throws IOException {
        for (Segment segment : segments.subList(indexOf(from), segments.size())) {
            try (TransactionIndex.Cursor cursor = segment.abortedFrom(from)) {
                for (AbortedTransaction entry = cursor.next(); entry != null; entry = cursor.next()) {
                    if (matches.test(entry)) {
                        return Optional.of(entry);
                    }
                }
            }
        }
        return Optional.empty();
    }

    /** Whether there is an abort marker in the segment that contains this offset, or in a later segment. */
    boolean mayHaveAbortedFrom(long offset) {
        for (int i = indexOf(offset); i < segments.size(); i++) {
            if (!segments.get(i).indexes().transactions().isEmpty()) {
                return true;
            }
        }
        return false;
    }

    /** Whether the indexes of the segment with this offset, or of a later one, are unverified. */
    boolean hasUnverifiedFrom(long offset) {
        for (int i = indexOf(offset); i < segments.size(); i++) {
            if (segments.get(i).indexes().unverifiedBelow() > 0) {
                return true;
            }
        }
        return false;
    }

    long sizeBytes() {
        long total = activeBytes;
        for (int i = 0; i < segments.size() - 1; i++) {
            total += segments.get(i).sizeBytes();
        }
        return total;
    }

    /** Offset after the last batch of the segment at this index in {@link #segments}. */
    long nextOffsetOf(int index) {
        return index + 1 < segments.size() ? segments.get(index + 1).baseOffset() : endOffset;
    }

    /** Where the valid part of one of these segments ends. */
    SegmentScan.Boundary endOf(Segment segment) {
        return new SegmentScan.Boundary(limitOf(segment), nextOffsetOf(indexOf(segment.baseOffset())));
    }

    /** The first segment whose index may lack a transaction that has aborted records in a range of offsets. */
    Optional<Segment> undecidedFor(long from, long to) {
        for (int i = indexOf(from); i < segments.size(); i++) {
            if (segments.get(i).condition().isUndecided(from, to)) {
                return Optional.of(segments.get(i));
            }
        }
        return Optional.empty();
    }

    /** Whether the view contains all these segments, contiguous and sealed. */
    boolean containsSealed(List<Segment> sealed) {
        int first = segments.indexOf(sealed.get(0));
        return first >= 0
                && first + sealed.size() < segments.size()
                && segments.subList(first, first + sealed.size()).equals(sealed);
    }

    LogView rolled(Segment next) {
        List<Segment> more = new ArrayList<>(segments);
        more.add(next);
        return new LogView(more, 0, endOffset, truncations);
    }

    /** Returns the view after a truncation, in which {@code last} is the active segment and has {@code bytes} bytes. */
    LogView truncated(Segment last, int bytes, long newEndOffset) {
        return new LogView(segments.subList(0, segments.indexOf(last) + 1), bytes, newEndOffset, truncations + 1);
    }

    LogView without(Segment first) {
        if (active() == first || segments.get(0) != first) {
            throw new IllegalStateException(first.path() + " is not the oldest sealed segment");
        }
        return new LogView(segments.subList(1, segments.size()), activeBytes, endOffset, truncations);
    }

    LogView replaced(List<Segment> sealed, Segment cleaned) {
        if (!containsSealed(sealed)) {
            throw new IllegalStateException(sealed.get(0).path() + " was truncated while it was cleaned");
        }
        List<Segment> others = new ArrayList<>(segments);
        int first = others.indexOf(sealed.get(0));
        others.subList(first, first + sealed.size()).clear();
        others.add(first, cleaned);
        return new LogView(others, activeBytes, endOffset, truncations);
    }

    LogView appended(int bytes, long newEndOffset) {
        return new LogView(segments, activeBytes + bytes, newEndOffset, truncations);
    }
}
