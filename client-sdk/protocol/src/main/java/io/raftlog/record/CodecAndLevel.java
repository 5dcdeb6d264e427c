package io.raftlog.record;

/**
 * A compression codec and its level.
 *
 * <p>Immutable.
 *
 * @param level the compression level in the codec's own range, as in Kafka's {@code compression.*.level} (KIP-390);
 *     snappy ignores it
 */
public record CodecAndLevel(CompressionCodec codec, int level) {
    /** The codec with Kafka's default level for it. */
    public static CodecAndLevel of(CompressionCodec codec) {
        return new CodecAndLevel(
                codec,
                switch (codec) {
                    case NONE, SNAPPY -> 0;
                    case GZIP -> -1;
                    case LZ4 -> 9;
                    case ZSTD -> 3;
                });
    }

    /**
     * Returns whether this level costs more CPU than the codec's default level. Such a level can take seconds per MiB
     * on some inputs.
     */
    public boolean isSlow() {
        return switch (codec) {
            case NONE, SNAPPY -> false;
            // Compare with 6, because zlib's default level is given as -1 but means level 6.
            case GZIP -> level > 6;
            // Any level except the default selects the slow LZ4 HC compressor.
            case LZ4 -> level != of(codec).level;
            case ZSTD -> level > of(codec).level;
        };
    }
}
