package io.raftlog.client.internal.queue;

import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.ClientWire;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.client.internal.routing.LeaderSearch;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.AcquireRecordsRequest;
import io.raftlog.protocol.v1.AcquireRecordsResponse;
import io.raftlog.protocol.v1.AcquiredPartition;
import io.raftlog.protocol.v1.QueuesGrpc;
import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.Record;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import io.raftlog.record.RecordBatches;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Acquires records for a worker, never more than it can start at once. So only one request acquires at a time. If the
 * partitions have one leader, that request waits there. Otherwise it goes round the leaders without waiting, and a request for
 * no records watches each leader that had none.
 */
public final class QueueFetcher {
    private static final Logger LOG = LoggerFactory.getLogger(QueueFetcher.class);

    /** A node that has not responded this long after the wait counts as failed. */
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(5);

    /** A batch of this size is kept, or a worker that takes one record at a time would get it again with each. */
    private static final int MIN_KEPT_BYTES = 8 << 10;

    private static final long MAX_KEPT_BYTES = 16 << 20;

    /** An acquired record. {@link AcquiredPartition.Delivery} documents the counts. */
    public record Delivery(
            PartitionId id, TopicPartition partition, Record record, int leaderEpoch, int count, int retries) {}

    public interface Listener {
        /** @param alone whether the worker must take no other record until it has acknowledged this one */
        void acquired(List<Delivery> deliveries, Duration lock, boolean alone);

        /** A last delivery waits for a worker that has no other record. */
        void wantsIdle();

        /** Receives a failure that no retry mends. */
        void refused(Failure failure);
    }

    private record Decoded(AcquireRecordsRequest.KnownBatch id, int leaderEpoch, List<Record> records, long bytes) {}

    private static final class Source {
        final PartitionId id;
        final TopicPartition name;
        final LeaderSearch search;
        long notBeforeNanos;

        @Nullable
        Decoded kept;

        Source(PartitionId id, TopicPartition name, LeaderSearch search, long nowNanos) {
            this.id = id;
            this.name = name;
            this.search = search;
            this.notBeforeNanos = nowNanos;
        }
    }

    private final ClusterRouter router;
    private final Executor loop;
    private final WorkerSettings settings;
    private final Listener listener;
    private final Map<PartitionId, Source> sources = new HashMap<>();
    private final Set<NodeAddress> drained = new HashSet<>();
    private final Set<NodeAddress> watched = new HashSet<>();
    private boolean acquiring;
    private int turn;

    public QueueFetcher(ClusterRouter router, Executor loop, WorkerSettings settings, Listener listener) {
        this.router = router;
        this.loop = loop;
        this.settings = settings;
        this.listener = listener;
    }

    public void assign(Map<PartitionId, TopicPartition> partitions) {
        sources.keySet().retainAll(partitions.keySet());
        partitions.forEach((id, name) -> sources.computeIfAbsent(
                id,
                added -> new Source(
                        id, name, router.searchLeader(id), router.clock().nanoTime())));
    }

    /** Whether a request is in flight that may bring records. */
    public boolean isAcquiring() {
        return acquiring;
    }

    /** @param idle whether the worker has no record */
    public void tick(int freeSlots, boolean idle, long nowNanos) {
        if (acquiring || freeSlots <= 0) {
            return;
        }
        Map<NodeAddress, List<Source>> byNode = new LinkedHashMap<>();
        for (Source source : sources.values()) {
            if (nowNanos - source.notBeforeNanos >= 0) {
                source.search
                        .target()
                        .ifPresentOrElse(
                                node -> byNode.computeIfAbsent(node, first -> new ArrayList<>())
                                        .add(source),
                                router.metadata()::refreshSoon);
            }
        }
        drained.retainAll(byNode.keySet());
        List<NodeAddress> candidates = new ArrayList<>();
        byNode.forEach((node, ofNode) -> {
            if (ofNode.size() == sources.size() || !drained.contains(node)) {
                candidates.add(node);
            } else if (watched.add(node)) {
                send(node, ofNode, 0, settings.maxWait(), idle);
            }
        });
        if (!candidates.isEmpty()) {
            NodeAddress node = candidates.get(Math.floorMod(turn++, candidates.size()));
            List<Source> ofNode = Objects.requireNonNull(byNode.get(node));
            acquiring = true;
            send(node, ofNode, freeSlots, ofNode.size() == sources.size() ? settings.maxWait() : Duration.ZERO, idle);
        }
    }

