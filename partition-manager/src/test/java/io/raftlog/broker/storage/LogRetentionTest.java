package io.raftlog.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.MemoryMetadata;
import io.raftlog.model.PartitionId;
import io.raftlog.raft.GroupActivity;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class LogRetentionTest {
    private final MemoryMetadata metadata = new MemoryMetadata(3);
    private final List<PartitionId> visited = new ArrayList<>();
    private final LogRetention retention = new LogRetention(
            id -> {
                visited.add(id);
                return Optional.empty();
            },
            Map.of(),
            InstantSource.system());

    @Test
    void deletionVisitsIdleReplicasOnlyInFullPasses() {
        PartitionId busy = metadata.create("orders", 20, 3).partitionId(7);
        long interval = GroupActivity.FULL_PASS_INTERVAL.toNanos();

        assertThat(visitsAt(0, Set.of())).hasSize(20);
        assertThat(visitsAt(interval - 1, Set.of(busy))).containsExactly(busy);
        assertThat(visitsAt(interval, Set.of())).hasSize(20);
    }

    private List<PartitionId> visitsAt(long nowNanos, Set<PartitionId> busy) {
        visited.clear();
        retention.delete(metadata.image(), busy, nowNanos);
        return visited;
    }
}
