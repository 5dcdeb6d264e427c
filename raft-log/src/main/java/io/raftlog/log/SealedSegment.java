package io.raftlog.log;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Compaction's handle on a sealed segment, which is a segment that receives no more appends.
 *
 * <p>Immutable.
 *
 * @param nextOffset offset after its last batch
 */
public record SealedSegment(Segment segment, long nextOffset) {
    /** An operation that runs while the segment's file is kept open. */
    public interface Work<T> {
        T on(Segment segment) throws IOException;
    }

    /** The sealed segments that end at or below an offset, in order. */
    public static List<SealedSegment> upTo(long endOffset, LogView view) {
        List<SealedSegment> sealed = new ArrayList<>();
        for (int i = 0; i + 1 < view.segments().size() && view.nextOffsetOf(i) <= endOffset; i++) {
            sealed.add(new SealedSegment(view.segments().get(i), view.nextOffsetOf(i)));
        }
        return sealed;
    }

    /** Partitions the segments into groups of adjacent segments, each of which fits into a single segment. */
    public static List<List<SealedSegment>> groups(List<SealedSegment> segments, int maxBytes) {
        List<List<SealedSegment>> groups = new ArrayList<>();
        List<SealedSegment> group = new ArrayList<>();
        long bytes = 0;
        for (SealedSegment next : segments) {
            if (!group.isEmpty()
                    && (bytes + next.sizeBytes() > maxBytes
                            // Index entries store offsets relative to the base offset in 32 bits, which limits the
                            // offset range of a merged segment.
                            || next.nextOffset() - group.get(0).baseOffset() > Integer.MAX_VALUE)) {
                groups.add(group);
                group = new ArrayList<>();
                bytes = 0;
            }
            group.add(next);
            bytes += next.sizeBytes();
        }
        if (!group.isEmpty()) {
            groups.add(group);
        }
        return groups;
    }

    public long baseOffset() {
        return segment.baseOffset();
    }

    public int sizeBytes() {
        return segment.sizeBytes();
    }

    /** Runs {@code work} while the file is kept open. */
    public <T> T open(Work<T> work) throws IOException {
        if (!segment.retain()) {
            throw new CleaningStoppedException(segment.path() + " was deleted while it was cleaned");
        }
        try {
            return work.on(segment);
        } finally {
            segment.release();
        }
    }
}
