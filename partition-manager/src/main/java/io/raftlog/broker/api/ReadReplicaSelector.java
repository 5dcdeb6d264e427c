package io.raftlog.broker.api;

import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.LocalPartition;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.peer.v1.ReadLeaseRequest;
import io.raftlog.peer.v1.ReadLeaseRequest.Offer;
import io.raftlog.peer.v1.ReadLeaseResponse;
import io.raftlog.peer.v1.ReadLeaseResponse.Outcome;
import io.raftlog.raft.PeerPort;
import io.raftlog.raft.RaftGroupStatus.Follower;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Selects the follower to which a leader sends the consumers of a rack (KIP-392). Only a follower that has just
 * accepted a {@linkplain ReadLeases lease} is selected, so the two nodes cannot keep sending a consumer to each other.
 * Leases are offered when a consumer needs one, and renewed while they are used.
 *
 * <p>Thread-safe.
 */
public final class ReadReplicaSelector {
    private static final Duration RENEW_INTERVAL = Duration.ofSeconds(1);
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(2);

    /** Consumers are sent to a follower only in the first half of its lease, so that they arrive before its end. */
    private static final Duration REDIRECT_PERIOD = ReadLeases.DURATION.dividedBy(2);

    /** A lease that no consumer has needed for this long is not renewed. */
    static final Duration IDLE_TIMEOUT = Duration.ofMinutes(1);

    /** Sends offers to a follower. Never blocks. */
    @FunctionalInterface
    public interface Link {
        CompletableFuture<ReadLeaseResponse> call(int nodeId, ReadLeaseRequest request);

        static Link over(PeerPort port) {
            return (nodeId, request) -> port.call(nodeId, ReadLeases.METHOD, request, CALL_TIMEOUT);
        }
    }

    /**
     * @param follower the node that should serve the consumer; 0 if there is none
     * @param pending present while a follower has not responded to its first offer; completes when it has, or has
     *     failed
     */
    record Selection(int follower, Optional<CompletableFuture<Void>> pending) {
        static final Selection LEADER = new Selection(0, Optional.empty());
    }

    private record Key(PartitionId partition, int epoch, int follower) {}

    private static final class Lease {
        final Key key;
        final CompletableFuture<Void> firstOutcome = new CompletableFuture<>();
        volatile long neededNanos;
        volatile long redirectUntilNanos;

        /** Whether a {@linkplain FetchRequest.Rack#sticky sticky} consumer was sent to the follower. */
        volatile boolean sticky;
        /** The leader's high watermark at the previous offer; -1 before the first. */
        volatile long highWatermark = -1;

        Lease(Key key, long nowNanos) {
            this.key = key;
            this.neededNanos = nowNanos;
            this.redirectUntilNanos = nowNanos;
        }

        void onOutcome(Outcome outcome, long offeredNanos) {
            boolean accepted = outcome == Outcome.ACCEPTED || outcome == Outcome.IN_USE;
            redirectUntilNanos = offeredNanos + (accepted ? REDIRECT_PERIOD.toNanos() : 0);
            if (outcome == Outcome.IN_USE) {
                neededNanos = offeredNanos;
            }
            firstOutcome.complete(null);
        }
    }

    private record Offered(Lease lease, Offer offer) {}

    private final int nodeId;
    private final Routing routing;
    private final IntPredicate suspected;
    private final Link link;
    private final RequestTimer timer;
    private final Executor executor;
    private final LongSupplier nanoTime;

    private final Map<Key, Lease> leases = new ConcurrentHashMap<>();
    /** The leases that await their first offer. Those of one fetch usually share a call. */
    private final Queue<Lease> added = new ConcurrentLinkedQueue<>();

    private final AtomicBoolean offerScheduled = new AtomicBoolean();
    private final AtomicBoolean renewalScheduled = new AtomicBoolean();

    public ReadReplicaSelector(
            int nodeId,
            Routing routing,
            IntPredicate suspected,
            Link link,
            RequestTimer timer,
            Executor executor,
            LongSupplier nanoTime) {
        this.nodeId = nodeId;
        this.routing = routing;
        this.suspected = suspected;
        this.link = link;
        this.timer = timer;
        this.executor = executor;
        this.nanoTime = nanoTime;
    }

    /** @param epoch the epoch in which this node leads the partition */
    Selection select(PartitionId id, int epoch, FetchRequest.Rack rack) {
        MetadataImage image = routing.image();
        if (rack.contains(nodeId, image)) {
            return Selection.LEADER;
        }
        for (int follower : image.replicas(id)) {
            if (rack.contains(follower, image)
                    && !suspected.test(follower)
                    && rack.reachable().test(follower)) {
                Lease lease = need(new Key(id, epoch, follower));
                if (!lease.firstOutcome.isDone()) {
                    return new Selection(0, Optional.of(lease.firstOutcome));
                } else if (lease.redirectUntilNanos - nanoTime.getAsLong() > 0) {
                    if (rack.sticky()) {
                        lease.sticky = true;
                    }
                    return new Selection(follower, Optional.empty());
                }
            }
        }
        return Selection.LEADER;
    }

