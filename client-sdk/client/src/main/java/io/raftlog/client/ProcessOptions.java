package io.raftlog.client;

import io.raftlog.common.Durations;
import java.time.Duration;

/**
 * Options for calling a {@link RecordProcessor} and committing its output.
 *
 * <p>Immutable.
 *
 * @param handling the concurrency and retry options. They work as for a {@link RecordHandler}, with two differences. A
 *     dead letter is written in the transaction that commits the failed record's offset. A record counts as in flight
 *     until it is committed
 * @param commitInterval how long output is collected before its transaction is committed
 */
public record ProcessOptions(HandlerOptions handling, Duration commitInterval) {
    public ProcessOptions {
        Durations.requirePositive("commitInterval", commitInterval);
    }

    /** Returns {@link HandlerOptions#defaults} with up to 10,000 records in flight, and a commit interval of 100 ms. */
    public static ProcessOptions defaults() {
        return new ProcessOptions(HandlerOptions.defaults().withMaxInFlight(10_000), Duration.ofMillis(100));
    }

    public ProcessOptions withConcurrency(int keys) {
        return new ProcessOptions(handling.withConcurrency(keys), commitInterval);
    }

    /** Sets the delay before each retry. Without arguments, a failed record is not retried. */
    public ProcessOptions withRetryDelays(Duration... delays) {
        return new ProcessOptions(handling.withRetryDelays(delays), commitInterval);
    }

    /** Sets the dead letter topic, which must exist. {@link DeadLetter} describes its records. */
    public ProcessOptions withDeadLetterTopic(String topic) {
        return new ProcessOptions(handling.withDeadLetterTopic(topic), commitInterval);
    }

    public ProcessOptions withMaxInFlight(int records) {
        return new ProcessOptions(handling.withMaxInFlight(records), commitInterval);
    }

    public ProcessOptions withCommitInterval(Duration interval) {
        return new ProcessOptions(handling, interval);
    }
}