    private void send(NodeAddress node, List<Source> ofNode, int maxRecords, Duration wait, boolean idle) {
        var request = AcquireRecordsRequest.newBuilder()
                .setQueue(settings.queue())
                .setMemberId(ByteStrings.of(settings.memberId()))
                .setMaxRecords(maxRecords)
                .setMaxWaitMs((int) wait.toMillis())
                .setIdle(idle);
        for (Source source : ofNode) {
            var partition = request.addPartitionsBuilder().setPartition(ClientWire.encode(source.id));
            Optional.ofNullable(source.kept).ifPresent(kept -> partition.setKnown(kept.id()));
        }
        router.call(node, QueuesGrpc.getAcquireRecordsMethod(), request.build(), wait.plus(RESPONSE_TIMEOUT))
                .whenCompleteAsync(
                        (response, thrown) -> {
                            if (maxRecords == 0) {
                                watched.remove(node);
                            } else {
                                acquiring = false;
                            }
                            if (thrown == null) {
                                received(node, ofNode, response);
                            } else {
                                ofNode.forEach(source -> failed(source, node, CallFailedException.failureOf(thrown)));
                            }
                        },
                        loop);
    }

    private void received(NodeAddress node, List<Source> ofNode, AcquireRecordsResponse response) {
        Map<PartitionId, AcquiredPartition> results = new HashMap<>();
        response.getPartitionsList().forEach(each -> results.put(ClientWire.decode(each.getPartition()), each));
        List<Delivery> deliveries = new ArrayList<>();
        for (Source source : ofNode) {
            AcquiredPartition result = results.getOrDefault(source.id, AcquiredPartition.getDefaultInstance());
            if (result.hasError()) {
                failed(source, node, ClientWire.decode(result.getError()));
            } else {
                source.search.succeeded(node);
                decode(source, result, deliveries);
            }
        }
        if (response.getAvailable()) {
            drained.remove(node);
        } else {
            drained.add(node);
        }
        if (!deliveries.isEmpty()) {
            listener.acquired(deliveries, Duration.ofMillis(response.getLockMs()), response.getAlone());
        }
        if (response.getWantsIdle()) {
            listener.wantsIdle();
        }
    }

    private void failed(Source source, NodeAddress node, Failure failure) {
        long backoffNanos;
        if (failure.code() == ErrorCode.UNKNOWN_GROUP || failure.code() == ErrorCode.BUSY) {
            // The coordinator restores a queue that a partition has lost.
            backoffNanos = source.search.busy();
        } else if (QueueMembership.isFinal(failure) && failure.code() != ErrorCode.UNKNOWN_TOPIC) {
            listener.refused(failure);
            return;
        } else {
            backoffNanos = source.search.failed(node, failure.leader());
            router.metadata().refreshSoon();
        }
        source.notBeforeNanos = router.clock().nanoTime() + backoffNanos;
    }

    private void decode(Source source, AcquiredPartition result, List<Delivery> deliveries) {
        if (result.getDeliveriesCount() == 0) {
            return;
        }
        NavigableMap<Long, Decoded> batches = new TreeMap<>();
        Optional.ofNullable(source.kept).ifPresent(kept -> batches.put(kept.id().getBaseOffset(), kept));
        try {
            for (RecordBatch batch : RecordBatches.in(ByteStrings.arrayBacked(result.getBatches()))) {
                batches.put(batch.baseOffset(), decode(batch));
            }
        } catch (CorruptBatchException e) {
            LOG.warn(
                    "records of {} arrived damaged, and come again when their locks expire: {}",
                    source.name,
                    e.getMessage());
        }
        for (AcquiredPartition.Delivery range : result.getDeliveriesList()) {
            Long from = batches.floorKey(range.getFirstOffset());
            for (Decoded batch : batches.subMap(
                            Objects.requireNonNullElse(from, range.getFirstOffset()), range.getEndOffset())
                    .values()) {
                batch.records().stream()
                        .dropWhile(record -> record.offset() < range.getFirstOffset())
                        .takeWhile(record -> record.offset() < range.getEndOffset())
                        .forEach(record -> deliveries.add(new Delivery(
                                source.id,
                                source.name,
                                record,
                                batch.leaderEpoch(),
                                range.getCount(),
                                range.getRetries())));
            }
        }
        Decoded last = batches.isEmpty() ? null : batches.lastEntry().getValue();
        long end = result.getDeliveries(result.getDeliveriesCount() - 1).getEndOffset();
        source.kept = null;
        if (last != null
                && last.bytes() >= MIN_KEPT_BYTES
                && last.records().getLast().offset() >= end
                && keptBytes() < MAX_KEPT_BYTES) {
            source.kept = last;
        }
    }

    private long keptBytes() {
        return sources.values().stream()
                .mapToLong(source -> source.kept == null ? 0 : source.kept.bytes())
                .sum();
    }

    private static Decoded decode(RecordBatch batch) {
        if (!batch.crcMatches()) {
            throw new CorruptBatchException(batch + " does not match its CRC");
        }
        List<Record> records = new ArrayList<>();
        long bytes = 0;
        for (Record record : batch.records(RecordBatch.MAX_UNCOMPRESSED_BYTES)) {
            records.add(record);
            bytes += RecordBatchBuilder.upperBound(record.key(), record.value(), record.headers());
        }
        return new Decoded(
                AcquireRecordsRequest.KnownBatch.newBuilder()
                        .setBaseOffset(batch.baseOffset())
                        .setCrc(batch.crc())
                        .build(),
                batch.leaderEpoch(),
                records,
                bytes);
    }
}
