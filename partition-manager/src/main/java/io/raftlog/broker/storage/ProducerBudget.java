package io.raftlog.broker.storage;

import io.raftlog.broker.runtime.ProducerPressure;
import io.raftlog.budget.HeapShare;
import io.raftlog.budget.UserShare;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.ProducerExpiration;
import io.raftlog.partition.ProducerThrottle;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps the producer state of all replicas within its share of the heap. As the budget fills:
 *
 * <ol>
 *   <li>The producers that have been idle longest are evicted, down to the retry window.
 *   <li>A holder beyond its {@link UserShare} gets new producers at a limited rate.
 *   <li>A holder that nevertheless nears the capacity cannot add state at all. The rest is left for the others.
 * </ol>
 *
 * <p>Thread-safe; one thread calls {@link #update}.
 */
public final class ProducerBudget {
    /** One partition may hold all producers, and its checkpoint must fit into an array. */
    private static final long MAX_CAPACITY = 1L << 30;

    /** Eviction begins at this fraction of the capacity, and reaches the retry window at twice as much. */
    private static final double EVICTION_THRESHOLD = 0.125;

    /** A holder cannot add state once it has this many times as much as remains free. */
    private static final int MAX_HELD_PER_FREE = 15;

    /** The typical heap for a producer with one batch. */
    private static final int NEW_PRODUCER_BYTES = 25;

    private static final Duration MAX_BURST = Duration.ofSeconds(5);

    private static final Optional<Refusal> THROTTLED = Optional.of(new Refusal(
            ErrorCode.BUSY,
            "this user or topic has started too many producers in the last "
                    + ProducerExpiration.RETRY_WINDOW.toMinutes() + " minutes, and is throttled",
            "reuse producers, or raise the heap on every node; see who holds most: raftlog cluster health"));

    private final long capacity;
    /** A token bucket for each throttled holder. A token admits one producer to one partition. */
    private final Map<String, Double> tokens = new ConcurrentHashMap<>();

    private volatile HeldBytes held;
    private volatile ProducerPressure own = ProducerPressure.NONE;
    private volatile ProducerPressure cluster = ProducerPressure.NONE;
    private long updatedNanos;

    /** @param heap the maximum heap size in bytes */
    public ProducerBudget(long heap) {
        this.capacity = Math.min(MAX_CAPACITY, HeapShare.PRODUCERS.bytes(heap));
        this.held = new HeldBytes(capacity, Map.of());
    }

    public HeldBytes held() {
        return held;
    }

    /** The pressure that this node announces. */
    public ProducerPressure pressure() {
        return own;
    }

    /** The highest {@link ProducerPressure#eviction} of any node. */
    double eviction() {
        return cluster.eviction();
    }

    /**
     * @param bytesByHolder the heap that each {@link HeldBytes#holder} has in the replicas of this node
     * @param peers what the other nodes have announced
     */
    void update(Map<String, Long> bytesByHolder, ProducerPressure peers, long nowNanos) {
        held = new HeldBytes(capacity, bytesByHolder);
        own = ownPressure(bytesByHolder);
        cluster = own.max(peers);
        long elapsedNanos = Math.max(0, nowNanos - updatedNanos);
        updatedNanos = nowNanos;
        tokens.keySet().retainAll(cluster.throttled().keySet());
        cluster.throttled().forEach((holder, room) -> {
            // At this rate the room lasts until the present producers can be evicted.
            double perNano = (double) room / NEW_PRODUCER_BYTES / (double) ProducerExpiration.RETRY_WINDOW.toNanos();
            double burst = Math.max(1, perNano * (double) MAX_BURST.toNanos());
            tokens.merge(holder, 0.0, (left, none) -> Math.min(burst, left + perNano * (double) elapsedNanos));
        });
    }

    private ProducerPressure ownPressure(Map<String, Long> bytesByHolder) {
        long used = held.total();
        Map<String, Long> throttled = new HashMap<>();
        bytesByHolder.forEach((holder, bytes) -> {
            if (held.hasReachedShare(holder)) {
                throttled.put(holder, Math.max(0, capacity - used - bytes / MAX_HELD_PER_FREE));
            }
        });
        double eviction = (double) used / (double) capacity / EVICTION_THRESHOLD - 1;
        return new ProducerPressure(Math.max(0, Math.min(1, eviction)), throttled);
    }

    public ProducerThrottle throttleOf(PartitionId partition) {
        return (owner, isNew) -> {
            if (tokens.isEmpty()) {
                return Optional.empty();
            }
            return growthRefusal(partition, owner)
                    .or(() ->
                            !isNew || tryTakeToken(HeldBytes.holder(partition, owner)) ? Optional.empty() : THROTTLED);
        };
    }

    /** Returns a refusal if the owner cannot add any producer state to the partition. */
    Optional<Refusal> growthRefusal(PartitionId partition, String owner) {
        return cluster.throttled().getOrDefault(HeldBytes.holder(partition, owner), capacity) > 0
                ? Optional.empty()
                : THROTTLED;
    }

    private boolean tryTakeToken(String holder) {
        for (Double left = tokens.get(holder); left != null; left = tokens.get(holder)) {
            if (left < 1 || tokens.replace(holder, left, left - 1)) {
                return left >= 1;
            }
        }
        return true;
    }
}
