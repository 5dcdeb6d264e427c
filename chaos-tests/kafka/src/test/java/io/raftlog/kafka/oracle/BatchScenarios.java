package io.raftlog.kafka.oracle;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiConsumer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.DefaultRecord;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;
import org.apache.kafka.common.utils.internals.Crc32C;

/**
 * Scenarios for the content of record batches, their validation against topic settings, and their form when fetched.
 */
final class BatchScenarios {
    private static final long DAY_MS = 86_400_000;
    private static final String[] TOPIC_CODECS = {"producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"};

    /** The first version of Produce that may carry zstd. */
    private static final int ZSTD_VERSION = 7;

    private BatchScenarios() {}

    /** Produces well-formed batches of every codec to topics with varying validation settings. */
    static void content(Session s) {
        Map<String, String> config = config(s);
        config.put("cleanup.policy", s.anyOf("delete", "delete", "compact"));
        config.put("message.timestamp.type", s.mostly("CreateTime", "LogAppendTime"));
        config.put("message.timestamp.before.max.ms", String.valueOf(s.anyOf(Long.MAX_VALUE, DAY_MS)));
        config.put("message.timestamp.after.max.ms", String.valueOf(s.anyOf(Long.MAX_VALUE, DAY_MS)));
        config.put("compression.gzip.level", s.anyOf("-1", "1", "9"));
        config.put("compression.lz4.level", s.anyOf("1", "9", "17"));
        config.put("compression.zstd.level", s.anyOf("-131072", "0", "3", "12"));
        String topic = s.createTopic("content", 1, config);
        for (int i = s.between(2, 6); i > 0; i--) {
            Draft batch = new Draft(s);
            batch.records = s.listOf(1, 4, () -> unusualRecord(s));
            batch.maxTimestamp = s.mostly(null, -1L, 0L, s.pastMs, s.pastMs + 3 * DAY_MS, Long.MIN_VALUE);
            s.send(Batches.produce(s, topic, 0, batch.build()));
        }
        read(s, topic);
    }

    /**
     * Produces a faulty batch between two valid ones. The topic is named after the fault, so that
     * {@code differences.yaml} can match it.
     */
    static void faults(Session s) {
        Fault fault = s.anyOf(Fault.values());
        Map<String, String> config = config(s);
        config.put("message.timestamp.type", s.mostly("CreateTime", "LogAppendTime"));
        String topic = s.createTopic(fault.name().toLowerCase(Locale.ROOT), 1, config);
        Draft faulty = new Draft(s);
        fault.change.accept(s, faulty);
        for (Draft batch : List.of(new Draft(s), faulty, new Draft(s))) {
            s.send(Batches.produce(s, topic, 0, batch.build()), s.between(ZSTD_VERSION, 13));
        }
        read(s, topic);
    }

    /** Produces batches whose compressed or decompressed size is close to the topic's limit. */
    static void sizes(Session s) {
        Map<String, String> config = config(s);
        Draft exact = new Draft(s);
        exact.records = List.of(new Item(s.pastMs, null, new byte[s.anyOf(0, 20_000, 1_200_000)]));
        int size = exact.build().sizeInBytes();
        boolean kept = config.get("compression.type").equals("producer");
        // Test the exact limit only without recompression: two compressors may produce different sizes.
        int limit = kept ? s.anyOf(0, size - 1, size, size) : s.anyOf(0, 10_000, 10_000, 16 << 20);
        config.put("max.message.bytes", String.valueOf(limit));
        config.put("max.decompressed.message.bytes", s.mostly("2147483639", "1", "20007", "20008"));
        String topic = s.createTopic("sizes", 1, config);
        s.send(Batches.produce(s, topic, 0, exact.build()), s.between(ZSTD_VERSION, 13));
        read(s, topic);
    }

    /** Produces batches of several megabytes. The topic is named after the limit that the batch reaches. */
    static void large(Session s) {
        String limit = s.anyOf("none", "batch", "records", "segment");
        Map<String, String> config = config(s);
        config.put("compression.type", "producer");
        config.put("max.message.bytes", "16777216");
        config.put("segment.bytes", limit.equals("segment") ? "1048576" : "134217728");
        Draft batch = new Draft(s);
        batch.codec = limit.equals("records") ? CompressionType.ZSTD : CompressionType.NONE;
        int mebibytes =
                Map.of("none", 10, "batch", 17, "records", 65, "segment", 2).get(limit);
        var item = new Item(s.pastMs, null, new byte[1 << 20]);
        batch.records = s.listOf(mebibytes, mebibytes, () -> item);
        String topic = s.createTopic("limit_" + limit, 1, config);
        s.send(Batches.produce(s, topic, 0, batch.build()), s.between(ZSTD_VERSION, 13));
        s.send(Batches.fetch(s, topic, 0, 0), 12);
    }

