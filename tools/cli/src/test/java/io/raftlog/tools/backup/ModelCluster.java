package io.raftlog.tools.backup;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.CompactionReport;
import io.raftlog.client.admin.Copies;
import io.raftlog.client.admin.Topic;
import io.raftlog.client.error.RefusedException;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.EmptyBatch;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A cluster with one partition and any number of empty topics, as a backup sees it. Each batch has one record, with a value of its own, and each read returns one batch. */
final class ModelCluster {
    static final int BATCH_BYTES = batch(0, 0, 0, -1).sizeInBytes();

    private static final AtomicLong VALUES = new AtomicLong();

    /** The batches with records that are not aborted or compacted away, by offset. */
    private final NavigableMap<Long, RecordBatch> batches = new TreeMap<>();

    /** The offsets of each open transaction, by producer id. */
    private final Map<Long, List<Long>> open = new HashMap<>();

    private final Set<Long> compactedOffsets = new HashSet<>();

    final List<UUID> emptyTopics = new ArrayList<>();
    final Set<UUID> deletedTopics = new HashSet<>();

    UUID topicId = PartitionId.toTopicId(UUID.randomUUID());
    boolean compacted;
    long start;
    long end;
    long firstDirtyOffset;
    int leaderEpoch = 1;
    Set<Long> incarnations = Set.of(VALUES.incrementAndGet());

    /** These act on the cluster while a backup runs. */
    Runnable beforeRead = () -> {};

    Runnable afterMoment = () -> {};

    static RecordBatch batch(long offset, int leaderEpoch, long value, long producerId) {
        var builder = new RecordBatchBuilder(CompressionCodec.NONE, 1_000);
        assertThat(builder.tryAppend(
                        value, null, ByteBuffer.allocate(Long.BYTES).putLong(0, value), List.of()))
                .isTrue();
        ByteBuffer built =
                producerId < 0 ? builder.build(-1, (short) -1, -1) : builder.build(producerId, (short) 0, 0, true);
        ByteBuffer prefix = RecordBatch.of(built).stampedPrefix(offset, leaderEpoch);
        return RecordBatch.of(ByteBuffer.allocate(built.remaining())
                .put(built)
                .rewind()
                .put(prefix)
                .rewind());
    }

    ModelCluster write(int records) {
        for (int i = 0; i < records; i++) {
            append(-1);
        }
        return this;
    }

    void writeInTransaction(long producerId) {
        open.computeIfAbsent(producerId, _ -> new ArrayList<>()).add(end);
        append(producerId);
    }

    private void append(long producerId) {
        batches.put(end, batch(end, leaderEpoch, VALUES.incrementAndGet(), producerId));
        end++;
    }

    void endTransactions(LongPredicate commits) {
        open.forEach((producerId, offsets) -> {
            if (!commits.test(producerId)) {
                offsets.forEach(batches::remove);
            }
            end++;
        });
        open.clear();
    }

    void compact(LongPredicate removes) {
        batches.keySet().removeIf(offset -> removes.test(offset) && compactedOffsets.add(offset));
        firstDirtyOffset = end;
    }

    boolean isCompacted(long offset) {
        return compactedOffsets.contains(offset);
    }

    void recreateTopic() {
        var next = new ModelCluster();
        next.emptyTopics.addAll(emptyTopics);
        next.deletedTopics.addAll(deletedTopics);
        next.deletedTopics.add(topicId);
        Set<Long> running = incarnations;
        returnTo(next);
        incarnations = running;
    }

    ModelCluster createEmptyTopic() {
        emptyTopics.add(PartitionId.toTopicId(UUID.randomUUID()));
        return this;
    }

    ModelCluster deleteEmptyTopic() {
        deletedTopics.add(emptyTopics.removeFirst());
        return this;
    }

    /** A snapshot of the volumes, which can also be started as a clone. */
    ModelCluster snapshot() {
        var copy = new ModelCluster();
        copy.returnTo(this);
        return copy;
    }

