package io.raftlog.client.internal;

import io.raftlog.client.Subscription;
import io.raftlog.common.DaemonThreads;
import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A group member that passes its records to a handler: one thread reads, others process. */
final class HandlerSubscription<K, V> implements Subscription {
    private static final Logger LOG = LoggerFactory.getLogger(HandlerSubscription.class);
    /** How often paused partitions are checked for whether they may resume. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private final SubscribedConsumer<K, V> consumer;
    private final HandlerProcessing<K, V> work;
    private final ExecutorService workers;
    private final int maxInFlight;
    private final int resumeAt;
    private final Set<AutoCloseable> open;
    private final AutoCloseable resource;
    private final String name;
    private final Set<TopicPartition> full = new HashSet<>();
    private final CompletableFuture<Void> cause;
    private final CompletableFuture<Void> stopped = new CompletableFuture<>();

    /**
     * @param cause completes with the reason when processing must stop
     * @param resource a resource that is closed when the subscription ends
     */
    HandlerSubscription(
            SubscribedConsumer<K, V> consumer,
            HandlerProcessing<K, V> work,
            ExecutorService workers,
            int maxInFlight,
            int resumeAt,
            Set<AutoCloseable> open,
            CompletableFuture<Void> cause,
            AutoCloseable resource,
            String name) {
        this.consumer = consumer;
        this.work = work;
        this.workers = workers;
        this.maxInFlight = maxInFlight;
        this.resumeAt = resumeAt;
        this.open = open;
        this.cause = cause;
        this.resource = resource;
        this.name = name;
        work.onProgress(consumer::wakeup);
    }

    HandlerSubscription<K, V> begin() {
        open.add(this);
        cause.whenComplete((nothing, thrown) -> {
            work.stop();
            consumer.wakeup();
        });
        DaemonThreads.start(name, this::read);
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
            cause.whenComplete((nothing, thrown) -> {
                if (thrown == null) {
                    stopped.complete(null);
                } else {
                    stopped.completeExceptionally(thrown);
                }
            });
        }
    }

    /** Pauses partitions with too many unfinished records. */
    private void applyBackpressure() {
        Set<TopicPartition> assigned = consumer.assignment();
        full.retainAll(assigned);
        for (TopicPartition partition : assigned) {
            int inFlight = work.inFlight(partition);
            if (inFlight >= maxInFlight && full.add(partition)) {
                consumer.pause(Set.of(partition));
            } else if (inFlight <= resumeAt && full.remove(partition)) {
                consumer.resume(Set.of(partition));
            }
        }
    }

    private void finish() {
        work.stop();
        work.awaitIdle();
        try {
            consumer.close();
        } finally {
            workers.shutdown();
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

    /** Permits {@code count} more records to be processed. */
    void permit(long count) {
        work.permit(count);
    }

    /** Stops because the application's code failed. */
    void fail(RuntimeException why) {
        cause.completeExceptionally(why);
    }

    /** Like {@link #close}, but does not wait. */
    void cancel() {
        cause.complete(null);
    }

    @Override
    public void close() {
        cancel();
        stopped.handle((nothing, thrown) -> true).join();
    }
}
