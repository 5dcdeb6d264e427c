package io.raftlog.broker.config;

import io.raftlog.partition.queue.QueuePolicy;
import io.raftlog.protocol.v1.QueueStart;
import java.time.Duration;
import java.util.Optional;

/**
 * The settings of one queue: its group's own, or else the node's defaults.
 *
 * <p>Immutable.
 *
 * @param policy the locks of the SDK's workers are shorter by default, because no connection tells when one is gone
 * @param readCommitted whether Kafka's consumers get only committed records; the SDK's workers always do
 * @param renewable whether Kafka's consumers may renew a lock
 * @param offsetReset the value of {@code share.auto.offset.reset}, if the group sets it
 */
public record QueueSettings(
        QueuePolicy policy, boolean readCommitted, boolean renewable, Optional<String> offsetReset) {
    /** The group setting for a fixed delay, which Kafka lacks. */
    public static final String DELAY = "share.delivery.delay.ms";

    private static final String BY_DURATION = "by_duration:";

    /** Where the queue starts in a new topic; empty unless its group sets that. */
    public Optional<QueueStart> start(long nowMs) {
        return offsetReset.map(reset -> {
            QueueStart.Builder start = QueueStart.newBuilder();
            if (reset.startsWith(BY_DURATION)) {
                Duration age = Duration.parse(reset.substring(BY_DURATION.length()));
                start.setTimestamp(age.compareTo(Duration.ofMillis(nowMs)) < 0 ? nowMs - age.toMillis() : 0);
            } else if (reset.equals("latest")) {
                start.setLatest(true);
            }
            return start.build();
        });
    }
}