    private static Map<String, String> config(Session s) {
        // Disable time-based retention and segment rolling, which old timestamps would trigger.
        var config = new HashMap<>(Map.of("retention.ms", "-1", "segment.ms", String.valueOf(Long.MAX_VALUE)));
        config.put("compression.type", s.oneIn(2) ? "producer" : s.anyOf(TOPIC_CODECS));
        return config;
    }

    private static Item unusualRecord(Session s) {
        long usual = s.pastMs + s.between(0, 100);
        long timestamp = s.mostly(usual, -1L, -1L, 0L, usual - 2 * DAY_MS, usual + 2 * DAY_MS, Long.MAX_VALUE);
        byte[] key = s.oneIn(8) ? null : s.mostly(Batches.bytes("k" + s.between(0, 9)), new byte[0]);
        byte[] noise = new byte[s.mostly(10, 0, 70_000)];
        s.random.nextBytes(noise);
        var item = new Item(timestamp, key, s.mostly(noise, null, new byte[100_000]));
        item.headers = s.listOf(0, 2, () -> new RecordHeader(s.anyOf("h", "", "ü"), s.anyOf(null, Batches.bytes("x"))))
                .toArray(Header[]::new);
        return item;
    }

    /** Fetches all records, and looks up offsets by timestamp, which depends on the timestamps in the batch headers. */
    private static void read(Session s, String topic) {
        s.send(Batches.fetch(s, topic, 0, 0));
        for (long timestamp : new long[] {s.pastMs + s.between(0, 100), -1}) {
            var requested = new ListOffsetsTopic()
                    .setName(topic)
                    .setPartitions(List.of(new ListOffsetsPartition().setTimestamp(timestamp)));
            s.send(new ListOffsetsRequestData().setReplicaId(-1).setTopics(List.of(requested)), 3);
        }
    }

    @SuppressWarnings("ImmutableEnumChecker") // The functions in the enum are stateless.
    private enum Fault {
        NO_BYTES((s, batch) -> batch.sent = (bytes, out) -> {}),
        CUT((s, batch) -> {
            int length = s.anyOf(5, 12, 16, 17, 60, 61, 65);
            batch.sent = (bytes, out) -> out.write(bytes, 0, length);
        }),
        TWO_BATCHES((s, batch) -> batch.sent = (bytes, out) -> {
            out.writeBytes(bytes);
            out.writeBytes(bytes);
        }),
        PART_OF_A_SECOND_BATCH((s, batch) -> {
            int length = s.anyOf(1, 12, 30);
            batch.sent = (bytes, out) -> {
                out.writeBytes(bytes);
                out.write(bytes, 0, length);
            };
        }),
        ZEROS_BEHIND(
                (s, batch) -> batch.sent = (bytes, out) -> out.writeBytes(Arrays.copyOf(bytes, bytes.length + 20))),
        CRC((s, batch) -> batch.sent = (bytes, out) ->
                out.writeBytes(ByteBuffer.wrap(bytes).putInt(17, 1).array())),
        LENGTH((s, batch) -> batch.length = s.anyOf(-1, 0, 13, 1_000_000)),
        MAGIC((s, batch) -> batch.magic = s.anyOf(-1, 0, 1, 3)),
        BASE_OFFSET((s, batch) -> batch.baseOffset = s.anyOf(-1L, 1L, Long.MAX_VALUE)),
        LEADER_EPOCH((s, batch) -> batch.leaderEpoch = s.anyOf(-5, 0, 99)),
        UNKNOWN_CODEC((s, batch) -> batch.claimedCodec = s.between(5, 7)),
        WRONG_CODEC((s, batch) -> batch.claimedCodec = (batch.codec.id + s.between(1, 4)) % 5),
        CUT_STREAM((s, batch) -> batch.missingBytes = 12),
        CONTROL_BIT((s, batch) -> batch.attributes = 0x20),
        APPEND_TIME_BIT((s, batch) -> {
            batch.attributes = 0x08;
            long timestamp = s.anyOf(-1L, s.pastMs);
            batch.records.forEach(item -> item.timestamp = timestamp);
        }),
        UNUSED_BITS((s, batch) -> batch.attributes = s.anyOf(0x40, 0x80, 0x4000)),
        NO_RECORDS((s, batch) -> batch.records = List.of()),
        COUNT((s, batch) -> {
            batch.count = batch.records.size() + s.anyOf(-1, 1, -10, 1_000_000);
            batch.lastOffsetDelta = s.anyOf(batch.count, batch.records.size()) - 1;
        }),
        LAST_OFFSET_DELTA((s, batch) -> batch.lastOffsetDelta = s.anyOf(-1, 0, 9, Integer.MAX_VALUE)),
        OFFSET_DELTAS((s, batch) -> {
            batch.codec = s.anyOf(batch.codec, CompressionType.NONE);
            batch.offsetStep = s.anyOf(-1, 0, 2);
        }),
        RECORD_LENGTH((s, batch) -> batch.recordLengthError = s.anyOf(-2, 2)),
        NEGATIVE_TIMESTAMP((s, batch) -> batch.records.get(s.between(0, 1)).timestamp = s.anyOf(-2L, Long.MIN_VALUE)),
        NO_SEQUENCE((s, batch) -> {
            batch.producerId = 5;
            batch.producerEpoch = 0;
        }),
        NO_EPOCH((s, batch) -> {
            batch.producerId = 5;
            batch.baseSequence = 0;
        });

