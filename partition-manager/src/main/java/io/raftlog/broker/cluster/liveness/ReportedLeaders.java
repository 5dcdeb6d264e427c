package io.raftlog.broker.cluster.liveness;

import io.raftlog.model.PartitionId;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The partitions that other nodes lead, according to their heartbeats. A node uses this to find the leader of a
 * partition that it does not host.
 *
 * <p>Thread-safe.
 */
public final class ReportedLeaders {
    /**
     * The partitions that a node leads, as one heartbeat reports them.
     *
     * @param all whether the list is complete; otherwise it has only the changes
     * @param epochs the leader epoch of each partition; 0 if the node no longer leads the partition
     * @param inSync the in-sync followers of each partition
     */
    public record Report(boolean all, Map<PartitionId, Integer> epochs, Map<PartitionId, Set<Integer>> inSync) {
        public Report {
            epochs = Map.copyOf(epochs);
            inSync = Map.copyOf(inSync);
        }

        Set<Integer> inSyncOf(PartitionId partition) {
            return inSync.getOrDefault(partition, Set.of());
        }
    }

    private record Leadership(int nodeId, int epoch, Set<Integer> inSync) {}

    private final Map<PartitionId, Leadership> leaders = new ConcurrentHashMap<>();

    /** Returns the reported leader with the highest epoch. That node may have failed since its report. */
    public Optional<LeaderAndEpoch> find(PartitionId partition) {
        return Optional.ofNullable(leaders.get(partition))
                .map(known -> new LeaderAndEpoch(known.nodeId(), known.epoch()));
    }

    /** Whether the reported leader counts this replica as out of sync; false if no leader is reported. */
    public boolean isOutOfSync(PartitionId partition, int nodeId) {
        Leadership known = leaders.get(partition);
        return known != null && known.nodeId() != nodeId && !known.inSync().contains(nodeId);
    }

    public void update(int nodeId, Report report) {
        if (report.all()) {
            leaders.values().removeIf(leader -> leader.nodeId() == nodeId);
        }
        report.epochs().forEach((partition, epoch) -> {
            if (epoch == 0) {
                leaders.computeIfPresent(partition, (id, known) -> known.nodeId() == nodeId ? null : known);
            } else {
                leaders.merge(
                        partition,
                        new Leadership(nodeId, epoch, report.inSyncOf(partition)),
                        (known, reported) -> reported.epoch() >= known.epoch() ? reported : known);
            }
        });
    }
}
