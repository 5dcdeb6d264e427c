package io.raftlog.broker.cluster.recovery;

import com.google.protobuf.Empty;
import io.raftlog.broker.cluster.placement.HostedMetadataGroup;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.broker.storage.Generation;
import io.raftlog.metadata.v1.MetadataPresence;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import io.raftlog.raft.PeerPort;
import io.raftlog.raft.RaftMember;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * While the metadata group has no leader, asks the other nodes whether they still have their metadata replicas. Reports
 * a notice if too few replicas remain to elect a leader. Each call also reveals the called node's {@link Generation}.
 *
 * <p>Thread-safe.
 */
public final class LostMajorityCheck {

    static final PeerPort.Method<Empty, MetadataPresence> PRESENCE =
            PeerPort.Method.forAnyNode("metadata-presence", Empty.parser(), MetadataPresence.parser());

    static final Duration TIMEOUT = Duration.ofSeconds(2);

    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    private final int nodeId;
    private final HostedMetadataGroup metadata;
    private final Generation generation;
    private final PeerPort port;

    private volatile Optional<StatusNotice> notice = Optional.empty();

    public LostMajorityCheck(int nodeId, HostedMetadataGroup metadata, Generation generation) {
        this.nodeId = nodeId;
        this.metadata = metadata;
        this.generation = generation;
        this.port = metadata.host().peers().port();
    }

    public PeerPort.Registration serve() {
        return port.serveCalls(PRESENCE, request -> CompletableFuture.completedFuture(own()));
    }

    private MetadataPresence own() {
        MetadataPresence.Builder presence = MetadataPresence.newBuilder()
                .setWritten(metadata.host().position(metadata.groupId()).isPresent());
        metadata.host()
                .membership(metadata.groupId())
                .ifPresent(members -> presence.setOpen(true).addAllVoters(members.voters()));
        Set<Integer> recalled = metadata.known().recalledVoters();
        if (!presence.getOpen() && !recalled.isEmpty()) {
            presence.setWritten(true).addAllVoters(recalled);
        }
        return presence.build();
    }

    /** Checks once, and returns the delay before the next check. */
    public Duration run() {
        boolean suspicious = generation.takeSuspicion();
        notice = suspicious || metadata.leaderId() == 0 ? noticeOf(callAll()) : Optional.empty();
        return CHECK_INTERVAL;
    }

    /**
     * Calls every known node, and blocks for at most two seconds. If a called node belongs to a later
     * {@link Generation}, this node is fenced before the method returns.
     */
    public Map<Integer, MetadataPresence> callAll() {
        List<RaftMember> others = generation.contacts(metadata.members()).stream()
                .filter(node -> node.nodeId() != nodeId)
                .toList();
        Map<Integer, MetadataPresence> nodes =
                new TreeMap<>(PeerResponses.of(port, others, PRESENCE, Empty.getDefaultInstance(), TIMEOUT));
        nodes.put(nodeId, own());
        return nodes;
    }

    /**
     * Returns a notice if the metadata group has lost its majority. Only nodes that respond count as having lost their
     * replica, because a silent node may come back with its replica intact. The voters of a quarantined replica count only if
     * no open one has entries, because they may be out of date.
     */
    static Optional<StatusNotice> noticeOf(Map<Integer, MetadataPresence> nodes) {
        Optional<StatusNotice> notice = Optional.empty();
        boolean anyOpen = nodes.values().stream().anyMatch(node -> node.getOpen() && node.getWritten());
        for (MetadataPresence holder : nodes.values()) {
            if (anyOpen && !holder.getOpen()) {
                continue;
            }
            List<Integer> voters = holder.getVotersList().stream().sorted().toList();
            List<Integer> gone = voters.stream()
                    .filter(voter -> Optional.ofNullable(nodes.get(voter))
                            .filter(node -> !node.getOpen())
                            .isPresent())
                    .toList();
            if (holder.getWritten() && 2 * gone.size() < voters.size()) {
                return Optional.empty();
            } else if (holder.getWritten()) {
                notice = Optional.of(new StatusNotice(
                        ErrorCode.MAJORITY_LOST,
                        "a majority is lost: of nodes " + voters + ", nodes " + gone
                                + " run without their metadata, and waiting does not help: see raftlog cluster recover",
                        "put their current data directories back, or continue with the best copies that are left:"
                                + " raftlog cluster recover",
                        Severity.PROBLEM));
            }
        }
        return notice;
    }

    public List<StatusNotice> notices() {
        return notice.stream().toList();
    }
}
