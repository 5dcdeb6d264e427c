package io.raftlog.broker.cluster.placement;

import io.raftlog.broker.cluster.placement.MetadataReplica.State;
import io.raftlog.broker.config.ClusterState;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.broker.storage.Founding;
import io.raftlog.metadata.FoundingId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.RemoteGroupState;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a founder with an empty data directory founds the cluster. The directory alone cannot tell a first start from a
 * replaced disk. So a founder needs all founders to be empty, and no other node to have called; see {@code
 * docs/design/membership.md}.
 *
 * <p>Confined to one thread.
 */
public final class FirstStart {
    private static final Logger LOG = LoggerFactory.getLogger(FirstStart.class);

    /** The other nodes. The calls may block. */
    public interface Peers {
        /** The founders, and the nodes that have introduced themselves. */
        List<RaftMember> known();

        RemoteGroupState probeMetadata(RaftMember node);

        /** Empty if the node does not respond, or takes part in no founding. */
        Optional<UUID> directoryId(RaftMember founder);
    }

    private final int nodeId;
    private final UUID directoryId;
    private final List<RaftMember> founders;
    private final ClusterState configured;
    private final Founding founding;
    private final Peers peers;
    private final Duration listenFor;
    private final LongSupplier nanoTime;
    private OptionalLong listeningSince = OptionalLong.empty();
    private String lastLogged = "";
    private volatile boolean awaitsCall;

    /** @param listenFor how long the nodes of an existing cluster may take to call this one */
    public FirstStart(
            int nodeId,
            UUID directoryId,
            List<RaftMember> founders,
            ClusterState configured,
            Founding founding,
            Peers peers,
            Duration listenFor,
            LongSupplier nanoTime) {
        this.nodeId = nodeId;
        this.directoryId = directoryId;
        this.founders = founders;
        this.configured = configured;
        this.founding = founding;
        this.peers = peers;
        this.listenFor = listenFor;
        this.nanoTime = nanoTime;
    }

    /** Returns {@link State#OPEN} if this node must create its replica as a founding member. The directory then has the founding id. */
    State decide() throws IOException {
        if (listeningSince.isEmpty()) {
            listeningSince = OptionalLong.of(nanoTime.getAsLong());
        }
        Optional<RaftMember> silent = Optional.empty();
        List<UUID> directories = new ArrayList<>(List.of(directoryId));
        for (RaftMember other : peers.known()) {
            if (other.nodeId() == nodeId) {
                continue;
            }
            RemoteGroupState metadata = peers.probeMetadata(other);
            if (metadata == RemoteGroupState.WRITTEN) {
                return join();
            }
            if (founders.stream().anyMatch(founder -> founder.nodeId() == other.nodeId())) {
                // Two new replicas would outvote one that is starting, or that a recovery could use.
                boolean empty = metadata == RemoteGroupState.ABSENT || metadata == RemoteGroupState.EMPTY;
                Optional<UUID> directory = empty ? peers.directoryId(other) : Optional.empty();
                directory.ifPresent(directories::add);
                silent = directory.isPresent() ? silent : Optional.of(other);
            }
        }
        if (founding.knowsClusterWithoutId()) {
            return join();
        }
        if (!mayFound()) {
            awaitsCall = true;
            return State.WAITING;
        }
        if (silent.isPresent()) {
            log("first start: waiting for node " + silent.get().nodeId() + " at "
                    + silent.get().address() + " to start, and to open its metadata if it has any");
            return State.WAITING;
        }
        if (founding.id().isEmpty()
                && configured == ClusterState.AUTO
                && nanoTime.getAsLong() - listeningSince.getAsLong() < listenFor.toNanos()) {
            return State.WAITING;
        }
        // An id that this node has got from another one matches only if this very directory took part in that founding.
        return founding.adopt(FoundingId.of(directories)) ? State.OPEN : join();
    }

    /** Whether this node may be one of the founders of a new cluster. Other founders get its directory id only then. Thread-safe. */
    public boolean mayFound() {
        return founding.id().isPresent() || (configured != ClusterState.EXISTING && !founding.knowsClusterWithoutId());
    }

    /** Has a notice while only {@code cluster.state} keeps this node from deciding. Thread-safe. */
    public List<StatusNotice> notices() {
        return awaitsCall && !mayFound()
                ? List.of(new StatusNotice(
                        ErrorCode.NOT_READY,
                        "the data.dir of node " + nodeId
                                + " is empty, and cluster.state is existing: it waits for a node of the cluster to reach it",
                        "check that the volume is mounted, and start the other nodes; only for a new cluster, remove"
                                + " cluster.state",
                        Severity.PROBLEM))
                : List.of();
    }

    private State join() {
        awaitsCall = false;
        log("the cluster has been founded, and this node has no replica of its metadata; requesting to be added");
        return State.OUTSIDE;
    }

    private void log(String message) {
        if (!message.equals(lastLogged)) {
            lastLogged = message;
            LOG.info(message);
        }
    }
}
