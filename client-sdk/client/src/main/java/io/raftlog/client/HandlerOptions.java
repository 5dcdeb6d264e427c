package io.raftlog.client;

import io.raftlog.common.Durations;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Options for calling a {@link RecordHandler}.
 *
 * <p>Immutable.
 *
 * @param concurrency the maximum number of keys that are processed concurrently. Records with the same key are
 *     processed sequentially, as are the records of a partition that have no key. In a queue it is the number of records
 * @param retryDelays the delay before each retry of a failed record; the delay blocks only records with the same key
 * @param deadLetterTopic the topic for records whose last retry failed; if empty, such a record stops the subscription,
 *     or in a queue is dead
 * @param maxInFlight the number of unfinished records at which fetching of a partition is paused
 */
public record HandlerOptions(
        int concurrency, List<Duration> retryDelays, Optional<String> deadLetterTopic, int maxInFlight) {
    public HandlerOptions {
        if (concurrency < 1 || concurrency > 1_000) {
            throw new IllegalArgumentException("concurrency " + concurrency + " is not in 1..1000");
        }
        if (maxInFlight < 1) {
            throw new IllegalArgumentException("maxInFlight " + maxInFlight + " is less than 1");
        }
        retryDelays = List.copyOf(retryDelays);
        retryDelays.forEach(delay -> Durations.requireNotNegative("retry delay", delay));
    }

    /** Returns the default options: a concurrency of 1, retries after 1 s, 10 s and 1 min, and no dead letter topic. */
    public static HandlerOptions defaults() {
        return new HandlerOptions(
                1,
                List.of(Duration.ofSeconds(1), Duration.ofSeconds(10), Duration.ofMinutes(1)),
                Optional.empty(),
                1_000);
    }

    public HandlerOptions withConcurrency(int keys) {
        return new HandlerOptions(keys, retryDelays, deadLetterTopic, maxInFlight);
    }

    /** Sets the delay before each retry. Without arguments, a failed record is not retried. */
    public HandlerOptions withRetryDelays(Duration... delays) {
        return new HandlerOptions(concurrency, List.of(delays), deadLetterTopic, maxInFlight);
    }

    /** Sets the dead letter topic, which must exist. {@link DeadLetter} describes its records. */
    public HandlerOptions withDeadLetterTopic(String topic) {
        return new HandlerOptions(concurrency, retryDelays, Optional.of(topic), maxInFlight);
    }

    public HandlerOptions withMaxInFlight(int records) {
        return new HandlerOptions(concurrency, retryDelays, deadLetterTopic, records);
    }
}
