package io.raftlog.log;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.ReadableFile;
import io.raftlog.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.function.LongToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Checks the batches of a segment file one by one, and continues after damage. Each step is an intact batch or a {@link Damage}, and
 * the steps cover all bytes and offsets.
 *
 * <p>The hard part is to find the first batch after damage, because a CRC covers neither a batch's length nor its base offset, and a
 * record's value may look like a batch. So a position counts only if something confirms it; see {@link #isNextBatch}.
 *
 * <p>Confined to one thread.
 */
final class SegmentScan {

    /** The end offset of a segment that has no successor and is not open. */
    static final long UNKNOWN_END = Long.MAX_VALUE;

    static final LongToIntFunction ANY_EPOCH = offset -> RecordBatch.NO_LEADER_EPOCH;

    private static final int LENGTH_POSITION = 8;
    private static final int MAGIC_POSITION = 16;
    private static final int LAST_OFFSET_DELTA_POSITION = 23;
    private static final byte MAGIC = 2;

    /** A place between two batches. */
    record Boundary(int position, long offset) {}

    /** The entries of a segment's offset index. */
    @FunctionalInterface
    interface Indexed {
        Indexed NONE = (lastOffset, position) -> false;

        boolean contains(long lastOffset, int position);
    }

    private static final int SEARCH_WINDOW_BYTES = 64 << 10;

    private final SalvagingReader file;
    private final Path path;
    private final Boundary end;
    private final LongToIntFunction epochAt;

    private Indexed indexed = Indexed.NONE;

    /** Where the last chain of batches broke that nothing has confirmed. Its later batches would break there too. */
    private int brokenAt;

    private Boundary next;
    private BatchCursor cursor;
    private @Nullable Damage damage;

    /**
     * @param start where the first batch begins
     * @param end where the last batch ends; its offset may be {@link #UNKNOWN_END}
     * @param epochAt the leader epoch of the record at an offset; {@link RecordBatch#NO_LEADER_EPOCH} if unknown
     */
    SegmentScan(ReadableFile file, Path path, Boundary start, Boundary end, LongToIntFunction epochAt) {
        this.file = new SalvagingReader(file);
        this.path = path;
        this.end = end;
        this.epochAt = epochAt;
        this.next = start;
        this.cursor = cursorAt(start, BatchCursor.SCAN_WINDOW_BYTES);
    }

    /** Lets the offset index confirm the batches between two damaged ranges. Returns this scan. */
    SegmentScan confirmedBy(Indexed index) {
        indexed = index;
        return this;
    }

    /** Advances to the next batch or damage. Returns false at the end. */
    boolean next() throws IOException {
        if (next.position() == end.position() && (next.offset() == end.offset() || end.offset() == UNKNOWN_END)) {
            return false;
        }
        try {
            if (!cursor.next()) {
                throw new CorruptLogException(
                        path,
                        next.position(),
                        "ends before offset " + next.offset() + ", but the next segment begins at " + end.offset());
            }
            cursor.requireIntact(epochAt);
            if (cursor.nextOffset() > end.offset()) {
                throw new CorruptLogException(path, next.position(), "reaches beyond offset " + end.offset());
            }
            damage = null;
            next = new Boundary(cursor.endPosition(), cursor.nextOffset());
        } catch (CorruptLogException e) {
            damage = measure(next, file.hasFilled() ? e.reason() + "; parts of the file cannot be read" : e.reason());
            next = new Boundary(damage.endPosition(), damage.nextOffset());
            cursor = cursorAt(next, BatchCursor.SCAN_WINDOW_BYTES);
        }
        return true;
    }

    /** The current step if it is damage; null if it is an intact {@link #batch}. */
    @Nullable
    Damage damage() {
        return damage;
    }

    /** The cursor on the current batch, which the caller must not advance. */
    BatchCursor batch() {
        return cursor;
    }

    /** Where the current step ends. */
    Boundary reached() {
        return next;
    }

    /** Whether the device has failed a read, or the file is shorter than it was. */
    boolean wasUnreadable() {
        return file.hasFilled();
    }

