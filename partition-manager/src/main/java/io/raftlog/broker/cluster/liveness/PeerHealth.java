package io.raftlog.broker.cluster.liveness;

/**
 * The state of another node, as this node's failure detector sees it.
 *
 * <p>Immutable.
 *
 * @param quietMs since its last heartbeat
 * @param reason for people; empty if the node is alive
 */
public record PeerHealth(int nodeId, State state, long quietMs, String reason) {
    public enum State {
        /** No heartbeat yet. Nothing is done about it. */
        UNKNOWN,
        HEARD,
        /** Silent for too long, or its process has ended. */
        SUSPECTED
    }
}
