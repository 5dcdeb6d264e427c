package io.raftlog.raft.transport;

import io.raftlog.common.ThrottledLog;
import io.raftlog.model.NodeAddress;
import io.raftlog.raft.ClusterNodes;
import io.raftlog.raft.RemoteFailureException;
import io.raftlog.raft.owner.OwnedReplica;
import io.raftlog.raft.owner.OwnedReplicas;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.IntFunction;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which nodes this node talks to, by the {@link Handshake} and the certificate of each connection.
 *
 * <p>Thread-safe.
 */
final class PeerAdmission {
    private static final Logger LOG = LoggerFactory.getLogger(PeerAdmission.class);
    private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(5);
    private static final String STALE = "it remembers a later state of this node's data directory";

    static final String OUTDATED = "this node has got its founding id since the handshake";

    /** Begins the refusal of a second process. The address of the first one follows. */
    private static final String IN_USE = "its id is in use by the node at ";

    private final Incarnations incarnations = new Incarnations();
    private final ClusterNodes nodes;
    private final RaftServer server;
    private final OwnedReplicas replicas;
    private final PeerTls tls;

    /** Refusals are logged at INFO level, because they are normal while a node joins. */
    private final ThrottledLog refusals = new ThrottledLog(LOG::info, System::nanoTime);

    PeerAdmission(ClusterNodes nodes, RaftServer server, OwnedReplicas replicas) {
        this.replicas = replicas;
        this.nodes = nodes;
        this.server = server;
        this.tls = new PeerTls(nodes.clusterId(), nodes.security());
    }

    PeerTls tls() {
        return tls;
    }

    /** This node's handshake for the node with the given peer id. */
    Handshake handshakeFor(String peer) {
        return handshakeFor(PeerIds.parse(ByteString.copyFromUtf8(peer)));
    }

    private Handshake handshakeFor(int nodeId) {
        return new Handshake(nodes.clusterId(), nodes.founding(), ownId(), nodes.generation(), nodes.epochOf(nodeId));
    }

    /** The call id of this node's handshakes; see {@link Incarnations}. */
    long incarnation() {
        return incarnations.own();
    }

    /** Handles the refusal of this node's handshake by a node that it has connected to. */
    void refused(RemoteFailureException refusal) throws IOException {
        if (refusal.reason().startsWith(IN_USE)) {
            try {
                nodes.idInUse(NodeAddress.parse(refusal.reason().substring(IN_USE.length())));
            } catch (IllegalArgumentException malformed) {
                throw new IOException("the refusal of the handshake names no valid address", malformed);
            }
        }
    }

    /** Throws unless this node's replicas may grant and request votes. */
    void requireMayVote() throws IOException {
        if (!nodes.mayVote()) {
            throw new ServerNotReadyException("node " + ownId() + " is checking that its data directory is current");
        }
    }

    int ownId() {
        return PeerIds.nodeId(server.getId());
    }

    /**
     * Checks the handshake of a node that this node has connected to. The address may have been reassigned to another
     * node. Without this check, that node could be reached under two ids and count twice towards a quorum.
     *
     * @param expected the peer id of the node
     * @param sent this node's handshake
     * @return the node's handshake
     */
    Handshake checkReply(String expected, FrameSocket socket, Handshake sent, ByteString reply) throws IOException {
        Handshake found = Handshake.read(reply);
        if (!found.clusterId().equals(nodes.clusterId())) {
            throw new IOException("the address belongs to cluster " + found.clusterId());
        }
        if (PeerIds.parse(ByteString.copyFromUtf8(expected)) != found.nodeId()) {
            throw new IOException("the address belongs to node n" + found.nodeId());
        }
        Optional<String> unproven = unproven(found, socket);
        if (unproven.isPresent()) {
            throw new IOException(unproven.get());
        }
        // A new node would have adopted the founding that this node has named.
        boolean used = found.isUsed() || sent.founding().isPresent();
        Optional<String> foreign = nodes.meet(found.nodeId(), found.founding(), used);
        if (foreign.isPresent() || !isCurrent(found)) {
            throw new IOException(foreign.orElse(OUTDATED));
        }
        nodes.reached(found.nodeId(), found.generation());
        Optional<String> fenced = nodes.refusal(found.nodeId(), found.generation());
        if (fenced.isPresent()) {
            throw new IOException(fenced.get());
        }
        if (nodes.isStale(found.nodeId(), found.remembered(), /* outgoing= */ true)) {
            throw new IOException(STALE);
        }
        return found;
    }

