package io.raftlog.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.eventloop.EventLoops;
import io.raftlog.log.StoredBatches;
import io.raftlog.metadata.RecoveryPlan;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.record.EmptyBatch;
import io.raftlog.record.RecordBatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FetchHandlerTest {
    private static final int MAX_BYTES = 1 << 20;

    private final MemoryNode node = new MemoryNode();
    private final RegisteredTopic orders = node.topic("orders", 3);
    private final MemoryPartition first = node.host(orders.partitionId(0));
    private final FetchHandler handler = node.fetch(MAX_BYTES);

    @Test
    void availableRecordsAreReturnedAtOnce() {
        first.append(MemoryNode.batch(100));

        try (FetchReply<ByteBuffer> reply = handler.read(request(10_000, 1, 0)).join()) {
            assertThat(bytes(reply, 0)).isPositive();
            assertThat(reply.partitions().get(0).highWatermark()).isEqualTo(1);
        }
        assertThat(node.pendingAlarms()).isZero();
    }

    @Test
    void anEventLoopReadsOnlyAFewBytesThatWereJustWrittenToEveryPartition() {
        MemoryPartition second = node.host(orders.partitionId(1));
        first.append(MemoryNode.batch(100));
        first.recentBytes = OptionalLong.of(300 << 10);

        assertThat(isReadOnLoop(0)).isTrue();
        assertThat(isReadOnLoop(0, 1)).as("one partition is cold").isFalse();
        assertThat(isReadOnLoop(0, 2)).as("one partition is not here").isFalse();
        second.recentBytes = OptionalLong.of(0);
        assertThat(isReadOnLoop(0, 1)).isTrue();
        second.recentBytes = first.recentBytes;
        assertThat(isReadOnLoop(0, 1)).as("both together are large").isFalse();
    }

    private boolean isReadOnLoop(int... partitions) {
        var passedOn = new AtomicBoolean();
        FetchHandler pooled = node.fetch(MAX_BYTES, read -> {
            passedOn.set(true);
            read.run();
        });
        var loops = new EventLoops(1);
        try {
            CompletableFuture.supplyAsync(() -> pooled.read(request(0, 1, partitions)), loops.data())
                    .thenCompose(reply -> reply)
                    .join()
                    .close();
        } finally {
            loops.release();
        }
        return !passedOn.get();
    }

    @Test
    void aFetchThatFindsNothingWaitsForTheNextRecord() {
        CompletableFuture<FetchReply<ByteBuffer>> waiting = handler.read(request(10_000, 1, 0));
        boolean tooEarly = waiting.isDone();

        first.append(MemoryNode.batch(100));

        assertThat(tooEarly).isFalse();
        assertThat(bytes(waiting.join(), 0)).isPositive();
    }

    @Test
    void aFinalGapDoesNotEndTheWaitOfAKafkaClient() {
        first.append(EmptyBatch.spanning(0, 2, 0));

        var waiting = handler.find(request(10_000, 1, 0), /* skipsGaps= */ false);
        assertThat(waiting).isNotDone();
        first.append(MemoryNode.batch(100));

        waiting.join().close();
    }

    /** kafka-go crashes on two empty batches in a row. */
    @Test
    void aKafkaClientGetsNoTwoEmptyBatchesInARow() throws IOException {
        for (int records : List.of(1, 0, 0, 1, 0, 0)) {
            first.append(records == 0 ? EmptyBatch.spanning(0, 1, 0) : MemoryNode.batch(100));
        }

        try (var reply =
                handler.find(request(10_000, 1, 0), /* skipsGaps= */ false).join()) {
            assertThat(RecordBatches.in(reply.partitions().get(0).batches().read()))
                    .map(batch -> batch.baseOffset() + ":" + batch.count())
                    .containsExactly("0:1", "3:1", "5:0");
        }
    }

    /** kafka-python 2.0 crashes on a response without a record. */
    @Test
    void aClientThatSkipsGapsGetsNothingUntilARecordFollowsThem() throws IOException {
        first.append(EmptyBatch.spanning(0, 2, 0));
        first.append(EmptyBatch.spanning(0, 1, 0));

        try (var reply = handler.find(request(0, 1, 0), /* skipsGaps= */ true).join()) {
            assertThat(reply.partitions().get(0).batches().sizeInBytes()).isZero();
        }
        var waiting = handler.find(request(10_000, 1, 0), /* skipsGaps= */ true);
        assertThat(waiting).isNotDone();
        first.append(MemoryNode.batch(MAX_BYTES));

        try (var reply = waiting.join()) {
            assertThat(RecordBatches.in(reply.partitions().get(0).batches().read()))
                    .as("the record does not fit beside the gaps")
                    .map(batch -> batch.baseOffset() + ":" + batch.count())
                    .containsExactly("3:1");
        }
        assertThat(first.open).hasValue(0);
    }

    @Test
    void aFetchWaitsUntilMinBytesAreAvailable() {
        CompletableFuture<FetchReply<ByteBuffer>> waiting = handler.read(request(10_000, 1_000, 0));

        first.append(MemoryNode.batch(600));
        boolean afterOne = waiting.isDone();
        first.append(MemoryNode.batch(600));

        assertThat(afterOne).isFalse();
        assertThat(bytes(waiting.join(), 0)).isGreaterThan(1_200);
        assertThat(first.reads).as("reads, regardless of the number of polls").hasValue(1);
        assertThat(first.open).hasValue(0);
    }

    @Test
    void afterMaxWaitAFetchReturnsTheAvailableRecords() {
        CompletableFuture<FetchReply<ByteBuffer>> waiting = handler.read(request(10_000, 1_000, 0));
        first.append(MemoryNode.batch(600));

        node.runTimers();

        assertThat(bytes(waiting.join(), 0)).isBetween(600, 800);
    }

    @Test
    void aFetchWithoutMaxWaitReturnsAtOnce() {
        assertThat(bytes(handler.read(request(0, 1, 0)).join(), 0)).isZero();
    }

    @Test
    void aWaitingFetchFailsWhenTheLeaderStepsDown() {
        CompletableFuture<FetchReply<ByteBuffer>> waiting = handler.read(request(10_000, 1, 0));

        first.loseLeadershipTo(2);

        assertThat(waiting.join().partitions().get(0).failure()).hasValueSatisfying(refused -> {
            assertThat(refused.refusal().code()).isEqualTo(ErrorCode.NOT_LEADER);
            assertThat(refused.leader()).isPresent();
        });
    }

    @Test
    void anErrorInOnePartitionDoesNotAffectTheOthers() {
        first.append(MemoryNode.batch(100));
        PartitionId unknown = new PartitionId(PartitionId.toTopicId(new UUID(5, 0)), 0);
        FetchRequest request = new FetchRequest(
                Duration.ofSeconds(10),
                100_000,
                MAX_BYTES,
                List.of(
                        new FetchRequest.Target(unknown, 0, MAX_BYTES),
                        new FetchRequest.Target(first.id(), 0, MAX_BYTES),
                        new FetchRequest.Target(orders.partitionId(1), 9, MAX_BYTES)));

        FetchReply<ByteBuffer> reply = handler.read(request).join();

        assertThat(code(reply, 0)).isEqualTo(ErrorCode.UNKNOWN_TOPIC);
        assertThat(bytes(reply, 1)).isPositive();
        assertThat(code(reply, 2)).isEqualTo(ErrorCode.OFFSET_OUT_OF_RANGE);
    }

    /** An isolated leader may lack records that the consumer has read from the new leader. */
    @Test
    void anOffsetBeyondTheEndIsOutOfRangeOnlyIfAQuorumConfirmsTheLeader() {
        first.append(MemoryNode.batch(100));
        FetchRequest request = new FetchRequest(
                Duration.ofSeconds(10), 1, MAX_BYTES, List.of(new FetchRequest.Target(first.id(), 9, MAX_BYTES)));

        ErrorCode confirmed = code(handler.read(request).join(), 0);
        first.confirmsLeadership = false;
        ErrorCode unconfirmed = code(handler.read(request).join(), 0);

        assertThat(confirmed).isEqualTo(ErrorCode.OFFSET_OUT_OF_RANGE);
        assertThat(unconfirmed).isEqualTo(ErrorCode.READ_UNAVAILABLE);
    }

    @Test
    void onlyTheEpochOfARecoveryProvesATruncation() {
        first.append(MemoryNode.batch(100));
        first.confirmsLeadership = false;
        var target = new FetchRequest.Target(first.id(), 9, MAX_BYTES, first.leaderEpoch);
        FetchRequest request = new FetchRequest(Duration.ZERO, 1, MAX_BYTES, List.of(target));

        first.leaderEpoch++;
        ErrorCode afterElection = code(handler.read(request).join(), 0);
        first.leaderEpoch = (int) (2 * RecoveryPlan.TERM_GAP);
        ErrorCode afterRecovery = code(handler.read(request).join(), 0);

        assertThat(afterElection).isEqualTo(ErrorCode.READ_UNAVAILABLE);
        assertThat(afterRecovery).isEqualTo(ErrorCode.OFFSET_OUT_OF_RANGE);
    }

    @Test
    void noPartitionStarvesIfOnlyOneFitsIntoAResponse() {
        for (int partition = 0; partition < 3; partition++) {
            node.host(orders.partitionId(partition)).append(MemoryNode.batch(900_000));
        }
        Set<Integer> served = new HashSet<>();

        for (int round = 0; round < 50; round++) {
            try (FetchReply<ByteBuffer> reply =
                    handler.read(request(0, 1, 0, 1, 2)).join()) {
                IntStream.range(0, 3)
                        .filter(index -> bytes(reply, index) > 800_000)
                        .forEach(served::add);
            }
        }

        assertThat(served).containsExactlyInAnyOrder(0, 1, 2);
    }

    @Test
    void aResponseExceedsMaxBytesByAtMostOneBatch() {
        for (int partition = 0; partition < 3; partition++) {
            node.host(orders.partitionId(partition)).append(MemoryNode.batch(400_000));
        }
        FetchRequest request = new FetchRequest(
                Duration.ZERO,
                1,
                500_000,
                IntStream.range(0, 3)
                        .mapToObj(partition -> new FetchRequest.Target(orders.partitionId(partition), 0, MAX_BYTES))
                        .toList());

        FetchReply<ByteBuffer> reply = handler.read(request).join();

        assertThat(IntStream.range(0, 3).map(index -> bytes(reply, index)).sum())
                .isLessThan(500_000 + 401_000);
    }

    /** At 2 MiB, half a G1 region on a node, a buffer would be a humongous allocation; see jvm.options. */
    @Test
    void aPartitionReturnsLessThanTwoMebibytesAtATimeAndNoFetchWaitsForMore() {
        for (int batch = 0; batch < 4; batch++) {
            first.append(MemoryNode.batch(900_000));
        }
        FetchRequest request = new FetchRequest(
                Duration.ofSeconds(10), 4 << 20, 4 << 20, List.of(new FetchRequest.Target(first.id(), 0, 4 << 20)));

        CompletableFuture<FetchReply<ByteBuffer>> reply = node.fetch(4 << 20).read(request);

        assertThat(reply).isCompleted();
        assertThat(bytes(reply.join(), 0)).isBetween(1_800_000, 2 << 20);
    }

    @Test
    void repliesCountAgainstTheBudgetUntilTheyAreClosed() {
        first.append(MemoryNode.batch(900_000));
        FetchReply<ByteBuffer> reply = handler.read(request(0, 1, 0)).join();
        long whileSending = node.fetchMemory.usedBytes();

        reply.close();
        reply.close();

        assertThat(whileSending).isEqualTo(bytes(reply, 0));
        assertThat(node.fetchMemory.usedBytes()).isZero();
    }

    @Test
    void withoutBudgetAFetchFailsWithBusy() {
        first.append(MemoryNode.batch(100));
        assertThat(node.fetchMemory.lease(this).tryAcquire(MemoryNode.FETCH_MEMORY))
                .isTrue();

        assertThat(code(handler.read(request(0, 1, 0)).join(), 0)).isEqualTo(ErrorCode.BUSY);
    }

    @Test
    void aFetchThatExceedsTheFreeMemoryReturnsSomePartitionsAndStarvesNone() {
        for (int partition = 0; partition < 3; partition++) {
            node.host(orders.partitionId(partition)).append(MemoryNode.batch(30_000));
        }
        node.fetchMemory.lease(this).resize(MemoryNode.FETCH_MEMORY - 40_000);

        Set<Integer> served = new HashSet<>();
        for (int i = 0; i < 20; i++) {
            try (FetchReply<ByteBuffer> reply =
                    handler.read(request(0, 1, 0, 1, 2)).join()) {
                List<Integer> withRecords = IntStream.range(0, 3)
                        .filter(partition -> bytes(reply, partition) > 0)
                        .boxed()
                        .toList();
                assertThat(withRecords).hasSize(1);
                served.addAll(withRecords);
            }
        }

        assertThat(served).hasSize(3);
    }

    @Test
    void zeroCopyRecordsNeedNoBudgetAndAreRetainedUntilTheReplyIsClosed() {
        first.append(MemoryNode.batch(100));
        assertThat(node.fetchMemory.lease(this).tryAcquire(MemoryNode.FETCH_MEMORY))
                .isTrue();

        FetchReply<StoredBatches> reply =
                handler.find(request(0, 1, 0), /* skipsGaps= */ false).join();

        assertThat(reply.partitions().get(0).failure()).isEmpty();
        assertThat(first.open).hasValue(1);
        reply.close();
        reply.close();
        assertThat(first.open).hasValue(0);
    }

    @Test
    void aCancelledFetchLeavesNothingBehind() {
        CompletableFuture<FetchReply<ByteBuffer>> waiting = handler.read(request(10_000, 1, 0, 1, 2));

        waiting.cancel(false);

        assertThat(node.pendingAlarms()).isZero();
        assertThat(first.waiting()).isZero();
        assertThat(node.fetchMemory.usedBytes()).isZero();
    }

    @Test
    void anInvalidFetchIsRefusedAndAnEmptyOneReturnsAtOnce() {
        assertThat(code(
                        handler.read(new FetchRequest(
                                        Duration.ZERO, 1, -1, List.of(new FetchRequest.Target(first.id(), 0, 1))))
                                .join(),
                        0))
                .isEqualTo(ErrorCode.INVALID_REQUEST);
        assertThat(handler.read(new FetchRequest(Duration.ofSeconds(5), 1, 1, List.of()))
                        .join()
                        .partitions())
                .isEmpty();
    }

    private FetchRequest request(int maxWaitMs, int minBytes, int... partitions) {
        return new FetchRequest(
                Duration.ofMillis(maxWaitMs),
                minBytes,
                MAX_BYTES,
                IntStream.of(partitions)
                        .mapToObj(partition -> new FetchRequest.Target(orders.partitionId(partition), 0, MAX_BYTES))
                        .toList());
    }

    private static int bytes(FetchReply<ByteBuffer> reply, int index) {
        assertThat(reply.partitions().get(index).failure()).isEmpty();
        return reply.partitions().get(index).batches().remaining();
    }

    private static ErrorCode code(FetchReply<ByteBuffer> reply, int index) {
        return reply.partitions().get(index).failure().orElseThrow().code();
    }
}