        final BiConsumer<Session, Draft> change;

        Fault(BiConsumer<Session, Draft> change) {
            this.change = change;
        }
    }

    /** A record. Unlike Kafka's record classes, it can hold invalid values. */
    private static final class Item {
        long timestamp;
        final byte[] key;
        final byte[] value;
        Header[] headers = {};

        Item(long timestamp, byte[] key, byte[] value) {
            this.timestamp = timestamp;
            this.key = key;
            this.value = value;
        }
    }

    /** A batch that is valid until a scenario changes a field. Fields that are null get the correct value. */
    private static final class Draft {
        CompressionType codec;
        List<Item> records;
        long baseOffset;
        Integer length;
        int leaderEpoch = -1;
        int magic = 2;
        Integer claimedCodec;
        int attributes;
        Integer lastOffsetDelta;
        Long maxTimestamp;
        long producerId = -1;
        int producerEpoch = -1;
        int baseSequence = -1;
        Integer count;
        int offsetStep = 1;
        /** The amount by which to falsify the first record's length field, which is the record's first byte. */
        int recordLengthError;

        int missingBytes;
        /** Turns the encoded batch into the bytes to send. By default the batch is sent unchanged. */
        BiConsumer<byte[], ByteArrayOutputStream> sent = (bytes, out) -> out.writeBytes(bytes);

        Draft(Session s) {
            codec = s.anyOf(CompressionType.values());
            records = s.listOf(
                    2, 4, () -> new Item(s.pastMs + s.between(0, 100), Batches.bytes("k"), Batches.bytes("value")));
        }

        MemoryRecords build() {
            long baseTimestamp = records.isEmpty() ? -1 : records.get(0).timestamp;
            long largest =
                    records.stream().mapToLong(item -> item.timestamp).max().orElse(-1);
            byte[] body = body(baseTimestamp);
            ByteBuffer batch = ByteBuffer.allocate(61 + body.length)
                    .putLong(baseOffset)
                    .putInt(length == null ? 49 + body.length : length)
                    .putInt(leaderEpoch)
                    .put((byte) magic)
                    .putInt(0)
                    .putShort((short) (attributes | (claimedCodec == null ? codec.id : claimedCodec)))
                    .putInt(lastOffsetDelta == null ? records.size() - 1 : lastOffsetDelta)
                    .putLong(baseTimestamp)
                    .putLong(maxTimestamp == null ? largest : maxTimestamp)
                    .putLong(producerId)
                    .putShort((short) producerEpoch)
                    .putInt(baseSequence)
                    .putInt(count == null ? records.size() : count)
                    .put(body);
            batch.putInt(17, (int) Crc32C.compute(batch.array(), 21, batch.capacity() - 21));
            var out = new ByteArrayOutputStream();
            sent.accept(batch.array(), out);
            return MemoryRecords.readableRecords(ByteBuffer.wrap(out.toByteArray()));
        }

        private byte[] body(long baseTimestamp) {
            var compressed = new ByteBufferOutputStream(1024);
            try (var out = Compression.of(codec).build().wrapForOutput(compressed, (byte) 2)) {
                for (int i = 0; i < records.size(); i++) {
                    Item item = records.get(i);
                    var record = new ByteArrayOutputStream();
                    DefaultRecord.writeTo(
                            new DataOutputStream(record),
                            i * offsetStep,
                            item.timestamp - baseTimestamp,
                            Utils.wrapNullable(item.key),
                            Utils.wrapNullable(item.value),
                            item.headers);
                    byte[] bytes = record.toByteArray();
                    bytes[0] += (byte) (i == 0 ? recordLengthError : 0);
                    out.write(bytes);
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return Arrays.copyOf(compressed.buffer().array(), compressed.position() - missingBytes);
        }
    }
}
