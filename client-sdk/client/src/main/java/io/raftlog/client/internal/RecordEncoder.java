package io.raftlog.client.internal;

import io.raftlog.client.Header;
import io.raftlog.client.Partitioner;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.Serde;
import io.raftlog.client.internal.producer.EncodedRecord;
import io.raftlog.client.internal.routing.CachedTopic;
import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.record.KeyPartitioner;
import io.raftlog.record.RecordHeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Serializes records and chooses their partitions.
 *
 * <p>Thread-safe if the serdes are thread-safe.
 *
 * @param anyPartition chooses the partition for records that have neither a partition nor a key
 */
record RecordEncoder<K, V>(
        Serde<K> keys, Serde<V> values, Partitioner partitioner, ToIntFunction<CachedTopic> anyPartition) {
    /** The default partitioner, which is compatible with Kafka's. */
    static final Partitioner BY_KEY = (topic, key, count) -> KeyPartitioner.partitionFor(key, count);

    /** A copy of this encoder with other serdes. */
    <A, B> RecordEncoder<A, B> as(Serde<A> otherKeys, Serde<B> otherValues) {
        return new RecordEncoder<>(otherKeys, otherValues, partitioner, anyPartition);
    }

    /**
     * Serializes the record and chooses its partition.
     *
     * @throws CallFailedException if the topic has no such partition
     */
    EncodedRecord encode(ProducerRecord<K, V> record, CachedTopic topic) {
        K key = record.key();
        V value = record.value();
        List<Header> headers = new ArrayList<>(record.headers());
        byte[] keyBytes = key == null ? null : keys.serialize(topic.name(), headers, key);
        byte[] valueBytes = value == null ? null : values.serialize(topic.name(), headers, value);
        Long given = record.timestamp();
        return new EncodedRecord(
                topic,
                partition(record, keyBytes, topic),
                given != null ? given : System.currentTimeMillis(),
                keyBytes == null ? null : ByteBuffer.wrap(keyBytes),
                valueBytes == null ? null : ByteBuffer.wrap(valueBytes),
                headers(headers));
    }

    private int partition(ProducerRecord<K, V> record, byte @Nullable [] key, CachedTopic topic) {
        int count = topic.partitionCount();
        Integer given = record.partition();
        int chosen;
        if (given != null) {
            chosen = given;
        } else if (key != null) {
            chosen = partitioner.partition(topic.name(), key, count);
        } else {
            return anyPartition.applyAsInt(topic);
        }
        if (chosen < 0 || chosen >= count) {
            throw new CallFailedException(Failure.of(
                    ErrorCode.UNKNOWN_PARTITION,
                    "partition " + chosen + " of \"" + topic.name() + "\" is not in 0.." + (count - 1),
                    ShellCommand.of("topic describe", topic.name()).toString()));
        }
        return chosen;
    }

    private static List<RecordHeader> headers(List<Header> headers) {
        if (headers.isEmpty()) {
            return List.of();
        }
        return headers.stream().map(RecordEncoder::header).toList();
    }

    private static RecordHeader header(Header header) {
        byte[] value = header.value();
        return new RecordHeader(header.key(), value == null ? null : ByteBuffer.wrap(value));
    }
}
