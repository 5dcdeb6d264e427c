package io.raftlog.log;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.raftlog.log.SegmentScan.Boundary;
import io.raftlog.log.disk.DiskFile;
import io.raftlog.log.disk.ReadableFile;
import io.raftlog.record.EmptyBatch;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.TransactionMarker;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * One attempt to replace the damaged batches of a segment by intact ones from other copies, as in "Protocol-Aware Recovery for
 * Consensus-Based Storage" (Alagappan et al., FAST 2018).
 *
 * <p>Damage is replaced only once its replacement is known to exist. If that is complete and has the same size, it is written in place.
 * Otherwise the segment is rewritten and swapped, as by compaction. That also gives it new sectors and new indexes. Batches that stay
 * missing get a placeholder then: an empty batch with a wrong CRC, which every reader and every version takes for damage.
 *
 * <p>Confined to one thread. The log must not be compacted meanwhile.
 */
public final class SegmentRepair {

    /**
     * What an attempt may use and do.
     *
     * @param sources the other copies, in the order in which they are asked
     * @param logStartOffset the offset below which records are deleted, and need no replacement
     * @param committedEnd the offset from which batches may still be truncated, and are left alone
     * @param skipped the offsets that an operator has given up, if no source has them
     * @param aborts the markers that take the place of some skipped offsets; see {@link LostMarkers}
     * @param freeBytes the disk space for the new file of a segment
     */
    public record Request(
            List<BatchSource> sources,
            long logStartOffset,
            long committedEnd,
            RangeSet<Long> skipped,
            List<AbortedTransaction> aborts,
            long freeBytes) {}

    /**
     * The offsets that an attempt could not replace.
     *
     * @param missing those that no source has returned
     * @param incompatible those of them that a source has, but compacted too differently; see {@link RepairSources}
     */
    public record Result(RangeSet<Long> missing, RangeSet<Long> incompatible) {}

    private final PartitionLog log;
    private final Segment segment;
    private final Request request;
    private final Result result;

    private SegmentRepair(PartitionLog log, Segment segment, Request request, Result result) {
        this.log = log;
        this.segment = segment;
        this.request = request;
        this.result = result;
    }

    /**
     * Tries to repair all known damage of a log, segment by segment. Blocks. {@link LogInspection} then tells what is left.
     *
     * @throws IOException if a segment could not be written. Nothing intact is lost, and the attempt can be repeated
     */
    public static Result repairAll(PartitionLog log, Request request) throws IOException {
        var result = new Result(TreeRangeSet.create(), TreeRangeSet.create());
        for (Segment segment : log.inspection().damagedSegments()) {
            if (segment.retain()) {
                try {
                    new SegmentRepair(log, segment, request, result).run();
                } finally {
                    segment.release();
                }
            }
        }
        log.inspection().inspectSuspects(request.committedEnd());
        return result;
    }

    private void run() throws IOException {
        SegmentCondition condition = segment.condition();
        boolean needsRewrite = condition.damage().isEmpty();
        boolean written = false;
        for (Damage damage : condition.damage()) {
            if (damage.nextOffset() > request.committedEnd()) {
                continue;
            }
            Replacement found = findReplacement(damage);
            if (found.complete()
                    && found.bytes() == damage.sizeBytes()
                    && !condition.unreadable()
                    && condition.indexProblem().isEmpty()) {
                writeInPlace(damage);
                written = true;
            } else {
                needsRewrite |= isWorthWriting(found);
            }
        }
        if (written) {
            log.inspection().inspect(segment, request.committedEnd());
            needsRewrite |= segment.condition().indexProblem().isPresent();
        }
        if (needsRewrite) {
            rewrite();
        }
    }

    /** @param bytes the size of the batches that the sources have for a damage */
    private record Replacement(long bytes, boolean complete) {}

    /** A sector that cannot be read may have the missing batches, and a later read may succeed. */
    private boolean isWorthWriting(Replacement found) {
        return found.complete() || (found.bytes() > 0 && !segment.condition().unreadable());
    }

