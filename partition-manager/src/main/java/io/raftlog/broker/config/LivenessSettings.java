package io.raftlog.broker.config;

import java.time.Duration;

/**
 * Timing of the failure detector.
 *
 * <p>Immutable.
 *
 * @param heartbeatInterval between two heartbeats
 * @param suspectAfter a node without a heartbeat for this long is suspected
 */
public record LivenessSettings(Duration heartbeatInterval, Duration suspectAfter) {
    /** How often the detector runs. */
    public static final Duration TICK = Duration.ofMillis(25);

    /** Raft entries of a dead leader may still be in the receive buffers when its connection has closed. */
    private static final long SETTLE_MS = 20;
    /** More than an election takes. */
    private static final long PATIENCE_MS = 400;

    private static final long ASK_AGAIN_MS = 50;

    private static final Duration HEARTBEATS = Duration.ofMillis(100);

    /** Ten heartbeats a second, or more if that is less than two in the given time. */
    public static LivenessSettings of(Duration suspectAfter) {
        Duration half = suspectAfter.dividedBy(2);
        return new LivenessSettings(half.compareTo(HEARTBEATS) < 0 ? half : HEARTBEATS, suspectAfter);
    }

    public LivenessSettings {
        if (suspectAfter.compareTo(heartbeatInterval.multipliedBy(2)) < 0) {
            throw new IllegalArgumentException(
                    "silence of " + suspectAfter + " is less than two heartbeat intervals of " + heartbeatInterval);
        }
    }

    public long silenceMs() {
        return suspectAfter.toMillis();
    }

    /** How long a broken stream may take to be opened again. */
    public long redialMs() {
        return 2 * heartbeatInterval.toMillis();
    }

    /** For how long a Raft log must not have grown before it is compared with others. */
    public long settleMs() {
        return SETTLE_MS;
    }

    /** How long to wait for an election, of this node or of a better candidate, before trying again. */
    public long electionTimeoutMs() {
        return PATIENCE_MS;
    }

    public long askAgainMs() {
        return ASK_AGAIN_MS;
    }
}
