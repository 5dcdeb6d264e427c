package io.raftlog.log;

import io.raftlog.log.SegmentScan.Boundary;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.DiskFile;
import io.raftlog.log.disk.IoThrottle;
import io.raftlog.log.disk.ReadableFile;
import io.raftlog.record.TransactionMarker;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * One pass over a segment, which checks each batch against its CRC, and the indexes of times and aborted transactions against the
 * batches. It changes nothing.
 *
 * <p>Confined to one thread, which must have retained the segment.
 */
final class SegmentCheck {

    private final Segment segment;
    private final Boundary end;
    private final LongToIntFunction epochAt;
    private final SegmentCondition known;

    private final List<Damage> damage = new ArrayList<>();
    private Optional<String> indexProblem;
    private long undecidedFrom;
    private long lastStableOffset;

    /** The entry of the transaction index that the next abort marker must have; null after the last one. */
    private @Nullable AbortedTransaction expected;

    SegmentCheck(Segment segment, Boundary end, LongToIntFunction epochAt) {
        this.segment = segment;
        this.end = end;
        this.epochAt = epochAt;
        this.known = segment.condition();
        this.indexProblem = known.indexProblem();
        this.undecidedFrom = known.undecidedFrom();
    }

    /**
     * @param stopOffset the offset from which the batches are not checked, and the known damage is kept
     * @param uncached whether to bypass the page cache
     * @return empty if the throttle has stopped the check
     */
    Optional<SegmentCondition> run(long stopOffset, boolean uncached, IoThrottle throttle) throws IOException {
        segment.loadIndexes();
        if (segment.indexes().hasDamagedFiles() && indexProblem.isEmpty()) {
            indexProblem = Optional.of("its offset or time index does not match the checksum");
        }
        if (!uncached) {
            return run(segment.file(), stopOffset, throttle);
        }
        DiskFile opened;
        try {
            opened = segment.file().openUncached();
        } catch (NoSuchFileException | FileNotFoundException deleted) {
            return run((target, position) -> 0, stopOffset, throttle);
        }
        try (DiskFile file = opened) {
            return run(file, stopOffset, throttle);
        }
    }

    private Optional<SegmentCondition> run(ReadableFile file, long stopOffset, IoThrottle throttle) throws IOException {
        var scan = segment.scan(file, new Boundary(0, segment.baseOffset()), end, epochAt);
        try (TransactionIndex.Cursor indexed = openIndex()) {
            advance(indexed);
            // Garbage after a sealed segment's last batch has no offsets.
            for (int position = 0;
                    (scan.reached().offset() < stopOffset || stopOffset >= end.offset()) && scan.next();
                    position = scan.reached().position()) {
                if (!throttle.acquire(scan.reached().position() - position)) {
                    return Optional.empty();
                }
                compare(scan, indexed);
            }
        }
        known.damage().stream()
                .filter(later -> later.baseOffset() >= scan.reached().offset()
                        && scan.reached().offset() < end.offset())
                .forEach(damage::add);
        return Optional.of(new SegmentCondition(damage, scan.wasUnreadable(), indexProblem, undecidedFrom));
    }

    /** The last stable offset after the last marker that was checked; 0 if there was none. */
    long lastStableOffset() {
        return lastStableOffset;
    }

    private void compare(SegmentScan scan, TransactionIndex.@Nullable Cursor indexed) throws IOException {
        Damage found = scan.damage();
        if (found != null) {
            damage.add(found);
            while (expected != null && expected.lastOffset() < found.nextOffset()) {
                advance(indexed);
            }
            return;
        }
        if (scan.batch().header().maxTimestamp() > segment.maxTimestamp() && indexProblem.isEmpty()) {
            indexProblem = Optional.of("its time index does not match the timestamps");
        }
        if (scan.batch().header().control()) {
            TransactionMarker.in(scan.batch().batch())
                    .ifPresent(marker -> lastStableOffset = marker.lastStableOffset());
        }
        AbortedTransaction aborted = scan.batch().span().aborted();
        boolean isIndexed =
                expected != null && expected.lastOffset() < scan.reached().offset();
        if (aborted != null && aborted.equals(expected)) {
            advance(indexed);
        } else if ((aborted != null || isIndexed) && known.indexProblem().isEmpty()) {
            distrustTransactions("does not match the markers");
        }
    }

    private TransactionIndex.@Nullable Cursor openIndex() throws IOException {
        try {
            return segment.abortedFrom(0);
        } catch (CorruptLogException e) {
            distrustTransactions(e.reason());
            return null;
        }
    }

    private void advance(TransactionIndex.@Nullable Cursor indexed) throws IOException {
        try {
            expected = indexed == null ? null : indexed.next();
        } catch (CorruptLogException e) {
            expected = null;
            distrustTransactions("is damaged at byte " + e.position());
        }
    }

    private void distrustTransactions(String reason) {
        if (undecidedFrom > 0) {
            indexProblem = Optional.of("its transaction index " + reason);
            undecidedFrom = 0;
        }
    }
}
