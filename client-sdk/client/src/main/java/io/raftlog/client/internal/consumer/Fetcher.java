package io.raftlog.client.internal.consumer;

import io.raftlog.client.internal.routing.CachedTopic;
import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.ClientWire;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.EventLoop;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.FetchPartition;
import io.raftlog.protocol.v1.FetchRequest;
import io.raftlog.protocol.v1.FetchedPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prefetches records in the background, so that the next fetch is in flight while the application processes the
 * previous one.
 *
 * <p>Thread-safe. The state is confined to the fetcher's event loop.
 */
public final class Fetcher implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Fetcher.class);
    private static final AtomicInteger THREAD_IDS = new AtomicInteger();

    private static final int MAX_FETCHES_PER_NODE = 2;

    /** The maximum number of partitions that a node accepts in one fetch request. */
    private static final int MAX_PARTITIONS_PER_FETCH = 1000;

    /**
     * The age at which a fetch may be replaced. A younger one is probably about to return records, which its node would
     * have to read and send again.
     */
    private static final long LONG_POLL_NANOS = Duration.ofMillis(50).toNanos();

    private static final Duration TIMEOUT_MARGIN = Duration.ofSeconds(1);
    private static final long NO_REPLICAS_BACKOFF_NANOS = Duration.ofMillis(50).toNanos();

    private final ClusterRouter router;
    private final FetchSettings settings;
    private final EventLoop loop;
    private final BlockingQueue<FetchEvent> events = new LinkedBlockingQueue<>();

    // The fields below are confined to the event loop. This map is in fetch order: a partition moves to the end when it
    // has been served.
    private final Map<TopicPartition, PartitionFetch> partitions = new LinkedHashMap<>();
    private final Map<NodeAddress, List<NodeFetch>> inFlight = new HashMap<>();
    private final Set<NodeAddress> failingNodes = new HashSet<>();
    private long bufferedBytes;
    private int timeouts;

    public Fetcher(ClusterRouter router, FetchSettings settings) {
        this.router = router;
        this.settings = settings;
        this.loop = new EventLoop("raftlog-consumer-" + THREAD_IDS.incrementAndGet(), router.clock());
    }

    /**
     * Starts fetching the partition at {@code offset}, and discards any fetch of it that is in progress. The last known
     * leader epoch is kept if the offset is unchanged and the partition was not {@linkplain #stop stopped}. The leader
     * needs that epoch to detect a log truncation.
     */
    public void read(TopicPartition partition, CachedTopic topic, long generation, long offset) {
        loop.execute(() -> {
            var fetch = new PartitionFetch(
                    partition,
                    topic,
                    generation,
                    offset,
                    router.searchLeader(topic.partitionId(partition.partition())),
                    router.clock().nanoTime());
            PartitionFetch old = partitions.get(partition);
            if (old != null && old.nextOffset == offset) {
                fetch.leaderEpoch = old.leaderEpoch;
            }
            forget(partition);
            partitions.put(partition, fetch);
            fetchDue();
        });
    }

    public void stop(TopicPartition partition) {
        loop.execute(() -> {
            forget(partition);
            fetchDue();
        });
    }

    /**
     * Reports that the reader has consumed {@code bytes} of the data that was fetched for the partition since its last
     * seek.
     */
    public void consumed(TopicPartition partition, long bytes) {
        loop.execute(() -> {
            PartitionFetch fetch = partitions.get(partition);
            if (fetch != null) {
                fetch.bufferedBytes -= bytes;
                bufferedBytes -= bytes;
                fetchDue();
            }
        });
    }

    /** Returns the next event, or null if none arrives within the timeout. */
    public @Nullable FetchEvent next(Duration timeout) throws InterruptedException {
        return events.poll(timeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    public void wakeup() {
        events.add(new FetchEvent.Wakeup());
    }

    @Override
    public void close() {
        loop.execute(() -> {
            inFlight.values().stream().flatMap(List::stream).toList().forEach(NodeFetch::cancel);
            loop.stop();
        });
    }

    private void forget(TopicPartition partition) {
        PartitionFetch old = partitions.remove(partition);
        if (old != null) {
            old.stopped = true;
            bufferedBytes -= old.bufferedBytes;
        }
    }

    /** Starts all fetches that are needed and fit into the buffer. */
    private void fetchDue() {
        if (bufferedBytes > settings.totalBytes() / 2) {
            return;
        }
        long now = router.clock().nanoTime();
        Map<NodeAddress, List<PartitionFetch>> due = new LinkedHashMap<>();
        for (PartitionFetch partition : partitions.values()) {
            if (partition.isDue(now, settings.partitionBytes())) {
                Optional<NodeAddress> target = partition.target();
                if (target.isPresent()) {
                    due.computeIfAbsent(target.get(), node -> new ArrayList<>()).add(partition);
                } else {
                    router.metadata().refreshSoon();
                    retryLater(partition, NO_REPLICAS_BACKOFF_NANOS);
                }
            }
        }
        due.forEach(this::fetch);
    }

    private void fetch(NodeAddress node, List<PartitionFetch> due) {
        List<NodeFetch> others = inFlight.computeIfAbsent(node, absent -> new ArrayList<>());
        List<PartitionFetch> all = new ArrayList<>(due.subList(0, Math.min(due.size(), MAX_PARTITIONS_PER_FETCH)));
        if (others.size() >= MAX_FETCHES_PER_NODE) {
            NodeFetch oldest = others.get(0);
            if (!oldest.isReplaceable()) {
                oldest.fetchDueOnceLongPoll();
                return;
            }
            // The fetches in flight to this node are for other partitions and may not return soon. Replace the oldest
            // with a fetch that also includes the new partitions.
            oldest.cancel();
            oldest.parts.values().stream()
                    .filter(part -> !part.stopped)
                    .limit(MAX_PARTITIONS_PER_FETCH - all.size())
                    .forEach(all::add);
        }
        new NodeFetch(node, all).begin();
    }

    private int maxResponseBytes() {
        int nodes = Math.max(1, router.metadata().view().nodes().size());
        return (int)
                Math.min(Integer.MAX_VALUE, Math.max(1, settings.totalBytes() / (2L * MAX_FETCHES_PER_NODE * nodes)));
    }

    private Duration fetchTimeout() {
        Duration timeout = settings.maxWait().plus(TIMEOUT_MARGIN.multipliedBy(1L << Math.min(timeouts, 6)));
        return timeout.compareTo(router.requestTimeout()) < 0 || timeouts == 0 ? timeout : router.requestTimeout();
    }

    private void retryLater(PartitionFetch partition, long nanos) {
        partition.notBeforeNanos = router.clock().nanoTime() + nanos;
        loop.schedule(nanos, this::fetchDue);
    }

    /** One fetch in flight. */
    private final class NodeFetch {
        private final NodeAddress node;
        private final Map<PartitionId, PartitionFetch> parts = new LinkedHashMap<>();
        private final long longPollAtNanos = router.clock().nanoTime() + LONG_POLL_NANOS;
        private @Nullable Runnable cancellation;
        private boolean timerSet;
        private boolean done;

        NodeFetch(NodeAddress node, List<PartitionFetch> partitions) {
            this.node = node;
            partitions.forEach(partition -> parts.put(partition.id, partition));
        }

        void begin() {
            inFlight.computeIfAbsent(node, absent -> new ArrayList<>()).add(this);
            FetchRequest.Builder request = FetchRequest.newBuilder()
                    .setMaxWaitMs((int) settings.maxWait().toMillis())
                    .setMinBytes(settings.minBytes())
                    .setMaxBytes(maxResponseBytes())
                    .setRack(settings.rack());
            long now = router.clock().nanoTime();
            for (PartitionFetch part : parts.values()) {
                part.inFlight = true;
                long room = Math.max(1, settings.partitionBytes() - part.bufferedBytes);
                request.addPartitions(FetchPartition.newBuilder()
                        .setPartition(ClientWire.encode(part.id))
                        .setOffset(part.nextOffset)
                        .setLeaderEpoch(part.leaderEpoch)
                        .setLeaderOnly(part.isLeaderOnly(now))
                        .setMaxBytes((int) room));
            }
            var response = router.fetch(node, request.build(), fetchTimeout());
            cancellation = () -> response.cancel(false);
            response.whenComplete((fetched, thrown) -> loop.execute(() -> {
                if (!done) {
                    end();
                    if (thrown == null) {
                        onResponse(fetched);
                    } else {
                        failed(CallFailedException.failureOf(thrown));
                    }
                    fetchDue();
                }
            }));
        }

        boolean isReplaceable() {
            return router.clock().nanoTime() - longPollAtNanos >= 0
                    || parts.values().stream().allMatch(part -> part.stopped);
        }

        void fetchDueOnceLongPoll() {
            if (!timerSet) {
                timerSet = true;
                loop.schedule(longPollAtNanos - router.clock().nanoTime(), Fetcher.this::fetchDue);
            }
        }

        void cancel() {
            end();
            if (cancellation != null) {
                cancellation.run();
            }
        }

        private void end() {
            done = true;
            List<NodeFetch> others = inFlight.get(node);
            if (others != null) {
                others.remove(this);
                if (others.isEmpty()) {
                    inFlight.remove(node);
                }
            }
            for (PartitionFetch part : parts.values()) {
                part.inFlight = false;
                // Nodes fill a response in the order of the request. Move this partition to the end of the fetch order,
                // so that it cannot starve other partitions.
                if (!part.stopped) {
                    partitions.remove(part.name);
                    partitions.put(part.name, part);
                }
            }
        }

        private void failed(Failure failure) {
            if (failure.deniesEntry()) {
                parts.values().stream()
                        .filter(part -> !part.stopped)
                        .forEach(part -> stopWithError(part, FetchedPartition.getDefaultInstance(), failure));
                return;
            }
            if (failingNodes.add(node)) {
                LOG.warn("cannot fetch from {}, searching for new leaders: {}", node, failure);
            }
            timeouts = failure.code() == ErrorCode.TIMED_OUT ? timeouts + 1 : 0;
            router.metadata().refreshSoon();
            for (PartitionFetch part : parts.values()) {
                if (!fallBackToLeader(part, failure)) {
                    retryLater(part, part.search.failed(node, failure.leader()));
                }
            }
        }

        /**
         * Returns the partition to its leader if this node is its read replica. Only the leader's errors are reported,
         * because a follower may be behind or damaged.
         *
         * @return false if the partition was already being read from its leader
         */
        private boolean fallBackToLeader(PartitionFetch partition, Object reason) {
            if (partition.readReplica == null) {
                return false;
            }
            LOG.debug("{}: returning from the follower at {} to the leader: {}", partition.name, node, reason);
            partition.returnToLeader(router.clock().nanoTime());
            return true;
        }

        private void redirect(PartitionFetch partition, int nodeId) {
            partition.readReplica = router.metadata().view().nodes().get(nodeId);
            if (partition.readReplica == null) {
                router.metadata().refreshSoon();
                partition.returnToLeader(router.clock().nanoTime());
            }
        }

        private void onResponse(Map<PartitionId, FetchedPartition> fetched) {
            timeouts = 0;
            fetched.forEach((id, part) -> {
                PartitionFetch partition = parts.get(id);
                if (partition == null || partition.stopped) {
                    return;
                }
                if (part.hasError()) {
                    refused(partition, part, ClientWire.decode(part.getError()));
                } else {
                    records(partition, part);
                }
            });
        }

        private void records(PartitionFetch partition, FetchedPartition part) {
            if (partition.readReplica == null) {
                partition.search.succeeded(node);
            }
            if (part.getLeaderEpoch() > 0) {
                partition.leaderEpoch = part.getLeaderEpoch();
            }
            failingNodes.remove(node);
            if (part.getPreferredReadReplica() != 0 && !settings.rack().isEmpty()) {
                redirect(partition, part.getPreferredReadReplica());
                return;
            }
            BatchCheck checked = BatchCheck.of(
                    ByteStrings.arrayBacked(part.getBatches()), partition.nextOffset, partition.gapsAllowed);
            if (!checked.batches().isEmpty()) {
                long bytes = checked.batches().stream()
                        .mapToLong(batch -> batch.sizeInBytes())
                        .sum();
                partition.bufferedBytes += bytes;
                bufferedBytes += bytes;
                partition.nextOffset = checked.nextOffset();
                events.add(new FetchEvent.Batches(
                        partition.name, partition.generation, checked.batches(), part.getHighWatermark()));
            }
            if (checked.violation().isEmpty()) {
                partition.onValidResponse();
            } else if (fallBackToLeader(partition, checked.violation())) {
                LOG.warn("{}: {} sent {}; fetching it from the leader", partition.name, node, checked.violation());
            } else if (partition.mayRetryInvalid()) {
                LOG.warn("{}: {} sent {}; fetching it again", partition.name, node, checked.violation());
                retryLater(partition, partition.search.busy());
            } else {
                Failure failure = Failure.of(
                        ErrorCode.CORRUPT_BATCH,
                        partition.name + ": node at " + node + " sent " + checked.violation(),
                        "seek to a later offset to skip it");
                stopWithError(partition, part, failure);
            }
        }

        private void refused(PartitionFetch partition, FetchedPartition part, Failure failure) {
            if (fallBackToLeader(partition, failure)) {
                return;
            }
            switch (failure.code()) {
                case OFFSET_OUT_OF_RANGE -> stopWithError(partition, part, failure);
                case UNKNOWN_TOPIC, UNKNOWN_PARTITION -> {
                    retryLater(partition, partition.search.failed(node, failure.leader()));
                    checkTopic(partition, part);
                }
                default -> {
                    boolean isUnreadable = failure.code() == ErrorCode.RECORDS_DAMAGED
                            || failure.code() == ErrorCode.BUCKET_UNAVAILABLE;
                    if (isUnreadable && partition.noteUnreadable()) {
                        LOG.warn("{} waits at offset {}: {}", partition.name, partition.nextOffset, failure);
                    }
                    if (failure.allowsIdempotentRetry()) {
                        router.metadata().refreshSoon();
                        retryLater(partition, partition.search.failed(node, failure.leader()));
                    } else {
                        stopWithError(partition, part, failure);
                    }
                }
            }
        }
    }

    private void stopWithError(PartitionFetch partition, FetchedPartition part, Failure failure) {
        partition.stopped = true;
        events.add(new FetchEvent.Failed(
                partition.name, partition.generation, failure, part.getLogStartOffset(), part.getHighWatermark()));
    }

    private void checkTopic(PartitionFetch partition, FetchedPartition part) {
        router.metadata()
                .endOf(partition.topic)
                .thenAccept(end -> loop.execute(() -> {
                    if (end.isPresent() && !partition.stopped) {
                        stopWithError(
                                partition,
                                part,
                                end.get().failure(partition.topic, "assign it again to read the new topic"));
                    }
                }));
    }
}
