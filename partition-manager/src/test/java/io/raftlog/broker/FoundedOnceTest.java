package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.ChangeNodeRequest;
import io.raftlog.protocol.v1.Notice;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.RecoverRequest;
import io.raftlog.protocol.v1.RecoverResponse;
import io.raftlog.protocol.v1.TopicInfo;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that empty directories found no second cluster, and that two foundings leave each other alone. */
@Timeout(240)
class FoundedOnceTest {
    /** A loaded machine may take seconds to deliver the first call of the other nodes. */
    private static final Map<String, String> PATIENT = Map.of("election.timeout.ms", "10000");

    @TempDir
    Path folder;

    @Slow("two foundings of three nodes")
    @Test
    void volumesThatReturnOneAtATimeAfterAStartWithoutThemAreIntact() throws Exception {
        try (var nodes = new TestCluster(folder, 3).start()) {
            PartitionId id = nodes.createPartition("orders");
            nodes.append(id, "a");
            nodes.close();
            for (int nodeId = 1; nodeId <= 3; nodeId++) {
                nodes.files(nodeId).takeSnapshot();
                nodes.files(nodeId).wipe();
            }
            nodes.start();

            for (int nodeId = 1; nodeId <= 3; nodeId++) {
                nodes.stop(nodeId);
                nodes.files(nodeId).restoreSnapshot();
                nodes.launch(nodeId);
                if (nodeId < 3) {
                    nodes.runningIds().forEach(each -> awaitNotice(nodes, each, ErrorCode.OTHER_FOUNDING));
                    assertThat(recover(nodes, 1, "").getError().getMessage()).contains("two clusters");
                }
            }

            nodes.start();
            awaitNoNotices(nodes);
            assertThat(nodes.readAll(id)).containsExactly("0=a");
            assertThat(nodes.runningIds())
                    .flatMap(nodeId -> nodes.files(nodeId).quarantined())
                    .isEmpty();
        }
    }

    @Slow("grows a cluster, and replaces a node")
    @Test
    void theEmptyFirstNodeOfAGrownClusterJoinsIt() throws Exception {
        try (var nodes = new TestCluster(folder, 1).start().start(3)) {
            PartitionId id = grownWithRecord(nodes);
            nodes.stop(1);
            nodes.files(1).wipe();

            nodes.launch(1, PATIENT);

            assertRejoined(nodes, id);
        }
    }

    @LongRunning("a variant of the replacement that CI runs")
    @Test
    void theFirstNodeJoinsAgainAfterItsRemoval() throws Exception {
        try (var nodes = new TestCluster(folder, 1).start().start(4)) {
            PartitionId id = grownWithRecord(nodes);
            nodes.stop(1);
            nodes.changeNode(1, ChangeNodeRequest.Change.REMOVE_WITH_REPLICAS);
            eventually().until(() -> nodes.metadata().getNodesCount() == 3);
            nodes.files(1).wipe();

            nodes.launch(1, PATIENT);

            assertRejoined(nodes, id);
        }
    }

    @LongRunning("a variant of the replacement that CI runs")
    @Test
    void aReplacementThatKnowsOfTheClusterWaitsForItAlthoughNoNodeRuns() throws Exception {
        try (var nodes = new TestCluster(folder, 1).start().start(3)) {
            PartitionId id = grownWithRecord(nodes);
            nodes.close();
            nodes.files(1).wipe();

            Node replacement = nodes.launch(1, Map.of("cluster.state", "existing"));

            // In this time another empty node, which began later, founds its cluster.
            new TestCluster(folder.resolve("control"), 1).start().close();
            assertThat(replacement.ready()).isNotDone();
            assertThat(nodes.metadata(1).getError().getMessage()).contains("cluster.state is existing");
            assertThat(nodes.files(1).root().resolve("founding")).doesNotExist();
            assertRejoined(nodes, id);
        }
    }

