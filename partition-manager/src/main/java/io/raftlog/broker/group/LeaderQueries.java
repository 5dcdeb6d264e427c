package io.raftlog.broker.group;

import io.raftlog.broker.cluster.OffsetPosition;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionReplica.TimedOffset;
import java.util.concurrent.CompletableFuture;

/**
 * Queries that only the leader of a partition can serve, whichever node that is.
 *
 * <p>Thread-safe.
 */
public interface LeaderQueries {
    /** Finds the offset at a position. The offset is -1 if a search by time finds no record. */
    CompletableFuture<TimedOffset> offset(PartitionId partition, OffsetPosition position);

    /**
     * Finds the first record at or after the offset, searching only the batch that holds the offset. If the batch has
     * no such record (it may be a transaction marker), the result is the first offset after the batch. The timestamp is
     * -1 if it is unknown.
     */
    CompletableFuture<TimedOffset> recordAt(PartitionId partition, long offset);
}
