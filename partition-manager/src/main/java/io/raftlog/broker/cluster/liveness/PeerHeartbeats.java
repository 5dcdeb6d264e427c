package io.raftlog.broker.cluster.liveness;

import io.raftlog.broker.config.LivenessSettings;

/**
 * The state of the heartbeat stream from one node.
 *
 * <p>When a process dies, the operating system closes its connections. So a broken stream is a hint, and a refused
 * connection after it proves that the process is gone. A process that is paused or cut off from the network is only
 * silent. That proves nothing: other nodes may still receive its heartbeats.
 *
 * <p>Pure: all input, the time included, comes as parameters. Confined to one thread.
 */
final class PeerHeartbeats {
    /** What the stream says about the node. */
    enum PeerSignal {
        /** No heartbeat yet. */
        UNKNOWN,
        HEARD,
        /** The stream is open, but no heartbeat arrives. */
        SILENT,
        /** The connection was refused, or did not come back: the process has ended. */
        GONE
    }

    private static final long NEVER = -1;

    private final LivenessSettings settings;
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
    boolean onHeartbeat(long from, long nowMs) {
        boolean restarted = incarnation != 0 && incarnation != from;
        incarnation = from;
        lastHeartbeatMs = nowMs;
        brokenAtMs = NEVER;
        refused = false;
        failure = "";
        return restarted;
    }

    /** The stream ended, or could not be opened. */
    void broken(String reason, long nowMs) {
        if (brokenAtMs == NEVER) {
            brokenAtMs = nowMs;
        }
        failure = reason;
    }

    /** The stream was refused: the node's process has ended, is starting, or is stopping. */
    void refused(String reason, long nowMs) {
        broken(reason, nowMs);
        refused = true;
    }

    PeerSignal signal(long nowMs) {
        if (refused) {
            return PeerSignal.GONE;
        } else if (incarnation == 0) {
            return PeerSignal.UNKNOWN;
        } else if (brokenAtMs != NEVER && nowMs - brokenAtMs >= settings.reconnectTimeoutMs()) {
            return PeerSignal.GONE;
        }
        return nowMs - lastHeartbeatMs < settings.silenceMs() ? PeerSignal.HEARD : PeerSignal.SILENT;
    }

    /** Whether the node is alive, or has not been monitored long enough to know. */
    boolean mayBeAlive(long nowMs) {
        PeerSignal signal = signal(nowMs);
        boolean monitoredLongEnough = nowMs - monitoredSinceMs >= settings.silenceMs();
        return signal == PeerSignal.HEARD || (signal == PeerSignal.UNKNOWN && !monitoredLongEnough);
    }

    /** A readable explanation; empty if the node is alive. */
    String reason(long nowMs) {
        return switch (signal(nowMs)) {
            case HEARD -> "";
            case UNKNOWN -> failure.isEmpty() ? "no heartbeat yet" : failure;
            case SILENT -> "no heartbeat for " + (nowMs - lastHeartbeatMs) + " ms";
            case GONE -> failure;
        };
    }

    /** The time since its last heartbeat, or since monitoring began if there was none. */
    long quietMs(long nowMs) {
        return nowMs - (incarnation == 0 ? monitoredSinceMs : lastHeartbeatMs);
    }
}
