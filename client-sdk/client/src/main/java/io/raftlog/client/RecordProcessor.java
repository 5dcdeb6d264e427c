package io.raftlog.client;

/** Transforms the records of a {@link Subscription} into output records, one at a time per key. */
@FunctionalInterface
public interface RecordProcessor<K, V> {
    /**
     * Processes one record. If it throws, what it has written is dropped, and it is called again later, as {@link
     * ProcessOptions} say. It may also be called again after a failure of this member, for records whose output was not
     * committed. So it should have no side effects other than its output.
     */
    void process(ConsumerRecord<K, V> record, Output<K, V> out) throws Exception;
}
