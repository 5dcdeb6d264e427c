package io.raftlog.broker.cluster.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.api.MemoryNode;
import io.raftlog.broker.cluster.PartitionLeaders;
import io.raftlog.model.PartitionId;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PartitionLeadersTest {
    private static final int SUSPECTED = 4;

    private final MemoryNode node = new MemoryNode();
    private final PartitionId id = node.topic("orders", 1).partitionId(0);

    /** The local replica is in epoch 7. A local leader of -1 means no local replica, and 0 means no known leader. */
    @ParameterizedTest
    @CsvSource({
        "2, 3, 6, 2",
        "2, 3, 7, 2",
        "2, 3, 8, 3",
        "1, 3, 8, 3",
        "0, 3, 6, 0",
        "0, 3, 7, 3",
        "-1, 3, 1, 3",
        "-1, 0, 0, 0",
        "4, 3, 6, 0",
        "2, 4, 8, 0"
    })
    void theLeaderWithTheHighestEpochIsNamedUnlessItIsSuspected(
            int local, int reported, int reportedEpoch, int expected) {
        node.host(id).leaderId = local;
        if (local < 0) {
            node.partitions.clear();
        }
        var heartbeats = new ReportedLeaders();
        heartbeats.update(reported, new ReportedLeaders.Report(true, Map.of(id, reportedEpoch), Map.of()));
        var leaders = new PartitionLeaders(
                MemoryNode.NODE, node, heartbeats, other -> other == SUSPECTED, node, Runnable::run, () -> 0);

        assertThat(leaders.find(id).map(LeaderAndEpoch::nodeId).orElse(0)).isEqualTo(expected);
    }
}
