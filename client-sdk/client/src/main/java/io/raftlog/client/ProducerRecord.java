package io.raftlog.client;

import io.raftlog.record.RecordBatch;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A record to write.
 *
 * <p>Immutable if the key and the value are immutable.
 *
 * @param partition the target partition; null to choose by key, or any partition if there is no key
 * @param timestamp milliseconds since the epoch; -1 for no timestamp, or null to use the time of sending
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

    /** Creates a record without a key, for which the producer chooses the partition. */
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
