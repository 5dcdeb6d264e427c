package io.raftlog.broker.api;

import io.raftlog.broker.cluster.PartitionLeaders;
import io.raftlog.broker.cluster.liveness.LeaderAndEpoch;
import io.raftlog.broker.runtime.KeyedExecutor;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.LocalPartition;
import io.raftlog.peer.v1.ReadLeaseRequest;
import io.raftlog.peer.v1.ReadLeaseRequest.Offer;
import io.raftlog.peer.v1.ReadLeaseResponse;
import io.raftlog.peer.v1.ReadLeaseResponse.Outcome;
import io.raftlog.raft.PeerPort;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * The partitions that this node may serve as a follower (KIP-392). Their leaders offer and renew the leases, in
 * {@link ReadReplicaSelector}.
 *
 * <p>A follower serves only committed records, so safety does not depend on a lease or on a clock. The lease bounds
 * how long a consumer waits at a follower that gets no new records, which that follower cannot tell from an idle
 * partition.
 *
 * <p>Thread-safe.
 */
public final class ReadLeases {
    static final PeerPort.Method<ReadLeaseRequest, ReadLeaseResponse> METHOD = new PeerPort.Method<>(
                    "read-leases", ReadLeaseRequest.parser(), ReadLeaseResponse.parser())
            .sentBy(ReadLeaseRequest::getLeaderId);

    /** A lease outlasts several renewals, so that a short lag does not send its consumers back to the leader. */
    static final Duration DURATION = Duration.ofSeconds(5);

    private record Lease(LeaderAndEpoch leader, long acceptedNanos, AtomicBoolean used) {}

    private final int nodeId;
    private final Routing routing;
    private final PartitionLeaders leaders;
    private final ServingGate gate;
    private final LongSupplier nanoTime;
    private final Map<PartitionId, Lease> leases = new ConcurrentHashMap<>();

    public ReadLeases(int nodeId, Routing routing, PartitionLeaders leaders, ServingGate gate, LongSupplier nanoTime) {
        this.nodeId = nodeId;
        this.routing = routing;
        this.leaders = leaders;
        this.gate = gate;
        this.nanoTime = nanoTime;
    }

    /** Serves the offers of leaders. Each leader has at most one task in the executor's queue. */
    public PeerPort.Registration serve(PeerPort port, Executor executor) {
        var turns = new KeyedExecutor(executor);
        return port.serveCalls(METHOD, request -> turns.supply(request.getLeaderId(), () -> accept(request)));
    }

    ReadLeaseResponse accept(ReadLeaseRequest request) {
        ReadLeaseResponse.Builder response = ReadLeaseResponse.newBuilder();
        request.getOffersList().forEach(offer -> response.addOutcomes(accept(request.getLeaderId(), offer)));
        leases.values().removeIf(this::isExpired);
        return response.build();
    }

    private Outcome accept(int leaderId, Offer offer) {
        PartitionId id = Protos.partitionId(offer.getPartition());
        var leader = new LeaderAndEpoch(leaderId, offer.getLeaderEpoch());
        if (gate.refusal().isPresent() || !follows(id, leader) || isBehind(id, offer.getMinHighWatermark())) {
            return Outcome.REFUSED;
        }
        Lease previous = leases.put(id, new Lease(leader, nanoTime.getAsLong(), new AtomicBoolean()));
        return previous != null && previous.used().get() ? Outcome.IN_USE : Outcome.ACCEPTED;
    }

    /** Uses a lease for a fetch, and returns its leader epoch. Empty if this node may not serve it as a follower. */
    OptionalInt tryUse(FetchRequest.Target target) {
        if (target.rack().filter(rack -> rack.contains(nodeId, routing.image())).isEmpty()) {
            return OptionalInt.empty();
        }
        Lease lease = leases.get(target.partition());
        if (lease == null || isExpired(lease) || !follows(target.partition(), lease.leader())) {
            return OptionalInt.empty();
        }
        // A consumer with another epoch must have its offset validated by the leader first (KIP-320).
        if (target.leaderEpoch() > 0 && target.leaderEpoch() != lease.leader().epoch()) {
            return OptionalInt.empty();
        }
        lease.used().set(true);
        return OptionalInt.of(lease.leader().epoch());
    }

    private boolean isExpired(Lease lease) {
        return nanoTime.getAsLong() - lease.acceptedNanos() >= DURATION.toNanos();
    }

    /** Whether this is the latest known leader, and is not suspected. */
    private boolean follows(PartitionId id, LeaderAndEpoch leader) {
        return leaders.find(id).filter(leader::equals).isPresent();
    }

    private boolean isBehind(PartitionId id, long offset) {
        return routing.find(id)
                .flatMap(LocalPartition::status)
                .filter(status -> status.highWatermark() >= offset)
                .isEmpty();
    }
}
