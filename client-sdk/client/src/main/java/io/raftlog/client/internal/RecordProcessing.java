package io.raftlog.client.internal;

import io.raftlog.client.ConsumerRecords;
import io.raftlog.model.TopicPartition;
import java.util.Map;
import java.util.OptionalLong;

/** Tracks how far the application has processed the records of a group member. */
interface RecordProcessing<K, V> {
    /** Called when a poll begins. */
    void onPollStart();

    /** Called with the records that are about to be passed to the application. */
    void delivered(ConsumerRecords<K, V> records);

    /**
     * Returns the offset below which all delivered records are processed, which is safe to commit automatically.
     * Returns empty if there is no such offset yet.
     */
    OptionalLong processed(TopicPartition partition);

    /** The offset after the last delivered record. */
    OptionalLong delivered(TopicPartition partition);

    /**
     * Stops the processing of further records of the partition. Returns true if none of its records is still being
     * processed.
     */
    boolean drain(TopicPartition partition);

    /** Removes the state of a partition that is no longer assigned. */
    void ended(TopicPartition partition);

    /** The oldest unfinished record of each partition. May be called from any thread. */
    Map<TopicPartition, InFlight> inFlight();

    /**
     * Returns the longest time that a handler has gone without progress in any partition; 0 for an application that
     * polls. May be called from any thread.
     */
    long idleNanos(long nowNanos);

    /** A record that is being processed, with its start time on the client's clock. */
    record InFlight(long offset, long sinceNanos) {}
}
