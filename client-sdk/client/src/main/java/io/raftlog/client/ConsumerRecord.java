package io.raftlog.client;

import io.raftlog.client.error.DecodingException;
import io.raftlog.model.TopicPartition;
import io.raftlog.record.Record;
import java.nio.ByteBuffer;
import java.util.AbstractList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A record that was read. Key and value are decoded on access, so a record that cannot be decoded does not affect
 * others.
 *
 * <p>Immutable. A reference to a record keeps its whole fetched batch in memory.
 */
public final class ConsumerRecord<K, V> {
    private final TopicPartition topicPartition;
    private final long offset;
    private final long timestamp;
    private final @Nullable ByteBuffer key;
    private final @Nullable ByteBuffer value;
    private final Supplier<List<Header>> headers;
    private final int leaderEpoch;
    private final int deliveryCount;
    private final Serde<K> keys;
    private final Serde<V> values;

    /**
     * Creates a record. Applications need this constructor only to test their handlers.
     *
     * @param key is not copied, and must not change; nor must {@code value}
     * @param headers called by {@link #headers}, so that headers which nobody reads are not decoded
     */
    public ConsumerRecord(
            TopicPartition topicPartition,
            long offset,
            long timestamp,
            int leaderEpoch,
            @Nullable ByteBuffer key,
            @Nullable ByteBuffer value,
            Supplier<List<Header>> headers,
            Serde<K> keys,
            Serde<V> values) {
        this(topicPartition, offset, timestamp, leaderEpoch, key, value, headers, keys, values, 0);
    }

    private ConsumerRecord(
            TopicPartition topicPartition,
            long offset,
            long timestamp,
            int leaderEpoch,
            @Nullable ByteBuffer key,
            @Nullable ByteBuffer value,
            Supplier<List<Header>> headers,
            Serde<K> keys,
            Serde<V> values,
            int deliveryCount) {
        this.deliveryCount = deliveryCount;
        this.topicPartition = topicPartition;
        this.offset = offset;
        this.timestamp = timestamp;
        this.key = key;
        this.value = value;
        this.headers = headers;
        this.leaderEpoch = leaderEpoch;
        this.keys = keys;
        this.values = values;
    }

    public TopicPartition topicPartition() {
        return topicPartition;
    }

    public String topic() {
        return topicPartition.topic();
    }

    public int partition() {
        return topicPartition.partition();
    }

    public long offset() {
        return offset;
    }

    /** Returns the producer's timestamp in milliseconds since the epoch, or -1 if the record has none. */
    public long timestamp() {
        return timestamp;
    }

    /** The Raft term of the leader that appended the record. */
    public int leaderEpoch() {
        return leaderEpoch;
    }

    /** How often a queue has delivered the record, including this time; 0 outside a queue. */
    public int deliveryCount() {
        return deliveryCount;
    }

    public ConsumerRecord<K, V> withDeliveryCount(int count) {
        return new ConsumerRecord<>(
                topicPartition, offset, timestamp, leaderEpoch, key, value, headers, keys, values, count);
    }

    /**
     * Decodes the key; null if there is none.
     *
     * @throws DecodingException if the serde cannot read the bytes
     */
    public @Nullable K key() {
        return decode("key", key, keys);
    }

    /**
     * Decodes the value; null if the record is a tombstone.
     *
     * @throws DecodingException if the serde cannot read the bytes
     */
    public @Nullable V value() {
        return decode("value", value, values);
    }

    /** A copy of the key's bytes; null if there is none. */
    public byte @Nullable [] keyBytes() {
        return Record.copy(key);
    }

    /** A copy of the value's bytes; null if there is none. */
    public byte @Nullable [] valueBytes() {
        return Record.copy(value);
    }

    public List<Header> headers() {
        return headers.get();
    }

    /** Shows topic, partition and offset, but never the key or value. */
    @Override
    public String toString() {
        return topicPartition + "@" + offset();
    }

    private <T> @Nullable T decode(String part, @Nullable ByteBuffer bytes, Serde<T> serde) {
        byte[] copy = Record.copy(bytes);
        if (copy == null) {
            return null;
        }
        try {
            return serde.deserialize(topic(), new LazyHeaders(), copy);
        } catch (RuntimeException e) {
            throw new DecodingException(part, topicPartition, offset(), copy.length, e);
        }
    }

    /** Decodes the headers at their first use, because most serdes ignore them. */
    private final class LazyHeaders extends AbstractList<Header> {
        private @Nullable List<Header> decoded;

        @Override
        public Header get(int index) {
            return decoded().get(index);
        }

        @Override
        public int size() {
            return decoded().size();
        }

        private List<Header> decoded() {
            if (decoded == null) {
                decoded = headers();
            }
            return decoded;
        }
    }
}