    /** Whether this node still has the founding with which a connection was admitted. Two new nodes may adopt different ones. */
    boolean isCurrent(Handshake admitted) {
        return admitted.founding().equals(nodes.founding());
    }

    /**
     * Exchanges the handshakes of an incoming connection, and returns the caller's, with the founding that both share from now on. A caller that is refused still gets
     * this node's handshake, so that it can work out why it was refused. A caller without the right certificate gets only the reason.
     *
     * @param holders see {@link Incarnations#rivalOf}
     * @throws IOException if the connection must be closed
     */
    Handshake accept(FrameSocket socket, IntFunction<Optional<Incarnations.Holder>> holders) throws IOException {
        socket.setTimeout(HANDSHAKE_TIMEOUT);
        Frame first = socket.read();
        socket.setTimeout(Duration.ZERO);
        if (first.kind() != FrameKind.IDENTIFY) {
            throw new IOException("the connection began with " + first.kind() + " instead of a handshake");
        }
        Handshake caller = Handshake.read(first.bytes());
        Optional<String> refusal = unproven(caller, socket);
        Optional<String> foreign = refusal.isEmpty() ? foreign(caller) : Optional.empty();
        if (refusal.isEmpty() && foreign.isEmpty()) {
            // A second process gets no handshake either, because the epoch in it would make that process quarantine its
            // replicas.
            refusal = inUse(caller, first.call(), holders);
        }
        if (refusal.isPresent()) {
            socket.write(Frame.ofText(FrameKind.FAILED, first.call(), refusal.get()));
            throw refuse(caller, refusal.get());
        }
        tls.trackAdmitted(socket);
        Handshake own = handshakeFor(caller.nodeId());
        socket.write(new Frame(FrameKind.REPLY, incarnations.replyTo(first.call()), own.toPayload()));
        if (foreign.isPresent()) {
            throw refuse(caller, foreign.get());
        }
        // A caller without a founding adopts the one in the reply, or closes the connection.
        var admitted = new Handshake(
                caller.clusterId(), own.founding(), caller.nodeId(), caller.generation(), caller.remembered());
        requireAdmitted(admitted, socket);
        if (nodes.isStale(caller.nodeId(), caller.remembered(), /* outgoing= */ false)) {
            throw refuse(caller, STALE);
        }
        return admitted;
    }

    /** Returns a refusal if the caller belongs to another cluster, whatever that one's name. */
    private Optional<String> foreign(Handshake caller) throws IOException {
        return caller.clusterId().equals(nodes.clusterId())
                ? nodes.meet(caller.nodeId(), caller.founding(), caller.isUsed())
                : Optional.of("it belongs to cluster " + caller.clusterId());
    }

    /** Returns a refusal if another process than the caller runs as its node. */
    private Optional<String> inUse(
            Handshake caller, long incarnation, IntFunction<Optional<Incarnations.Holder>> holders) {
        return isMember(caller.nodeId())
                ? incarnations.rivalOf(caller.nodeId(), incarnation, holders).map(address -> IN_USE + address)
                : Optional.empty();
    }

