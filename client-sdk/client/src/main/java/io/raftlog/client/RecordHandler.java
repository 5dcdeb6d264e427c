package io.raftlog.client;

/** Processes the records of a {@link Subscription}, one at a time per key. */
@FunctionalInterface
public interface RecordHandler<K, V> {
    /** Processes one record. If this method throws, the record is retried as the {@link HandlerOptions} specify. */
    void handle(ConsumerRecord<K, V> record) throws Exception;
}