    /** The partitions that need another leader, because only that makes their consumers leave a dead follower. */
    public Stream<PartitionId> withStrandedConsumers() {
        return leases.values().stream()
                .filter(lease -> lease.sticky && suspected.test(lease.key.follower()))
                .map(lease -> lease.key.partition());
    }

    private Lease need(Key key) {
        long now = nanoTime.getAsLong();
        var lease = new Lease(key, now);
        Lease known = leases.putIfAbsent(key, lease);
        if (known != null) {
            known.neededNanos = now;
            return known;
        }
        added.add(lease);
        if (offerScheduled.compareAndSet(false, true)) {
            executor.execute(this::offerAdded);
        }
        scheduleRenewal();
        return lease;
    }

    private void offerAdded() {
        offerScheduled.set(false);
        List<Lease> first = new ArrayList<>();
        for (Lease lease = added.poll(); lease != null; lease = added.poll()) {
            first.add(lease);
        }
        offer(first);
    }

    private void scheduleRenewal() {
        if (renewalScheduled.compareAndSet(false, true)) {
            timer.after(RENEW_INTERVAL, () -> executor.execute(this::renew));
        }
    }

    private void renew() {
        renewalScheduled.set(false);
        if (!leases.isEmpty()) {
            scheduleRenewal();
            offer(leases.values());
        }
    }

    /** Sends one call to each follower. */
    private void offer(Collection<Lease> due) {
        long now = nanoTime.getAsLong();
        Map<Integer, List<Offered>> byFollower = new HashMap<>();
        for (Lease lease : due) {
            Optional<LocalPartition> led = routing.find(lease.key.partition())
                    .filter(partition -> partition.leadingEpoch() == lease.key.epoch());
            if (led.isEmpty() || now - lease.neededNanos >= IDLE_TIMEOUT.toNanos()) {
                leases.remove(lease.key, lease);
                lease.onOutcome(Outcome.REFUSED, now);
                continue;
            }
            Optional<Offer> offer = led.get().status().flatMap(status -> nextOffer(lease, status));
            if (offer.isEmpty()) {
                lease.onOutcome(Outcome.REFUSED, now);
                continue;
            }
            led.get().announceCommits(ReadLeases.DURATION);
            byFollower
                    .computeIfAbsent(lease.key.follower(), follower -> new ArrayList<>())
                    .add(new Offered(lease, offer.get()));
        }
        byFollower.forEach((follower, offers) -> send(follower, offers, now));
    }

    /**
     * Requires of the follower the records that were committed at the previous offer. So lag is measured in time, as
     * in Kafka, and a distant follower of a busy partition qualifies. Empty if the follower does not vote, as while it
     * catches up or after its removal, or if it is out of sync: with a stalled disk it applies records that it cannot serve.
     */
    private Optional<Offer> nextOffer(Lease lease, PartitionReplica.Status status) {
        Optional<Follower> voter = status.followers().stream()
                .filter(follower -> follower.nodeId() == lease.key.follower() && follower.inSync())
                .findAny();
        if (voter.isEmpty() || suspected.test(lease.key.follower())) {
            return Optional.empty();
        }
        long required = lease.highWatermark;
        if (required < 0) {
            // A follower that has all entries may not know yet that the last one is committed. It is told at once.
            required = voter.get().entriesBehind() == 0 ? 0 : status.highWatermark();
        }
        lease.highWatermark = status.highWatermark();
        return Optional.of(Offer.newBuilder()
                .setPartition(Protos.partitionId(lease.key.partition()))
                .setLeaderEpoch(lease.key.epoch())
                .setMinHighWatermark(required)
                .build());
    }

    private void send(int follower, List<Offered> offers, long nowNanos) {
        ReadLeaseRequest.Builder request = ReadLeaseRequest.newBuilder().setLeaderId(nodeId);
        offers.forEach(offered -> request.addOffers(offered.offer()));
        link.call(follower, request.build()).whenComplete((response, failure) -> {
            // A failed call counts as a refusal. The failure detector reports the node.
            List<Outcome> outcomes = failure == null ? response.getOutcomesList() : List.of();
            for (int i = 0; i < offers.size(); i++) {
                offers.get(i).lease().onOutcome(i < outcomes.size() ? outcomes.get(i) : Outcome.REFUSED, nowNanos);
            }
        });
    }
}
