package io.raftlog.broker.api;

import io.raftlog.model.PartitionId;
import io.raftlog.partition.Isolation;
import java.time.Duration;
import java.util.List;

/**
 * A request for records of one or more partitions.
 *
 * <p>Immutable.
 *
 * @param maxWait how long to wait for {@code minBytes}
 * @param maxBytes the size limit of the response; exceeded if the first batch alone is larger
 * @param reader is asked before each read, so a fetch that waits gets no records after its ACL is deleted
 */
public record FetchRequest(
        Duration maxWait, int minBytes, int maxBytes, List<Target> targets, Isolation isolation, CallerView reader) {
    /** A request whose sender checks the permissions itself. */
    public FetchRequest(Duration maxWait, int minBytes, int maxBytes, List<Target> targets, Isolation isolation) {
        this(maxWait, minBytes, maxBytes, targets, isolation, CallerView.UNRESTRICTED);
    }

    /** A request with {@code READ_UNCOMMITTED}. */
    public FetchRequest(Duration maxWait, int minBytes, int maxBytes, List<Target> targets) {
        this(maxWait, minBytes, maxBytes, targets, Isolation.READ_UNCOMMITTED);
    }

    /**
     * @param leaderEpoch the epoch of the leader that served the client's records before {@code offset}; 0 if unknown
     */
    public record Target(PartitionId partition, long offset, int maxBytes, int leaderEpoch) {
        public Target(PartitionId partition, long offset, int maxBytes) {
            this(partition, offset, maxBytes, 0);
        }
    }

    public FetchRequest {
        targets = List.copyOf(targets);
    }
}
