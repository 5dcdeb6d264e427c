package io.raftlog.log;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.IoThrottle;
import io.raftlog.record.EmptyBatch;
import io.raftlog.record.RecordBatch;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A prefix of a log that stays readable until it is closed, even if its segments are deleted or replaced. Its bytes
 * never change, so reading needs no lock. However, reading a deleted segment fails once the
 * {@link io.raftlog.log.disk.FileCache} has evicted its file.
 *
 * <p>Thread-safe.
 */
public final class PinnedLog implements Closeable {
    /**
     * One segment file.
     *
     * @param sizeBytes how many of the file's bytes belong to the pinned part of the log
     */
    public record Part(String name, int sizeBytes) {}

    private final List<Segment> segments;
    private final List<Part> parts;

    /** The position in its segment at which the first part begins. */
    private final int skippedBytes;

    /** The bytes that replace the beginning of the first part; usually none. */
    private final ByteBuffer firstBytes;

    private PinnedLog(List<Segment> segments, List<Part> parts, int skippedBytes, ByteBuffer firstBytes) {
        this.skippedBytes = skippedBytes;
        this.firstBytes = firstBytes;
        this.segments = segments;
        this.parts = parts;
    }

    /** Returns null if a segment was deleted or replaced concurrently. The caller then retries with a new view. */
    static @Nullable PinnedLog of(LogView view, long endOffset) throws IOException {
        List<Segment> retained = new ArrayList<>();
        List<Part> parts = new ArrayList<>();
        boolean complete = false;
        try {
            for (Segment segment : view.segments()) {
                if (segment.baseOffset() > endOffset) {
                    break;
                }
                if (!segment.retain()) {
                    return null;
                }
                retained.add(segment);
                parts.add(new Part(String.valueOf(segment.path().getFileName()), sizeBelow(view, segment, endOffset)));
            }
            complete = true;
            return new PinnedLog(List.copyOf(retained), List.copyOf(parts), 0, ByteBuffer.allocate(0));
        } finally {
            if (!complete) {
                release(retained);
            }
        }
    }

    private static int sizeBelow(LogView view, Segment segment, long endOffset) throws IOException {
        int limit = view.limitOf(segment);
        if (view.segmentOf(endOffset) != segment) {
            return limit;
        }
        int size = segment.boundary(endOffset, limit);
        if (size < 0) {
            throw new IllegalArgumentException("offset " + endOffset + " lies inside a batch of " + segment.path());
        }
        return size;
    }

    /**
     * Returns the batches from an offset on, as the files of a log that begins there. The result takes the place of this object,
     * which must then be neither used nor closed. It cannot be {@linkplain #verify verified}.
     *
     * @param offset from the start offset to the pinned end, both inclusive
     * @return empty if the offset lies inside a batch with records
     */
    public Optional<PinnedLog> tailFrom(long offset) throws IOException {
        int first = partOf(offset);
        int size = parts.get(first).sizeBytes();
        BatchCursor cursor = segments.get(first).scanFrom(offset, size);
        int position = cursor.nextTo(offset) ? cursor.position() : size;
        ByteBuffer shortened = ByteBuffer.allocate(0);
        if (position < size && cursor.header().baseOffset() < offset) {
            if (cursor.header().sizeInBytes() > RecordBatch.HEADER_BYTES) {
                return Optional.empty();
            }
            shortened = EmptyBatch.spanning(
                    offset, cursor.nextOffset(), cursor.batch().leaderEpoch());
        }
        List<Part> tail = new ArrayList<>(parts.subList(first, parts.size()));
        tail.set(0, new Part(new SegmentFiles(Path.of(""), offset).log().toString(), size - position));
        release(segments.subList(0, first));
        return Optional.of(
                new PinnedLog(segments.subList(first, segments.size()), List.copyOf(tail), position, shortened));
    }

    /** The segments in offset order. The last may be empty. */
    public List<Part> parts() {
        return parts;
    }

    /** Fills {@code target} from one segment file. {@code part} is the file's index in {@link #parts}. */
    public void read(int part, ByteBuffer target, long position) throws IOException {
        Segment segment = segments.get(part);
        if (position + target.remaining() > parts.get(part).sizeBytes()) {
            throw new IllegalArgumentException("bytes " + position + " to " + (position + target.remaining())
                    + " are not all below the end of " + segment.path());
        }
        int start = target.position();
        int replaced = part == 0 ? (int) Math.min(firstBytes.remaining() - position, target.remaining()) : 0;
        segment.readBytes(target, part == 0 ? skippedBytes + position : position);
        if (replaced > 0) {
            target.put(start, firstBytes, (int) position, replaced);
        }
    }

    /**
     * Scans the pinned log. Checks each batch against its CRC, and the indexes of times and aborted transactions
     * against the batches.
     *
     * @param epochAt the leader epoch of the record at an offset, which the CRC does not cover; {@link
     *     RecordBatch#NO_LEADER_EPOCH} if unknown
     * @param throttle called before each batch is read; the scan ends once it returns false
     * @return whether the scan completed
     * @throws CorruptLogException if a batch or an index is damaged
     */
    public boolean verify(LongToIntFunction epochAt, IoThrottle throttle) throws IOException {
        return verifyFrom(0, epochAt, throttle);
    }

    /** Like {@link #verify}, for only the last segment with batches. */
    public boolean verifyLastSegment(LongToIntFunction epochAt, IoThrottle throttle) throws IOException {
        int last = parts.size() - 1;
        return verifyFrom(last > 0 && parts.get(last).sizeBytes() == 0 ? last - 1 : last, epochAt, throttle);
    }

    /** Like {@link #verify}, for only the leader epoch of one record. Does nothing if the log begins after it. */
    public void verifyEpochAt(long offset, LongToIntFunction epochAt) throws IOException {
        int part = partOf(offset);
        if (part >= 0) {
            segments.get(part).walk(offset, parts.get(part).sizeBytes(), cursor -> {
                if (cursor.nextTo(offset)) {
                    cursor.requireEpoch(epochAt);
                }
                return cursor;
            });
        }
    }

    /** The index of the segment with an offset; -1 if the log begins after it. */
    private int partOf(long offset) {
        return (int) segments.stream()
                        .filter(segment -> segment.baseOffset() <= offset)
                        .count()
                - 1;
    }

    private boolean verifyFrom(int first, LongToIntFunction epochAt, IoThrottle throttle) throws IOException {
        for (int i = first; i < segments.size(); i++) {
            if (parts.get(i).sizeBytes() > 0
                    && !segments.get(i).verify(parts.get(i).sizeBytes(), epochAt, throttle)) {
                return false;
            }
        }
        return true;
    }

    @Override
    public void close() throws IOException {
        release(segments);
    }

    private static void release(List<Segment> segments) throws IOException {
        for (Segment segment : segments) {
            segment.release();
        }
    }
}
