package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.ReplicaStatus;
import io.raftlog.tier.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a node that was stopped for so long that the other nodes have purged the Raft entries that it needs. */
@Slow("seeds all replicas of a node")
class SeededNodeTest {
    private static final int STOPPED = 3;
    private static final String CONFIG = "max.message.bytes";
    private static final int BASE_VALUE = 4_096;
    private static final int PURGED = 40;

    @TempDir
    private Path folder;

    private TestCluster nodes;

    @BeforeEach
    void start() throws Exception {
        nodes = new TestCluster(folder, 3).with(TestCluster.SHORT_RAFT_LOGS).start();
    }

    @AfterEach
    void stop() {
        nodes.close();
    }

    @Test
    void aLaggingNodeIsSeededWithItsReplicasAndMetadata() throws Exception {
        PartitionId orders = nodes.createPartition("orders");
        UUID group = NodeFiles.groupOf(orders);
        nodes.append(orders, "first");
        nodes.stop(STOPPED);
        untilPurged(group, i -> nodes.append(orders, "record " + i));
        untilPurged(TestCluster.METADATA_GROUP, this::setMaxMessageBytes);
        setMaxMessageBytes(7);

        nodes.start();

        long end = nodes.endOffset(orders);
        eventually()
                .untilAsserted(() -> assertThat(nodes.replica(STOPPED, orders).map(ReplicaStatus::getHighWatermark))
                        .contains(end));
        assertThat(nodes.files(STOPPED).wasSeeded(group)).isTrue();
        assertThat(Files.exists(nodes.files(STOPPED).root().resolve("metadata/seeded")))
                .isTrue();
        assertThat(nodes.metadata(STOPPED).getTopics(0).getConfigsMap())
                .containsEntry(CONFIG, String.valueOf(BASE_VALUE + 7));

        // With another node stopped, the partition and the metadata group both need the seeded node for a quorum.
        nodes.stop(nodes.leaderOf(orders) == 1 ? 1 : 2);
        nodes.append(orders, "last");
        assertThat(nodes.endOffset(orders)).isEqualTo(end + 1);
        setMaxMessageBytes(0);
    }

    private void setMaxMessageBytes(int step) {
        nodes.setConfig("orders", CONFIG, String.valueOf(BASE_VALUE + step));
    }

    /** Writes until the running nodes have purged the Raft log beyond the last entry of the stopped node. */
    private void untilPurged(UUID group, IntConsumer write) {
        var writes = new AtomicInteger();
        eventually().until(() -> {
            for (int i = 0; i < 10; i++) {
                write.accept(writes.getAndIncrement());
            }
            return nodes.files(1).firstEntry(group) >= PURGED && nodes.files(2).firstEntry(group) >= PURGED;
        });
    }
}