    private Replacement findReplacement(Damage damage) throws IOException {
        RangeSet<Long> missing = TreeRangeSet.create();
        long[] bytes = new long[1];
        RepairSources sources = fill(damage, batch -> bytes[0] += batch.sizeInBytes(), missing::add);
        missing.remove(Range.lessThan(request.logStartOffset()));
        result.missing().addAll(missing);
        missing.asRanges()
                .forEach(range ->
                        result.incompatible().addAll(sources.incompatible().subRangeSet(range)));
        return new Replacement(bytes[0], missing.isEmpty());
    }

    private interface Output<T> {
        void accept(T value) throws IOException;
    }

    /** Passes on the replacement of a damage. Offsets that are deleted or skipped get empty batches. */
    private RepairSources fill(Damage damage, Output<RecordBatch> batches, Output<Range<Long>> missing)
            throws IOException {
        List<BatchSource> all = new ArrayList<>(ownCopies(damage));
        all.addAll(request.sources());
        boolean isSkipped = request.skipped().intersects(Range.closedOpen(damage.baseOffset(), damage.nextOffset()));
        var sources = new RepairSources(log, all, damage, isSkipped);
        sources.fill(new RepairSources.Sink() {
            @Override
            public void add(RecordBatch batch) throws IOException {
                if (batch.count() == 0) {
                    addEmpty(batch, batches);
                } else {
                    batches.accept(batch);
                }
            }

            @Override
            public void missing(long fromOffset, long toOffset) throws IOException {
                Range<Long> needed =
                        Range.closedOpen(Math.min(toOffset, Math.max(fromOffset, request.logStartOffset())), toOffset);
                if (needed.isEmpty() || request.skipped().encloses(needed)) {
                    add(empty(fromOffset, toOffset));
                } else {
                    missing.accept(Range.closedOpen(fromOffset, toOffset));
                }
            }
        });
        return sources;
    }

    /** The page cache and the disk are two copies of the segment, and often only one of them is damaged. */
    private List<BatchSource> ownCopies(Damage damage) {
        return List.of((from, to) -> readOwn(segment.file(), damage, from, to), (from, to) -> {
            try (DiskFile file = segment.file().openUncached()) {
                return readOwn(file, damage, from, to);
            }
        });
    }

    private List<IntactBatches> readOwn(ReadableFile file, Damage damage, long from, long to) throws IOException {
        var start = new Boundary(damage.position(), damage.baseOffset());
        var end = new Boundary(damage.endPosition(), damage.nextOffset());
        var scan = segment.scan(file, start, end, log.inspection()::epochAt);
        return List.of(new IntactBatches(IntactBatches.collect(scan, from, to), Long.MAX_VALUE, 0));
    }

    /** Passes on an empty batch, but with the abort markers that the index or the request has in its range. Earlier records may need them. */
    private void addEmpty(RecordBatch batch, Output<RecordBatch> batches) throws IOException {
        long offset = batch.baseOffset();
        SortedMap<Long, AbortedTransaction> markers = new TreeMap<>();
        request.aborts().forEach(marker -> markers.put(marker.lastOffset(), marker));
        segment.abortMarkersIn(offset, batch.nextOffset()).forEach(marker -> markers.put(marker.lastOffset(), marker));
        for (AbortedTransaction aborted :
                markers.subMap(offset, batch.nextOffset()).values()) {
            if (aborted.lastOffset() > offset) {
                batches.accept(empty(offset, aborted.lastOffset()));
            }
            ByteBuffer marker = new TransactionMarker(false, aborted.firstOffset(), aborted.lastStableOffset())
                    .toBatch(aborted.producerId(), (short) 0, /* timestampMs= */ 0);
            ByteBuffer prefix = RecordBatch.of(marker)
                    .stampedPrefix(aborted.lastOffset(), log.inspection().epochAt(aborted.lastOffset()));
            batches.accept(RecordBatch.of(marker.put(0, prefix, prefix.position(), prefix.remaining())));
            offset = aborted.lastOffset() + 1;
        }
        if (offset < batch.nextOffset()) {
            batches.accept(offset == batch.baseOffset() ? batch : empty(offset, batch.nextOffset()));
        }
    }

    private RecordBatch empty(long fromOffset, long toOffset) {
        return RecordBatch.of(
                EmptyBatch.spanning(fromOffset, toOffset, log.inspection().epochAt(toOffset - 1)));
    }

