package io.raftlog.client.internal.routing;

import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.v1.PartitionInfo;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The newest known leader of each partition. A hint is ignored unless it has a higher leader epoch than the known one.
 *
 * <p>Thread-safe.
 */
final class LeaderTable {
    private final Map<PartitionId, LeaderHint> leaders = new ConcurrentHashMap<>();

    Optional<LeaderHint> leader(PartitionId partition) {
        return Optional.ofNullable(leaders.get(partition));
    }

    /** Stores the hint if its epoch is higher than that of the known leader. Returns whether the hint was stored. */
    boolean adopt(PartitionId partition, LeaderHint hint) {
        boolean[] adopted = new boolean[1];
        leaders.compute(partition, (id, known) -> {
            adopted[0] = known == null || hint.leaderEpoch() > known.leaderEpoch();
            return adopted[0] ? hint : known;
        });
        return adopted[0];
    }

    void adopt(CachedCluster view) {
        for (CachedTopic topic : view.topics().values()) {
            for (PartitionInfo partition : topic.partitions()) {
                NodeAddress address = view.nodes().get(partition.getLeaderId());
                if (address != null) {
                    adopt(
                            topic.partitionId(partition.getPartition()),
                            new LeaderHint(partition.getLeaderId(), address, partition.getLeaderEpoch()));
                }
            }
        }
    }
}
