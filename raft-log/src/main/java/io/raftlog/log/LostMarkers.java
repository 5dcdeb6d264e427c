package io.raftlog.log;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.raftlog.log.SegmentScan.Boundary;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.TransactionMarker;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the transactions whose markers may be among lost batches, where no index has their outcome. Without a marker they would count as
 * committed, so each gets one of the lost offsets for an abort marker.
 *
 * <p>Confined to one thread. The log must not be compacted meanwhile.
 */
public final class LostMarkers {

    /** Transactional batches of one producer with no damage between them. They all belong to one transaction. */
    private static final class Run {
        final long producerId;
        final long firstOffset;
        long nextOffset;

        /** The offset of the producer's next batch. If the transaction ends with this run, its marker precedes that. */
        long deadline = Long.MAX_VALUE;

        Run(RecordBatch first) {
            this.producerId = first.producerId();
            this.firstOffset = first.baseOffset();
        }
    }

    private final PartitionLog log;
    private final LogView view;
    private final RangeSet<Long> lost = TreeRangeSet.create();

    /** The runs for which no marker was found, by producer id. */
    private final Map<Long, List<Run>> pending = new HashMap<>();

    private final List<Run> orphans = new ArrayList<>();

    /** Every transaction that begins below this offset has ended before the first lost offset. */
    private long startOffset;

    private long lastDamageEnd;

    private LostMarkers(PartitionLog log, RangeSet<Long> skipped) {
        this.log = log;
        this.view = log.view();
        view.segments().stream()
                .map(Segment::condition)
                .filter(condition -> condition.undecidedFrom() != SegmentCondition.DECIDED)
                .flatMap(condition -> condition.damage().stream())
                .filter(Damage::mayHideMarker)
                .forEach(damage ->
                        lost.addAll(skipped.subRangeSet(Range.closedOpen(damage.baseOffset(), damage.nextOffset()))));
    }

    /**
     * Returns the aborts that the skipped offsets need, in the order of their markers. Blocks.
     *
     * @param committedEnd every transaction that begins before a skipped offset must have ended below this offset
     * @param maxBytes how far back to search for the last intact marker, which a log without transactions does not have
     * @return empty if that search was given up
     */
    public static Optional<List<AbortedTransaction>> find(
            PartitionLog log, RangeSet<Long> skipped, long committedEnd, long maxBytes) throws IOException {
        var markers = new LostMarkers(log, skipped);
        if (markers.lost.isEmpty()) {
            return Optional.of(List.of());
        }
        if (!markers.findStart(maxBytes)) {
            return Optional.empty();
        }
        markers.findOrphans(committedEnd);
        return Optional.of(markers.assignOffsets());
    }

    private boolean findStart(long maxBytes) throws IOException {
        long firstLost = lost.span().lowerEndpoint();
        long bytes = 0;
        for (int i = view.indexOf(firstLost); i >= 0 && startOffset == 0; i--) {
            if (bytes > maxBytes) {
                return false;
            }
            Segment segment = view.segments().get(i);
            bytes += segment.sizeBytes();
            scan(segment, firstLost, step -> {
                if (step.damage() == null) {
                    TransactionMarker.in(step.batch().batch())
                            .ifPresent(marker -> startOffset = marker.lastStableOffset());
                }
                return true;
            });
        }
        return true;
    }

    private void findOrphans(long committedEnd) throws IOException {
        boolean goesOn = true;
        for (int i = view.indexOf(startOffset); goesOn && i < view.segments().size(); i++) {
            Segment segment = view.segments().get(i);
            goesOn = scan(segment, committedEnd, step -> {
                Damage damage = step.damage();
                if (damage == null) {
                    return add(step.batch().batch());
                }
                add(segment, damage);
                return true;
            });
        }
        pending.values().forEach(orphans::addAll);
    }

    /** Returns whether later batches can still matter. */
    private boolean add(RecordBatch batch) {
        long lostEnd = lost.span().upperEndpoint();
        if (batch.isControl()) {
            // Compaction empties a marker only when its transaction has no record left.
            Optional<TransactionMarker> marker = TransactionMarker.in(batch);
            end(batch.producerId(), marker.map(TransactionMarker::firstOffset).orElse(batch.baseOffset()));
            return marker.filter(found -> found.lastStableOffset() >= lostEnd).isEmpty();
        }
        if (batch.baseOffset() >= lostEnd) {
            return !pending.isEmpty();
        }
        if (batch.isTransactional() && batch.count() > 0 && batch.baseOffset() >= startOffset) {
            List<Run> runs = pending.computeIfAbsent(batch.producerId(), id -> new ArrayList<>());
            if (runs.isEmpty() || runs.getLast().nextOffset < lastDamageEnd) {
                runs.forEach(run -> run.deadline = Math.min(run.deadline, batch.baseOffset()));
                runs.add(new Run(batch));
            }
            runs.getLast().nextOffset = batch.nextOffset();
        }
        return true;
    }

    private void add(Segment segment, Damage damage) throws IOException {
        lastDamageEnd = damage.nextOffset();
        for (AbortedTransaction indexed : segment.abortMarkersIn(damage.baseOffset(), damage.nextOffset())) {
            end(indexed.producerId(), indexed.firstOffset());
        }
    }

    /** Notes a marker. The producer's runs from before its transaction have lost theirs. */
    private void end(long producerId, long firstOffset) {
        for (Run run : pending.getOrDefault(producerId, List.of())) {
            if (run.firstOffset < firstOffset) {
                run.deadline = Math.min(run.deadline, firstOffset);
                orphans.add(run);
            }
        }
        pending.remove(producerId);
    }

    /** Earliest deadline first, which finds an assignment if there is one. */
    private List<AbortedTransaction> assignOffsets() throws IOException {
        RangeSet<Long> free = TreeRangeSet.create(lost);
        List<AbortedTransaction> aborts = new ArrayList<>();
        orphans.sort(Comparator.<Run>comparingLong(run -> run.deadline).thenComparingLong(run -> run.firstOffset));
        for (Run run : orphans) {
            Range<Long> window = Range.closedOpen(run.nextOffset, Math.max(run.nextOffset, run.deadline));
            if (lost.intersects(window)) {
                if (!free.intersects(window)) {
                    throw new IOException("the skipped offsets are too few for the abort markers of all transactions");
                }
                long offset = free.subRangeSet(window).span().lowerEndpoint();
                free.remove(Range.closedOpen(offset, offset + 1));
                aborts.add(new AbortedTransaction(run.producerId, run.firstOffset, offset, startOffset));
            }
        }
        aborts.sort(Comparator.comparingLong(AbortedTransaction::lastOffset));
        return aborts;
    }

    private interface Visitor {
        /** Returns whether to go on. */
        boolean visit(SegmentScan step) throws IOException;
    }

    /** Visits the batches and the damage that begin below an offset. Returns false if the visitor has stopped. */
    private boolean scan(Segment segment, long endOffset, Visitor visitor) throws IOException {
        if (!segment.retain()) {
            throw new IOException(segment.path() + " was deleted meanwhile");
        }
        try {
            SegmentScan scan = segment.scan(
                    segment.file(),
                    new Boundary(0, segment.baseOffset()),
                    view.endOf(segment),
                    log.inspection()::epochAt);
            while (scan.reached().offset() < endOffset && scan.next()) {
                if (!visitor.visit(scan)) {
                    return false;
                }
            }
            return true;
        } finally {
            segment.release();
        }
    }
}
