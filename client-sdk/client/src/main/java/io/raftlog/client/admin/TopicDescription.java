package io.raftlog.client.admin;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.ToLongFunction;

/**
 * A topic, with the status reported by the leaders of its partitions.
 *
 * <p>Immutable.
 *
 * @param partitions the partitions, ordered by number
 * @param racks the rack of each node of the cluster that has one, by node id
 */
public record TopicDescription(Topic topic, List<Partition> partitions, Map<Integer, String> racks) {
    public TopicDescription {
        partitions = List.copyOf(partitions);
        racks = Map.copyOf(racks);
    }

    /** The number of records in all partitions; empty if a leader did not respond. */
    public OptionalLong records() {
        return sum(status -> status.highWatermark() - status.logStartOffset());
    }

    /**
     * The topic's size on disk, counting only the leader replica of each partition; empty if a leader did not respond.
     */
    public OptionalLong sizeBytes() {
        return sum(ReplicaStatus::sizeBytes);
    }

    private OptionalLong sum(ToLongFunction<ReplicaStatus> part) {
        if (partitions.stream().anyMatch(partition -> partition.leaderStatus().isEmpty())) {
            return OptionalLong.empty();
        }
        return OptionalLong.of(partitions.stream()
                .mapToLong(
                        partition -> part.applyAsLong(partition.leaderStatus().orElseThrow()))
                .sum());
    }

    /**
     * One partition.
     *
     * @param leaderStatus the status of the leader replica; empty if there is no leader or the leader did not respond
     *     in time
     * @param quarantined the nodes whose replica is quarantined, with the reason
     */
    public record Partition(
            Topic.Partition layout, Optional<ReplicaStatus> leaderStatus, Map<Integer, String> quarantined) {
        public Partition {
            quarantined = Map.copyOf(quarantined);
        }
    }
}