    @LongRunning("a variant of the replacement that CI runs")
    @Test
    void aClusterThatWasFoundedWhileTheRealOneWasDownStopsServingWhenThatReturns() throws Exception {
        try (var nodes = new TestCluster(folder, 1).start().start(3)) {
            PartitionId id = grownWithRecord(nodes);
            nodes.close();
            nodes.files(1).wipe();
            nodes.startNode(1);

            nodes.launch(2);
            nodes.launch(3);

            nodes.runningIds().forEach(each -> awaitNotice(nodes, each, ErrorCode.OTHER_FOUNDING));
            eventually()
                    .untilAsserted(() -> assertThat(nodes.metadata(1).getError().getMessage())
                            .contains("two clusters"));
            assertThat(nodes.append(id, "b")).isEqualTo(1);
            nodes.stop(1);
            nodes.files(1).wipe();
            nodes.launch(1, PATIENT);
            nodes.start(3);
            awaitNoNotices(nodes);
            assertThat(nodes.readAll(id)).containsExactly("0=a", "1=b");
        }
    }

    @LongRunning("five nodes, and a recovery")
    @Test
    void emptyFoundersDoNotOutvoteTheLaterNodesThatHaveTheMetadata() throws Exception {
        try (var nodes = new TestCluster(folder, 3).start().start(5)) {
            PartitionId id = TestClient.partition(nodes.create("orders", 1, 5, Map.of()), 0);
            nodes.awaitStable();
            nodes.append(id, "a");
            awaitNoNotices(nodes);
            List<Integer> founders = List.of(1, 2, 3);
            founders.forEach(nodes::stop);
            for (int nodeId : founders) {
                nodes.files(nodeId).wipe();
                nodes.launch(nodeId, PATIENT);
            }

            nodes.runningIds().forEach(each -> awaitNotice(nodes, each, ErrorCode.MAJORITY_LOST));
            RecoverResponse plan = eventually().until(() -> recover(nodes, 4, ""), shown -> !shown.hasError());
            assertThat(recover(nodes, 4, plan.getPlanId()).hasError()).isFalse();

            eventually().ignoreExceptions().untilAsserted(() -> {
                nodes.supervise();
                assertThat(nodes.runningIds())
                        .allMatch(nodeId -> nodes.status(nodeId).getReady());
            });
            assertThat(nodes.readAll(id)).containsExactly("0=a");
        }
    }

    @LongRunning("restarts a node")
    @Test
    void aDirectoryThatHasLostItsFoundingIdFindsItInItsMetadata() throws Exception {
        try (var nodes = new TestCluster(folder, 3).start()) {
            nodes.createPartition("orders");
            nodes.stop(2);
            Path file = nodes.files(2).root().resolve("founding");
            Files.delete(file);
            Files.delete(file.resolveSibling("founding.copy"));

            nodes.startNode(2);

            awaitNoNotices(nodes);
            assertThat(file).hasSameBinaryContentAs(nodes.files(1).root().resolve("founding"));
        }
    }

    private static PartitionId grownWithRecord(TestCluster nodes) {
        PartitionId id = TestClient.partition(nodes.create("orders", 1, 3, Map.of()), 0);
        nodes.awaitStable();
        nodes.append(id, "a");
        awaitNoNotices(nodes);
        return id;
    }

    private static void assertRejoined(TestCluster nodes, PartitionId id) throws Exception {
        nodes.start(3);
        assertThat(nodes.metadata(1).getTopicsList()).map(TopicInfo::getName).containsExactly("orders");
        awaitNoNotices(nodes);
        assertThat(nodes.readAll(id)).containsExactly("0=a");
    }

    private static RecoverResponse recover(TestCluster nodes, int nodeId, String planId) {
        return nodes.client(nodeId)
                .cluster()
                .recover(RecoverRequest.newBuilder()
                        .setPlanId(planId)
                        .setApply(!planId.isEmpty())
                        .build());
    }

    private static void awaitNotice(TestCluster nodes, int nodeId, ErrorCode code) {
        eventually()
                .untilAsserted(() -> assertThat(nodes.status(nodeId).getNoticesList())
                        .as("node %d", nodeId)
                        .map(Notice::getCode)
                        .contains(code.id()));
    }

    /** A node that should vote on the metadata, and does not yet, has a notice too. */
    private static void awaitNoNotices(TestCluster nodes) {
        eventually()
                .untilAsserted(() -> assertThat(nodes.runningIds())
                        .flatMap(nodeId -> nodes.status(nodeId).getNoticesList())
                        .isEmpty());
    }
}
