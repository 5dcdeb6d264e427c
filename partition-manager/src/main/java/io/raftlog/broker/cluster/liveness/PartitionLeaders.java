package io.raftlog.broker.cluster.liveness;

import io.raftlog.model.PartitionId;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The leaders of partitions on the other nodes, from the leaders' own heartbeats. With this a node can name the leader
 * of a partition of which it holds no replica.
 *
 * <p>Thread-safe.
 */
public final class PartitionLeaders {
    /** @param epoch the Raft term; a leader with a higher one has replaced those with lower ones */
    public record Leader(int nodeId, int epoch) {}

    /**
     * The partitions that a node leads, as a heartbeat reports them.
     *
     * @param all whether the list is complete; otherwise it has only the changes
     * @param epochs by partition; 0 if the node no longer leads it
     */
    public record Told(boolean all, Map<PartitionId, Integer> epochs) {
        public Told {
            epochs = Map.copyOf(epochs);
        }
    }

    private final Map<PartitionId, Leader> leaders = new ConcurrentHashMap<>();

    /** The leader with the highest epoch; it may have stopped since. */
    public Optional<Leader> find(PartitionId partition) {
        return Optional.ofNullable(leaders.get(partition));
    }

    void told(int nodeId, Told told) {
        if (told.all()) {
            leaders.values().removeIf(leader -> leader.nodeId() == nodeId);
        }
        told.epochs().forEach((partition, epoch) -> {
            if (epoch == 0) {
                leaders.computeIfPresent(partition, (id, known) -> known.nodeId() == nodeId ? null : known);
            } else {
                leaders.merge(
                        partition,
                        new Leader(nodeId, epoch),
                        (known, news) -> news.epoch() >= known.epoch() ? news : known);
            }
        });
    }
}
