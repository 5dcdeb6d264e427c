package io.raftlog.metadata;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.time.Instant;
import java.util.Optional;

/**
 * How far the timestamps of records may be from the current time when they are appended, as in Kafka's settings of the
 * same names (KIP-937). Retention uses these timestamps: a record with one far in the future would keep its segment
 * until then.
 *
 * <p>Immutable.
 *
 * @param beforeMaxMs {@code message.timestamp.before.max.ms}
 * @param afterMaxMs {@code message.timestamp.after.max.ms}
 */
public record TimestampLimits(long beforeMaxMs, long afterMaxMs) {
    static final TimestampLimits NONE = new TimestampLimits(Long.MAX_VALUE, Long.MAX_VALUE);

    /**
     * Why a topic refuses a record with this timestamp; empty if it accepts it.
     *
     * @param earliestMs the lower bound of the current time
     * @param latestMs the upper bound of the current time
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
                "give milliseconds since 1970, and check the clock of the producer's machine; if the timestamp is right:"
                        + " raftlog topic alter " + topic + " --set " + key + "=MS");
    }
}
