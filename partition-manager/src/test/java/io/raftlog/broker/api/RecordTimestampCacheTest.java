package io.raftlog.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.cluster.OffsetPosition;
import io.raftlog.broker.group.LeaderQueries;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionReplica.TimedOffset;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class RecordTimestampCacheTest {
    private static final PartitionId PARTITION = new PartitionId(new UUID(1, 0), 0);
    private static final int MAX_ENTRIES = 3;

    private long timestamp = 100;
    private long nanos;

    private final RecordTimestampCache cache = new RecordTimestampCache(
            new LeaderQueries() {
                @Override
                public CompletableFuture<TimedOffset> offset(PartitionId partition, OffsetPosition position) {
                    throw new AssertionError(position);
                }

                @Override
                public CompletableFuture<TimedOffset> recordAt(PartitionId partition, long offset) {
                    return CompletableFuture.completedFuture(new TimedOffset(offset, timestamp));
                }
            },
            MAX_ENTRIES,
            () -> nanos);

    @Test
    void aRecordIsReadAgainOnlyAfterTheMaximumAge() {
        timestampAt(7);
        timestamp = 200;

        assertThat(timestampAt(7)).isEqualTo(100);
        assertThat(timestampAt(8)).isEqualTo(200);
        nanos += RecordTimestampCache.MAX_AGE.toNanos() + 1;
        assertThat(timestampAt(7)).isEqualTo(200);
    }

    @Test
    void aFullCacheIsEmptied() {
        for (int offset = 0; offset < MAX_ENTRIES; offset++) {
            timestampAt(offset);
        }
        timestamp = 200;

        assertThat(timestampAt(0)).isEqualTo(200);
    }

    @Test
    void anUnknownTimestampIsNotCached() {
        timestamp = -1;
        timestampAt(7);
        timestamp = 200;

        assertThat(timestampAt(7)).isEqualTo(200);
    }

    private long timestampAt(long offset) {
        return cache.recordAt(PARTITION, offset).join().timestamp();
    }
}
