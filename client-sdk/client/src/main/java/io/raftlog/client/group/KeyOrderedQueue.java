package io.raftlog.client.group;

import io.raftlog.model.TopicPartition;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * Decides which delivered record is processed next: a limited number of keys at a time, and the records of one key in
 * order, one after the other. If a record fails, its key waits for the retry; other keys continue.
 *
 * <p>Confined to one thread at a time. Has no clock: callers pass the time.
 */
public final class KeyOrderedQueue<R> {
    /**
     * One record to process.
     *
     * <p>Confined like its queue, except for the immutable partition, offset and record.
     */
    public static final class Task<R> {
        private final Lane<R> lane;
        private final long offset;
        private final R record;
        private int attempts;
        private long startedNanos;

        private Task(Lane<R> lane, long offset, R record) {
            this.lane = lane;
            this.offset = offset;
            this.record = record;
        }

        public TopicPartition partition() {
            return lane.work.partition;
        }

        public long offset() {
            return offset;
        }

        public R record() {
            return record;
        }

        /** How many times processing of this record was started. */
        public int attempts() {
            return attempts;
        }

        /** When the first attempt was started. */
        public long startedNanos() {
            return startedNanos;
        }
    }

    /** The records of one key, in order. The first one is being processed or waits to be. */
    private static final class Lane<R> {
        final PartitionWork<R> work;
        final Object key;
        final Deque<Task<R>> queue = new ArrayDeque<>();

        Lane(PartitionWork<R> work, Object key) {
            this.work = work;
            this.key = key;
        }
    }

    private static final class PartitionWork<R> {
        final TopicPartition partition;
        final ProcessedOffsets offsets = new ProcessedOffsets();
        final Map<Object, Lane<R>> lanes = new HashMap<>();
        final List<Task<R>> started = new ArrayList<>();
        int running;
        /** When the partition last went from idle to busy, or an attempt ended. */
        long progressNanos;

        boolean leaving;

        PartitionWork(TopicPartition partition) {
            this.partition = partition;
        }
    }

    private record Parked<R>(Lane<R> lane, long untilNanos) {}

    private final int concurrency;
    private final Map<TopicPartition, PartitionWork<R>> partitions = new HashMap<>();
    private final Queue<Lane<R>> ready = new ArrayDeque<>();
    private final PriorityQueue<Parked<R>> parked =
            new PriorityQueue<>((a, b) -> Long.signum(a.untilNanos() - b.untilNanos()));
    private int running;

    public KeyOrderedQueue(int concurrency) {
        this.concurrency = concurrency;
    }

    /** Adds a record of a partition; offsets must grow. Records with equal keys stay in order. */
    public void add(TopicPartition partition, long offset, Object key, R record) {
        PartitionWork<R> work = partitions.computeIfAbsent(partition, PartitionWork::new);
        work.offsets.delivered(offset);
        if (work.leaving) {
            return;
        }
        Lane<R> lane = work.lanes.computeIfAbsent(key, first -> new Lane<>(work, first));
        if (lane.queue.isEmpty()) {
            ready.add(lane);
        }
        lane.queue.add(new Task<>(lane, offset, record));
    }

    /** Starts the next record; empty if there is none, or too many are being processed. */
    public Optional<Task<R>> next(long nowNanos) {
        while (!parked.isEmpty() && parked.element().untilNanos() - nowNanos <= 0) {
            ready.add(parked.remove().lane());
        }
        if (running == concurrency || ready.isEmpty()) {
            return Optional.empty();
        }
        Task<R> task = ready.remove().queue.element();
        PartitionWork<R> work = task.lane.work;
        if (task.attempts == 0) {
            task.startedNanos = nowNanos;
            work.started.add(task);
        }
        task.attempts++;
        if (work.running == 0) {
            work.progressNanos = nowNanos;
        }
        work.running++;
        running++;
        return Optional.of(task);
    }

    /** The record is finished; the next one of its key may start. */
    public void done(Task<R> task, long nowNanos) {
        Lane<R> lane = task.lane;
        stop(lane, nowNanos);
        lane.work.offsets.done(task.offset);
        lane.work.started.remove(task);
        lane.queue.remove();
        if (lane.queue.isEmpty()) {
            lane.work.lanes.remove(lane.key);
        } else {
            ready.add(lane);
        }
    }

    /** The record failed and is retried after the delay. */
    public void park(Task<R> task, long nowNanos, long delayNanos) {
        stop(task.lane, nowNanos);
        if (task.lane.work.leaving) {
            task.lane.queue.clear();
        } else {
            parked.add(new Parked<>(task.lane, nowNanos + delayNanos));
        }
    }

    private void stop(Lane<R> lane, long nowNanos) {
        lane.work.progressNanos = nowNanos;
        lane.work.running--;
        running--;
    }

    /** When the next retry is due. */
    public OptionalLong nextRetryNanos() {
        return parked.isEmpty()
                ? OptionalLong.empty()
                : OptionalLong.of(parked.element().untilNanos());
    }

    /** Starts no more records of the partition. True once none is being processed. */
    public boolean drain(TopicPartition partition) {
        PartitionWork<R> work = partitions.get(partition);
        if (work == null) {
            return true;
        }
        if (!work.leaving) {
            work.leaving = true;
            List<Lane<R>> idle = new ArrayList<>();
            ready.removeIf(lane -> lane.work == work && idle.add(lane));
            parked.removeIf(each -> each.lane().work == work && idle.add(each.lane()));
            idle.forEach(lane -> lane.queue.clear());
            for (Lane<R> lane : work.lanes.values()) {
                while (lane.queue.size() > 1) {
                    lane.queue.removeLast();
                }
            }
        }
        return work.running == 0;
    }

    /** Whether {@link #drain} was called for the partition. */
    public boolean isLeaving(TopicPartition partition) {
        PartitionWork<R> work = partitions.get(partition);
        return work != null && work.leaving;
    }

    /** Forgets the partition. None of its records may still be running. */
    public void end(TopicPartition partition) {
        if (!drain(partition)) {
            throw new IllegalStateException(partition + " has records in process");
        }
        partitions.remove(partition);
    }

    /** See {@link ProcessedOffsets#committable}. */
    public OptionalLong committable(TopicPartition partition) {
        PartitionWork<R> work = partitions.get(partition);
        return work == null ? OptionalLong.empty() : work.offsets.committable();
    }

    /** How many records of the partition were delivered and are not finished. */
    public int inFlight(TopicPartition partition) {
        PartitionWork<R> work = partitions.get(partition);
        return work == null ? 0 : work.offsets.inFlight();
    }

    /** How many records are being processed now. */
    public int running() {
        return running;
    }

    /** The longest time that a busy partition has gone without any attempt ending, in success or failure. */
    public long idleNanos(long nowNanos) {
        return partitions.values().stream()
                .filter(work -> work.running > 0)
                .mapToLong(work -> nowNanos - work.progressNanos)
                .max()
                .orElse(0);
    }

    /** The first started and unfinished record of each partition. */
    public List<Task<R>> oldest() {
        return partitions.values().stream()
                .flatMap(work -> work.started.stream().min(Comparator.comparingLong(Task::offset)).stream())
                .toList();
    }
}
