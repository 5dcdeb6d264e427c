package io.raftlog.record;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records of a batch once, and holds only one decompressed block in memory, however large the records are.
 * Use {@link RecordCursor} instead if keys and values are needed. Invalid bytes throw {@link CorruptBatchException}.
 *
 * <p>Call {@link #begin} for each record, then {@link #skipRest} or {@link #copyRest}. Confined to one thread.
 */
final class RecordStream implements AutoCloseable {
    private static final int WINDOW_BYTES = 32 << 10;
    private static final int MAX_VARINT_BYTES = 10;

    private final Compression.@Nullable Decoder decoder;
    private final BoundedOutput window;
    private ByteBuffer bytes;
    private FieldReader reader;
    private boolean more;
    /** The number of bytes that were already read and discarded from the buffer of decompressed data. */
    private int discarded;

    private int recordBytes;
    private long recordEnd;
    private byte attributes;
    private long timestampDelta;
    private int offsetDelta;

    /**
     * @param maxBytes the limit on the decompressed size, inclusive
     * @throws CodecUnavailableException if the codec's native library cannot be loaded
     */
    RecordStream(RecordBatch batch, int maxBytes) {
        ByteBuffer stored = batch.storedRecords();
        more = batch.compression() != CompressionCodec.NONE && stored.hasRemaining();
        decoder = more ? Compression.of(batch.compression()).decoder(stored) : null;
        window = more
                ? new BoundedOutput(Math.min(WINDOW_BYTES, 8 * stored.limit()), maxBytes)
                : new BoundedOutput(0, 0);
        bytes = more ? window.toBuffer() : stored;
        reader = new FieldReader(bytes, 0, bytes.limit());
    }

    /** Reads the leading fields of the next record, up to and including its offset delta. */
    void begin() {
        recordBytes = varint();
        if (recordBytes < 0) {
            throw new CorruptBatchException("length " + recordBytes + " is negative");
        }
        recordEnd = (long) position() + recordBytes;
        fill(1 + MAX_VARINT_BYTES);
        attributes = reader.int8();
        timestampDelta = reader.varlong();
        offsetDelta = varint();
    }

    /** Returns the value of the record's length field, which does not count the field itself. */
    int recordBytes() {
        return recordBytes;
    }

    byte attributes() {
        return attributes;
    }

    long timestampDelta() {
        return timestampDelta;
    }

    int offsetDelta() {
        return offsetDelta;
    }

    /** The bytes of the record that are not read yet. */
    long rest() {
        return recordEnd - position();
    }

    /**
     * Checks the key, value and headers of the record.
     *
     * @return whether it has a key
     */
    boolean skipRest() {
        boolean hasKey = skipField();
        skipValueAndHeaders();
        return hasKey;
    }

    /**
     * Checks the fields after the key.
     *
     * @return whether the record has a value
     */
    boolean skipValueAndHeaders() {
        boolean hasValue = skipField();
        int headers = varint();
        if (headers < 0 || headers > rest() / BatchLayout.MIN_RECORD_HEADER_BYTES) {
            throw new CorruptBatchException(headers + " headers do not fit into the " + rest() + " bytes left");
        }
        for (int i = 0; i < headers; i++) {
            if (!skipField()) {
                throw new CorruptBatchException("header " + i + " has no key");
            }
            skipField();
        }
        if (rest() != 0) {
            throw new CorruptBatchException(
                    "its length is " + recordBytes + ", but its fields have " + (recordBytes - rest()) + " bytes");
        }
        return hasValue;
    }

    /**
     * Copies the record's key, value and headers to {@code out} without checking them. {@code scratch} is the copy
     * buffer.
     */
    void copyRest(OutputStream out, byte[] scratch) throws IOException {
        while (rest() > 0) {
            ByteBuffer part = read((int) Math.min(rest(), scratch.length));
            part.get(0, scratch, 0, part.limit());
            out.write(scratch, 0, part.limit());
        }
    }

    /** Reads at least one and at most {@code wanted} bytes. The buffer is valid until the next call. */
    ByteBuffer read(int wanted) {
        int length = available(wanted);
        return bytes.slice(reader.skip(length), length);
    }

    /** Reads the length of a key or a value; -1 for null. */
    int fieldLength() {
        int length = varint();
        if (length < -1 || length > Math.max(rest(), 0)) {
            throw new CorruptBatchException(
                    "length " + length + " at byte " + position() + ", where " + rest() + " bytes are left");
        }
        return length;
    }

    /** Whether no bytes are left. If so, the codec has also checked the end of its stream. */
    boolean atEnd() {
        fill(1);
        return reader.remaining() == 0;
    }

    /** The number of uncompressed bytes that were read. */
    int position() {
        return discarded + reader.position();
    }

    /** Skips a length-prefixed field. Returns false if the field is null. */
    private boolean skipField() {
        int length = fieldLength();
        for (int left = length; left > 0; ) {
            int step = available(left);
            reader.skip(step);
            left -= step;
        }
        return length >= 0;
    }

    /**
     * Returns how many of the {@code wanted} bytes are already decompressed and can be read. The result is at least 1,
     * because the method throws if the records have ended.
     */
    private int available(int wanted) {
        if (atEnd()) {
            throw new CorruptBatchException("the records end within a field, at byte " + position());
        }
        return Math.min(wanted, reader.remaining());
    }

    private int varint() {
        fill(MAX_VARINT_BYTES);
        return reader.varint();
    }

    /** Decompresses until the buffer has {@code wanted} unread bytes, or the input ends. */
    private void fill(int wanted) {
        while (reader.remaining() < wanted && more && decoder != null) {
            discarded += reader.position();
            window.discard(reader.position());
            more = decoder.next(window);
            bytes = window.toBuffer();
            reader = new FieldReader(bytes, 0, bytes.limit());
        }
    }

    @Override
    public void close() {
        if (decoder != null) {
            decoder.close();
        }
    }
}
