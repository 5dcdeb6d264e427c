package io.raftlog.client;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A record header. A record may have several headers with the same key, and their order is preserved.
 *
 * <p>Immutable.
 */
public final class Header {
    private final String key;
    private final byte @Nullable [] value;

    private Header(String key, byte @Nullable [] value) {
        this.key = Objects.requireNonNull(key, "header key");
        this.value = value;
    }

    public static Header of(String key, byte @Nullable [] value) {
        return new Header(key, value == null ? null : value.clone());
    }

    /** A header with a UTF-8 value. */
    public static Header of(String key, String value) {
        return new Header(key, value.getBytes(StandardCharsets.UTF_8));
    }

    public String key() {
        return key;
    }

    /** A copy of the value's bytes. */
    public byte @Nullable [] value() {
        return value == null ? null : value.clone();
    }

    /** The value decoded as UTF-8. Invalid bytes become replacement characters. */
    public @Nullable String valueAsString() {
        return value == null ? null : new String(value, StandardCharsets.UTF_8);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Header that && key.equals(that.key) && Arrays.equals(value, that.value);
    }

    @Override
    public int hashCode() {
        return 31 * key.hashCode() + Arrays.hashCode(value);
    }

    @Override
    public String toString() {
        return key + "=" + valueAsString();
    }
}
