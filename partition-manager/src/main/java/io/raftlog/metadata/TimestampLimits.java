package io.raftlog.metadata;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.ShellCommand;
import java.time.Instant;
import java.util.Optional;

/**
 * The maximum difference between a record's timestamp and the time of its append, as in Kafka (KIP-937). Retention is
 * based on record timestamps, so a timestamp far in the future would keep its segment from being deleted.
 *
 * <p>Immutable.
 *
 * @param beforeMaxMs {@code message.timestamp.before.max.ms}
 * @param afterMaxMs {@code message.timestamp.after.max.ms}
 */
public record TimestampLimits(long beforeMaxMs, long afterMaxMs) {
    static final TimestampLimits NONE = new TimestampLimits(Long.MAX_VALUE, Long.MAX_VALUE);

    /**
     * Returns a refusal if the timestamp is outside the limits.
     *
     * @param earliestMs the earliest estimate of the current time, against which old timestamps are checked
     * @param latestMs the latest estimate of the current time, against which future timestamps are checked
     */
    public Optional<Refusal> check(String topic, long timestamp, long earliestMs, long latestMs) {
        if (timestamp - latestMs > afterMaxMs) {
            return Optional.of(refusal(topic, timestamp, latestMs, "after", afterMaxMs));
        }
        return earliestMs - timestamp > beforeMaxMs
                ? Optional.of(refusal(topic, timestamp, earliestMs, "before", beforeMaxMs))
                : Optional.empty();
    }

    private static Refusal refusal(String topic, long timestamp, long nowMs, String side, long limitMs) {
        String key = "message.timestamp." + side + ".max.ms";
        return new Refusal(
                ErrorCode.INVALID_TIMESTAMP,
                "a record for topic \"" + topic + "\" has the timestamp " + timestamp + " ("
                        + Instant.ofEpochMilli(timestamp) + "), more than " + limitMs + " ms " + side
                        + " the cluster's time, " + Instant.ofEpochMilli(nowMs),
                "use milliseconds since 1970, and check the clock of the producer's machine; if the timestamp is right: "
                        + ShellCommand.of("topic alter", topic).with("--set", key, "MS"));
    }
}
