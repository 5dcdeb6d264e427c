package io.raftlog.record;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The compression of a batch's records, which are compressed together.
 *
 * <p>Immutable.
 */
public enum CompressionCodec {
    NONE(0),
    GZIP(1),
    /** Snappy blocks in the framing of the Java library, which all Kafka clients use. */
    SNAPPY(2),
    /** The LZ4 frame format. */
    LZ4(3),
    ZSTD(4);

    private static final CompressionCodec[] BY_ID = values();

    private final int id;

    CompressionCodec(int id) {
        this.id = id;
    }

    /** The number that identifies this codec in a batch's attributes. */
    public int id() {
        return id;
    }

    /** The codec with this number; empty if there is none. */
    public static Optional<CompressionCodec> ofId(int id) {
        return isKnown(id) ? Optional.of(BY_ID[id]) : Optional.empty();
    }

    /**
     * Parses a codec's name, ignoring case.
     *
     * @throws IllegalArgumentException if there is no such codec; the message lists the valid names
     */
    public static CompressionCodec parse(String text) {
        return Arrays.stream(BY_ID)
                .filter(codec -> codec.toString().equals(text.toLowerCase(Locale.ROOT)))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("\"" + text + "\" is not one of "
                        + Arrays.stream(BY_ID).map(CompressionCodec::toString).collect(Collectors.joining(", "))));
    }

    /** @throws CodecUnavailableException if the codec's native library cannot be loaded in this process */
    public void requireUsable() {
        if (this != NONE) {
            Compression.of(this);
        }
    }

    /** Returns the name in lower case, as accepted by {@link #parse}. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }

    static boolean isKnown(int id) {
        return id >= 0 && id < BY_ID.length;
    }

    static CompressionCodec ofKnownId(int id) {
        return BY_ID[id];
    }
}
