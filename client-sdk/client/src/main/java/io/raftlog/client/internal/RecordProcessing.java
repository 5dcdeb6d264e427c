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
     * The offset that may be committed automatically: all records delivered before it are processed. Empty if there is
     * no such offset yet.
     */
    OptionalLong processed(TopicPartition partition);

    /** The offset after the last delivered record. */
    OptionalLong delivered(TopicPartition partition);

    /** Starts no more records of the partition. True once none is being processed. */
    boolean drain(TopicPartition partition);

    /** Forgets the partition. */
    void ended(TopicPartition partition);

    /** The oldest unfinished record of each partition. May be called from any thread. */
    Map<TopicPartition, InFlight> inFlight();

    /**
     * How long the slowest partition of a handler has made no progress; 0 for an application that polls. May be called
     * from any thread.
     */
    long idleNanos(long nowNanos);

    /** A record that is being processed, and since when, by the client's clock. */
    record InFlight(long offset, long sinceNanos) {}
}
