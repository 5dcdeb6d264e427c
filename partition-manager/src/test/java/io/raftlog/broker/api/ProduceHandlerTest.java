package io.raftlog.broker.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.cluster.liveness.ReportedLeaders;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.TopicConfigs;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.AppendResult;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.EmptyBatch;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ProduceHandlerTest {
    private static final String SOURCE = "cluster/topic";

    private final MemoryNode node = new MemoryNode();
    private final RegisteredTopic orders = node.topic("orders", 2);
    private final ProduceHandler withLeaderWait = node.produce(Duration.ofMillis(150), Optional::empty);
    private final ProduceHandler handler = node.produce(Duration.ZERO, Optional::empty);

    @Test
    void aBatchIsAppendedAndItsBytesAreReleased() {
        var first = handle(orders.partitionId(0), MemoryNode.batch(10)).join();
        var second = handle(orders.partitionId(0), MemoryNode.batch(10)).join();

        assertThat(first.baseOffset()).isZero();
        assertThat(second.baseOffset()).isEqualTo(1);
        assertThat(node.inFlight.usedBytes()).isZero();
    }

    @Test
    void aCorruptBatchIsRefusedBeforeItIsProposed() {
        ByteBuffer broken = MemoryNode.batch(10);
        broken.put(broken.limit() - 1, (byte) ~broken.get(broken.limit() - 1));

        Refusal refusal = MemoryNode.refusal(handle(orders.partitionId(0), broken));

        assertThat(refusal.code()).isEqualTo(ErrorCode.CORRUPT_BATCH);
        assertThat(node.host(orders.partitionId(0)).highWatermark).isZero();
    }

    @Test
    void maxMessageBytesOfTheTopicIsEnforced() {
        node.apply(
                Commands.alterTopic(orders.id(), Map.of("max.message.bytes", "2048"), Set.of(), 0, false, List.of()));

        Refusal refusal = MemoryNode.refusal(handle(orders.partitionId(0), MemoryNode.batch(4096)));

        assertThat(refusal.code()).isEqualTo(ErrorCode.RECORD_TOO_LARGE);
        assertThat(refusal.message()).contains("2048");
        assertThat(refusal.hint()).contains("raise max.message.bytes", RecordBatch.MAX_BYTES + " at most");
    }

    @Test
    void logAppendTimeOverwritesRecordTimestamps() {
        node.apply(Commands.alterTopic(
                orders.id(), Map.of("message.timestamp.type", "LogAppendTime"), Set.of(), 0, false, List.of()));

        AppendResult.Appended appended = handle(orders.partitionId(0), dated(CompressionCodec.GZIP, 0, Long.MAX_VALUE))
                .join();

        long now = node.now.toEpochMilli();
        assertThat(node.host(orders.partitionId(0)).largestTimestamp())
                .hasValueSatisfying(largest -> assertThat(largest.timestamp()).isEqualTo(now));
        assertThat(appended.logAppendTime()).isEqualTo(now);
        assertThat(node.inFlight.usedBytes()).isZero();
    }

    @Test
    void copiedBatchesKeepTheirTimestampsAndOffsets() {
        node.apply(Commands.alterTopic(
                orders.id(), Map.of("message.timestamp.type", "LogAppendTime"), Set.of(), 0, false, List.of()));
        ByteBuffer gap = EmptyBatch.spanning(0, 1_000_000, 0);

        mirror(SOURCE);

        copy(orders.partitionId(0), List.of(gap, asCopy(dated(CompressionCodec.GZIP, 0, 1))))
                .join();

        assertThat(node.host(orders.partitionId(0)).highWatermark).isEqualTo(1_000_002L);
        assertThat(node.host(orders.partitionId(0)).largestTimestamp())
                .hasValueSatisfying(largest -> assertThat(largest.timestamp()).isEqualTo(1));
        assertThat(node.inFlight.usedBytes()).isZero();
    }

    @Test
    void copiesThatSkipOffsetsAddABoundedNumberOfSegments() {
        mirror(SOURCE);
        PartitionId id = orders.partitionId(0);
        List<ByteBuffer> gaps = Collections.nCopies(600, EmptyBatch.spanning(0, Integer.MAX_VALUE, 0));

        node.host(id).holdBack = true;
        var first = copy(id, gaps);
        assertThat(MemoryNode.refusal(copy(orders.partitionId(1), gaps)).code()).isEqualTo(ErrorCode.BUSY);
        node.host(id).holdBack = false;
        node.host(id).release();
        assertThat(first).isCompleted();
        assertThat(copy(id, gaps)).isCompleted();

        node.host(id).belowSegmentLimit = false;
        assertThat(MemoryNode.refusal(copy(id, gaps)).code()).isEqualTo(ErrorCode.LIMIT_EXCEEDED);
        assertThat(copy(id, List.of(asCopy(MemoryNode.batch(10))))).isCompleted();
    }

    @Test
    void aRequestWithTooManyCopiesIsRefused() {
        var result = copy(orders.partitionId(0), Collections.nCopies(1001, MemoryNode.batch(10)));

        assertThat(MemoryNode.refusal(result).message()).isEqualTo("1001 batches in one request, more than 1000");
    }

    @Test
    void aTopicTakesEitherProducersOrTheCopiesOfItsOwnSource() {
        PartitionId id = orders.partitionId(0);
        List<ByteBuffer> copies = List.of(asCopy(MemoryNode.batch(10)));
        assertThat(MemoryNode.refusal(copy(id, copies)).code()).isEqualTo(ErrorCode.COPY_REFUSED);
        assertThat(MemoryNode.refusal(handler.copy(id, "", copies, 0)).code()).isEqualTo(ErrorCode.COPY_REFUSED);

        mirror("another/topic");
        assertThat(MemoryNode.refusal(copy(id, copies)).code()).isEqualTo(ErrorCode.COPY_REFUSED);
        assertThat(MemoryNode.refusal(handler.copy(id, SOURCE, List.of(), 1)).code())
                .isEqualTo(ErrorCode.COPY_REFUSED);
        Refusal ofProducer = MemoryNode.refusal(handle(id, MemoryNode.batch(10)));
        assertThat(ofProducer.code()).isEqualTo(ErrorCode.TOPIC_MIRRORED);
        assertThat(ofProducer.hint()).contains("raftlog mirror promote");
        assertThat(node.host(id).highWatermark).isZero();

        mirror(SOURCE);
        assertThat(copy(id, copies)).isCompleted();
        assertThat(node.inFlight.usedBytes()).isZero();
    }

    private void mirror(String source) {
        node.apply(Commands.alterTopic(
                orders.id(), Map.of(TopicConfigs.MIRROR_SOURCE, source), Set.of(), 0, false, List.of()));
    }

    private CompletableFuture<Void> copy(PartitionId id, List<ByteBuffer> batches) {
        return handler.copy(id, SOURCE, batches, 0);
    }

    private static ByteBuffer asCopy(ByteBuffer batch) {
        return RecordBatch.of(batch).asCopy().buffer();
    }

    @Test
    void aTimestampFurtherAheadThanTheTopicAllowsIsRefused() {
        long now = node.now.toEpochMilli();
        long hour = Duration.ofHours(1).toMillis();
        assertThat(handle(orders.partitionId(0), dated(CompressionCodec.NONE, now + hour))
                        .join())
                .isNotNull();

        Refusal refusal =
                MemoryNode.refusal(handle(orders.partitionId(0), dated(CompressionCodec.GZIP, now, now + hour + 1)));

        assertThat(refusal.code()).isEqualTo(ErrorCode.INVALID_TIMESTAMP);
        assertThat(refusal.message()).contains("\"orders\"", "2026-01-01T01:00:00.001Z", "3600000 ms after");
        assertThat(refusal.hint()).contains("topic alter orders --set message.timestamp.after.max.ms=");
        assertThat(node.inFlight.usedBytes()).isZero();
        node.apply(Commands.alterTopic(
                orders.id(),
                Map.of("message.timestamp.after.max.ms", "" + Long.MAX_VALUE),
                Set.of(),
                0,
                false,
                List.of()));
        assertThat(handle(orders.partitionId(0), dated(CompressionCodec.NONE, Long.MAX_VALUE))
                        .join())
                .isNotNull();
    }

    @Test
    void anOldTimestampIsRefusedIfTheTopicLimitsIt() {
        long now = node.now.toEpochMilli();
        assertThat(handle(orders.partitionId(0), dated(CompressionCodec.NONE, 0))
                        .join())
                .isNotNull();
        node.apply(Commands.alterTopic(
                orders.id(), Map.of("message.timestamp.before.max.ms", "1000"), Set.of(), 0, false, List.of()));

        for (CompressionCodec codec : CompressionCodec.values()) {
            assertThat(handle(orders.partitionId(0), dated(codec, now, now - 1000, -1))
                            .join())
                    .isNotNull();
            assertThat(MemoryNode.refusal(handle(orders.partitionId(0), dated(codec, now, now - 1001)))
                            .code())
                    .isEqualTo(ErrorCode.INVALID_TIMESTAMP);
        }
    }

    private static ByteBuffer dated(CompressionCodec codec, long... timestamps) {
        RecordBatchBuilder builder = new RecordBatchBuilder(codec, 10_000);
        for (long timestamp : timestamps) {
            builder.tryAppend(timestamp, null, ByteBuffer.allocate(10), List.of());
        }
        return builder.build(-1, (short) -1, -1);
    }

    @Test
    void aRecordWithoutAKeyIsRefusedWhereTheTopicIsCompacted() {
        ByteBuffer withoutKey = MemoryNode.batch(100);
        assertThat(handle(orders.partitionId(0), withoutKey).join()).isNotNull();
        node.apply(Commands.alterTopic(
                orders.id(), Map.of("cleanup.policy", "compact,delete"), Set.of(), 0, false, List.of()));

        Refusal refusal = MemoryNode.refusal(handle(orders.partitionId(0), withoutKey));

        assertThat(refusal.code()).isEqualTo(ErrorCode.INVALID_RECORD);
        for (CompressionCodec codec : CompressionCodec.values()) {
            assertThat(handle(orders.partitionId(0), keyed(codec, "k", "k")).join())
                    .isNotNull();
            assertThat(MemoryNode.refusal(handle(orders.partitionId(0), keyed(codec, "k", null)))
                            .message())
                    .contains("record 1 of 2");
        }
    }

    private static ByteBuffer keyed(CompressionCodec codec, @Nullable String... keys) {
        RecordBatchBuilder builder = new RecordBatchBuilder(codec, 10_000);
        for (String key : keys) {
            ByteBuffer bytes = key == null ? null : UTF_8.encode(key);
            builder.tryAppend(1, bytes, ByteBuffer.allocate(500), List.of());
        }
        return builder.build(-1, (short) -1, -1);
    }

    @Test
    void aboveTheNodesBudgetBatchesAreRefusedUntilOthersComplete() {
        MemoryPartition partition = node.host(orders.partitionId(0));
        partition.holdBack = true;
        CompletableFuture<AppendResult.Appended> held = handle(orders.partitionId(0), MemoryNode.batch(600_000));

        Refusal busy = MemoryNode.refusal(handle(orders.partitionId(1), MemoryNode.batch(600_000)));
        partition.release();

        assertThat(busy.code()).isEqualTo(ErrorCode.BUSY);
        assertThat(held.join().baseOffset()).isZero();
        assertThat(handle(orders.partitionId(1), MemoryNode.batch(600_000)).join())
                .isNotNull();
    }

    @Test
    void oneSlowPartitionDoesNotTakeTheWholeNodesBudget() {
        InFlightLimit limit = new InFlightLimit(64 << 20);
        assertThat(limit.tryAcquire(orders.partitionId(0), 16 << 20)).isEmpty();

        assertThat(limit.tryAcquire(orders.partitionId(0), 1).map(Refusal::code))
                .hasValue(ErrorCode.BUSY);
        assertThat(limit.tryAcquire(orders.partitionId(1), 1)).isEmpty();
        limit.release(orders.partitionId(0), 16 << 20);
        assertThat(limit.tryAcquire(orders.partitionId(0), 1)).isEmpty();
    }

    @Test
    void aBatchThatWaitsToBeValidatedDoesNotOvertakeARefusedOne() {
        PartitionId id = orders.partitionId(0);
        var order = new AppendOrder();
        List<Runnable> waiting = new ArrayList<>();
        node.codecs = waiting::add;
        node.host(id).loseLeadershipTo(3);
        var refused =
                handler.append(id, "", "", List.of(MemoryNode.batch(10)), order).get(0);
        var later = handler.append(id, "", "", List.of(keyed(CompressionCodec.GZIP, "k")), order)
                .get(0);
        order.refusalSent(id);
        node.host(id).loseLeadershipTo(MemoryNode.NODE);

        for (int i = 0; i < 100; i++) {
            order.tick(true);
        }
        waiting.forEach(Runnable::run);

        assertThat(MemoryNode.refusal(refused).code()).isEqualTo(ErrorCode.NOT_LEADER);
        assertThat(MemoryNode.refusal(later).code()).isEqualTo(ErrorCode.NOT_LEADER);
    }

    @Test
    void theRetryOfAnIdempotentProducerIsNotFenced() {
        PartitionId id = orders.partitionId(0);
        var order = new AppendOrder();
        node.host(id).loseLeadershipTo(3);
        MemoryNode.failure(handler.append(id, "", "", List.of(MemoryNode.batch(10, 7)), order)
                .get(0));
        node.host(id).loseLeadershipTo(MemoryNode.NODE);

        var retry = handler.append(id, "", "", List.of(MemoryNode.batch(10, 7)), order)
                .get(0);

        assertThat(retry.join().baseOffset()).isZero();
    }

    @Test
    void aFenceDoesNotExpireBeforeItsRefusalIsSent() {
        PartitionId id = orders.partitionId(0);
        var order = new AppendOrder();
        node.host(id).loseLeadershipTo(3);
        MemoryNode.failure(
                handler.append(id, "", "", List.of(MemoryNode.batch(10)), order).get(0));

        for (int i = 0; i < 1_000; i++) {
            order.tick(true);
        }

        assertThat(order.hasFences()).isTrue();
    }

    @Test
    void aFollowerRedirectsToTheLeader() {
        node.host(orders.partitionId(0)).loseLeadershipTo(3);

        var refused = MemoryNode.failure(handle(orders.partitionId(0), MemoryNode.batch(10)));

        assertThat(refused.refusal().code()).isEqualTo(ErrorCode.NOT_LEADER);
        assertThat(refused.leader()).hasValueSatisfying(leader -> {
            assertThat(leader.nodeId()).isEqualTo(3);
            assertThat(leader.address().port()).isEqualTo(9403);
            assertThat(leader.leaderEpoch()).isEqualTo(7);
        });
    }

    @Test
    void withAFullDiskALeaderRefusesAndAFollowerRedirects() {
        Refusal full = Refusal.of(ErrorCode.STORAGE_FULL, "too little space");
        ProduceHandler onFullDisk = node.produce(Duration.ZERO, () -> Optional.of(full));
        node.host(orders.partitionId(1)).loseLeadershipTo(3);

        Refusal leader = MemoryNode.refusal(onFullDisk
                .append(orders.partitionId(0), "", "", List.of(MemoryNode.batch(10)))
                .get(0));
        Refusal follower = MemoryNode.refusal(onFullDisk
                .append(orders.partitionId(1), "", "", List.of(MemoryNode.batch(10)))
                .get(0));

        assertThat(leader).isEqualTo(full);
        assertThat(node.host(orders.partitionId(0)).highWatermark).isZero();
        assertThat(follower.code()).isEqualTo(ErrorCode.NOT_LEADER);
    }

    @Test
    void clientsAreNotRedirectedToASuspectedLeader() {
        node.host(orders.partitionId(0)).loseLeadershipTo(3);
        node.suspected.add(3);

        var refused = MemoryNode.failure(handle(orders.partitionId(0), MemoryNode.batch(10)));

        assertThat(refused.refusal().code()).isEqualTo(ErrorCode.NOT_LEADER);
        assertThat(refused.leader()).isEmpty();
    }

    @Test
    void batchesThatArriveWithoutALeaderAreAppendedOnceThisReplicaLeads() {
        node.host(orders.partitionId(0)).loseLeadershipTo(0);

        var results = withLeaderWait.append(orders.partitionId(0), "", "", List.of(sequenced(10), sequenced(10)));
        assertThat(results).noneMatch(CompletableFuture::isDone);
        node.host(orders.partitionId(0)).loseLeadershipTo(MemoryNode.NODE);

        assertThat(results.get(0).join().baseOffset()).isZero();
        assertThat(results.get(1).join().baseOffset()).isEqualTo(1);
        assertThat(node.inFlight.usedBytes()).isZero();
    }

    @Test
    void batchesThatWaitForALeaderAreRedirectedToTheNewOne() {
        node.host(orders.partitionId(0)).loseLeadershipTo(0);

        var result = withLeaderWait
                .append(orders.partitionId(0), "", "", List.of(sequenced(10)))
                .get(0);
        node.host(orders.partitionId(0)).loseLeadershipTo(3);
        assertThat(MemoryNode.failure(result).leader())
                .hasValueSatisfying(leader -> assertThat(leader.nodeId()).isEqualTo(3));
    }

    @Test
    void aStaleHeartbeatOfTheFormerLeaderDoesNotEndTheWait() {
        node.reported.update(3, new ReportedLeaders.Report(true, Map.of(orders.partitionId(0), 7), Map.of()));
        node.host(orders.partitionId(0)).loseLeadershipTo(0);

        assertThat(withLeaderWait
                        .append(orders.partitionId(0), "", "", List.of(sequenced(10)))
                        .get(0))
                .isNotDone();
    }

    @Test
    void theWaitForALeaderIsBounded() {
        node.host(orders.partitionId(0)).loseLeadershipTo(3);
        node.suspected.add(3);

        var result = withLeaderWait
                .append(orders.partitionId(0), "", "", List.of(sequenced(10)))
                .get(0);
        for (int i = 0; i < 3; i++) {
            assertThat(result).isNotDone();
            node.runTimers();
        }

        assertThat(MemoryNode.refusal(result).code()).isEqualTo(ErrorCode.NOT_LEADER);
        assertThat(node.host(orders.partitionId(0)).waiting()).isZero();
        var next = withLeaderWait
                .append(orders.partitionId(0), "", "", List.of(sequenced(10)))
                .get(0);
        assertThat(MemoryNode.refusal(next).code())
                .as("a producer that gives up now must know that nothing was written")
                .isEqualTo(ErrorCode.NOT_LEADER);
        node.runTimers();
        assertThat(withLeaderWait
                        .append(orders.partitionId(0), "", "", List.of(sequenced(10)))
                        .get(0))
                .isNotDone();
    }

    @Test
    void aBatchWithoutSequenceNumbersDoesNotWaitForALeader() {
        node.host(orders.partitionId(0)).loseLeadershipTo(0);

        var result = withLeaderWait
                .append(orders.partitionId(0), "", "", List.of(MemoryNode.batch(10)))
                .get(0);

        assertThat(MemoryNode.refusal(result).code()).isEqualTo(ErrorCode.NOT_LEADER);
    }

    private static ByteBuffer sequenced(int valueBytes) {
        return MemoryNode.batch(valueBytes, 7);
    }

    @Test
    void batchesThatWaitForALeaderDoNotBlockOtherPartitions() {
        node.host(orders.partitionId(0)).loseLeadershipTo(0);

        var first = withLeaderWait
                .append(orders.partitionId(0), "", "", List.of(sequenced(600_000)))
                .get(0);

        assertThat(MemoryNode.refusal(first).code()).isEqualTo(ErrorCode.NOT_LEADER);
    }

    @Test
    void aBatchThatDoesNotFitBehindWaitingOnesIsRefusedAtOnce() {
        node.host(orders.partitionId(0)).loseLeadershipTo(0);

        var small = withLeaderWait
                .append(orders.partitionId(0), "", "", List.of(sequenced(10)))
                .get(0);
        var large = withLeaderWait
                .append(orders.partitionId(0), "", "", List.of(sequenced(600_000)))
                .get(0);
        assertThat(MemoryNode.refusal(large).code()).isEqualTo(ErrorCode.NOT_LEADER);
        node.host(orders.partitionId(0)).loseLeadershipTo(MemoryNode.NODE);

        assertThat(small.join().baseOffset()).isZero();
    }

    @Test
    void aPartitionHostedElsewhereIsRefusedAsNotHere() {
        node.partitions.remove(orders.partitionId(0));

        assertThat(MemoryNode.refusal(handle(orders.partitionId(0), MemoryNode.batch(10)))
                        .code())
                .isEqualTo(ErrorCode.REPLICA_NOT_HERE);
        assertThat(node.proposed).isEmpty();
    }

    @Test
    void aPartitionIsUnknownOnlyIfAFreshImageLacksIt() {
        PartitionId noSuchPartition = orders.partitionId(2);
        PartitionId noSuchTopic = new PartitionId(PartitionId.toTopicId(new UUID(5, 0)), 0);

        Refusal partition = MemoryNode.refusal(handle(noSuchPartition, MemoryNode.batch(10)));
        node.runTimers();
        Refusal topic = MemoryNode.refusal(handle(noSuchTopic, MemoryNode.batch(10)));

        assertThat(partition.code()).isEqualTo(ErrorCode.UNKNOWN_PARTITION);
        assertThat(partition.message())
                .contains("\"orders\"")
                .contains("0 to 1")
                .contains("2");
        assertThat(topic.code()).isEqualTo(ErrorCode.UNKNOWN_TOPIC);
        assertThat(node.proposed).containsOnly(Commands.barrier()).hasSize(2);
    }

    @Test
    void aCorruptBatchFailsAloneAndItsNeighboursAreAppendedInOrder() {
        ByteBuffer broken = MemoryNode.batch(10);
        broken.put(broken.limit() - 1, (byte) (broken.get(broken.limit() - 1) ^ 1));

        var results = handler.append(
                orders.partitionId(0), "", "", List.of(MemoryNode.batch(10), broken, MemoryNode.batch(10)));

        assertThat(results.get(0).join().baseOffset()).isZero();
        assertThat(MemoryNode.refusal(results.get(1)).code()).isEqualTo(ErrorCode.CORRUPT_BATCH);
        assertThat(results.get(2).join().baseOffset()).isEqualTo(1);
    }

    private CompletableFuture<AppendResult.Appended> handle(PartitionId id, ByteBuffer batch) {
        return handler.append(id, "", "", List.of(batch)).get(0);
    }
}