    /** The leader epoch returns too, so another history uses it again. */
    void returnTo(ModelCluster snapshot) {
        batches.clear();
        batches.putAll(snapshot.batches);
        compactedOffsets.clear();
        compactedOffsets.addAll(snapshot.compactedOffsets);
        open.clear();
        snapshot.open.forEach((producerId, offsets) -> open.put(producerId, new ArrayList<>(offsets)));
        emptyTopics.clear();
        emptyTopics.addAll(snapshot.emptyTopics);
        deletedTopics.clear();
        deletedTopics.addAll(snapshot.deletedTopics);
        topicId = snapshot.topicId;
        compacted = snapshot.compacted;
        start = snapshot.start;
        end = snapshot.end;
        firstDirtyOffset = snapshot.firstDirtyOffset;
        leaderEpoch = snapshot.leaderEpoch;
        incarnations = Set.of(VALUES.incrementAndGet());
    }

    /** What a consumer gets. */
    NavigableMap<Long, ByteBuffer> readable() {
        NavigableMap<Long, ByteBuffer> all = new TreeMap<>();
        batches.tailMap(start).forEach((offset, batch) -> all.put(offset, batch.buffer()));
        return all;
    }

    Copies copies() {
        return proxy(Copies.class, (_, method, arguments) -> switch (method.getName()) {
            case "topics" ->
                completedFuture(Stream.concat(
                                Stream.of(topic("orders", topicId)),
                                emptyTopics.stream().map(id -> topic("quiet-" + id, id)))
                        .toList());
            case "deletedAmong" ->
                completedFuture(deletedTopics.stream()
                        .filter(((Set<?>) arguments[0])::contains)
                        .collect(Collectors.toSet()));
            case "incarnations" -> completedFuture(incarnations);
            case "groupConfigs" -> completedFuture(Map.of());
            case "awaitMarkers" -> completedFuture(0L);
            case "firstOffset" -> completedFuture(isEmpty(arguments[0]) ? 0 : start);
            case "endOffset" -> completedFuture(isEmpty(arguments[0]) ? 0 : end);
            case "end" -> {
                var moment = new Copies.End(isEmpty(arguments[0]) ? 0 : end, Map.of());
                afterMoment.run();
                yield completedFuture(moment);
            }
            case "read" -> read((Long) arguments[1]);
            default -> throw new UnsupportedOperationException(method.getName());
        });
    }

    private boolean isEmpty(Object partition) {
        return emptyTopics.contains(((PartitionId) partition).topicId());
    }

    RaftlogClient client() {
        Admin admin = proxy(Admin.class, (_, method, _) -> switch (method.getName()) {
            case "copies" -> copies();
            case "security" -> proxy(method.getReturnType(), (_, _, _) -> completedFuture(null));
            case "listGroups" -> completedFuture(List.of());
            case "compaction" ->
                completedFuture(new CompactionReport(
                        List.of(new CompactionReport.Replica(0, 1, firstDirtyOffset, end, end, false, false)),
                        Map.of()));
            default -> throw new UnsupportedOperationException(method.getName());
        });
        return proxy(RaftlogClient.class, (_, method, _) -> method.getName().equals("admin") ? admin : "east");
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private Topic topic(String name, UUID id) {
        return new Topic(
                name,
                id,
                1,
                List.of(new Topic.Partition(0, OptionalInt.of(1), leaderEpoch, List.of(1))),
                Map.of(),
                Map.of("cleanup.policy", compacted ? "compact" : "delete"),
                Optional.empty());
    }

    private CompletableFuture<ByteBuffer> read(long offset) {
        beforeRead.run();
        if (offset < start || offset > end) {
            return failedFuture(new RefusedException(Refusal.of(ErrorCode.OFFSET_OUT_OF_RANGE, "offset " + offset)));
        }
        RecordBatch batch = batches.get(offset);
        return completedFuture(
                batch != null
                        ? batch.buffer()
                        : offset == end
                                ? ByteBuffer.allocate(0)
                                : EmptyBatch.spanning(offset, offset + 1, leaderEpoch));
    }
}
