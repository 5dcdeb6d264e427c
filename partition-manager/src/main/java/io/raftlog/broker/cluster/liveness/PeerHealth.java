package io.raftlog.broker.cluster.liveness;

/**
 * The state of another node, as this node's failure detector sees it.
 *
 * <p>Immutable.
 *
 * @param quietMs the time since its last heartbeat
 * @param reason a readable explanation; empty if the node is alive
 */
public record PeerHealth(int nodeId, State state, long quietMs, String reason) {
    public enum State {
        /** No heartbeat has arrived yet. The node is not suspected. */
        UNKNOWN,
        HEARD,
        /** Silent for too long, or its process has ended. */
        SUSPECTED
    }
}
