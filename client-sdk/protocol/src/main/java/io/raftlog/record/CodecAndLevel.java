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
}
