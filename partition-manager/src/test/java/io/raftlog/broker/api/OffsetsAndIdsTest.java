package io.raftlog.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.cluster.OffsetPosition;
import io.raftlog.broker.cluster.ProducerIds;
import io.raftlog.common.Futures;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionReplica.TimedOffset;
import io.raftlog.protocol.ErrorCode;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class OffsetsAndIdsTest {
    private final MemoryNode node = new MemoryNode();
    private final RegisteredTopic orders = node.topic("orders", 1);
    private final MemoryPartition partition = node.host(orders.partitionId(0));
    private final ListOffsetsHandler offsets =
            new ListOffsetsHandler(node.routing, Duration.ofSeconds(5), Runnable::run, () -> 0);
    private final ProducerIds ids = node.producerIds;

    @Test
    void offsetsAreFoundByPositionAndTimestamp() {
        partition.append(MemoryNode.batch(10));
        partition.append(MemoryNode.batch(10));

        assertThat(offset(new OffsetPosition.Earliest())).isEqualTo(new TimedOffset(0, -1));
        assertThat(offset(new OffsetPosition.Latest())).isEqualTo(new TimedOffset(2, -1));
        assertThat(offset(new OffsetPosition.AtTime(1_000))).isEqualTo(new TimedOffset(0, 1_000));
        assertThat(offset(new OffsetPosition.AtTime(1_001))).isEqualTo(new TimedOffset(-1, -1));
    }

    @Test
    void partitionsTakeTurnsInSearchesAndAnOldSearchIsRefused() {
        Deque<Runnable> bulk = new ArrayDeque<>();
        var nanos = new AtomicLong();
        var searching = new ListOffsetsHandler(node.routing, Duration.ofSeconds(5), bulk::add, nanos::get);
        PartitionId other = node.host(node.topic("other", 1).partitionId(0)).id();
        var flood = Stream.generate(() -> searching.handle(partition.id(), new OffsetPosition.AtTime(0)))
                .limit(10)
                .toList();
        var single = searching.handle(other, new OffsetPosition.AtTime(0));

        bulk.remove().run();
        bulk.remove().run();
        nanos.set(ListOffsetsHandler.MAX_QUEUE_TIME.toNanos() + 1);
        bulk.remove().run();

        assertThat(single).isCompleted();
        assertThat(flood.get(0)).isCompleted();
        assertThat(MemoryNode.refusal(flood.get(1)).code()).isEqualTo(ErrorCode.READ_UNAVAILABLE);
    }

    @Test
    void aCancelledWaitForLeadersStopsPolling() {
        Futures.mapCancellable(
                        node.leaders.await(() -> CompletableFuture.completedFuture(false), Duration.ofMinutes(5)),
                        met -> met)
                .cancel(false);

        node.runTimers();

        assertThat(node.pendingAlarms()).isZero();
    }

    @Test
    void aLeaderWithoutAQuorumReturnsNoOffsets() {
        partition.confirmsLeadership = false;

        assertThat(MemoryNode.refusal(offsets.handle(partition.id(), new OffsetPosition.Latest()))
                        .code())
                .isEqualTo(ErrorCode.READ_UNAVAILABLE);
        assertThat(MemoryNode.refusal(offsets.handle(partition.id(), new OffsetPosition.AtTime(0)))
                        .code())
                .isEqualTo(ErrorCode.READ_UNAVAILABLE);
        assertThat(MemoryNode.refusal(offsets.endOf(partition.id(), 1)).code()).isEqualTo(ErrorCode.READ_UNAVAILABLE);
    }

    @Test
    void aFollowerRedirectsToTheLeader() {
        partition.loseLeadershipTo(2);

        var refused = MemoryNode.failure(offsets.handle(partition.id(), new OffsetPosition.Earliest()));

        assertThat(refused.refusal().code()).isEqualTo(ErrorCode.NOT_LEADER);
        assertThat(refused.refusal().message()).contains("orders/0").contains("node 2 does");
        assertThat(refused.leader()).isPresent();
    }

    @Test
    void producerIdsAreUniqueAndAllocatedInBlocksOfAThousand() {
        Set<Long> allocated = new HashSet<>();

        for (int i = 0; i < 2_500; i++) {
            allocated.add(ids.nextFor("User:ann").join());
        }

        assertThat(allocated).hasSize(2_500);
        assertThat(node.proposed).hasSize(3);
    }

    @Test
    void aFailedAllocationIsRetriedForTheNextProducer() {
        node.failure = Optional.of(TimeoutException::new);
        ErrorCode failed = MemoryNode.refusal(ids.nextFor("User:ann")).code();
        node.failure = Optional.empty();

        assertThat(failed).isEqualTo(ErrorCode.METADATA_UNAVAILABLE);
        assertThat(ids.nextFor("User:ann").join()).isPositive();
    }

    private TimedOffset offset(OffsetPosition position) {
        return offsets.handle(partition.id(), position).join();
    }
}
