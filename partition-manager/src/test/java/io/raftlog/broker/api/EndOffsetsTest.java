package io.raftlog.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.cluster.OffsetPosition;
import io.raftlog.broker.group.LeaderQueries;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionReplica.TimedOffset;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class EndOffsetsTest {
    private static final PartitionId PARTITION = new PartitionId(PartitionId.toTopicId(new UUID(5, 0)), 0);

    private final Queue<CompletableFuture<TimedOffset>> queries = new ArrayDeque<>();
    private final EndOffsets ends = new EndOffsets(new LeaderQueries() {
        @Override
        public CompletableFuture<TimedOffset> offset(PartitionId partition, OffsetPosition position) {
            var query = new CompletableFuture<TimedOffset>();
            queries.add(query);
            return query;
        }

        @Override
        public CompletableFuture<TimedOffset> recordAt(PartitionId partition, long offset) {
            throw new UnsupportedOperationException();
        }
    });

    @Test
    void aQueryIsSharedAndRepeatedOnlyForAHigherOffset() {
        CompletableFuture<Long> low = ends.atLeast(PARTITION, 5, 1);
        CompletableFuture<Long> high = ends.atLeast(PARTITION, 20, 1);

        respond(10);
        respond(20);

        assertThat(low).isCompletedWithValue(10L);
        assertThat(high).isCompletedWithValue(20L);
        assertThat(ends.atLeast(PARTITION, 15, 1)).isCompletedWithValue(20L);
        assertThat(queries).isEmpty();
    }

    @Test
    void anEndOffsetFromBeforeARecoveryIsNotUsedAfterIt() {
        ends.atLeast(PARTITION, 10, 1);
        respond(10);
        ends.atLeast(PARTITION, 20, 1);

        CompletableFuture<Long> recovered = ends.atLeast(PARTITION, 8, 2);
        respond(20);

        assertThat(recovered).isNotDone();
        respond(3);
        assertThat(recovered).isCompletedWithValue(3L);
        assertThat(ends.atLeast(PARTITION, 8, 2)).isNotDone();
    }

    private void respond(long end) {
        queries.remove().complete(new TimedOffset(end, -1));
    }
}
