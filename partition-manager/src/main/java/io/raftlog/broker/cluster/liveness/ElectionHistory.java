package io.raftlog.broker.cluster.liveness;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.StatusLimits;
import io.raftlog.protocol.v1.Election;
import io.raftlog.raft.GroupActivity.WonElection;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * The last elections that this node has won, with their causes. A failover is over before a poll of the leaders could
 * see it. The history is kept in memory only.
 *
 * <p>Thread-safe. No method blocks.
 */
public final class ElectionHistory {
    private final UUID metadataGroup;
    private final Supplier<List<PeerHealth>> peers;
    private final InstantSource clock;
    private final NodeMeter meter;

    @GuardedBy("this")
    private final Deque<Election> elections = new ArrayDeque<>();

    public ElectionHistory(UUID metadataGroup, Supplier<List<PeerHealth>> peers, InstantSource clock, NodeMeter meter) {
        this.metadataGroup = metadataGroup;
        this.peers = peers;
        this.clock = clock;
        this.meter = meter;
    }

    public void add(WonElection won) {
        Optional<PeerHealth> suspect = peers.get().stream()
                .filter(peer -> peer.nodeId() == won.formerLeaderId() && peer.state() == PeerHealth.State.SUSPECTED)
                .findAny();
        Election.Builder election = Election.newBuilder()
                .setTerm(won.term())
                .setTimeMs(clock.millis())
                .setCause(cause(won, suspect.isPresent()))
                .setFormerLeaderId(won.formerLeaderId())
                .setSilenceMs(suspect.map(PeerHealth::heartbeatAgeMs).orElse(0L));
        if (!won.group().equals(metadataGroup)) {
            election.setPartition(Protos.partitionId(PartitionId.fromUuid(won.group())));
        }
        meter.elected(election.getCause().name().toLowerCase(Locale.ROOT));
        synchronized (this) {
            if (elections.size() == StatusLimits.MAX_ELECTIONS) {
                elections.removeFirst();
            }
            elections.addLast(election.build());
        }
    }

    /** A suspicion comes first, because a transfer may have been requested long before, and have failed. */
    private static Election.Cause cause(WonElection won, boolean formerLeaderSuspected) {
        if (formerLeaderSuspected) {
            return Election.Cause.FAILOVER;
        }
        if (won.transferred()) {
            return Election.Cause.TRANSFER;
        }
        return won.formerLeaderId() == 0 ? Election.Cause.STARTUP : Election.Cause.TIMEOUT;
    }

    /** Returns the elections, the oldest first. */
    public synchronized List<Election> recent() {
        return List.copyOf(elections);
    }
}
