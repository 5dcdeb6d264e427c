package io.raftlog.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.protocol.ErrorCode;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ReplicaHandlerTest {
    private final MemoryNode node = new MemoryNode();
    private final MemoryPartition partition = node.host(node.topic("t", 1).partitionId(0));
    private final ReplicaHandler replicas = new ReplicaHandler(node.routing, Path.of("unused"));

    @Test
    void aPartitionHasALimitedNumberOfTrimsInFlight() {
        partition.trimsCommit = new CompletableFuture<>();
        for (int i = 0; i < ReplicaHandler.MAX_TRIMS_IN_FLIGHT; i++) {
            assertThat(replicas.trim(partition.id(), 0)).isNotDone();
        }

        assertThat(MemoryNode.failure(replicas.deleteRecords(partition.id(), 0)).code())
                .isEqualTo(ErrorCode.BUSY);

        partition.trimsCommit.complete(null);
        assertThat(replicas.trim(partition.id(), 0)).isCompletedWithValue(0L);
    }
}
