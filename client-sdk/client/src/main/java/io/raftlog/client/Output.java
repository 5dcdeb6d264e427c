package io.raftlog.client;

import io.raftlog.client.error.RefusedException;
import org.jspecify.annotations.Nullable;

/**
 * Collects the records that a {@link RecordProcessor} writes. They are sent after the processor has returned, and are
 * committed in one transaction with the offset of the input record.
 *
 * <p>Thread-safe. After the processor has returned, {@code send} throws {@link IllegalStateException}.
 */
public interface Output<K, V> {
    /**
     * Adds a record to the output. Blocks only for the first metadata lookup of a topic.
     *
     * @throws RefusedException if there is no such topic or partition
     */
    void send(ProducerRecord<K, V> record);

    /** Adds a record with this key and value. */
    default void send(String topic, @Nullable K key, @Nullable V value) {
        send(ProducerRecord.of(topic, key, value));
    }

    /** A view of this output that serializes keys and values with other serdes. */
    <A, B> Output<A, B> as(Serde<A> keys, Serde<B> values);
}
