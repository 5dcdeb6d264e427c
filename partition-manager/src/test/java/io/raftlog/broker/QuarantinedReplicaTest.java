package io.raftlog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.GetNodeStatusResponse;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.tier.Slow;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a node with a replica whose vote file is missing. */
@Slow("stops and starts nodes")
class QuarantinedReplicaTest {
    @TempDir
    private Path folder;

    private TestCluster nodes;

    @BeforeEach
    void start() throws Exception {
        nodes = new TestCluster(folder, 3).start();
    }

    @AfterEach
    void stop() {
        nodes.close();
    }

    @Test
    void theNodeServesItsOtherPartitionsAndReportsTheQuarantinedOne() throws Exception {
        ByteString orders = nodes.createStable("orders", 2, Map.of());
        PartitionId intact = TestClient.partition(orders, 0);
        PartitionId broken = TestClient.partition(orders, 1);
        nodes.append(intact, "a");
        nodes.append(broken, "b");
        nodes.stop(1);
        nodes.stop(2);
        nodes.files(1).loseVotes(NodeFiles.groupOf(broken));

        // The replica is not rebuilt, because the other replicas have no quorum.
        nodes.startNode(1);

        assertThat(nodes.readAll(intact)).containsExactly("0=a");
        assertThat(nodes.append(intact, "c")).isEqualTo(1);
        GetNodeStatusResponse status = nodes.status(1);
        assertThat(status.getReady()).isTrue();
        assertThat(status.getQuarantinedList()).singleElement().satisfies(replica -> {
            assertThat(replica.getPartition()).isEqualTo(broken);
            assertThat(replica.getReason()).contains("vote is missing");
        });
        assertThat(status.getNoticesList()).singleElement().satisfies(notice -> {
            assertThat(notice.getCode()).isEqualTo(ErrorCode.REPLICA_QUARANTINED.id());
            assertThat(notice.getMessage()).contains("the replica of orders/1 on node 1 is quarantined");
            assertThat(notice.getHint()).isNotEmpty();
        });
    }
}
