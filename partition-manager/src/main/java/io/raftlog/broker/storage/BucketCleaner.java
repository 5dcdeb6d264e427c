package io.raftlog.broker.storage;

import com.google.common.collect.Comparators;
import io.raftlog.broker.config.RemoteSettings;
import io.raftlog.log.remote.Bucket;
import io.raftlog.log.remote.Catalog;
import io.raftlog.log.remote.Claims;
import io.raftlog.log.remote.RemoteLog;
import io.raftlog.log.remote.Tombstones;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.model.PartitionId;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the sweeps of the bucket. It reads the claims for the partitions' leaders, and on the leader of the metadata group it removes the
 * deleted topics. Each has its own thread, because removing a large topic takes hours.
 *
 * <p>{@link #run} is confined to one thread. The other methods are thread-safe.
 */
final class BucketCleaner implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BucketCleaner.class);

    /** A sweep also finds missing objects, so it does not wait for the next claim. */
    private static final Duration MAX_INTERVAL = Duration.ofHours(1);

    private final RemoteSettings settings;
    private final Bucket bucket;
    private final NodeClaims claims;
    private final LatestMetadata images;
    private final BooleanSupplier leadsMetadata;
    private final LongSupplier nanoTime;
    private final ExecutorService threads = Executors.newThreadPerTaskExecutor(
            Thread.ofPlatform().daemon().name("raftlog-bucket-cleaner").factory());
    private final AtomicLong sweep = new AtomicLong();

    private volatile Claims.Needs needs = Claims.Needs.EVERYTHING;
    private volatile List<Catalog.Entry> forkedTopics = List.of();

    private Future<?> reading = CompletableFuture.completedFuture(null);
    private Future<?> removing = CompletableFuture.completedFuture(null);
    private long dueNanos;

    BucketCleaner(
            RemoteSettings settings,
            Bucket bucket,
            NodeClaims claims,
            LatestMetadata images,
            BooleanSupplier leadsMetadata,
            LongSupplier nanoTime) {
        this.settings = settings;
        this.bucket = bucket;
        this.claims = claims;
        this.images = images;
        this.leadsMetadata = leadsMetadata;
        this.nanoTime = nanoTime;
        this.dueNanos = nanoTime.getAsLong();
    }

    /** Counts the times that {@link #needs} was read. */
    long sweep() {
        return sweep.get();
    }

    Claims.Needs needs() {
        return needs;
    }

    /** The deleted topics that stay, because the bucket has a manifest of them that no tombstone covers. */
    List<Catalog.Entry> forkedTopics() {
        return removesTopics() ? forkedTopics : List.of();
    }

    /** Starts a sweep if one is due. Does not block. */
    void run(boolean hasTieredReplicas) {
        long now = nanoTime.getAsLong();
        if (now - dueNanos < 0 || !(hasTieredReplicas || removesTopics()) || threads.isShutdown()) {
            return;
        }
        dueNanos = now + Comparators.min(MAX_INTERVAL, claims.interval()).toNanos();
        if (hasTieredReplicas && reading.isDone()) {
            reading = CompletableFuture.runAsync(this::readClaims, threads);
        }
        if (removesTopics() && removing.isDone()) {
            removing = CompletableFuture.runAsync(this::removeTopics, threads);
        }
    }

    private void readClaims() {
        try {
            needs = claims.collect();
        } catch (IOException | RuntimeException e) {
            LOG.warn("no expired objects are deleted this time: {}", TieringNotices.reasonOf(e));
            needs = Claims.Needs.EVERYTHING;
        }
        sweep.incrementAndGet();
    }

    private boolean removesTopics() {
        return settings.hasBucket()
                && leadsMetadata.getAsBoolean()
                && !images.latest().deletedTopics().isEmpty();
    }

    /** Whether this node is to remove a topic, now or later. Blocks. */
    boolean hasTopicToDelete() throws IOException {
        return removesTopics() && !deletedTopics().isEmpty();
    }

    private List<Catalog.Entry> deletedTopics() throws IOException {
        return Catalog.list(bucket.store()).stream()
                .filter(topic -> images.latest().deletedTopics().contains(topic.topicId()))
                .toList();
    }

    private void removeTopics() {
        try {
            List<Catalog.Entry> forked = new ArrayList<>();
            List<Catalog.Entry> deleted = deletedTopics();
            Claims.Needs claimed = deleted.isEmpty() ? Claims.Needs.EVERYTHING : claims.collect();
            for (Catalog.Entry topic : deleted) {
                if (claimed.includesTopic(topic.topicId())) {
                    continue;
                }
                if (mayHaveForked(topic)) {
                    forked.add(topic);
                } else {
                    Catalog.delete(bucket.store(), topic);
                    LOG.info("removed the deleted topic {} with id {} from the bucket", topic.name(), topic.topicId());
                    // A restore of another topic may have begun meanwhile.
                    claimed = claims.collect();
                }
            }
            forkedTopics = List.copyOf(forked);
        } catch (IOException | RuntimeException e) {
            LOG.warn("no deleted topic is removed from the bucket this time: {}", TieringNotices.reasonOf(e));
        }
    }

    private boolean mayHaveForked(Catalog.Entry topic) throws IOException {
        for (int partition : Catalog.partitionsOf(bucket.store(), topic)) {
            if (!Tombstones.coverAll(new RemoteLog(bucket, new PartitionId(topic.topicId(), partition)))) {
                return true;
            }
        }
        return false;
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
