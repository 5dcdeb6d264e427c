package io.raftlog.log;

import io.raftlog.log.disk.Disk;
import io.raftlog.record.EmptyBatch;
import io.raftlog.record.RecordBatch;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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
    public record Part(String name, int sizeBytes, long lastModifiedMs) {}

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
    static @Nullable PinnedLog of(Disk disk, LogView view, long endOffset) throws IOException {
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
                parts.add(new Part(
                        String.valueOf(segment.path().getFileName()),
                        sizeBelow(view, segment, endOffset),
                        disk.lastModifiedMs(segment.path())));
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
     * which must then be neither used nor closed.
     *
     * @param offset from the start offset to the pinned end, both inclusive
     * @return empty if the offset lies inside a batch with records, or its segment is damaged
     */
    public Optional<PinnedLog> tailFrom(long offset) throws IOException {
        int first = partOf(offset);
        int size = parts.get(first).sizeBytes();
        if (!segments.get(first).condition().isIntact()) {
            return Optional.empty();
        }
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
        tail.set(
                0,
                new Part(
                        new SegmentFiles(Path.of(""), offset).log().toString(),
                        size - position,
                        parts.get(first).lastModifiedMs()));
        release(segments.subList(0, first));
        return Optional.of(
                new PinnedLog(segments.subList(first, segments.size()), List.copyOf(tail), position, shortened));
    }

    /** The segments in offset order. The last may be empty. */
    public List<Part> parts() {
        return parts;
    }

    /**
     * Fills {@code target} from one segment file. {@code part} is the file's index in {@link #parts}. The bytes are not checked, and
     * bad sectors read as garbage, so the reader finds the same damage as this log has.
     */
    public void read(int part, ByteBuffer target, long position) throws IOException {
        Segment segment = segments.get(part);
        if (position + target.remaining() > parts.get(part).sizeBytes()) {
            throw new IllegalArgumentException("bytes " + position + " to " + (position + target.remaining())
                    + " are not all below the end of " + segment.path());
        }
        int start = target.position();
        int replaced = part == 0 ? (int) Math.min(firstBytes.remaining() - position, target.remaining()) : 0;
        new SalvagingReader(segment.file()).read(target, part == 0 ? skippedBytes + position : position);
        if (replaced > 0) {
            target.put(start, firstBytes, (int) position, replaced);
        }
    }

    /** The index of the segment with an offset; -1 if the log begins after it. */
    private int partOf(long offset) {
        return (int) segments.stream()
                        .filter(segment -> segment.baseOffset() <= offset)
                        .count()
                - 1;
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
