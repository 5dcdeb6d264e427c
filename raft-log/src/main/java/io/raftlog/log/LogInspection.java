package io.raftlog.log;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.FileCache.FileGoneException;
import io.raftlog.log.disk.IoThrottle;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongToIntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds and tracks the damage of a log. A failed read or the scrub only makes a segment a <em>suspect</em>. An inspection then checks
 * all of it, and records the extent of each damage, so that readers can pass it and a {@link SegmentRepair} can replace it.
 *
 * <p>Thread-safe, but only one thread at a time may call {@link #inspectSuspects}.
 */
public final class LogInspection {

    private static final Logger LOG = LoggerFactory.getLogger(LogInspection.class);

    /** The result of {@link #scrub} after the last segment. */
    public static final long END = Long.MAX_VALUE;

    private final PartitionLog log;
    private final Set<Segment> suspects = ConcurrentHashMap.newKeySet();

    /** Whether a segment may have known damage, so that polling an intact log does not visit its segments. */
    private volatile boolean damaged;

    private volatile LongToIntFunction epochAt = SegmentScan.ANY_EPOCH;
    private volatile Runnable listener = () -> {};

    LogInspection(PartitionLog log, LogView view) {
        this.log = log;
        this.damaged = view.segments().stream()
                .anyMatch(segment -> !segment.condition().isIntact());
    }

    /**
     * Sets the leader epoch of the record at each offset, which the CRCs do not cover. The function returns {@link
     * io.raftlog.record.RecordBatch#NO_LEADER_EPOCH} where it is unknown.
     */
    public void expectEpochs(LongToIntFunction epochs) {
        epochAt = epochs;
    }

    /** Sets the listener that runs after the log has got a suspect or new damage. It runs on the finder's thread, and must not block. */
    public void onSuspect(Runnable listener) {
        this.listener = listener;
    }

    int epochAt(long offset) {
        return epochAt.applyAsInt(offset);
    }

    /** Notes a failed read, unless it has met known damage. */
    public void suspect(CorruptLogException failure) {
        for (Segment segment : log.view().segments()) {
            if (segment.files().includes(failure.file()) && !segment.isKnown(failure)) {
                suspect(segment);
            }
        }
    }

    /** Notes that the batch with this offset may be damaged, unless that is known. */
    public void suspect(long offset) {
        Segment segment = log.view().segmentOf(offset);
        if (segment.condition().damage().stream().noneMatch(known -> known.contains(offset))) {
            suspect(segment);
        }
    }

    void suspect(Segment segment) {
        suspects.add(segment);
        listener.run();
    }

    /** Records damage in the active segment that the caller has found. */
    void add(Segment segment, Damage damage) {
        segment.setCondition(segment.condition().plus(damage));
        damaged = true;
        listener.run();
    }

    /** Whether there is neither a suspect nor known damage. Cheap. */
    public boolean isIntact() {
        return suspects.isEmpty() && !damaged;
    }

    public boolean hasSuspects() {
        return !suspects.isEmpty();
    }

    /** The offsets of the batches that are known to be damaged. */
    public RangeSet<Long> damagedOffsets() {
        RangeSet<Long> offsets = TreeRangeSet.create();
        damagedSegments().stream()
                .flatMap(segment -> segment.condition().damage().stream())
                .forEach(damage -> offsets.add(Range.closedOpen(damage.baseOffset(), damage.nextOffset())));
        return offsets;
    }

    /** Whether a damaged batch may be an abort marker that the transaction index lacks. */
    public boolean mayLackAborts() {
        return damagedSegments().stream()
                .anyMatch(segment -> segment.condition().undecidedFrom() != SegmentCondition.DECIDED);
    }

    /** Describes the first known damage, with its file and position. */
    public Optional<String> firstProblem() {
        return damagedSegments().stream().findFirst().flatMap(Segment::problem).map(Throwable::getMessage);
    }

    List<Segment> damagedSegments() {
        return !damaged
                ? List.of()
                : log.view().segments().stream()
                        .filter(segment -> !segment.condition().isIntact())
                        .toList();
    }

    /**
     * Checks the rest of the segment with an offset, without the page cache, and makes it a suspect if it has unknown damage.
     *
     * @param committedEnd the offset from which batches may still be replaced; they are not checked
     * @return the offset at which the scrub continues: that of the next segment, {@link #END}, or {@code offset} if the throttle has
     *     stopped the check or the segment was replaced meanwhile
     */
    public long scrub(long offset, long committedEnd, IoThrottle throttle) throws IOException {
        LogView view = log.view();
        Segment segment = view.segmentOf(offset);
        Optional<SegmentCondition> found = check(view, segment, committedEnd, true, throttle);
        if (found.isEmpty()) {
            return offset;
        }
        if (!segment.condition().damage().containsAll(found.get().damage())
                || !found.get().indexProblem().equals(segment.condition().indexProblem())) {
            suspect(segment);
        }
        long next = view.nextOffsetOf(view.indexOf(offset));
        return next >= committedEnd || view.isActive(segment) ? END : next;
    }

    /** Checks the segment with the record before an offset up to there, and throws if that part is damaged. Blocks. */
    public void requireIntactBelow(long endOffset) throws IOException {
        LogView view = log.view();
        Segment segment = view.segmentOf(endOffset - 1);
        Optional<Damage> damage = check(view, segment, endOffset, false, bytes -> true)
                .flatMap(found -> found.damage().stream().findFirst());
        if (damage.isPresent()) {
            suspect(segment);
            throw damage.get().toException(segment.path());
        }
    }

    /** Checks the unverified indexes that may lack an abort of records in a range, and throws if one is wrong. Blocks. */
    void verifyAborts(LogView view, long from, long to) throws IOException {
        for (Segment segment :
                view.segments().subList(view.indexOf(from), view.segments().size())) {
            verify(view, segment);
            if (segment.stableOffset() >= to) {
                return;
            }
        }
    }

    /** Checks the unverified indexes of the segments that begin below an offset, and throws if one is wrong. Blocks. */
    public void verifyBelow(long offset) throws IOException {
        LogView view = log.view();
        for (Segment segment : view.segments().subList(0, view.indexOf(offset) + 1)) {
            if (segment.baseOffset() < offset) {
                verify(view, segment);
            }
        }
    }

    /** Readers of one segment wait for the first one's check, instead of repeating it. */
    private void verify(LogView view, Segment segment) throws IOException {
        if (segment.indexes().unverifiedBelow() == 0) {
            return;
        }
        synchronized (segment) {
            long below = segment.indexes().unverifiedBelow();
            if (below == 0) {
                return;
            }
            Optional<String> problem = segment.condition().indexProblem();
            if (problem.isEmpty()) {
                problem = check(view, segment, below, false, bytes -> true).flatMap(SegmentCondition::indexProblem);
                problem.ifPresent(found -> suspect(segment));
            }
            if (problem.isPresent()) {
                throw new CorruptLogException(segment.files().checksum(), 0, problem.get());
            }
        }
    }

    private void saveChecksum(Segment segment, ByteBuffer checksum) {
        try {
            log.replaceFile(String.valueOf(segment.files().checksum().getFileName()), checksum);
        } catch (IOException e) {
            LOG.warn(
                    "{} could not be written; the next start checks the indexes again: {}",
                    segment.files().checksum(),
                    e.toString());
        }
    }

    /** Checks the suspects up to {@code committedEnd}, exclusive, and records their damage. Blocks. */
    public void inspectSuspects(long committedEnd) throws IOException {
        for (Segment segment : new ArrayList<>(suspects)) {
            inspect(segment, committedEnd);
        }
        damaged = log.view().segments().stream()
                .anyMatch(segment -> !segment.condition().isIntact());
    }

    void inspect(Segment segment, long committedEnd) throws IOException {
        LogView view = log.view();
        if (view.segments().contains(segment)) {
            Optional<SegmentCondition> found = check(view, segment, committedEnd, true, bytes -> true);
            if (found.filter(SegmentCondition::isIntact).isPresent()) {
                // Readers use the page cache, which may differ from the disk.
                found = check(view, segment, committedEnd, false, bytes -> true);
            }
            if (found.isEmpty() || !log.setConditionUnlessTruncated(view, segment, found.get())) {
                return;
            }
            damaged |= !found.get().isIntact();
        }
        suspects.remove(segment);
    }

    /** Empty if the check was stopped, or the segment was deleted or replaced meanwhile. */
    private Optional<SegmentCondition> check(
            LogView view, Segment segment, long committedEnd, boolean uncached, IoThrottle throttle)
            throws IOException {
        if (log.isClosed()) {
            throw new LogClosedException(log.directory(), null);
        }
        if (!segment.retain()) {
            return Optional.empty();
        }
        try {
            var check = new SegmentCheck(segment, view.endOf(segment), epochAt);
            Optional<SegmentCondition> found = check.run(committedEnd, uncached, throttle);
            long unverifiedBelow = segment.indexes().unverifiedBelow();
            if (unverifiedBelow > 0
                    && committedEnd >= unverifiedBelow
                    && found.filter(condition -> condition.indexProblem().isEmpty())
                            .isPresent()) {
                segment.setStableOffset(check.lastStableOffset());
                segment.indexes().setVerified().ifPresent(checksum -> saveChecksum(segment, checksum));
            }
            return found;
        } catch (FileGoneException replaced) {
            return Optional.empty();
        } finally {
            segment.release();
        }
    }
}
