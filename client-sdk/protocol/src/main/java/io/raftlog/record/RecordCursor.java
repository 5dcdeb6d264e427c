package io.raftlog.record;

import java.nio.ByteBuffer;

/**
 * Iterates over the uncompressed records of a batch without creating objects. Checks everything it reads: lengths,
 * increasing offsets, and the number of records in the header.
 *
 * <p>Confined to one thread.
 */
final class RecordCursor {
    private final ByteBuffer bytes;
    private final RecordBatch batch;
    private final int count;
    private final int lastOffsetDelta;
    private int position;
    private int passed;

    private long timestampDelta;

    private int offsetDelta = -1;
    private int keyPosition;
    private int keyLength;
    private int valuePosition;
    private int valueLength;
    private int headersPosition;
    private int headerCount;

    /**
     * Creates a cursor positioned before the first record. It reads {@code records} from index 0 to the buffer's limit.
     */
    RecordCursor(RecordBatch batch, ByteBuffer records) {
        this.bytes = records;
        this.batch = batch;
        this.count = batch.count();
        this.lastOffsetDelta = batch.lastOffsetDelta();
        if (count < 0 || (count == 0 && records.limit() > 0)) {
            throw new CorruptBatchException("batch at offset " + batch.baseOffset() + ": " + records.limit()
                    + " bytes of records, but a record count of " + count);
        }
    }

    boolean hasNext() {
        return passed < count;
    }

    /** Moves to the next record. Fails if bytes remain after the last one. Must not be called again after a failure. */
    void advance() {
        try {
            read();
            passed++;
        } catch (CorruptBatchException e) {
            int corrupt = passed;
            passed = count;
            throw new CorruptBatchException(
                    "batch at offset " + batch.baseOffset() + ", record " + corrupt + " of " + count + ": "
                            + e.getMessage(),
                    e);
        }
    }

    private void read() {
        int end = endOfRecord();
        FieldReader reader = new FieldReader(bytes, position, end);
        reader.int8(); // Record attributes are unused.
        timestampDelta = reader.varlong();

        int delta = reader.varint();
        if (delta <= offsetDelta || delta > lastOffsetDelta) {
            throw new CorruptBatchException(
                    "offset delta " + delta + " is not above " + offsetDelta + " and at most " + lastOffsetDelta);
        }
        offsetDelta = delta;
        keyLength = reader.varint();
        keyPosition = reader.skip(keyLength);
        valueLength = reader.varint();
        valuePosition = reader.skip(valueLength);
        headerCount = reader.varint();
        headersPosition = reader.position();
        skipHeaders(reader);
        if (reader.remaining() != 0) {
            throw new CorruptBatchException(reader.remaining() + " bytes remain after its last field");
        }
        position = end;
        if (passed == count - 1 && position != bytes.limit()) {
            throw new CorruptBatchException((bytes.limit() - position) + " bytes remain after the last record");
        }
    }

    private int endOfRecord() {
        FieldReader reader = new FieldReader(bytes, position, bytes.limit());
        int length = reader.varint();
        if (length < 0) {
            throw new CorruptBatchException("length " + length + " is negative");
        }
        position = reader.skip(length);
        return reader.position();
    }

    private void skipHeaders(FieldReader reader) {
        if (headerCount < 0 || headerCount > reader.remaining() / BatchLayout.MIN_RECORD_HEADER_BYTES) {
            throw new CorruptBatchException(
                    headerCount + " headers do not fit into the " + reader.remaining() + " bytes left");
        }
        for (int i = 0; i < headerCount; i++) {
            int length = reader.varint();
            if (length < 0) {
                throw new CorruptBatchException("header " + i + " has no key");
            }
            reader.skip(length);
            reader.skip(reader.varint());
        }
    }

    long timestampDelta() {
        return timestampDelta;
    }

    int offsetDelta() {
        return offsetDelta;
    }

    int keyPosition() {
        return keyPosition;
    }

    /** The length of the key; −1 for a null key. {@link #valueLength} follows the same rule. */
    int keyLength() {
        return keyLength;
    }

    int valuePosition() {
        return valuePosition;
    }

    int valueLength() {
        return valueLength;
    }

    int headersPosition() {
        return headersPosition;
    }

    int headerCount() {
        return headerCount;
    }
}
