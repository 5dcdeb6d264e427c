package io.raftlog.broker.storage;

import io.raftlog.broker.runtime.FullPass;
import io.raftlog.broker.runtime.ProducerPressure;
import io.raftlog.budget.HeapShare;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.protocol.Refusal;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Divides the heap for producers and segments among the replicas of this node. A batch of only 70
 * bytes can add a producer or a segment. A fixed limit per partition would not protect the heap
 * on a node with many partitions.
 *
 * <p>Thread-safe; one thread calls {@link #update}.
 */
public final class ReplicaStateLimits {
    /** The value of a limit while the heap has enough room. */
    private static final int UNLIMITED = Integer.MAX_VALUE;

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaStateLimits.class);
    private static final Duration INTERVAL = Duration.ofMillis(500);

    /** The estimated heap bytes of a segment, without its index entries. */
    private static final long SEGMENT_BYTES = 512;

    private final ProducerBudget producers;
    private final Duration producerIdExpiration;
    private final long heap;

    private volatile Supplier<ProducerPressure> peers = () -> ProducerPressure.NONE;
    private volatile Supplier<Set<PartitionId>> busy = Set::of;

    // These fields are used only by update.
    private final Map<PartitionId, Usage> usage = new HashMap<>();
    /** Idle replicas are visited too, because their producers expire, and retention shrinks their logs. */
    private final FullPass fullPass = new FullPass();

    private long seenVersion = -1;
    private Map<String, Long> producerBytes = Map.of();
    private int segmentLimit;

    /** What a replica had when it was last visited. */
    private record Usage(PartitionId id, Map<String, Long> producerBytes, int segments) {}

    /** @param heap the maximum heap size in bytes */
    public ReplicaStateLimits(Duration producerIdExpiration, long heap) {
        this.producers = new ProducerBudget(heap);
        this.producerIdExpiration = producerIdExpiration;
        this.heap = heap;
    }

    /** @param pressure supplies the highest pressure that the other nodes have announced */
    public void watchPeers(Supplier<ProducerPressure> pressure) {
        peers = pressure;
    }

    /** @param partitions supplies the partitions that have applied commands lately; only their replicas can have grown */
    public void watchBusy(Supplier<Set<PartitionId>> partitions) {
        busy = partitions;
    }

    public ProducerBudget producers() {
        return producers;
    }

    public static long segmentBytes(OpenReplicas replicas) {
        return replicas.replicas().stream()
                .mapToLong(replica -> SEGMENT_BYTES * replica.segmentCount() + replica.indexBytes())
                .sum();
    }

    /**
     * Decides whether a transaction may add a partition. The limit is checked now, because the transaction's marker
     * cannot be refused later. Even without any batch, the marker can add a producer to the partition.
     *
     * @param owner the owner of the transactional id
     * @return empty if the partition has room for the producer
     */
    public Optional<Refusal> transactionRefusal(
            OpenReplicas open, PartitionId partition, long producerId, String owner) {
        return producers
                .growthRefusal(partition, owner)
                .filter(refusal -> open.replica(partition)
                        .filter(replica -> replica.hasProducer(producerId))
                        .isEmpty());
    }

    /** Recomputes the limits, and expires idle producers. Returns the delay until the next call. */
    public Duration update(OpenReplicas open, long nowNanos) {
        long version = open.version();
        boolean all = fullPass.isDue(nowNanos) || version != seenVersion;
        boolean changed = all;
        seenVersion = version;
        Collection<PartitionReplica> replicas = all
                ? open.replicas()
                : busy.get().stream().flatMap(id -> open.replica(id).stream()).toList();
        if (all) {
            usage.clear();
        }
        for (PartitionReplica replica : replicas) {
            var now = new Usage(replica.id(), replica.producerBytes(), replica.segmentCount());
            changed |= !now.equals(usage.put(replica.id(), now));
        }
        if (changed) {
            computeLimits();
        }
        producers.update(producerBytes, peers.get(), nowNanos);
        for (PartitionReplica replica : replicas) {
            replica.maintainer().setSegmentLimit(segmentLimit);
            try {
                replica.maintainer().expireProducers(nowNanos, producerIdExpiration, producers.eviction());
            } catch (IllegalStateException closed) {
                LOG.debug("partition {} was closed while its producers expired", replica.id(), closed);
            }
        }
        return INTERVAL;
    }

    private void computeLimits() {
        Map<String, Long> byHolder = new HashMap<>();
        for (Usage replica : usage.values()) {
            replica.producerBytes()
                    .forEach((owner, bytes) -> byHolder.merge(HeldBytes.holder(replica.id(), owner), bytes, Long::sum));
        }
        producerBytes = byHolder;
        // Derive the segment limit from half of the segments' heap share, because their indexes need the other half.
        segmentLimit = fairLimit(
                usage.values().stream().mapToInt(Usage::segments).toArray(),
                HeapShare.SEGMENTS.bytes(heap) / 2 / SEGMENT_BYTES);
    }

    /**
     * Returns a per-replica limit: the highest count that every replica can grow to while their total stays within the
     * capacity. There is no limit while at most half of the capacity is in use, so that one replica can use more than
     * an equal share. The result is never below an equal share of half the capacity.
     */
    static int fairLimit(int[] counts, long capacity) {
        if (Arrays.stream(counts).asLongStream().sum() <= capacity / 2) {
            return UNLIMITED;
        }
        int[] ascending = Arrays.stream(counts).sorted().toArray();
        long free = capacity;
        int growing = ascending.length;
        while (growing > 1 && ascending[growing - 1] > free / growing) {
            free -= ascending[--growing];
        }
        long guaranteed = Math.max(1, capacity / 2 / counts.length);
        return (int) Math.min(UNLIMITED, Math.max(guaranteed, free / growing));
    }
}
