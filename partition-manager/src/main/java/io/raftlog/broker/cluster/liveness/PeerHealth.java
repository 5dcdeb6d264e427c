package io.raftlog.broker.cluster.liveness;

/**
 * The state of another node according to the local failure detector.
 *
 * <p>Immutable.
 *
 * @param heartbeatAgeMs the time since its last heartbeat
 * @param reason a readable explanation; empty if the node is alive
 */
public record PeerHealth(int nodeId, State state, long heartbeatAgeMs, String reason) {
    public enum State {
        /** No heartbeat has arrived yet. The node is not suspected. */
        UNKNOWN,
        HEARD,
        /** The node's heartbeats have timed out, or its process has exited. */
        SUSPECTED
    }
}
