package io.raftlog.client;

import io.raftlog.record.RecordBatch;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A record to write.
 *
 * <p>Immutable, if key and value are.
 *
 * @param partition the target partition; null to choose by key, or any partition if there is no key
 * @param timestamp milliseconds since 1970, or -1 for a record without a time; null for the time of sending
 * @param key the key; null for none
 * @param value null for a tombstone, which deletes the key in a compacted topic
 */
public record ProducerRecord<K, V>(
        String topic,
        @Nullable Integer partition,
        @Nullable Long timestamp,
        @Nullable K key,
        @Nullable V value,
        List<Header> headers) {
    public ProducerRecord {
        if (partition != null && partition < 0) {
            throw new IllegalArgumentException("partition " + partition + " is negative");
        }

        if (timestamp != null && timestamp < RecordBatch.NO_TIMESTAMP) {
            throw new IllegalArgumentException("timestamp " + timestamp + " is before 1970");
        }
        headers = List.copyOf(headers);
    }

    public static <K, V> ProducerRecord<K, V> of(String topic, @Nullable K key, @Nullable V value) {
        return new ProducerRecord<>(topic, null, null, key, value, List.of());
    }

    /** A record without a key, for any partition. */
    public static <K, V> ProducerRecord<K, V> of(String topic, @Nullable V value) {
        return of(topic, null, value);
    }

    public ProducerRecord<K, V> withPartition(int newPartition) {
        return new ProducerRecord<>(topic, newPartition, timestamp, key, value, headers);
    }

    public ProducerRecord<K, V> withTimestamp(long newTimestamp) {
        return new ProducerRecord<>(topic, partition, newTimestamp, key, value, headers);
    }

    public ProducerRecord<K, V> withHeaders(List<Header> newHeaders) {
        return new ProducerRecord<>(topic, partition, timestamp, key, value, newHeaders);
    }

    /** A copy with one more header at the end. */
    public ProducerRecord<K, V> withHeader(Header header) {
        List<Header> more = new ArrayList<>(headers);
        more.add(header);
        return withHeaders(more);
    }
}
