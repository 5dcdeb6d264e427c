package io.raftlog.client.internal;

import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.ConsumerRecords;
import io.raftlog.client.RecordHandler;
import io.raftlog.client.error.DecodingException;
import io.raftlog.client.group.KeyOrderedQueue;
import io.raftlog.client.group.KeyOrderedQueue.Task;
import io.raftlog.client.routing.ClientTimer;
import io.raftlog.model.TopicPartition;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ExecutorService;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Runs a record handler on threads of its own.
 *
 * <p>Thread-safe.
 */
final class HandlerProcessing<K, V> implements RecordProcessing<K, V> {
    /** Handles records after the handler's last attempt. */
    interface Results<K, V> {
        /** Called when the last retry of a record has failed. If this method throws, the subscription stops. */
        void failed(ConsumerRecord<K, V> record, int attempts, Throwable why) throws Exception;

        /** How many finished records of the partition are held in memory until they are committed. */
        default int held(TopicPartition partition) {
            return 0;
        }

        /** Called when this member no longer owns the partition. */
        default void ended(TopicPartition partition) {}
    }

    private final KeyOrderedQueue<ConsumerRecord<K, V>> work;
    private final Function<ConsumerRecord<K, V>, Object> laneOf;
    private final int resumeAt;
    private final RecordHandler<K, V> handler;
    private final List<Duration> retryDelays;
    private final Results<K, V> results;
    private final Consumer<Throwable> stop;
    private final ExecutorService workers;
    private final ClientTimer timer;
    private volatile Runnable progressed = () -> {};

    // Guarded by this object's monitor, like the queue.
    private long permits;
    private boolean stopped;
    private long retryAtNanos;
    private boolean retryScheduled;

    /**
     * @param laneOf gives the ordering key of a record; records of a partition with equal keys are processed in order
     * @param permits how many records may be started before {@link #permit} is called
     * @param resumeAt reading a paused partition resumes at this many unfinished records
     * @param stop called with the reason if processing cannot continue
     */
    HandlerProcessing(
            int concurrency,
            Function<ConsumerRecord<K, V>, Object> laneOf,
            long permits,
            int resumeAt,
            RecordHandler<K, V> handler,
            List<Duration> retryDelays,
            Results<K, V> results,
            Consumer<Throwable> stop,
            ExecutorService workers,
            ClientTimer timer) {
        this.work = new KeyOrderedQueue<>(concurrency);
        this.laneOf = laneOf;
        this.permits = permits;
        this.resumeAt = resumeAt;
        this.handler = handler;
        this.retryDelays = retryDelays;
        this.results = results;
        this.stop = stop;
        this.workers = workers;
        this.timer = timer;
    }

    /** The lane of a record is its key; records without a key share one. */
    static Object keyOf(ConsumerRecord<?, ?> record) {
        byte[] key = record.keyBytes();
        return key == null ? "no key" : ByteBuffer.wrap(key);
    }

    /**
     * Sets the action to run when a partition makes progress while it is being revoked or is paused for backpressure.
     */
    void onProgress(Runnable action) {
        progressed = action;
    }

    synchronized void permit(long more) {
        permits = permits + more < 0 ? Long.MAX_VALUE : permits + more;
        dispatch();
    }

    @Override
    public void onPollStart() {}

    @Override
    public synchronized void delivered(ConsumerRecords<K, V> records) {
        for (ConsumerRecord<K, V> record : records) {
            work.add(record.topicPartition(), record.offset(), laneOf.apply(record), record);
        }
        dispatch();
    }

    private synchronized void dispatch() {
        while (!stopped && permits > 0) {
            Optional<Task<ConsumerRecord<K, V>>> next = work.next(timer.clock().nanoTime());
            if (next.isEmpty()) {
                scheduleRetry();
                return;
            }
            if (permits != Long.MAX_VALUE) {
                permits--;
            }
            workers.execute(() -> run(next.get()));
        }
    }

    private void scheduleRetry() {
        OptionalLong due = work.nextRetryNanos();
        if (due.isEmpty() || (retryScheduled && retryAtNanos - due.getAsLong() <= 0)) {
            return;
        }
        retryScheduled = true;
        retryAtNanos = due.getAsLong();
        timer.later(
                Duration.ofNanos(Math.max(0, retryAtNanos - timer.clock().nanoTime())),
                () -> {
                    synchronized (this) {
                        retryScheduled = false;
                    }
                    dispatch();
                },
                this::stop);
    }

    private void run(Task<ConsumerRecord<K, V>> task) {
        try {
            handler.handle(task.record());
            finished(task);
        } catch (Exception e) {
            failed(task, e);
        } catch (Error e) {
            // An Error is not retried: it would affect the next attempt and other records, too.
            abort(task, e);
            throw e;
        }
    }

    private void failed(Task<ConsumerRecord<K, V>> task, Exception why) {
        // The same bytes will fail to decode next time, too.
        if (!(why instanceof DecodingException) && task.attempts() <= retryDelays.size()) {
            Duration delay = retryDelays.get(task.attempts() - 1);
            synchronized (this) {
                // The retry needs no new permit.
                permits = permits == Long.MAX_VALUE ? permits : permits + 1;
                work.park(task, timer.clock().nanoTime(), delay.toNanos());
            }
            settled(task.partition());
            return;
        }
        try {
            results.failed(task.record(), task.attempts(), why);
            finished(task);
        } catch (Exception e) {
            abort(task, e);
        }
    }

    private void abort(Task<ConsumerRecord<K, V>> task, Throwable why) {
        synchronized (this) {
            stopped = true;
            work.park(task, timer.clock().nanoTime(), 0);
        }
        stop.accept(why);
        settled(task.partition());
    }

    private void finished(Task<ConsumerRecord<K, V>> task) {
        synchronized (this) {
            work.done(task, timer.clock().nanoTime());
        }
        settled(task.partition());
    }

    private void settled(TopicPartition partition) {
        boolean wakeReader;
        synchronized (this) {
            wakeReader = work.isLeaving(partition) || work.inFlight(partition) == resumeAt;
            dispatch();
            notifyAll();
        }
        if (wakeReader) {
            progressed.run();
        }
    }

    /** Waits until no record is being processed. The caller must ensure that no new record starts meanwhile. */
    synchronized void awaitIdle() {
        boolean interrupted = false;
        while (work.running() > 0) {
            try {
                wait();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Starts no further records. */
    synchronized void stop() {
        stopped = true;
    }

    /** Ends the subscription for this reason. */
    void stop(Throwable why) {
        stop.accept(why);
    }

    /** How many records of the partition were delivered and are still held in memory. */
    synchronized int inFlight(TopicPartition partition) {
        return work.inFlight(partition) + results.held(partition);
    }

    @Override
    public synchronized OptionalLong processed(TopicPartition partition) {
        return work.committable(partition);
    }

    @Override
    public OptionalLong delivered(TopicPartition partition) {
        return processed(partition);
    }

    @Override
    public synchronized boolean drain(TopicPartition partition) {
        return work.drain(partition);
    }

    @Override
    public synchronized void ended(TopicPartition partition) {
        work.end(partition);
        results.ended(partition);
    }

    @Override
    public synchronized long idleNanos(long nowNanos) {
        return work.idleNanos(nowNanos);
    }

    @Override
    public synchronized Map<TopicPartition, InFlight> inFlight() {
        Map<TopicPartition, InFlight> oldest = new HashMap<>();
        work.oldest().forEach(task -> oldest.put(task.partition(), new InFlight(task.offset(), task.startedNanos())));
        return oldest;
    }
}