    /** Returns why the connection does not prove the identity that its other end claims; empty if it need not. */
    private Optional<String> unproven(Handshake claimed, FrameSocket socket) {
        if (tls.forbids(socket)) {
            return Optional.of(
                    "it speaks no TLS, and the cluster is secured; set security.file on node " + claimed.nodeId());
        }
        int certified = socket.certifiedNode().orElse(claimed.nodeId());
        return certified == claimed.nodeId()
                ? Optional.empty()
                : Optional.of(
                        "it claims to be node " + claimed.nodeId() + " with the certificate of node " + certified);
    }

    /**
     * Closes the connection if the caller has been fenced, or the cluster founded or secured, since the handshake. The caller then
     * has to repeat the handshake.
     */
    void requireAdmitted(Handshake caller, FrameSocket socket) throws IOException {
        Optional<String> refusal = unproven(caller, socket);
        if (refusal.isEmpty()) {
            refusal = isCurrent(caller) ? nodes.refusal(caller.nodeId(), caller.generation()) : Optional.of(OUTDATED);
        }
        if (refusal.isPresent()) {
            socket.close();
            throw refuse(caller, refusal.get());
        }
    }

    /** Whether the caller was removed from the cluster, and has also left the metadata group. */
    boolean isRemoved(Handshake caller) {
        return nodes.wasRemoved(caller.nodeId()) && !isMember(caller.nodeId());
    }

    /** Throws if the caller claims this node's id. A node connects to itself only to check its address. */
    void requireOther(Handshake caller) throws IOException {
        if (caller.nodeId() == ownId()) {
            throw refuse(caller, "the receiver has the same id");
        }
    }

    /** Whether the caller is a registered or a founding node. Never blocks. */
    boolean isRegistered(Handshake caller) {
        return nodes.contains(caller.nodeId());
    }

    /** Throws unless the caller is a node of the cluster. */
    void requireMember(Handshake caller) throws IOException {
        if (!isMember(caller.nodeId())) {
            throw refuse(caller, "it is not a node of the cluster, as far as node " + ownId() + " knows");
        }
    }

    /** Throws unless the caller may send Raft's messages to this replica. */
    void requireMember(Handshake caller, RaftServer.Division replica) throws IOException {
        requireOther(caller);
        int nodeId = caller.nodeId();
        if (!nodes.contains(nodeId) && !isVoter(nodeId, replica) && !mayLeadMetadata(nodeId, replica)) {
            requireMember(caller);
        }
    }

    private boolean isMember(int nodeId) {
        return nodes.contains(nodeId)
                || nodes.metadataGroup()
                        .map(RaftGroupId::valueOf)
                        .flatMap(replicas::find)
                        .map(OwnedReplica::division)
                        .filter(replica -> replica.getInfo().isAlive() && isVoter(nodeId, replica))
                        .isPresent();
    }

    private static boolean isVoter(int nodeId, RaftServer.Division replica) {
        return PeerIds.nodeIds(replica.getRaftConf().getAllPeers()).contains(nodeId);
    }

    /**
     * Whether an unknown node may be the leader of the metadata group. A lagging replica may not know that the leader
     * has joined the cluster, and can learn it only from the leader's entries. So a voting replica accepts an unknown
     * node, unless the replica follows another leader or is the only voter. A non-voting replica always accepts the
     * node, because the replica has no election timeout and would never notice that its previous leader is gone.
     */
    private boolean mayLeadMetadata(int nodeId, RaftServer.Division replica) {
        if (!nodes.metadataGroup()
                .equals(Optional.of(replica.getMemberId().getGroupId().getUuid()))) {
            return false;
        }
        DivisionInfo info = replica.getInfo();
        var leader = info.getLeaderId();
        return info.isListener()
                || !isVoter(ownId(), replica)
                || (leader == null
                        ? replica.getRaftConf().getAllPeers().size() != 1
                        : PeerIds.nodeId(leader) == nodeId);
    }

    private IOException refuse(Handshake caller, String reason) {
        String message = "refusing node " + caller.nodeId() + " on the Raft port: " + reason;
        refusals.log(message);
        return new IOException(message);
    }
}
