package io.raftlog.broker.storage;

import io.raftlog.broker.runtime.FullPass;
import io.raftlog.budget.HeapShare;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Divides the heap for producers, aborted transactions and segments among the replicas of this node. A batch of only 70
 * bytes can add a producer, an aborted transaction or a segment. A fixed limit per partition would not protect the heap
 * on a node with many partitions.
 *
 * <p>Only a leader can refuse a new producer, but followers also store the state of every accepted producer. Each node
 * therefore announces its limit in its heartbeats, and leaders apply the lowest limit.
 *
 * <p>Thread-safe; one thread calls {@link #update}.
 */
public final class ReplicaStateLimits {
    /** The value of a limit while the heap has enough room. */
    public static final int UNLIMITED = Integer.MAX_VALUE;

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaStateLimits.class);
    private static final Duration INTERVAL = Duration.ofMillis(500);

    /** The heap budgeted per producer. It covers the two copies of the producer's state that a leader has. */
    private static final long PRODUCER_BYTES = 500;

    /** The estimated heap bytes of a segment, without its index entries. */
    private static final long SEGMENT_BYTES = 512;

    private static final Refusal FULL_ELSEWHERE = new Refusal(
            ErrorCode.LIMIT_EXCEEDED,
            "a partition of the transaction is at its limit of producers or of aborted transactions",
            "wait 15 minutes for idle producers to expire, delete old records with raftlog topic trim, or raise the heap on every node");

    private final int maxProducers;
    private final Duration producerIdExpiration;
    private final long heap;

    private volatile IntSupplier peersProducerLimit = () -> UNLIMITED;
    private volatile Supplier<Set<PartitionId>> busy = Set::of;
    private volatile int ownProducerLimit = UNLIMITED;
    private volatile int producerLimit;
    private volatile long producerBytes;
    private volatile long abortedBytes;
    private volatile int abortedLimit = UNLIMITED;
    private volatile Set<PartitionId> fullPartitions = Set.of();

    // These fields are used only by update.
    private final Map<PartitionId, Usage> usage = new HashMap<>();
    /** Idle replicas are visited too, because their producers expire, and retention shrinks their logs. */
    private final FullPass fullPass = new FullPass();

    private long seenVersion = -1;
    private int seenPeersLimit;
    private boolean scarce;
    private int segmentLimit;

    /** What a replica had when it was last visited. */
    private record Usage(PartitionId id, int producers, int abortedBytes, int segments) {}

    /**
     * @param maxProducers the configured limit for one partition
     * @param heap the maximum heap size in bytes
     */
    public ReplicaStateLimits(int maxProducers, Duration producerIdExpiration, long heap) {
        this.maxProducers = maxProducers;
        this.producerIdExpiration = producerIdExpiration;
        this.heap = heap;
        this.producerLimit = maxProducers;
    }

    /** @param producerLimit supplies the lowest {@link #ownProducerLimit} that the other nodes have announced */
    public void watchPeers(IntSupplier producerLimit) {
        peersProducerLimit = producerLimit;
    }

    /** @param partitions supplies the partitions that have applied commands lately; only their replicas can have grown */
    public void watchBusy(Supplier<Set<PartitionId>> partitions) {
        busy = partitions;
    }

    /** The number of producers that a partition may have now. */
    public int producerLimit() {
        return producerLimit;
    }

    /** How many producers per partition this node has heap for. */
    public int ownProducerLimit() {
        return ownProducerLimit;
    }

    /**
     * The partitions that have no room on this node for more producers or aborted transactions. Heartbeats announce
     * them, so that a node without a replica of such a partition also refuses to add it to a transaction.
     */
    public Set<PartitionId> fullPartitions() {
        return fullPartitions;
    }

    public long producerBytes() {
        return producerBytes;
    }

    public long abortedBytes() {
        return abortedBytes;
    }

    public static long segmentBytes(OpenReplicas replicas) {
        return replicas.replicas().stream()
                .mapToLong(replica -> SEGMENT_BYTES * replica.segmentCount() + replica.indexBytes())
                .sum();
    }

    /**
     * Decides whether a transaction may add a partition. The limits are checked now, because the transaction's marker
     * cannot be refused later. Even without any batch, the marker can add a producer and an aborted transaction to the
     * partition.
     *
     * @param isFullElsewhere tests whether a partition is among the {@link #fullPartitions} of another node. The test
     *     cannot tell known producers from new ones, so it is used only if this node has no replica
     * @return empty if the partition has room for another producer and another aborted transaction
     */
    public Optional<Refusal> transactionRefusal(
            OpenReplicas open, Predicate<PartitionId> isFullElsewhere, PartitionId partition, long producerId) {
        PartitionReplica replica = open.replica(partition).orElse(null);
        if (replica == null) {
            return isFullElsewhere.test(partition) ? Optional.of(FULL_ELSEWHERE) : Optional.empty();
        }
        return transactionRefusal(replica.hasProducer(producerId) ? 0 : replica.producerCount(), replica::abortedBytes);
    }

    /**
     * @param producers the number of producers that the partition has state for. Pass 0 if the transaction's producer
     *     is one of them, because only a new producer is subject to the limit
     * @param aborted the heap used by the partition's aborted transactions, in bytes
     */
    Optional<Refusal> transactionRefusal(int producers, IntSupplier aborted) {
        if (producers >= producerLimit) {
            return Optional.of(new Refusal(
                    ErrorCode.LIMIT_EXCEEDED,
                    "a partition of the transaction has state for " + producers
                            + " producers, the limit; idle ones expire after 15 minutes",
                    "reuse transactional ids, or raise partition.max.producers or the heap on every node"));
        }
        if (abortedLimit != UNLIMITED && aborted.getAsInt() >= abortedLimit) {
            return Optional.of(new Refusal(
                    ErrorCode.LIMIT_EXCEEDED,
                    "a partition of the transaction has " + aborted.getAsInt()
                            + " bytes of aborted transactions, the limit for this node's heap",
                    "delete old records with raftlog topic trim, or raise the heap on every node"));
        }
        return Optional.empty();
    }

    /**
     * Whether a partition is so full that nodes without a replica of it must refuse to add it to transactions. Those
     * nodes cannot tell known producers from new ones, and refuse both. The threshold is therefore an eighth above the
     * producer limit, so that known producers can continue in a partition that is just at the limit. A partition can
     * exceed the limit only through transaction markers.
     */
    boolean isFull(int producers, IntSupplier aborted) {
        return transactionRefusal(producers - producerLimit / 8, aborted).isPresent();
    }

    /** Recomputes the limits, and expires idle producers. Returns the delay until the next call. */
    public Duration update(OpenReplicas open, long nowNanos) {
        long version = open.version();
        int peersLimit = peersProducerLimit.getAsInt();
        boolean all = fullPass.isDue(nowNanos) || version != seenVersion;
        boolean changed = all || peersLimit != seenPeersLimit;
        seenVersion = version;
        seenPeersLimit = peersLimit;
        Collection<PartitionReplica> replicas = all
                ? open.replicas()
                : busy.get().stream().flatMap(id -> open.replica(id).stream()).toList();
        if (all) {
            usage.clear();
        }
        for (PartitionReplica replica : replicas) {
            var now = new Usage(replica.id(), replica.producerCount(), replica.abortedBytes(), replica.segmentCount());
            changed |= !now.equals(usage.put(replica.id(), now));
        }
        if (changed) {
            computeLimits();
        }
        for (PartitionReplica replica : replicas) {
            replica.maintainer().setSegmentLimit(segmentLimit);
            try {
                replica.maintainer().expireProducers(nowNanos, producerIdExpiration, scarce);
            } catch (IllegalStateException closed) {
                LOG.debug("partition {} was closed while its producers expired", replica.id(), closed);
            }
        }
        return INTERVAL;
    }

    private void computeLimits() {
        scarce = countProducers(counts(Usage::producers));
        countAborted(counts(Usage::abortedBytes));
        fullPartitions = usage.values().stream()
                .filter(replica -> isFull(replica.producers(), replica::abortedBytes))
                .map(Usage::id)
                .collect(Collectors.toUnmodifiableSet());
        // Derive the segment limit from half of the segments' heap share, because their indexes need the other half.
        segmentLimit = fairLimit(counts(Usage::segments), HeapShare.SEGMENTS.bytes(heap) / 2 / SEGMENT_BYTES);
    }

    private int[] counts(ToIntFunction<Usage> count) {
        return usage.values().stream().mapToInt(count).toArray();
    }

    void countAborted(int[] bytes) {
        abortedBytes = Arrays.stream(bytes).asLongStream().sum();
        abortedLimit = fairLimit(bytes, HeapShare.ABORTED_TRANSACTIONS.bytes(heap));
    }

    /**
     * Recomputes the producer limit from each partition's number of producers. Returns whether idle producers should
     * expire early, which starts before any partition reaches its limit.
     */
    boolean countProducers(int[] counts) {
        long capacity = HeapShare.PRODUCERS.bytes(heap) / PRODUCER_BYTES;
        long total = Arrays.stream(counts).asLongStream().sum();
        int peers = peersProducerLimit.getAsInt();
        producerBytes = PRODUCER_BYTES * total;
        ownProducerLimit = fairLimit(counts, capacity);
        // The cap at half of the capacity protects the heap if one partition is flooded between two updates.
        producerLimit = (int) Math.min(Math.min(maxProducers, capacity / 2), Math.min(ownProducerLimit, peers));
        return total > capacity / 4 || peers != UNLIMITED;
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
