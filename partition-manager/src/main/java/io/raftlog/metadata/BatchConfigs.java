package io.raftlog.metadata;

import static org.apache.kafka.common.config.ConfigDef.Range.atLeast;
import static org.apache.kafka.common.config.ConfigDef.Range.between;

import io.raftlog.record.CodecAndLevel;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatch;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.TopicConfig;

/** The topic settings for the size and the compression of record batches. They accept the same values as in Kafka. */
final class BatchConfigs {
    private static final String PRODUCER = "producer";
    private static final String UNCOMPRESSED = "uncompressed";
    /** The maximum array size of a JVM, which in effect means no limit. */
    private static final int NO_RECORD_LIMIT = Integer.MAX_VALUE - 8;

    private BatchConfigs() {}

    /** Adds the definitions of this class's settings to {@code definitions}, and returns that same object. */
    static ConfigDef define(ConfigDef definitions) {
        definitions
                .define(
                        TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
                        ConfigDef.Type.INT,
                        RecordBatch.DEFAULT_MAX_BYTES,
                        atLeast(0),
                        ConfigDef.Importance.MEDIUM,
                        "Largest record batch, in bytes after compression, that the topic accepts. A value above "
                                + (RecordBatch.MAX_BYTES >> 20) + " MiB is refused. Large"
                                + " batches delay other partitions' records on the same connections and disks.")
                .define(
                        TopicConfig.MAX_DECOMPRESSED_MESSAGE_BYTES_CONFIG,
                        ConfigDef.Type.INT,
                        NO_RECORD_LIMIT,
                        between(1, NO_RECORD_LIMIT),
                        ConfigDef.Importance.LOW,
                        "Largest record in a compressed batch, in bytes before compression. A batch whose records"
                                + " together have more than " + (RecordBatch.MAX_UNCOMPRESSED_BYTES >> 20)
                                + " MiB is refused regardless of this setting.")
                .define(
                        TopicConfig.COMPRESSION_TYPE_CONFIG,
                        ConfigDef.Type.STRING,
                        PRODUCER,
                        ConfigDef.ValidString.in(UNCOMPRESSED, "zstd", "lz4", "snappy", "gzip", PRODUCER),
                        ConfigDef.Importance.MEDIUM,
                        "The codec of the stored batches. The partition's leader recompresses a batch that arrives"
                                + " with a different codec. producer: each batch keeps the producer's codec.");
        defineLevel(
                definitions,
                CompressionCodec.GZIP,
                ConfigDef.LambdaValidator.with(
                        (key, level) -> {
                            if (!Integer.valueOf(-1).equals(level)) {
                                between(1, 9).ensureValid(key, level);
                            }
                        },
                        () -> "[1,...,9] or -1"));
        defineLevel(definitions, CompressionCodec.LZ4, between(1, 17));
        defineLevel(definitions, CompressionCodec.ZSTD, between(-131_072, 22));
        return definitions;
    }

    private static void defineLevel(ConfigDef definitions, CompressionCodec codec, ConfigDef.Validator range) {
        definitions.define(
                levelKey(codec),
                ConfigDef.Type.INT,
                CodecAndLevel.of(codec).level(),
                range,
                ConfigDef.Importance.LOW,
                "The level at which the leader compresses batches under compression.type " + codec + ".");
    }

    static int maxMessageBytes(Map<String, String> configs) {
        return number(configs, TopicConfig.MAX_MESSAGE_BYTES_CONFIG, RecordBatch.DEFAULT_MAX_BYTES);
    }

    static int maxDecompressedMessageBytes(Map<String, String> configs) {
        return number(configs, TopicConfig.MAX_DECOMPRESSED_MESSAGE_BYTES_CONFIG, NO_RECORD_LIMIT);
    }

    /**
     * Returns the codec and level in which the topic stores batches; empty if each batch keeps its producer's codec.
     */
    static Optional<CodecAndLevel> compression(Map<String, String> configs) {
        String type = configs.getOrDefault(TopicConfig.COMPRESSION_TYPE_CONFIG, PRODUCER)
                .trim();
        if (type.equals(PRODUCER)) {
            return Optional.empty();
        }
        CompressionCodec codec = type.equals(UNCOMPRESSED) ? CompressionCodec.NONE : CompressionCodec.parse(type);
        int level = number(configs, levelKey(codec), CodecAndLevel.of(codec).level());
        return Optional.of(new CodecAndLevel(codec, level));
    }

    private static String levelKey(CompressionCodec codec) {
        return "compression." + codec + ".level";
    }

    private static int number(Map<String, String> configs, String key, int defaultValue) {
        String set = configs.get(key);
        return set == null ? defaultValue : Integer.parseInt(set.trim());
    }
}
