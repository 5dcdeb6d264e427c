package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.budget.NodeBudgets;
import io.raftlog.raft.RaftLogPolicy;
import io.raftlog.tier.Slow;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow("three Raft servers")
class RaftLogMemoryTest {
    /**
     * A heap budget for about fifty Raft entries. The policy's other limits are so high that only this budget causes a
     * purge.
     */
    private static final long HEAP_BYTES = NodeBudgets.IDLE_REPLICA_BYTES + 30_000;

    private static final RaftLogPolicy POLICY = new RaftLogPolicy(1 << 20, Duration.ofDays(1), 4 << 20, HEAP_BYTES);

    @Test
    void aRaftLogIsPurgedWhenTheHeapIsScarceEvenIfAMemberIsDown(@TempDir Path directory) {
        try (ReplicaCluster cluster = ReplicaCluster.started(directory, POLICY)) {
            int leader = cluster.awaitLeader();
            cluster.stop(cluster.followerOf(leader));

            await().atMost(ReplicaCluster.DEADLINE)
                    .pollInterval(Duration.ofMillis(1))
                    .until(() -> {
                        cluster.replica(leader).append(Batches.of("x")).join();
                        return cluster.replica(leader).firstReplicatedOffset() > 1;
                    });

            // Without the heap budget, the first purge would come only after
            // thousands of entries, because the stopped member needs them.
            assertThat(cluster.replica(leader).status().orElseThrow().highWatermark())
                    .isLessThan(5_000);
            assertThat(cluster.halts()).isEmpty();
        }
    }
}