    /** A crash may tear the write, but it covers only damaged bytes. */
    private void writeInPlace(Damage damage) throws IOException {
        try (DiskFile file = segment.file().openSibling(segment.path())) {
            int[] position = {damage.position()};
            // The marks come first, because a crash may keep any of the writes.
            saveCompactionState(fill(damage, batch -> {}, this::changed));
            fill(
                    damage,
                    batch -> {
                        if (batch.sizeInBytes() > damage.endPosition() - position[0]) {
                            changed(Range.closedOpen(batch.baseOffset(), batch.nextOffset()));
                        }
                        file.write(List.of(batch.buffer()), position[0]);
                        position[0] += batch.sizeInBytes();
                    },
                    this::changed);
            file.force();
        }
    }

    private void changed(Range<Long> offsets) throws IOException {
        throw new IOException("the other copies of offset " + offsets.lowerEndpoint() + " changed during the repair of "
                + segment.path());
    }

    private void saveCompactionState(RepairSources sources) throws IOException {
        if (sources.removedTombstonesEnd() > RemovedTombstones.endOffset(log)) {
            RemovedTombstones.raise(log, sources.removedTombstonesEnd());
        }
        CompactionProgress progress = CompactionMark.read(log.disk(), log.directory());
        if (sources.firstDirtyOffset() < progress.firstDirtyOffset()) {
            CompactionMark.write(
                    log, new CompactionProgress(sources.firstDirtyOffset(), progress.earliestDeleteHorizonMs()));
        }
    }

    /** Does nothing yet if the segment has batches that are not committed. */
    private void rewrite() throws IOException {
        if (log.view().isActive(segment)) {
            log.roll();
        }
        LogView view = log.view();
        if (!view.containsSealed(List.of(segment)) || view.endOf(segment).offset() > request.committedEnd()) {
            return;
        }
        if (segment.sizeBytes() > request.freeBytes()) {
            throw new IOException("there is no room for a second copy of " + segment.path() + ": " + segment.sizeBytes()
                    + " bytes are needed, " + Math.max(0, request.freeBytes()) + " are available");
        }
        CleanedFile target = CleanedFile.create(log.disk(), segment.files(), log.settings());
        Segment rewritten = null;
        try {
            List<Damage> left = copy(view.endOf(segment), target);
            rewritten = target.complete(log.disk().lastModifiedMs(segment.path()));
            if (!left.isEmpty()) {
                rewritten.setCondition(segment.condition().withDamage(left));
            }
            log.replace(List.of(segment), rewritten);
        } finally {
            if (rewritten == null || !log.owns(rewritten)) {
                target.discard();
            }
        }
    }

    /** Copies the segment with the replacements, and returns the damage in the copy. */
    private List<Damage> copy(Boundary end, CleanedFile target) throws IOException {
        List<Damage> left = new ArrayList<>();
        var start = new Boundary(0, segment.baseOffset());
        var scan = segment.scan(segment.file(), start, end, log.inspection()::epochAt);
        while (scan.next()) {
            Damage damage = scan.damage();
            if (damage == null) {
                target.add(scan.batch().batch());
                scan.batch().releaseLargeBatch();
            } else if (isWorthWriting(findReplacement(damage))) {
                saveCompactionState(
                        fill(damage, target::add, offsets -> left.add(addPlaceholder(offsets, damage, target))));
            } else {
                left.add(addDamaged(segment.file(), damage, target));
            }
        }
        return left;
    }

    private Damage addPlaceholder(Range<Long> offsets, Damage replaced, CleanedFile target) throws IOException {
        long from = offsets.lowerEndpoint();
        long to = offsets.upperEndpoint();
        ByteBuffer bytes = EmptyBatch.spanning(from, to, log.inspection().epochAt(to - 1));
        bytes.put(bytes.limit() - 1, (byte) 1);
        var damage = new Damage(0, bytes.remaining(), from, to, true, replaced.reason());
        return addDamaged((into, position) -> into.put(bytes).position(), damage, target);
    }

    private Damage addDamaged(ReadableFile source, Damage damage, CleanedFile target) throws IOException {
        return target.addDamaged(
                new SalvagingReader(source),
                damage,
                segment.abortMarkersIn(damage.baseOffset(), damage.nextOffset()),
                segment.maxTimestamp());
    }
}
