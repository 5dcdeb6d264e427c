package io.raftlog.tools.mirror;

import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Reads the committed records of many partitions of a {@link Source}.
 *
 * <p>Confined to one thread, except for {@link #wakeup}.
 */
public interface Fetcher extends AutoCloseable {
    /** The result for one partition. */
    sealed interface Result {
        TopicPartition partition();
    }

    /**
     * The log from an offset on.
     *
     * @param offset the offset that was requested. The first span may begin before it
     * @param spans in the order of their offsets. Offsets between them were removed by compaction
     */
    record Fetched(TopicPartition partition, long offset, List<Span> spans) implements Result {}

    /** The log may have been truncated since the last result, because its leader has changed or failed. */
    record Interrupted(TopicPartition partition, String reason) implements Result {}

    /** The log cannot be read, and no retry helps. */
    record Unreadable(TopicPartition partition, String reason) implements Result {}

    /**
     * Fetches from these offsets, and returns what has arrived within the timeout. A result may be for an offset of an earlier
     * call.
     *
     * @param maxBytes about the most that is requested at a time
     * @param moreSoon whether further partitions will be requested soon, which a long poll must not hold up
     */
    List<Result> poll(Map<TopicPartition, Long> offsets, int maxBytes, boolean moreSoon, Duration timeout)
            throws InterruptedException;

    /** Ends the wait of the current or the next {@link #poll}. */
    void wakeup();

    @Override
    void close();
}
