package io.raftlog.client.internal;

import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.HandlerOptions;
import io.raftlog.client.RecordHandler;
import io.raftlog.client.internal.HandlerProcessing.Results;
import io.raftlog.client.routing.ClientTimer;
import io.raftlog.common.DaemonThreads;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/**
 * A handler and its settings, before it starts.
 *
 * @param laneOf gives the ordering key of a record; records of a partition with equal keys are processed in order
 * @param permits how many records may be started at first
 */
record HandlerSetup<K, V>(
        RecordHandler<K, V> handler,
        Function<ConsumerRecord<K, V>, Object> laneOf,
        HandlerOptions options,
        long permits) {
    private static final AtomicInteger THREAD_IDS = new AtomicInteger();

    /** Creates the group member that reads for the handler. */
    interface MemberFactory<K, V> {
        SubscribedConsumer<K, V> join(HandlerProcessing<K, V> work, Set<AutoCloseable> owner);
    }

    HandlerSubscription<K, V> prepare(
            Results<K, V> results,
            AutoCloseable resource,
            MemberFactory<K, V> members,
            ClientTimer timer,
            Set<AutoCloseable> open,
            String groupId) {
        String name = "raftlog-handler-" + groupId + "-" + THREAD_IDS.incrementAndGet();
        CompletableFuture<Void> cause = new CompletableFuture<>();
        ExecutorService workers = Executors.newFixedThreadPool(options.concurrency(), DaemonThreads.named(name));
        int resumeAt = options.maxInFlight() / 2;
        HandlerProcessing<K, V> work = new HandlerProcessing<>(
                options.concurrency(),
                laneOf,
                permits,
                resumeAt,
                handler,
                options.retryDelays(),
                results,
                cause::completeExceptionally,
                workers,
                timer);
        try {
            // The subscription owns the consumer and closes it.
            SubscribedConsumer<K, V> consumer = members.join(work, ConcurrentHashMap.newKeySet());
            return new HandlerSubscription<>(
                    consumer, work, workers, options.maxInFlight(), resumeAt, open, cause, resource, name);
        } catch (RuntimeException e) {
            workers.shutdown();
            throw e;
        }
    }
}
