package io.raftlog.broker.cluster.liveness;

import io.raftlog.broker.config.LivenessSettings;

/**
 * The state of the heartbeat stream from one node.
 *
 * <p>When a process dies, the operating system closes its connections. A broken stream therefore suggests a crash, and
 * a refused reconnect then proves that the process is gone. A process that is paused or cut off from the network only
 * stops sending heartbeats. Missing heartbeats are inconclusive, because other nodes may still receive them.
 *
 * <p>This class performs no I/O and reads no clock. Not thread-safe.
 */
final class PeerHeartbeats {
    /** The state of the node, as inferred from its heartbeat stream. */
    enum PeerSignal {
        /** No heartbeat has been received yet. */
        UNKNOWN,
        HEARD,
        /** The stream is open, but no heartbeat arrives. */
        SILENT,
        /** The connection was refused or could not be reopened in time, so the process is presumed dead. */
        GONE
    }

    private static final long NEVER = -1;

    /** Reopening a stream takes one round trip each for TCP, TLS, the port's handshake and the first heartbeat. */
    private static final int ROUND_TRIPS_TO_RECONNECT = 4;

    private final LivenessSettings settings;
    private final RoundTrip roundTrip = new RoundTrip();
    private final long monitoredSinceMs;
    private long incarnation;
    private long lastHeartbeatMs;
    private long brokenAtMs = NEVER;
    private boolean refused;
    private String failure = "";

    PeerHeartbeats(LivenessSettings settings, long nowMs) {
        this.settings = settings;
        this.monitoredSinceMs = nowMs;
    }

    /**
     * Records a heartbeat. Returns whether the node has restarted since its previous heartbeat, in which case the
     * groups that it led have no leader.
     */
    boolean onHeartbeat(long newIncarnation, long nowMs) {
        boolean restarted = incarnation != 0 && incarnation != newIncarnation;
        incarnation = newIncarnation;
        lastHeartbeatMs = nowMs;
        brokenAtMs = NEVER;
        refused = false;
        failure = "";
        return restarted;
    }

    /** Records that the stream ended or could not be opened. */
    void broken(String reason, long nowMs) {
        if (brokenAtMs == NEVER) {
            brokenAtMs = nowMs;
        }
        failure = reason;
    }

    /** Records that the heartbeat stream was refused, which means that the node is down, starting or stopping. */
    void refused(String reason, long nowMs) {
        broken(reason, nowMs);
        refused = true;
    }

    PeerSignal signal(long nowMs) {
        if (refused) {
            return PeerSignal.GONE;
        } else if (incarnation == 0) {
            return PeerSignal.UNKNOWN;
        } else if (brokenAtMs != NEVER && nowMs - brokenAtMs >= reconnectTimeoutMs()) {
            return PeerSignal.GONE;
        }
        return nowMs - lastHeartbeatMs < settings.silenceMs() ? PeerSignal.HEARD : PeerSignal.SILENT;
    }

    private long reconnectTimeoutMs() {
        return settings.reconnectTimeoutMs() + ROUND_TRIPS_TO_RECONNECT * roundTrip.estimateMs();
    }

    RoundTrip roundTrip() {
        return roundTrip;
    }

    /** Whether the node is alive, or has not been monitored long enough to know. */
    boolean mayBeAlive(long nowMs) {
        PeerSignal signal = signal(nowMs);
        boolean monitoredLongEnough = nowMs - monitoredSinceMs >= settings.silenceMs();
        return signal == PeerSignal.HEARD || (signal == PeerSignal.UNKNOWN && !monitoredLongEnough);
    }

    /** Describes why the node is not considered alive; empty if it is alive. */
    String reason(long nowMs) {
        return switch (signal(nowMs)) {
            case HEARD -> "";
            case UNKNOWN -> failure.isEmpty() ? "no heartbeat yet" : failure;
            case SILENT -> "no heartbeat for " + (nowMs - lastHeartbeatMs) + " ms";
            case GONE -> failure;
        };
    }

    /** Returns the time since the last heartbeat, or since monitoring began if there was none. */
    long heartbeatAgeMs(long nowMs) {
        return nowMs - (incarnation == 0 ? monitoredSinceMs : lastHeartbeatMs);
    }
}
