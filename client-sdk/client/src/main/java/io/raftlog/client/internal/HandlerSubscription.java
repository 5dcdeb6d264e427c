package io.raftlog.client.internal;

import io.raftlog.client.Subscription;
import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A group member that passes its records to a handler. One thread polls, and worker threads run the handler. */
final class HandlerSubscription<K, V> implements Subscription {
    private static final Logger LOG = LoggerFactory.getLogger(HandlerSubscription.class);
    /** The interval at which paused partitions are checked and, if possible, resumed. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private final SubscribedConsumer<K, V> consumer;
    private final HandlerProcessing<K, V> work;
    private final AutoCloseable resource;
    private final Set<AutoCloseable> open;
    private final Set<TopicPartition> full = new HashSet<>();
    private final CompletableFuture<Void> cause;
    private final CompletableFuture<Void> stopped = new CompletableFuture<>();

    /** The subscription closes {@code consumer} and {@code resource} when it ends. */
    HandlerSubscription(
            SubscribedConsumer<K, V> consumer,
            HandlerProcessing<K, V> work,
            AutoCloseable resource,
            Set<AutoCloseable> open) {
        this.consumer = consumer;
        this.work = work;
        this.resource = resource;
        this.open = open;
        this.cause = work.stopRequested();
        work.onProgress(consumer::wakeup);
    }

    HandlerSubscription<K, V> begin() {
        open.add(this);
        cause.whenComplete((nothing, thrown) -> {
            work.stop();
            consumer.wakeup();
        });
        SubscriptionThread.start(work.name(), this::read, cause, stopped);
        return this;
    }

    private void read() {
        try {
            while (!cause.isDone()) {
                applyBackpressure();
                consumer.poll(POLL_INTERVAL);
            }
        } catch (Throwable e) {
            // Errors are caught too. If this thread died silently, heartbeats would continue and the member would keep
            // its partitions.
            cause.completeExceptionally(e);
        }
        try {
            finish();
        } catch (Throwable e) {
            cause.completeExceptionally(e);
            LOG.warn("closing a subscription failed", e);
        } finally {
            open.remove(this);
        }
    }

    /** Pauses partitions with too many unfinished records. */
    private void applyBackpressure() {
        Set<TopicPartition> assigned = consumer.assignment();
        full.retainAll(assigned);
        for (TopicPartition partition : assigned) {
            boolean pause = work.mustPause(partition, full.contains(partition));
            if (pause && full.add(partition)) {
                consumer.pause(Set.of(partition));
            } else if (!pause && full.remove(partition)) {
                consumer.resume(Set.of(partition));
            }
        }
    }

    private void finish() {
        work.shutdown();
        try {
            consumer.close();
        } finally {
            try {
                resource.close();
            } catch (Exception e) {
                LOG.warn("closing the producer of a subscription failed", e);
            }
        }
    }

    @Override
    public Set<TopicPartition> assignment() {
        return consumer.assignment();
    }

    @Override
    public CompletableFuture<Void> whenStopped() {
        return stopped.copy();
    }

    @Override
    public void close() {
        cause.complete(null);
        stopped.handle((nothing, thrown) -> true).join();
    }
}
