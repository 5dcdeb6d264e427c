package io.raftlog.client;

import io.raftlog.common.Durations;
import java.time.Duration;

/**
 * How a subscription calls its {@link RecordProcessor}, and how often it commits.
 *
 * <p>Immutable.
 *
 * @param handling the same options as for a {@link RecordHandler}, except that a dead letter is committed in one
 *     transaction with the offset of its record, and records count as unfinished until they are committed
 * @param commitInterval how long output is collected before its transaction is committed
 */
public record ProcessOptions(HandlerOptions handling, Duration commitInterval) {
    public ProcessOptions {
        Durations.requirePositive("commitInterval", commitInterval);
    }

    /** As {@link HandlerOptions#defaults}, with up to 10,000 records in flight; commits every 100 ms. */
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
