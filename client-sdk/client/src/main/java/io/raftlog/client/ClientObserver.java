package io.raftlog.client;

import io.raftlog.model.TopicPartition;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Watches the records of a client, for metrics or tracing. The package {@code integration} has implementations. An
 * exception from an observer is logged, and does not affect the record.
 *
 * <p>Implementations must be thread-safe, and must not block.
 *
 * @see ClientConfig#withObserver
 */
public interface ClientObserver {
    /** Receives the outcome of an operation, exactly once. */
    interface Completion {
        /** @param failure null if the operation has succeeded */
        void complete(@Nullable Throwable failure);
    }

    /**
     * Called on the thread that sends a record, before it is serialized. The send completes on any thread, when the
     * record is acknowledged or has failed. A processor's {@link Output} completes when it is committed or discarded.
     *
     * @param headers the record's headers, which this call may change
     */
    default Completion onSend(String topic, List<Header> headers) {
        return failure -> {};
    }

    /**
     * Called when records of a partition are delivered to a poll, a handler or a processor.
     *
     * @param group empty for a consumer without a group
     * @param lag the offsets between the consumer's position and the high watermark of the last fetch
     */
    default void onReceive(String group, TopicPartition partition, int records, long lag) {}

    /** Called before each attempt of a handler or processor. The attempt runs and completes on the same thread. */
    default Completion onProcess(String group, ConsumerRecord<?, ?> record) {
        return failure -> {};
    }

    /** Called when a majority has stored that a record of a queue is finished. It is then never delivered again. */
    default void onAccepted(String queue, ConsumerRecord<?, ?> record) {}
}
