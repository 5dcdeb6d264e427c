package io.raftlog.client.internal;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.ConsumerRecords;
import io.raftlog.client.HandlerOptions;
import io.raftlog.client.RecordHandler;
import io.raftlog.client.internal.group.KeyOrderedQueue;
import io.raftlog.client.internal.group.KeyOrderedQueue.Task;
import io.raftlog.client.internal.routing.ClientTimer;
import io.raftlog.common.DaemonThreads;
import io.raftlog.model.TopicPartition;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Runs a record handler on a pool of worker threads.
 *
 * <p>Thread-safe.
 */
final class HandlerProcessing<K, V> implements RecordProcessing<K, V> {
    /**
     * Handles a record whose last retry has failed. Also reports how many finished records are waiting to be committed.
     */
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

    private static final AtomicInteger THREAD_IDS = new AtomicInteger();

    private final String name;
    private final RecordHandler<K, V> handler;
    private final Results<K, V> results;
    private final HandlerOptions options;
    private final ClientTimer timer;

    @GuardedBy("this")
    private final KeyOrderedQueue<ConsumerRecord<K, V>> work;

    private final ExecutorService workers;
    private final CompletableFuture<Void> stopRequested = new CompletableFuture<>();
    private volatile Runnable progressed = () -> {};

    @GuardedBy("this")
    private boolean stopped;

    @GuardedBy("this")
    private long retryAtNanos;

    @GuardedBy("this")
    private boolean retryScheduled;

    /** Creates the dispatcher for a handler. No thread is started until the first record is delivered. */
    HandlerProcessing(
            String groupId,
            RecordHandler<K, V> handler,
            Results<K, V> results,
            HandlerOptions options,
            ClientTimer timer) {
        this.name = "raftlog-handler-" + groupId + "-" + THREAD_IDS.incrementAndGet();
        this.handler = handler;
        this.results = results;
        this.options = options;
        this.timer = timer;
        this.work = new KeyOrderedQueue<>(options.concurrency());
        this.workers = Executors.newFixedThreadPool(options.concurrency(), DaemonThreads.named(name));
    }

    /** The name of the subscription's threads. */
    String name() {
        return name;
    }

    /** Completes when the subscription must stop. It completes exceptionally if the cause is a failure. */
    CompletableFuture<Void> stopRequested() {
        return stopRequested;
    }

    /**
     * Returns the key by which records are ordered: the record's own key, or one shared constant for all records
     * without a key.
     */
    private static Object keyOf(ConsumerRecord<?, ?> record) {
        byte[] key = record.keyBytes();
        return key == null ? "no key" : ByteBuffer.wrap(key);
    }

    /**
     * Sets the progress callback. It runs when a handler call ends for a partition that is being revoked. It also runs
     * when a partition has few enough records in flight to resume reading.
     */
    void onProgress(Runnable action) {
        progressed = action;
    }

    @Override
    public void onPollStart() {}

    @Override
    public synchronized void delivered(ConsumerRecords<K, V> records) {
        for (ConsumerRecord<K, V> record : records) {
            work.add(record.topicPartition(), record.offset(), keyOf(record), record);
        }
        dispatch();
    }

    private synchronized void dispatch() {
        while (!stopped) {
            Optional<Task<ConsumerRecord<K, V>>> next = work.next(timer.clock().nanoTime());
            if (next.isEmpty()) {
                scheduleRetry();
                return;
            }
            workers.execute(() -> run(next.get()));
        }
    }

    @GuardedBy("this")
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
            // An Error is not retried, because it would most likely affect the next attempt and other records too.
            abort(task, e);
            throw e;
        }
    }

    private void failed(Task<ConsumerRecord<K, V>> task, Exception why) {
        // A decoding failure is retried too, because a serde may depend on a schema registry that is down.
        if (task.attempts() <= options.retryDelays().size()) {
            Duration delay = options.retryDelays().get(task.attempts() - 1);
            synchronized (this) {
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
        stopRequested.completeExceptionally(why);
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
            wakeReader = work.isLeaving(partition) || work.inFlight(partition) == resumeThreshold();
            dispatch();
            notifyAll();
        }
        if (wakeReader) {
            progressed.run();
        }
    }

    /** Stops dispatching records, waits for the running handler calls, and shuts down the worker threads. */
    synchronized void shutdown() {
        stop();
        boolean interrupted = false;
        while (work.running() > 0) {
            try {
                wait();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        workers.shutdown();
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Stops dispatching records. */
    synchronized void stop() {
        stopped = true;
    }

    /** Whether reading must pause, because too many records of the partition are held in memory. */
    synchronized boolean mustPause(TopicPartition partition, boolean paused) {
        int inFlight = work.inFlight(partition) + results.held(partition);
        return paused ? inFlight > resumeThreshold() : inFlight >= options.maxInFlight();
    }

    private int resumeThreshold() {
        return options.maxInFlight() / 2;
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
