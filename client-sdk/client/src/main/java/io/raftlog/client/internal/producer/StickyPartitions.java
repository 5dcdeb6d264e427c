package io.raftlog.client.internal.producer;

import io.raftlog.client.internal.routing.CachedTopic;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/**
 * The sticky partitioner for records without a key. It uses one partition until a batch is full, and then switches to
 * the next partition in round-robin order. If the producer has a backlog, it fills several batches before switching.
 *
 * <p>Thread-safe.
 */
final class StickyPartitions {
    /**
     * The maximum time for which the partitioner sticks to one partition. It is long enough for records to share Raft
     * entries, and short enough not to starve the consumers of other partitions.
     */
    static final long MAX_STICKY_NANOS = 50_000_000;

    /** The maximum number of consecutive full batches for one partition. */
    static final int MAX_FULL_BATCHES = 8;

    /**
     * The current sticky partition of a topic.
     *
     * @param order the round-robin order of the partitions
     * @param index the position of the current partition in {@code order}
     */
    private record StickyState(List<Integer> order, int index, int fullBatches, long sinceNanos) {
        int partition() {
            return order.get(index);
        }

        boolean isExpired(long nowNanos) {
            return nowNanos - sinceNanos >= MAX_STICKY_NANOS;
        }

        StickyState next(int partitionCount, long nowNanos) {
            return index + 1 < order.size()
                    ? new StickyState(order, index + 1, 0, nowNanos)
                    : new StickyState(shuffled(partitionCount, partition()), 0, 0, nowNanos);
        }
    }

    private final Map<UUID, StickyState> states = new ConcurrentHashMap<>();

    int partition(CachedTopic topic, long nowNanos) {
        StickyState known = states.get(topic.id());
        return (known != null
                        ? known
                        : states.computeIfAbsent(
                                topic.id(),
                                id -> new StickyState(shuffled(topic.partitionCount(), -1), 0, 0, nowNanos)))
                .partition();
    }

    /**
     * Called when a batch has become full. Switches to the next partition unless there is a backlog. During a backlog
     * the partitioner stays on the partition, so that consecutive batches can share a request. At other times, staying
     * would only delay the other partitions.
     */
    void filledBatch(CachedTopic topic, int partition, boolean backlogged, long nowNanos) {
        states.computeIfPresent(topic.id(), (id, known) -> {
            if (known.partition() != partition) {
                return known;
            }
            int full = known.fullBatches() + 1;
            return backlogged && full < MAX_FULL_BATCHES && !known.isExpired(nowNanos)
                    ? new StickyState(known.order(), known.index(), full, known.sinceNanos())
                    : known.next(topic.partitionCount(), nowNanos);
        });
    }

    /**
     * Called when a batch was sent before it was full. Switches to the next partition only if the current one has been
     * used for {@link #MAX_STICKY_NANOS}. Until then the producer stays on the partition, so that its next batch has a
     * chance to fill.
     */
    void mayLeave(CachedTopic topic, int partition, long nowNanos) {
        StickyState known = states.get(topic.id());
        if (known != null && known.isExpired(nowNanos)) {
            leave(topic, partition, nowNanos);
        }
    }

    /** Switches to the next partition, if {@code partition} is the current one. */
    void leave(CachedTopic topic, int partition, long nowNanos) {
        states.computeIfPresent(
                topic.id(),
                (id, known) -> known.partition() == partition ? known.next(topic.partitionCount(), nowNanos) : known);
    }

    /**
     * All partitions in random order, so that producers spread their load. The list does not begin with {@code last}.
     */
    private static List<Integer> shuffled(int count, int last) {
        List<Integer> order = new ArrayList<>(IntStream.range(0, count).boxed().toList());
        Collections.shuffle(order);
        if (order.get(0) == last) {
            Collections.swap(order, 0, count - 1);
        }
        return List.copyOf(order);
    }
}
