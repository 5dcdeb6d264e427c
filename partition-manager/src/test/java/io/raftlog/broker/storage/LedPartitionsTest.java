package io.raftlog.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.api.MemoryNode;
import io.raftlog.broker.api.MemoryPartition;
import io.raftlog.model.PartitionId;
import io.raftlog.raft.GroupActivity;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LedPartitionsTest {
    private final MemoryNode node = new MemoryNode();
    private final MemoryPartition partition = node.host(node.topic("orders", 1).partitionId(0));
    private long nowNanos;
    private final LedPartitions led = new LedPartitions(node, () -> nowNanos);

    @Test
    void theResultIsTheSameInstanceUntilALeadershipChanges() {
        Map<PartitionId, Integer> first = led.epochs();
        led.invalidate();
        Map<PartitionId, Integer> unchanged = led.epochs();
        partition.loseLeadershipTo(2);
        led.invalidate();

        assertThat(unchanged).isSameAs(first).containsOnlyKeys(partition.id());
        assertThat(led.epochs()).isEmpty();
    }

    @Test
    void aChangeWithoutAnEventIsFoundOnlyByTheFullPass() {
        led.epochs();
        partition.loseLeadershipTo(2);
        assertThat(led.epochs()).hasSize(1);

        nowNanos += GroupActivity.FULL_PASS_INTERVAL.toNanos();

        assertThat(led.epochs()).isEmpty();
    }
}
