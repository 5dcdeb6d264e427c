package io.raftlog.raft.host;

import io.raftlog.common.Throwables;
import io.raftlog.model.NodeAddress;
import io.raftlog.raft.PeerPort;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.RemoteGroupState;
import io.raftlog.raft.transport.PeerIds;
import io.raftlog.raft.transport.PeerTransport;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes the Raft ports of the cluster's nodes.
 *
 * <p>Thread-safe.
 */
public final class RaftPeers {
    private static final Logger LOG = LoggerFactory.getLogger(RaftPeers.class);
    /** The result of {@link #unreachable} for a port that accepts the connection, as that of an overloaded node does. */
    public static final String NO_RESPONSE = "no response in time";

    private static final UUID NO_GROUP = new UUID(0, 1); // Ratis rejects the zero UUID.

    private final PeerTransport transport;

    RaftPeers(PeerTransport transport) {
        this.transport = transport;
    }

    /** Returns the port for the traffic between nodes that is not Raft's own. */
    public PeerPort port() {
        return transport.port();
    }

    /** Queries a node for its state of a group. May block for seconds. */
    public RemoteGroupState probe(UUID groupId, RaftMember node) {
        try {
            return transport.probe(PeerIds.peer(node), groupId);
        } catch (IOException e) {
            LOG.debug("no response from node {} about group {}", node.nodeId(), groupId, e);
            return RemoteGroupState.UNREACHABLE;
        }
    }

    /**
     * Probes the Raft port of a node, which may be the local node. Returns the reason if it is unreachable, otherwise
     * empty. May block for seconds.
     *
     * @param elsewhere a possible new address of the node. If the node responds only there, all groups use that address
     *     from now on
     */
    public Optional<String> unreachable(RaftMember node, Optional<NodeAddress> elsewhere) {
        Optional<String> reason = unreachable(node);
        if (reason.isPresent() && transport.redirect(PeerIds.peer(node), elsewhere)) {
            LOG.info(
                    "node {} is not at {} any more, but at {}", node.nodeId(), node.address(), elsewhere.orElseThrow());
            return Optional.empty();
        }
        return reason;
    }

    private Optional<String> unreachable(RaftMember node) {
        try {
            transport.probe(PeerIds.peer(node), NO_GROUP);
            return Optional.empty();
        } catch (IOException e) {
            Throwable root = Throwables.rootCause(e);
            if (root instanceof TimeoutException
                    || (root instanceof SocketTimeoutException
                            && Throwables.message(root).startsWith("Read"))) {
                return Optional.of(NO_RESPONSE);
            }
            return Optional.of(
                    root instanceof UnknownHostException
                            ? "this machine cannot resolve the name "
                                    + node.address().host()
                            : Throwables.message(root));
        }
    }
}
