package io.raftlog.client.internal.group;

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
 * Schedules records for processing. Records with the same key run sequentially and in order, and a limited number of
 * keys run concurrently. A failed record blocks only its own key until it is retried.
 *
 * <p>Not thread-safe. Callers pass in the current time.
 */
public final class KeyOrderedQueue<R> {
    /**
     * A record to process.
     *
     * <p>Not thread-safe, except for the partition, offset and record, which are immutable.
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

        /** Returns how many times the processing of this record has been started. */
        public int attempts() {
            return attempts;
        }

        /** When the first attempt was started. */
        public long startedNanos() {
            return startedNanos;
        }
    }

    /** The queued records of one key, in offset order. Only the first of them can be running. */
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
        /**
         * The time of the partition's last progress. Progress means that an attempt ended, or that the partition went
         * from idle to busy.
         */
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

    /** Adds a record. Offsets must increase within a partition. Records with equal keys are processed in order. */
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

    /** Starts and returns the next task. Returns empty if no record is ready or the concurrency limit is reached. */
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

    /** Marks the task as finished, so that the next record with the same key can start. */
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

    /** Schedules a failed task to be retried after the delay. */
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

    /** Stops starting records of the partition. Returns true if none of its records is still running. */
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

    /** Whether {@link #drain} was called for the partition, so that no more of its records start. */
    public boolean isLeaving(TopicPartition partition) {
        PartitionWork<R> work = partitions.get(partition);
        return work != null && work.leaving;
    }

    /** Removes the state of a partition, which must have no running records. */
    public void end(TopicPartition partition) {
        if (!drain(partition)) {
            throw new IllegalStateException(partition + " has records that are still being processed");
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

    /**
     * Returns the longest time without progress among the partitions that have running records. A partition makes
     * progress whenever an attempt ends, even if the attempt fails.
     */
    public long idleNanos(long nowNanos) {
        return partitions.values().stream()
                .filter(work -> work.running > 0)
                .mapToLong(work -> nowNanos - work.progressNanos)
                .max()
                .orElse(0);
    }

    /** Returns, for each partition, the started but unfinished task with the lowest offset. */
    public List<Task<R>> oldest() {
        return partitions.values().stream()
                .flatMap(work -> work.started.stream().min(Comparator.comparingLong(Task::offset)).stream())
                .toList();
    }
}
