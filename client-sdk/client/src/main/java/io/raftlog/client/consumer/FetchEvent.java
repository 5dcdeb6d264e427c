package io.raftlog.client.consumer;

import io.raftlog.client.routing.Failure;
import io.raftlog.model.TopicPartition;
import io.raftlog.record.RecordBatch;
import java.util.List;

/**
 * What the fetcher passes to the reader's thread.
 *
 * <p>Immutable.
 */
public sealed interface FetchEvent {
    /** Valid batches in order. The first one contains the position, or is the next one that exists. */
    record Batches(TopicPartition partition, long generation, List<RecordBatch> batches) implements FetchEvent {
        public Batches {
            batches = List.copyOf(batches);
        }
    }

    /** Fetching this partition has stopped. Nothing more arrives in this generation. */
    record Failed(TopicPartition partition, long generation, Failure failure, long logStartOffset, long highWatermark)
            implements FetchEvent {}

    /** Interrupts the reader's wait. */
    record Wakeup() implements FetchEvent {}
}
