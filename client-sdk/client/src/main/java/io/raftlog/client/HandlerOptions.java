package io.raftlog.client;

import io.raftlog.common.Durations;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * How a subscription calls its {@link RecordHandler}.
 *
 * <p>Immutable.
 *
 * @param concurrency how many keys are processed at the same time; records with the same key, and those of one
 *     partition without a key, are processed one after the other
 * @param retryDelays the delay before each retry of a failed record; only records with the same key wait meanwhile
 * @param deadLetterTopic the topic for records whose last retry failed; if empty, such a record stops the subscription
 * @param maxInFlight the number of unfinished records of a partition at which fetching it pauses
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

    /** One key at a time; retries after 1 s, 10 s and 1 min; then the subscription stops. */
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
