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

    /**
     * Raft entries from a dead leader may still be in the receive buffers after its connection has closed. The failover
     * lets them arrive by waiting until the replica's log has been unchanged for this long.
     */
    private static final long SETTLE_MS = 20;
    /** This timeout is longer than a typical election, so that a retry rarely interrupts one. */
    private static final long ELECTION_TIMEOUT_MS = 400;

    private static final long PRE_VOTE_BACKOFF_MS = 50;

    private static final Duration MAX_HEARTBEAT_INTERVAL = Duration.ofMillis(100);

    /** Returns settings with a heartbeat interval of 100 ms, or half of {@code suspectAfter} if that is shorter. */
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

    /**
     * Returns the time allowed for reconnecting a broken heartbeat stream. It grows with {@code suspectAfter}, because
     * what delays heartbeats also delays a TLS handshake.
     */
    public long reconnectTimeoutMs() {
        return Math.max(2 * heartbeatInterval.toMillis(), silenceMs() / 3);
    }

    /** Returns how long a Raft log must stay unchanged before it is compared with the logs of other replicas. */
    public long settleMs() {
        return SETTLE_MS;
    }

    /** Returns how long to wait for this node or a better candidate to win an election before retrying. */
    public long electionTimeoutMs() {
        return ELECTION_TIMEOUT_MS;
    }

    public long preVoteBackoffMs() {
        return PRE_VOTE_BACKOFF_MS;
    }
}
