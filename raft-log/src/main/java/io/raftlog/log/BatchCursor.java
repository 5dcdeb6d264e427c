package io.raftlog.log;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.ReadableFile;
import io.raftlog.record.BatchHeader;
import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.LongToIntFunction;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the batches of a segment file. It reads only headers, through a small read buffer (the window), unless
 * {@link #batch} is called.
 *
 * <p>Used by one thread at a time.
 */
public final class BatchCursor {
    /** The size of the read buffer when only a few batch headers are read. */
    static final int STEP_WINDOW_BYTES = 4 * 1024;

    /** The size of the read buffer when whole batches are read. */
    static final int SCAN_WINDOW_BYTES = 512 * 1024;

    private static final int EPOCH_POSITION = 12;

    /** The position of the CRC in a batch. The CRC covers the rest of the batch. */
    private static final int CRC_POSITION = 17;

    private final ReadableFile file;
    private final Path path;
    private final int limit;
    private ByteBuffer window;
    private int windowPosition;

    private int position;
    private int nextPosition;
    private long nextOffset;
    private @Nullable BatchHeader header;

    /**
     * A cursor before the batch that begins at {@code from}. Only the first {@code limit} bytes of the file are read.
     */
    BatchCursor(ReadableFile file, Path path, int from, int limit, int windowBytes) {
        this(
                file,
                path,
                from,
                limit,
                ByteBuffer.allocate(Math.min(windowBytes, Math.max(RecordBatch.HEADER_BYTES, limit - from)))
                        .limit(0));
    }

    /** @param window the read buffer. Up to its limit it must have the file's bytes from {@code from} on */
    BatchCursor(ReadableFile file, Path path, int from, int limit, ByteBuffer window) {
        this.file = file;
        this.path = path;
        this.limit = limit;
        this.window = window;
        this.windowPosition = from;
        this.position = from;
        this.nextPosition = from;
        this.nextOffset = -1;
    }

    /** Makes {@link #next} check the base offset of the first batch too. Returns this cursor. */
    BatchCursor expecting(long baseOffset) {
        nextOffset = baseOffset;
        return this;
    }

    /**
     * Advances to the next batch, and returns false if the limit is reached.
     *
     * @throws CorruptLogException if the next batch has an invalid header, crosses the limit, or does not follow the
     *     previous batch. The cursor then stays where it is
     */
    public boolean next() throws IOException {
        if (nextPosition == limit) {
            return false;
        }
        BatchHeader found = peek();
        if (found.sizeInBytes() > limit - nextPosition) {
            throw corrupt("a batch of " + found.sizeInBytes() + " bytes reaches beyond the end at byte " + limit);
        }
        if (nextOffset >= 0 && found.baseOffset() != nextOffset) {
            throw corrupt("a batch with base offset " + found.baseOffset() + " was found where offset " + nextOffset
                    + " is expected");
        }
        position = nextPosition;
        nextPosition += found.sizeInBytes();
        nextOffset = found.nextOffset();
        header = found;
        return true;
    }

    private BatchHeader headerAt(int from) throws IOException {
        int at = inWindow(from, RecordBatch.HEADER_BYTES);
        try {
            return BatchHeader.at(window, at);
        } catch (CorruptBatchException e) {
            throw new CorruptLogException(path, from, e);
        }
    }

    /** The header of the next batch, without advancing the cursor. */
    BatchHeader peek() throws IOException {
        if (limit - nextPosition < RecordBatch.HEADER_BYTES) {
            throw corrupt("only " + (limit - nextPosition) + " bytes are left, less than a batch header");
        }
        return headerAt(nextPosition);
    }

    /** Advances to the first batch that contains {@code offset} or lies after it. Returns false if there is none. */
    public boolean nextTo(long offset) throws IOException {
        while (next()) {
            if (nextOffset > offset) {
                return true;
            }
        }
        return false;
    }

    int position() {
        return position;
    }

    /** The file position after the current batch. */
    int endPosition() {
        return nextPosition;
    }

    /** Offset after the current batch. Before the first it is the expected offset, or -1. */
    long nextOffset() {
        return nextOffset;
    }

    /** Header of the current batch. Call {@link #next} first. */
    public BatchHeader header() {
        return Objects.requireNonNull(header);
    }

    BatchSpan span() throws IOException {
        BatchHeader current = header();
        return new BatchSpan(
                current.baseOffset(),
                current.nextOffset(),
                current.sizeInBytes(),
                current.maxTimestamp(),
                current.control() ? aborted() : null);
    }

    private @Nullable AbortedTransaction aborted() throws IOException {
        try {
            return AbortedTransaction.by(batch()).orElse(null);
        } catch (CorruptBatchException e) {
            throw new CorruptLogException(path, position, e);
        }
    }

    /** Returns the whole current batch. Its bytes are valid only until the cursor advances. */
    public RecordBatch batch() throws IOException {
        int size = header().sizeInBytes();
        int at = inWindow(position, size);
        try {
            return RecordBatch.of(window.slice(at, size));
        } catch (CorruptBatchException e) {
            throw new CorruptLogException(path, position, e);
        }
    }

    /**
     * Throws if the current batch does not match its CRC. A large batch is checked in chunks, unless it is already in
     * memory.
     */
    public void requireCrc() throws IOException {
        if (!crcMatches(position, nextPosition)) {
            throw new CorruptLogException(
                    path, position, "the batch at offset " + header().baseOffset() + " has a wrong CRC");
        }
    }

    /**
     * Throws if the current batch does not match its CRC, or has records and a wrong leader epoch, which the CRC does not cover.
     *
     * @param epochAt the leader epoch of the record at an offset; {@link RecordBatch#NO_LEADER_EPOCH} if unknown
     */
    void requireIntact(LongToIntFunction epochAt) throws IOException {
        requireEpoch(epochAt);
        requireCrc();
    }

    private void requireEpoch(LongToIntFunction epochAt) throws IOException {
        int expected = epochAt.applyAsInt(header().baseOffset());
        int found = window.getInt(inWindow(position + EPOCH_POSITION, Integer.BYTES));
        // An empty batch may span several epochs.
        if (found != expected
                && expected != RecordBatch.NO_LEADER_EPOCH
                && header().sizeInBytes() > RecordBatch.HEADER_BYTES) {
            throw new CorruptLogException(
                    path,
                    position,
                    "the batch at offset " + header().baseOffset() + " has leader epoch " + found + " instead of "
                            + expected);
        }
    }

    /** Whether the next batch would match its CRC if it ended at a position, whatever its header says. */
    boolean crcMatchesUpTo(int end) throws IOException {
        return crcMatches(nextPosition, end);
    }

    private boolean crcMatches(int start, int end) throws IOException {
        int expected = window.getInt(inWindow(start + CRC_POSITION, Integer.BYTES));
        var crc = new CRC32C();
        for (int from = start + CRC_POSITION + Integer.BYTES; from < end; ) {
            int buffered = windowPosition + window.limit() - from;
            int length = Math.min(buffered > 0 ? buffered : window.capacity(), end - from);
            crc.update(window.slice(inWindow(from, length), length));
            from += length;
        }
        return (int) crc.getValue() == expected;
    }

    /** Frees the read buffer if it has grown beyond the size of an ordinary batch. */
    public void releaseLargeBatch() {
        if (window.capacity() > RecordBatch.DEFAULT_MAX_BYTES) {
            window = ByteBuffer.allocate(SCAN_WINDOW_BYTES).limit(0);
        }
    }

    /**
     * Loads a byte range of the file into the read buffer if necessary, and returns the range's position in that
     * buffer.
     */
    private int inWindow(int from, int length) throws IOException {
        if (from < windowPosition || from + length > windowPosition + window.limit()) {
            if (length > window.capacity()) {
                window = ByteBuffer.allocate(length);
            }
            window.clear().limit(Math.min(window.capacity(), limit - from));
            window.limit(file.read(window, from));
            windowPosition = from;
            if (window.limit() < length) {
                throw corrupt("the file ends at byte " + (from + window.limit()) + ", before byte " + limit);
            }
        }
        return from - windowPosition;
    }

    /** Creates a {@link CorruptLogException} that points to the end of the last valid batch. */
    private CorruptLogException corrupt(String reason) {
        return new CorruptLogException(path, nextPosition, reason);
    }
}
