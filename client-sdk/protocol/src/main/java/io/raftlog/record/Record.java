package io.raftlog.record;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One record of a batch. Key, value and headers are read-only views of the batch's bytes, created at each call. They
 * keep the whole batch in memory, so copy any bytes that are needed for a long time.
 *
 * <p>Immutable.
 */
@SuppressWarnings("JavaLangClash") // "Record" is Kafka's term, and an import takes precedence over java.lang.
public final class Record {
    private final ByteBuffer bytes;
    private final long offset;
    private final long timestamp;
    private final int keyPosition;
    private final int keyLength;
    private final int valuePosition;
    private final int valueLength;
    private final int headersPosition;
    private final int headerCount;

    /**
     * @param readOnlyBytes the bytes that the cursor reads; the new record is the one at the cursor's current position
     */
    Record(ByteBuffer readOnlyBytes, RecordCursor at, long offset, long timestamp) {
        this.bytes = readOnlyBytes;
        this.offset = offset;
        this.timestamp = timestamp;
        this.keyPosition = at.keyPosition();
        this.keyLength = at.keyLength();
        this.valuePosition = at.valuePosition();
        this.valueLength = at.valueLength();
        this.headersPosition = at.headersPosition();
        this.headerCount = at.headerCount();
    }

    public long offset() {
        return offset;
    }

    /** Milliseconds since 1970, as set by the producer; −1 for none. */
    public long timestamp() {
        return timestamp;
    }

    public @Nullable ByteBuffer key() {
        return slice(keyPosition, keyLength);
    }

    /** The value; null for a tombstone. */
    public @Nullable ByteBuffer value() {
        return slice(valuePosition, valueLength);
    }

    /** Copies a key or a value, and leaves its position as it is. */
    public static byte @Nullable [] copy(@Nullable ByteBuffer view) {
        if (view == null) {
            return null;
        }
        byte[] copy = new byte[view.remaining()];
        view.duplicate().get(copy);
        return copy;
    }

    /** The number of headers. Unlike {@link #headers}, it decodes nothing. */
    public int headerCount() {
        return headerCount;
    }

    /** The headers, in the order in which they were added. They are decoded at each call. */
    public List<RecordHeader> headers() {
        if (headerCount == 0) {
            return List.of();
        }
        FieldReader reader = new FieldReader(bytes, headersPosition, bytes.limit());
        List<RecordHeader> headers = new ArrayList<>(headerCount);
        for (int i = 0; i < headerCount; i++) {
            String key = reader.utf8(reader.varint());
            int length = reader.varint();
            headers.add(new RecordHeader(key, slice(reader.skip(length), length)));
        }
        return Collections.unmodifiableList(headers);
    }

    private @Nullable ByteBuffer slice(int position, int length) {
        return length < 0 ? null : bytes.slice(position, length);
    }

    /**
     * Records are equal if offset, timestamp, key, value and headers are equal, even if the records come from different
     * batches.
     */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Record that
                && offset == that.offset
                && timestamp == that.timestamp
                && Objects.equals(key(), that.key())
                && Objects.equals(value(), that.value())
                && headers().equals(that.headers());
    }

    @Override
    public int hashCode() {
        return Objects.hash(offset, timestamp, key(), value());
    }

    @Override
    public String toString() {
        return "record " + offset + " (key " + keyLength + " bytes, value " + valueLength + " bytes, " + headerCount
                + " headers)";
    }
}
