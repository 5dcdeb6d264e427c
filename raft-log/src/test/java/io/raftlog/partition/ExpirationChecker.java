package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.record.RecordBatch;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Checks in a simulation that no producer expires too early. Requests are in flight for less than the expiration time,
 * so a retry always arrives while the partition can still deduplicate it.
 */
final class ExpirationChecker {
    /** Maximum time, in steps, that a request may be in flight. */
    private static final long MAX_DELAY = 100;

    private final long steps;
    /** Maps each producer to the send time of its latest acknowledged batch. */
    private final Map<Long, Long> lastAcknowledged = new HashMap<>();

    /** @param retrySteps number of steps during which a batch may be sent again */
    ExpirationChecker(long retrySteps) {
        steps = retrySteps + MAX_DELAY;
    }

    long steps() {
        return steps;
    }

    Duration duration() {
        return Duration.ofNanos(steps);
    }

    boolean isLostInTransit(long sentAt, long now) {
        return now - sentAt > MAX_DELAY;
    }

    void acknowledged(ByteBuffer batch, long sentAt) {
        lastAcknowledged.merge(RecordBatch.of(batch).producerId(), sentAt, Math::max);
    }

    /** Called when an up-to-date leader has rejected the producer as unknown. */
    void unknown(ByteBuffer batch, long now) {
        long producer = RecordBatch.of(batch).producerId();
        Long sentAt = lastAcknowledged.get(producer);
        assertThat(sentAt == null || now - sentAt >= steps)
                .as("producer %d, sent at %s and acknowledged, is unknown at %d", producer, sentAt, now)
                .isTrue();
    }
}
