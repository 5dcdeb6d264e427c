package io.raftlog.log.remote;

import com.google.common.collect.Maps;
import io.raftlog.partition.v1.RemoteChange;
import io.raftlog.partition.v1.StoredRemoteSegments;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What a partition has in the bucket. This is replicated state, so its methods are pure.
 *
 * <p>Immutable.
 *
 * @param segments in offset order, without gaps. The first one contains the log start offset
 * @param ownedEnds by generation, the highest offset that this history has uploaded. An object that reaches further belongs to records that
 *     a recovery or a rollback has given up. It may be their last copy, so it is not deleted
 * @param startLost whether the log begins at its first local segment only because the checkpoint was lost. The bucket may have older records
 * @param endsEarly whether the last segment is the beginning of an upload that was {@linkplain #withEarly listed early}. Never below level 3
 */
public record RemoteSegments(
        List<RemoteSegment> segments, Map<Integer, Long> ownedEnds, boolean startLost, boolean endsEarly) {
    public static final RemoteSegments NONE = new RemoteSegments(List.of(), Map.of(), false);
    public static final RemoteSegments LOST = new RemoteSegments(List.of(), Map.of(), true);

    /** With this many segments, a change still fits into a command. */
    private static final int MAX_RESTORED_SEGMENTS = 1_000;

    public RemoteSegments {
        segments = List.copyOf(segments);
        ownedEnds = Map.copyOf(ownedEnds);
        endsEarly = endsEarly && !segments.isEmpty();
        for (int i = 1; i < segments.size(); i++) {
            if (segments.get(i).baseOffset() != segments.get(i - 1).endOffset()) {
                throw new IllegalArgumentException(segments.get(i) + " does not continue " + segments.get(i - 1));
            }
        }
    }

    public RemoteSegments(List<RemoteSegment> segments, Map<Integer, Long> ownedEnds, boolean startLost) {
        this(segments, ownedEnds, startLost, false);
    }

    public static RemoteSegments of(StoredRemoteSegments stored) {
        Map<Integer, Long> owned = new HashMap<>();
        stored.getOwnedEndsList().forEach(end -> owned.put(end.getGeneration(), end.getOffset()));
        return new RemoteSegments(
                stored.getSegmentsList().stream().map(RemoteSegment::of).toList(),
                owned,
                stored.getStartLost(),
                stored.getEndsEarly());
    }

    public StoredRemoteSegments toProto() {
        var stored = StoredRemoteSegments.newBuilder().setStartLost(startLost).setEndsEarly(endsEarly);
        segments.forEach(segment -> stored.addSegments(segment.toProto()));
        new TreeMap<>(ownedEnds)
                .forEach((generation, offset) ->
                        stored.addOwnedEndsBuilder().setGeneration(generation).setOffset(offset));
        return stored.build();
    }

    /** Whether the partition has ever uploaded a segment. */
    public boolean hasUploaded() {
        return !ownedEnds.isEmpty();
    }

    /** The offset after the last segment; 0 if there is none. */
    public long endOffset() {
        return segments.isEmpty() ? 0 : segments.getLast().endOffset();
    }

    public long sizeBytes() {
        return segments.stream().mapToLong(RemoteSegment::sizeBytes).sum();
    }

    /** The segments with offsets from {@code from}, inclusive, to {@code to}, exclusive. */
    public List<RemoteSegment> within(long from, long to) {
        return from >= to
                ? List.of()
                : segments.subList(
                        count(segment -> segment.endOffset() <= from), count(segment -> segment.baseOffset() < to));
    }

    public Optional<RemoteSegment> segmentOf(long offset) {
        return within(offset, offset + 1).stream().findFirst();
    }

    /** Whether the list has a segment's objects, perhaps cut at another offset. */
    boolean contains(RemoteSegment segment) {
        return segmentOf(segment.baseOffset())
                .filter(listed -> listed.name().equals(segment.name()))
                .isPresent();
    }

    /** Whether the list has a segment's objects, and has had all of its records. A cut may have removed some since. */
    boolean hasListed(RemoteSegment segment) {
        return segment.endOffset() <= ownedEnds.getOrDefault(segment.generation(), 0L) && contains(segment);
    }

    /** The number of segments that match a test, which must hold for a prefix of them. */
    private int count(Predicate<RemoteSegment> test) {
        int low = 0;
        for (int high = segments.size(); low < high; ) {
            int middle = (low + high) >>> 1;
            if (test.test(segments.get(middle))) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /**
     * Appends an upload if it continues the list. Retention or a trim may have overtaken it. An upload that has all of the first segment from
     * the log start offset on replaces that segment. One whose beginning was {@linkplain #withEarly listed early} completes that.
     */
    public RemoteSegments plus(RemoteSegment added, long logStartOffset) {
        if (endsEarly && isCompletedBy(added)) {
            List<RemoteSegment> all = new ArrayList<>(segments);
            all.add(all.removeLast().whole());
            return new RemoteSegments(all, owning(added, all.getLast()), startLost);
        }
        boolean replacesFirst = !segments.isEmpty()
                && added.baseOffset() > segments.get(0).baseOffset()
                && added.baseOffset() <= logStartOffset
                && added.endOffset() == segments.get(0).endOffset();
        boolean continues =
                segments.isEmpty() ? added.baseOffset() <= logStartOffset : added.baseOffset() == endOffset();
        if (!replacesFirst && !continues) {
            return this;
        }
        List<RemoteSegment> all = new ArrayList<>(segments);
        if (replacesFirst) {
            all.set(0, added);
        } else if (added.endOffset() > logStartOffset) {
            all.add(added);
        }
        return new RemoteSegments(
                all, owning(added), startLost, endsEarly && all.getLast().equals(segments.getLast()));
    }

    private Map<Integer, Long> owning(RemoteSegment... uploads) {
        Map<Integer, Long> owned = new HashMap<>(ownedEnds);
        for (RemoteSegment upload : uploads) {
            owned.merge(upload.generation(), upload.objectEndOffset(), Math::max);
        }
        return owned;
    }

    private Map<Integer, Long> ownedWith(RemoteSegments other) {
        Map<Integer, Long> owned = new HashMap<>(ownedEnds);
        other.ownedEnds.forEach((generation, offset) -> owned.merge(generation, offset, Math::max));
        return owned;
    }

    /** Whether an upload is the whole of the last segment, or the one that this has replaced on the leader. */
    private boolean isCompletedBy(RemoteSegment added) {
        return added.baseOffset() <= segments.getLast().baseOffset()
                && added.endOffset() == segments.getLast().objectEndOffset();
    }

    /**
     * The next segments that a follower lacks, for {@link #withEarly}. They and the owned ends are cut at the end of its records, because a
     * recovery may continue with that follower, and give up the later ones.
     */
    public RemoteSegments uploadsFor(long remoteEndOffset, long nextOffset) {
        List<RemoteSegment> next = within(remoteEndOffset, nextOffset).stream()
                .limit(MAX_RESTORED_SEGMENTS)
                .toList();
        return new RemoteSegments(
                next.stream().map(segment -> segment.below(nextOffset)).toList(),
                Maps.transformValues(ownedEnds, end -> Math.min(end, nextOffset)),
                false,
                next.stream().anyMatch(segment -> segment.endOffset() > nextOffset));
    }

    /**
     * Lists committed uploads ahead of their Raft entries. Once those are applied too, the list is the same as on all other replicas.
     *
     * @param uploads the leader's {@link #uploadsFor} this list; not empty. A gap before them is below the leader's log start offset
     */
    public RemoteSegments withEarly(RemoteSegments uploads) {
        long from = uploads.segments.getFirst().baseOffset();
        List<RemoteSegment> all = new ArrayList<>(segments.subList(0, count(segment -> segment.endOffset() <= from)));
        if (!all.isEmpty() && all.getLast().endOffset() != from) {
            all.clear();
        }
        all.addAll(uploads.segments);
        return new RemoteSegments(all, ownedWith(uploads), false, uploads.endsEarly);
    }

    /** The list after the log start has advanced. That deletes any older records too, so the start is no longer lost. */
    public RemoteSegments from(long logStartOffset) {
        return new RemoteSegments(within(logStartOffset, Long.MAX_VALUE), ownedEnds, false, endsEarly);
    }

    /** The list of a log that is cut to these offsets. */
    public RemoteSegments cutTo(long logStartOffset, long endOffset) {
        return new RemoteSegments(
                within(logStartOffset, endOffset).stream()
                        .map(segment -> segment.below(endOffset))
                        .toList(),
                ownedEnds,
                false);
    }

    /**
     * Returns the next change for a partition that has lost its start, if this is the list that it had.
     *
     * @param listedStart the log start offset that belongs to this list
     * @param lostStart the partition's log start offset now
     */
    public RemoteChange.Restored toRestore(long listedStart, long lostStart) {
        List<RemoteSegment> older = endOffset() < lostStart
                ? List.of()
                : cutTo(listedStart, lostStart).segments();
        List<RemoteSegment> last = older.subList(Math.max(0, older.size() - MAX_RESTORED_SEGMENTS), older.size());
        Map<Integer, Long> owned = new HashMap<>();
        last.forEach(segment -> owned.merge(segment.generation(), segment.objectEndOffset(), Math::max));
        return RemoteChange.Restored.newBuilder()
                .setOlder(new RemoteSegments(last, owned, last.size() < older.size()).toProto())
                .setLogStartOffset(
                        last.isEmpty()
                                ? lostStart
                                : Math.max(listedStart, last.get(0).baseOffset()))
                .build();
    }

    /** Prepends the segments of a {@link #toRestore} change. Empty if it no longer fits. */
    public Optional<RemoteSegments> after(RemoteSegments older, long logStartOffset) {
        if (!startLost || (!older.segments.isEmpty() && older.endOffset() != logStartOffset)) {
            return Optional.empty();
        }
        return Optional.of(new RemoteSegments(
                Stream.concat(older.segments.stream(), segments.stream()).toList(), ownedWith(older), older.startLost));
    }
}