    /** Finds the extent of the damage that begins at a boundary. */
    private Damage measure(Boundary start, String reason) throws IOException {
        Boundary claimed = claimedEnd(start);
        Boundary framed = claimed;
        ByteBuffer window = ByteBuffer.allocate(SEARCH_WINDOW_BYTES).limit(0);
        int windowPosition = 0;
        // No batch is shorter than its header.
        for (int at = start.position() + RecordBatch.HEADER_BYTES;
                at <= end.position() - RecordBatch.HEADER_BYTES;
                at++) {
            if (at - windowPosition + RecordBatch.HEADER_BYTES > window.limit()) {
                file.read(window.clear().limit(Math.min(window.capacity(), end.position() - at)), at);
                windowPosition = at;
            }
            if (framed.position() < at) {
                framed = claimedEnd(framed);
            }
            if (window.get(at - windowPosition + MAGIC_POSITION) == MAGIC) {
                var candidate = new Boundary(at, window.getLong(at - windowPosition));
                if (candidate.offset() > start.offset()
                        && candidate.offset() < end.offset()
                        && isNextBatch(candidate, start, claimed, framed)) {
                    boolean single = at == claimed.position() || hasWrongLengthOnly(start, claimed, candidate);
                    return between(start, candidate, single, reason);
                }
            }
        }
        // The offsets must agree too, because later segments may be missing.
        return between(start, end, claimed.equals(end), reason);
    }

    private static Damage between(Boundary start, Boundary end, boolean singleBatch, String reason) {
        return new Damage(start.position(), end.position(), start.offset(), end.offset(), singleBatch, reason);
    }

    /** Where the batch at a boundary ends according to its header, which may be garbage. The maximum if that is impossible. */
    private Boundary claimedEnd(Boundary start) throws IOException {
        if (end.position() - start.position() < RecordBatch.HEADER_BYTES) {
            return new Boundary(Integer.MAX_VALUE, UNKNOWN_END);
        }
        ByteBuffer header = ByteBuffer.allocate(RecordBatch.HEADER_BYTES);
        file.read(header, start.position());
        long size = LENGTH_POSITION + Integer.BYTES + (long) header.getInt(LENGTH_POSITION);
        boolean fits = size >= RecordBatch.HEADER_BYTES && size <= end.position() - start.position();
        return new Boundary(
                fits ? start.position() + (int) size : Integer.MAX_VALUE,
                start.offset() + header.getInt(LAST_OFFSET_DELTA_POSITION) + 1);
    }

    /**
     * Whether a batch of the log begins at a place that looks like a header. One of these must confirm it:
     *
     * <ul>
     *   <li>The lengths and offset counts of the damaged batches lead to it.
     *   <li>The first damaged batch matches its CRC if it ends there.
     *   <li>It is intact, and the length of the first damaged batch leads to it.
     *   <li>It is intact, and its successors continue to an indexed batch, to the end of the file, or for longer than any record could.
     * </ul>
     *
     * @param claimed the end of the first damaged batch according to its header
     * @param framed the first boundary at or after the candidate according to all headers since the damage began
     */
    private boolean isNextBatch(Boundary candidate, Boundary start, Boundary claimed, Boundary framed)
            throws IOException {
        if (candidate.equals(framed) || hasWrongLengthOnly(start, claimed, candidate)) {
            return true;
        }
        if (candidate.position() < brokenAt && candidate.position() != claimed.position()) {
            return false;
        }
        BatchCursor chain = cursorAt(candidate, BatchCursor.STEP_WINDOW_BYTES);
        boolean isIntact = false;
        try {
            chain.next();
            chain.requireIntact(epochAt);
            isIntact = true;
            // One successor shows that the base offset is right.
            long needed = candidate.position() == claimed.position()
                    ? chain.endPosition()
                    : (long) candidate.position() + RecordBatch.MAX_BYTES;
            int first = chain.position();
            do {
                if (indexed.contains(chain.nextOffset() - 1, chain.position())
                        || (chain.position() > first && chain.endPosition() > needed)) {
                    return true;
                }
            } while (chain.next());
            return chain.position() > first || chain.nextOffset() == end.offset() || end.offset() == UNKNOWN_END;
        } catch (CorruptLogException notConfirmed) {
            // The last header of the chain may be the damaged one.
            brokenAt = isIntact ? chain.position() : brokenAt;
            return false;
        }
    }

    private boolean hasWrongLengthOnly(Boundary start, Boundary claimed, Boundary candidate) throws IOException {
        return candidate.offset() == claimed.offset()
                && cursorAt(start, BatchCursor.STEP_WINDOW_BYTES).crcMatchesUpTo(candidate.position());
    }

    private BatchCursor cursorAt(Boundary start, int windowBytes) {
        return new BatchCursor(file, path, start.position(), end.position(), windowBytes).expecting(start.offset());
    }
}
