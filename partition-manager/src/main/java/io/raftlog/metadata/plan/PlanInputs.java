package io.raftlog.metadata.plan;

import io.raftlog.metadata.Reassignment;
import io.raftlog.model.PartitionId;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToIntFunction;

/**
 * What a plan knows beyond the metadata. All of it may be stale, which makes a plan worse but never unsafe.
 *
 * @param silent the nodes that do not respond
 * @param roomBytes how many more bytes each node may receive, before the moves in progress are counted. A node with 0
 *     or less receives nothing, and one that is not listed has no limit
 * @param sizes the bytes of one replica of each partition, as far as they are known
 * @param leaders the current leader of a partition; 0 if unknown
 * @param networkFault whether so many nodes are silent that the cluster must start no automatic move
 */
public record PlanInputs(
        Set<Integer> silent,
        Map<Integer, Long> roomBytes,
        Map<PartitionId, Long> sizes,
        ToIntFunction<PartitionId> leaders,
        boolean networkFault) {
    /** All nodes respond and have room, and nothing else is known. */
    public static final PlanInputs NONE =
            new PlanInputs(Set.of(), Map.of(), Map.of(), partition -> Reassignment.NO_NODE);

    /** Creates inputs without a network fault. */
    public PlanInputs(
            Set<Integer> silent,
            Map<Integer, Long> roomBytes,
            Map<PartitionId, Long> sizes,
            ToIntFunction<PartitionId> leaders) {
        this(silent, roomBytes, sizes, leaders, false);
    }

    /** Returns a copy in which all nodes respond. */
    public PlanInputs withoutSilence() {
        return new PlanInputs(Set.of(), roomBytes, sizes, leaders);
    }

    long roomOn(int nodeId) {
        return roomBytes.getOrDefault(nodeId, Long.MAX_VALUE);
    }

    boolean mayReceive(int nodeId) {
        return !silent.contains(nodeId) && roomOn(nodeId) > 0;
    }

    /** The size of a replica; 0 if it is unknown. */
    long sizeOf(PartitionId partition) {
        return sizes.getOrDefault(partition, 0L);
    }

    /** Whether each receiver of a move responds, and has room for its replica. */
    public boolean mayReceive(Reassignment step) {
        return step.incoming().stream()
                .allMatch(nodeId -> mayReceive(nodeId) && roomOn(nodeId) > sizeOf(step.partition()));
    }

    List<Integer> responding(List<Integer> nodeIds) {
        return nodeIds.stream().filter(nodeId -> !silent.contains(nodeId)).toList();
    }

    /** Whether so many of the voters are silent that their Raft group cannot change its members. */
    boolean lacksMajority(List<Integer> voters) {
        return !voters.isEmpty() && 2 * responding(voters).size() <= voters.size();
    }
}
