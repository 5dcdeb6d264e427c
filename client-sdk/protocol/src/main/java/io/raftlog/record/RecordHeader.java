package io.raftlog.record;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A header of a record. Names may repeat; the order is kept.
 *
 * <p>Immutable, as long as the bytes it was created from are not modified.
 *
 * @param value read-only; every call returns a new view
 */
public record RecordHeader(String key, @Nullable ByteBuffer value) {
    public RecordHeader {
        value = value == null ? null : value.asReadOnlyBuffer();
    }

    @Override
    public @Nullable ByteBuffer value() {
        return value == null ? null : value.duplicate();
    }

    /** A copy of the value. */
    public byte @Nullable [] valueBytes() {
        return Record.copy(value);
    }
}
