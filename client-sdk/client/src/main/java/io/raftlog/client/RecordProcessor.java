package io.raftlog.client;

/** Transforms the records of a {@link Subscription} into output records, one at a time per key. */
@FunctionalInterface
public interface RecordProcessor<K, V> {
    /**
     * Processes one record. If this method throws, its output is discarded and the record is retried as the
     * {@link ProcessOptions} specify. After a failure of this member, records whose output was not committed may be
     * processed again. So the method should have no side effects other than its output.
     */
    void process(ConsumerRecord<K, V> record, Output<K, V> out) throws Exception;
}
