package io.raftlog.raft;

import io.raftlog.tls.NodeKeys;
import java.util.Optional;

/**
 * Tells the Raft port whether it can use TLS, and whether it must.
 *
 * <p>Thread-safe. The methods must not block; {@link #requiresTls} is called for each frame of a plain connection.
 */
public interface PeerSecurity {
    /** A node without keys in an open cluster. */
    PeerSecurity NONE = new PeerSecurity() {
        @Override
        public Optional<NodeKeys> keys() {
            return Optional.empty();
        }

        @Override
        public boolean requiresTls() {
            return false;
        }
    };

    Optional<NodeKeys> keys();

    /** Whether plain connections from and to other nodes are refused. */
    boolean requiresTls();

    /**
     * Reports that a node that has proved its identity accepts plain connections. A new node can learn only in this
     * way that it may talk to a metadata leader that has no keys yet.
     */
    default void peerAcceptsPlain() {}
}
