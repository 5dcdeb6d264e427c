package io.raftlog.broker.config;

import java.time.Duration;

/**
 * Timing of the failure detector.
 *
 * <p>Immutable.
 *
 * @param heartbeatInterval the time between two heartbeats
 * @param suspectAfter a node without a heartbeat for this long is suspected
 */
public record LivenessSettings(Duration heartbeatInterval, Duration suspectAfter) {
    /** How often the detector runs. */
    public static final Duration TICK = Duration.ofMillis(25);

    /** Raft entries of a dead leader may still be in the receive buffers when its connection has closed. */
    private static final long SETTLE_MS = 20;
    /** This timeout is longer than a typical election. */
    private static final long ELECTION_TIMEOUT_MS = 400;

    private static final long PRE_VOTE_BACKOFF_MS = 50;

    private static final Duration MAX_HEARTBEAT_INTERVAL = Duration.ofMillis(100);

    /** Settings with ten heartbeats a second, and at least two within {@code suspectAfter}. */
    public static LivenessSettings of(Duration suspectAfter) {
        Duration half = suspectAfter.dividedBy(2);
        return new LivenessSettings(
                half.compareTo(MAX_HEARTBEAT_INTERVAL) < 0 ? half : MAX_HEARTBEAT_INTERVAL, suspectAfter);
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
    public long reconnectTimeoutMs() {
        return 2 * heartbeatInterval.toMillis();
    }

    /** For how long a Raft log must not have grown before it is compared with others. */
    public long settleMs() {
        return SETTLE_MS;
    }

    /** How long to wait for an election, of this node or of a better candidate, before trying again. */
    public long electionTimeoutMs() {
        return ELECTION_TIMEOUT_MS;
    }

    public long preVoteBackoffMs() {
        return PRE_VOTE_BACKOFF_MS;
    }
}
