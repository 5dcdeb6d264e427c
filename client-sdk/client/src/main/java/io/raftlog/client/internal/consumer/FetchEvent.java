package io.raftlog.client.internal.consumer;

import io.raftlog.client.internal.routing.Failure;
import io.raftlog.model.TopicPartition;
import io.raftlog.record.RecordBatch;
import java.util.List;

/**
 * An event that the fetcher passes to the polling thread.
 *
 * <p>Immutable.
 */
public sealed interface FetchEvent {
    /**
     * Validated batches, in offset order. The first batch contains the fetch offset, or starts after that offset if
     * compaction has left a gap.
     */
    record Batches(TopicPartition partition, long generation, List<RecordBatch> batches, long highWatermark)
            implements FetchEvent {
        public Batches {
            batches = List.copyOf(batches);
        }
    }

    /**
     * Fetching of the partition has stopped because of an error. No further events follow for the partition until a
     * seek starts a new generation.
     */
    record Failed(TopicPartition partition, long generation, Failure failure, long logStartOffset, long highWatermark)
            implements FetchEvent {}

    /** Wakes up the polling thread if it is waiting for an event. */
    record Wakeup() implements FetchEvent {}
}
