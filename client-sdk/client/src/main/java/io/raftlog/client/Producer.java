package io.raftlog.client;

import io.raftlog.client.error.OutcomeUnknownException;
import io.raftlog.client.error.RefusedException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Writes records. An acknowledged record is on disk on a majority of its partition's replicas. Retries neither
 * duplicate records nor reorder the records of a partition. No setting weakens these guarantees.
 *
 * <p>If a future fails with {@link RefusedException}, the record was not written and never will be. If it fails with
 * {@link OutcomeUnknownException}, the record may have been written.
 *
 * <p>Futures complete on the producer's own thread, in order within each partition. Callbacks should be short and must
 * not wait for this producer; {@code send} never blocks when called from a callback.
 *
 * <p>Thread-safe.
 */
public interface Producer<K, V> extends AutoCloseable {
    /**
     * Sends a record asynchronously. Blocks for at most {@link ProducerBuilder#maxBlock}, and only if the buffer is
     * full or the topic's metadata is not cached yet. Errors from the cluster are reported through the future, not
     * thrown.
     */
    CompletableFuture<RecordMetadata> send(ProducerRecord<K, V> record);

    /** Sends a record with this key and value. */
    default CompletableFuture<RecordMetadata> send(String topic, @Nullable K key, @Nullable V value) {
        return send(ProducerRecord.of(topic, key, value));
    }

    /**
     * Like {@link #send}, but never blocks. If the call would block, the record is not sent and the result is empty.
     */
    Optional<CompletableFuture<RecordMetadata>> trySend(ProducerRecord<K, V> record);

    /**
     * Sends all buffered records immediately, and blocks until every previously sent record has succeeded or failed.
     */
    void flush();

    /** Refuses new records, waits until every record sent has succeeded or failed, then releases all resources. */
    @Override
    void close();
}
