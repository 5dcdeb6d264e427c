package io.raftlog.client.internal;

import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.RecordHandler;
import io.raftlog.client.Serde;
import io.raftlog.client.Subscription;
import io.raftlog.client.internal.queue.IdlePauses;
import io.raftlog.client.internal.queue.QueueFetcher;
import io.raftlog.client.internal.queue.QueueFetcher.Delivery;
import io.raftlog.client.internal.queue.QueueJobs;
import io.raftlog.client.internal.queue.QueueJobs.Job;
import io.raftlog.client.internal.queue.QueueMembership;
import io.raftlog.client.internal.queue.WorkerSettings;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.client.internal.routing.Failures;
import io.raftlog.common.DaemonThreads;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.protocol.v1.AcknowledgeRecordsRequest;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A worker of a queue. One thread, the event loop, owns its state and sends its requests. Other threads run the handler.
 *
 * <p>Thread-safe.
 */
final class QueueSubscription<K, V> implements Subscription, QueueFetcher.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(QueueSubscription.class);

    /** How often the loop looks for heartbeats, renewals and retries that are due. */
    private static final long TICK_MS = 50;

    private final ClusterRouter router;

    private final WorkerSettings settings;
    private final RecordHandler<K, V> handler;
    private final Serde<K> keys;
    private final Serde<V> values;
    private final Set<AutoCloseable> open;
    private final DeadLetters<K, V> deadLetters;
    private final ExecutorService workers;
    private final BlockingQueue<Runnable> events = new LinkedBlockingQueue<>();
    private final CompletableFuture<Void> cause = new CompletableFuture<>();
    private final CompletableFuture<Void> stopped = new CompletableFuture<>();
    private final ThreadLocal<Boolean> isHandler = ThreadLocal.withInitial(() -> false);
    private volatile Set<TopicPartition> assignment = Set.of();

    // These fields are confined to the event loop.
    private final QueueMembership membership;
    private final QueueFetcher fetcher;
    private final QueueJobs jobs;
    private final IdlePauses pauses;
    private boolean hasLastDelivery;

    QueueSubscription(
            ClusterRouter router,
            Observers observers,
            WorkerSettings settings,
            RecordHandler<K, V> handler,
            Serde<K> keys,
            Serde<V> values,
            Set<AutoCloseable> open) {
        this.router = router;

        this.settings = settings;
        this.handler = handler;
        this.keys = keys;
        this.values = values;
        this.open = open;
        this.deadLetters = new DeadLetters<>(
                router, observers, settings.queue(), settings.handling().deadLetterTopic());
        this.workers = Executors.newFixedThreadPool(
                settings.handling().concurrency(), DaemonThreads.named("raftlog-handler-" + settings.queue()));
        this.fetcher = new QueueFetcher(router, events::add, settings, this);
        this.membership = new QueueMembership(router, events::add, settings, this::assign, this::refused);
        this.jobs = new QueueJobs(
                router, events::add, settings, delivery -> observers.accepted(settings.queue(), decode(delivery)));
        this.pauses = new IdlePauses(router.clock().nanoTime());
    }

    QueueSubscription<K, V> begin() {
        open.add(this);
        cause.whenComplete((nothing, thrown) -> events.add(() -> {}));
        SubscriptionThread.start("raftlog-queue-" + settings.queue(), this::run, cause, stopped);
        return this;
    }

    private void run() {
        try (deadLetters) {
            while (!cause.isDone() || !jobs.isEmpty() || fetcher.isAcquiring()) {
                tick(router.clock().nanoTime());
                for (Runnable event = events.poll(TICK_MS, TimeUnit.MILLISECONDS);
                        event != null;
                        event = events.poll()) {
                    event.run();
                }
            }
            membership.leave().join();
        } catch (Throwable e) {
            // Errors are caught too, or the application would wait for a worker that no longer works.
            cause.completeExceptionally(e);
        } finally {
            workers.shutdown();
            open.remove(this);
        }
    }

    private void tick(long nowNanos) {
        membership.tick(nowNanos);
        jobs.tick(nowNanos, cause.isDone());
        boolean idle = jobs.isEmpty();
        hasLastDelivery &= !idle;
        if (!pauses.isPaused(idle, nowNanos) && !hasLastDelivery && !cause.isDone()) {
            fetcher.tick(settings.handling().concurrency() - jobs.running(), idle, nowNanos);
        }
    }

    private void assign(Map<PartitionId, TopicPartition> partitions) {
        fetcher.assign(partitions);
        assignment = Set.copyOf(partitions.values());
    }

    @Override
    public void acquired(List<Delivery> deliveries, Duration lock, boolean alone) {
        hasLastDelivery = alone;
        for (Delivery delivery : deliveries) {
            jobs.add(delivery, lock, router.clock().nanoTime())
                    .ifPresent(job -> workers.execute(() -> handle(job, delivery)));
        }
    }

    @Override
    public void wantsIdle() {
        pauses.request(router.clock().nanoTime());
    }

    @Override
    public void refused(Failure failure) {
        cause.completeExceptionally(Failures.exception(failure));
    }

    private ConsumerRecord<K, V> decode(Delivery delivery) {
        return PartitionReaders.decode(delivery.partition(), delivery.record(), delivery.leaderEpoch(), keys, values)
                .withDeliveryCount(delivery.count());
    }

    private void handle(Job job, Delivery delivery) {
        isHandler.set(true);
        ConsumerRecord<K, V> record = decode(delivery);
        try {
            try {
                job.runInterruptibly(handler, record);
                finish(job, AcknowledgeRecordsRequest.Type.TYPE_ACCEPT, Duration.ZERO);
            } catch (Exception e) {
                failed(job, record, delivery.retries(), e);
            }
        } catch (Throwable e) {
            // An Error, or a dead letter that cannot be written, would most likely affect the next record too.
            cause.completeExceptionally(e);
            finish(job, AcknowledgeRecordsRequest.Type.TYPE_RELEASE, Duration.ZERO);
        }
    }

    private void failed(Job job, ConsumerRecord<K, V> record, int retries, Exception why) throws Exception {
        List<Duration> delays = settings.handling().retryDelays();
        if (job.isLost()) {
            // The interrupt is no failure of the job, and another worker decides about it.
            finish(job, AcknowledgeRecordsRequest.Type.TYPE_RELEASE, Duration.ZERO);
        } else if (retries < delays.size()) {

            // Only a release with a delay is exempt from the queue's delivery limit.
            finish(
                    job,
                    AcknowledgeRecordsRequest.Type.TYPE_RELEASE,
                    Collections.max(List.of(delays.get(retries), Duration.ofMillis(1))));
        } else if (settings.handling().deadLetterTopic().isPresent()) {
            deadLetters.failed(record, retries + 1, why);
            finish(job, AcknowledgeRecordsRequest.Type.TYPE_ACCEPT, Duration.ZERO);
        } else {
            LOG.warn(
                    "{} is dead after {} attempts; see it: {}",
                    record,
                    retries + 1,
                    ShellCommand.of("group dead", settings.queue()),
                    why);
            finish(job, AcknowledgeRecordsRequest.Type.TYPE_REJECT, Duration.ZERO);
        }
    }

    private void finish(Job job, AcknowledgeRecordsRequest.Type outcome, Duration delay) {
        events.add(() -> jobs.finish(job, outcome, delay));
    }

    @Override
    public Set<TopicPartition> assignment() {
        return assignment;
    }

    @Override
    public CompletableFuture<Void> whenStopped() {
        return stopped.copy();
    }

    @Override
    public void close() {
        cause.complete(null);
        if (!isHandler.get()) {
            stopped.handle((nothing, thrown) -> true).join();
        }
    }
}
