package io.raftlog.broker.api;

import io.raftlog.metadata.MetadataImage;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.Isolation;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;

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
     * @param rack the client's rack, if a follower in it may serve this partition
     */
    public record Target(PartitionId partition, long offset, int maxBytes, int leaderEpoch, Optional<Rack> rack) {
        public Target(PartitionId partition, long offset, int maxBytes, int leaderEpoch) {
            this(partition, offset, maxBytes, leaderEpoch, Optional.empty());
        }

        public Target(PartitionId partition, long offset, int maxBytes) {
            this(partition, offset, maxBytes, 0);
        }
    }

    /**
     * The rack of a client (KIP-392).
     *
     * @param reachable whether the client's listener has an address for a node
     * @param sticky whether the client may keep dialing a dead follower until the leader changes, as librdkafka does
     */
    public record Rack(String name, IntPredicate reachable, boolean sticky) {
        /** Returns empty if the name is empty, as it is for a client without a rack. */
        public static Optional<Rack> of(String name, IntPredicate reachable) {
            return name.isEmpty() ? Optional.empty() : Optional.of(new Rack(name, reachable, false));
        }

        public Rack asSticky() {
            return new Rack(name, reachable, true);
        }

        boolean contains(int nodeId, MetadataImage image) {
            return image.node(nodeId).filter(node -> node.rack().equals(name)).isPresent();
        }
    }

    boolean hasRack() {
        return targets.stream().anyMatch(target -> target.rack().isPresent());
    }

    public FetchRequest {
        targets = List.copyOf(targets);
    }
}
