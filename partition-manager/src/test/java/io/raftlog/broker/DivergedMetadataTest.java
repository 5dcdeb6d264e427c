package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.raftlog.metadata.AlteredMetadata;
import io.raftlog.metadata.Commands;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.DeleteTopicRequest;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.tier.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow("clusters whose nodes restart")
class DivergedMetadataTest {
    @TempDir
    private Path folder;

    @Test
    void aNodeWithAlteredMetadataIsReportedDeletesNothingAndIsMendedAsTheNoticeSays() throws Exception {
        try (TestCluster cluster = new TestCluster(folder, 3).start()) {
            PartitionId orders = cluster.createPartition("orders");
            cluster.append(orders, "a");
            cluster.stop(3);
            Path data = cluster.files(3).root();
            AlteredMetadata.apply(data, Commands.deleteTopic(ByteStrings.uuid(orders.getTopicId())));

            cluster.launch(3);

            assertThat(eventually().until(() -> differences(cluster, 3), found -> !found.isEmpty()))
                    .singleElement()
                    .asString()
                    .contains("node 3 differs from that of nodes [1, 2]", "topics", "move the directory metadata");
            eventually()
                    .until(() -> !problems(cluster, 3, ErrorCode.NODE_IMPAIRED).isEmpty());
            assertThat(differences(cluster, 1)).isEmpty();
            assertThat(differences(cluster, 2)).isEmpty();
            cluster.stop(3);
            assertThat(cluster.files(3).partitions())
                    .containsExactly(NodeFiles.groupOf(orders).toString());

            // A node that never reaches the leader's version cannot complete its registration.
            AlteredMetadata.loseChanges(data, 5);
            cluster.launch(3);
            eventually().until(() -> !differences(cluster, 3).isEmpty());
            cluster.stop(3);

            Files.move(data.resolve("metadata"), folder.resolve("diverged"));
            cluster.startNode(3);

            cluster.awaitStable();
            assertThat(cluster.files(3).wasSeeded(NodeFiles.groupOf(orders))).isFalse();
            assertThat(cluster.readAll(orders)).containsExactly("0=a");
            // A node deletes again only after a comparison has found no difference.
            cluster.anyClient()
                    .cluster()
                    .deleteTopic(
                            DeleteTopicRequest.newBuilder().setName("orders").build());
            eventually().until(() -> cluster.files(3).partitions().isEmpty());
            assertThat(differences(cluster, 3)).isEmpty();
        }
    }

    @Test
    void aDivergedVoterDoesNotMisleadAnObserver() throws Exception {
        try (TestCluster cluster = new TestCluster(folder, 3).start(4)) {
            ByteString topicId = cluster.create("orders", 4, 1, Map.of());
            cluster.awaitStable();
            List<String> onlyReplica = cluster.files(4).partitions();
            cluster.stop(4);
            cluster.stop(2);
            AlteredMetadata.apply(cluster.files(2).root(), Commands.deleteTopic(ByteStrings.uuid(topicId)));
            cluster.launch(2);
            eventually().until(() -> !differences(cluster, 2).isEmpty());

            cluster.startNode(4);

            assertThat(cluster.metadata(4).getTopicsList()).hasSize(1);
            assertThat(cluster.files(4).partitions()).hasSize(1).isEqualTo(onlyReplica);
        }
    }

    private static List<String> differences(TestCluster cluster, int nodeId) {
        return problems(cluster, nodeId, ErrorCode.METADATA_DIVERGED);
    }

    /** The notices that fail {@code cluster health}. */
    private static List<String> problems(TestCluster cluster, int nodeId, ErrorCode code) {
        return cluster.status(nodeId).getNoticesList().stream()
                .filter(notice -> notice.getCode() == code.id() && !notice.getWarning() && !notice.getOver())
                .map(notice -> notice.getMessage())
                .toList();
    }
}
