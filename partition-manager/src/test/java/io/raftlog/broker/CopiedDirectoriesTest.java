package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.Notice;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.RecoverRequest;
import io.raftlog.protocol.v1.RecoverResponse;
import io.raftlog.raft.DirectoryEpoch;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests cloned machines, and the restore of snapshots of all volumes. */
@Timeout(240)
class CopiedDirectoriesTest {
    @TempDir
    Path folder;

    @Slow("four nodes, and four that are refused")
    @Test
    void clonesOfRunningNodesAreRefusedAndChangeNothing() throws Exception {
        try (var nodes = new TestCluster(folder, 3).start()) {
            PartitionId id = TestClient.partition(nodes.createStable("orders", 3, Map.of()), 0);
            nodes.append(id, "a");
            nodes.startNode(4);
            nodes.awaitStable();
            int leader = nodes.metadata().getMetadataLeaderId();
            List<Integer> followers = IntStream.of(1, 2, 3)
                    .filter(it -> it != leader)
                    .limit(2)
                    .boxed()
                    .toList();
            List<Integer> others = IntStream.of(1, 2, 3, 4)
                    .filter(it -> !followers.contains(it))
                    .boxed()
                    .toList();
            followers.forEach(nodeId -> nodes.files(nodeId).copyTo(folder.resolve("clone-" + nodeId)));
            awaitLaterEpochs(nodes, followers);
            long version = nodes.metadata().getMetadataVersion();
            List<Long> ordinals = ordinals(nodes);

            // The first clones are older than their originals. The others are as new, which no epoch shows.
            assertRefused(nodes, followers);
            others.forEach(nodeId -> nodes.files(nodeId).copyTo(folder.resolve("clone-" + nodeId)));
            assertRefused(nodes, others);

            assertThat(nodes.metadata().getMetadataVersion()).isEqualTo(version);
            nodes.stop(followers.get(0));
            nodes.startNode(followers.get(0));
            nodes.append(id, "b");
            assertThat(nodes.readAll(id)).containsExactly("0=a", "1=b");
            assertThat(ordinals(nodes)).isEqualTo(ordinals);
            assertThat(nodes.runningIds())
                    .flatMap(nodeId -> nodes.files(nodeId).quarantined())
                    .isEmpty();
        }
    }

    /** Starts the clones together, with the addresses of their originals in the configuration. */
    private void assertRefused(TestCluster nodes, List<Integer> nodeIds) throws Exception {
        List<Node> clones = new ArrayList<>();
        try {
            for (int nodeId : nodeIds) {
                Map<String, String> settings = nodes.settings(nodeId);
                settings.put("raft.listen", "127.0.0.1:" + nodes.port("clone", nodeId));
                settings.put("raft.advertised", "127.0.0.1:" + nodes.raftPort(nodeId));
                settings.put("data.dir", folder.resolve("clone-" + nodeId).toString());
                clones.add(TestCluster.launchOutsider(settings));
            }
            for (Node clone : clones) {
                int nodeId = clone.nodeId();
                assertThatThrownBy(() -> clone.stopped().get(TestCluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                        .hasMessageContaining(
                                "node id " + nodeId + " is in use by the node at 127.0.0.1:" + nodes.raftPort(nodeId));
                assertThat(new NodeFiles(folder.resolve("clone-" + nodeId)).quarantined())
                        .isEmpty();
            }
        } finally {
            clones.forEach(Node::close);
        }
    }

    /** The ordinal of each node's directory, as another node has saved it. */
    private static List<Long> ordinals(TestCluster nodes) {
        return eventually()
                .until(
                        () -> nodes.runningIds().stream()
                                .map(nodeId -> nodes.files(nodeId == 1 ? 2 : 1)
                                        .epochOf(nodeId)
                                        .ordinal())
                                .toList(),
                        saved -> !saved.contains(0L));
    }

    /** Waits until each other node has saved an epoch of these nodes that no existing copy of their directories has. */
    private static void awaitLaterEpochs(TestCluster nodes, List<Integer> nodeIds) {
        List<Runnable> waits = new ArrayList<>();
        for (int nodeId : nodeIds) {
            for (int peer : nodes.runningIds()) {
                DirectoryEpoch now = nodes.files(nodeId).ownEpoch(peer);
                waits.add(() -> eventually()
                        .until(() -> peer == nodeId
                                || nodes.files(peer).epochOf(nodeId).compareTo(now) > 0));
            }
        }
        waits.forEach(Runnable::run);
    }

    @Slow("restores four nodes, and recovers")
    @Test
    void snapshotsOfAllVolumesAreRestoredWithTheCommandThatHealthNames() throws Exception {
        restoreSnapshots(4, 1, 2, 3, 4);
    }

    /** Only observers have current directories, and the voters know none of the nodes from their configuration. */
    @LongRunning("a variant of the restore that CI runs")
    @Test
    void snapshotsAreRestoredAlthoughNoReplicaOfTheMetadataIsCurrent() throws Exception {
        restoreSnapshots(1, 2, 1, 3, 4);
    }

    private void restoreSnapshots(int founders, Integer... order) throws Exception {
        try (var nodes = new TestCluster(folder, founders).start().start(4)) {
            ByteString topic = nodes.create("orders", 4, 3, Map.of());
            nodes.awaitStable();
            List<String> records = new ArrayList<>();
            for (int nodeId : order) {
                // Each snapshot has records that the earlier ones lack.
                String value = "before the snapshot of node " + nodeId;
                IntStream.range(0, 4).forEach(partition -> nodes.append(TestClient.partition(topic, partition), value));
                records.add(records.size() + "=" + value);
                awaitReplicated(nodes, nodeId, records.size());
                nodes.files(nodeId).takeSnapshot();
                awaitLaterEpochs(nodes, List.of(nodeId));
            }
            List<Integer> ends = nodes.metadata().getTopics(0).getPartitionsList().stream()
                    .map(partition -> partition.getReplicasList().stream()
                            .mapToInt(nodeId -> List.of(order).indexOf(nodeId) + 1)
                            .max()
                            .orElseThrow())
                    .toList();
            nodes.close();

            for (int nodeId : order) {
                nodes.files(nodeId).restoreSnapshot();
            }
            for (int nodeId = 4; nodeId >= 1; nodeId--) {
                nodes.launch(nodeId);
            }
            nodes.restartAfterRecovery(1, 2, 3);
            eventually()
                    .untilAsserted(() -> assertThat(nodes.status(1).getNoticesList())
                            .filteredOn(notice -> notice.getCode() == ErrorCode.MAJORITY_LOST.id())
                            .extracting(Notice::getMessage)
                            .anyMatch(message -> message.contains("raftlog cluster recover")));
            RecoverResponse plan = eventually()
                    .until(() -> recover(nodes, RecoverRequest.newBuilder()), response -> !response.hasError());

            assertThat(plan.getLostNodesList()).isEmpty();
            assertThat(plan.getAbandonedList()).isEmpty();
            assertThat(plan.getPartitionsList())
                    .map(partition -> (int) partition.getEndOffset())
                    .isEqualTo(ends);
            assertThat(recover(
                            nodes,
                            RecoverRequest.newBuilder()
                                    .setPlanId(plan.getPlanId())
                                    .setApply(true)))
                    .isEqualTo(plan);
            nodes.restartAfterRecovery(1, 2, 3, 4);
            eventually().ignoreExceptions().untilAsserted(() -> {
                nodes.supervise();
                assertThat(nodes.metadata().getTopics(0).getPartitionsList())
                        .allMatch(partition -> partition.getReplicasCount() == 3);
                assertThat(nodes.metadata().getMovesList()).isEmpty();
                assertThat(nodes.runningIds())
                        .flatMap(nodeId -> nodes.status(nodeId).getNoticesList())
                        .isEmpty();
            });
            for (int partition = 0; partition < 4; partition++) {
                PartitionId id = TestClient.partition(topic, partition);
                int end = ends.get(partition);
                assertThat(nodes.readAll(id)).isEqualTo(records.subList(0, end));
                assertThat(nodes.append(id, "new")).isEqualTo(end);
            }
        }
    }

    private static void awaitReplicated(TestCluster nodes, int nodeId, long end) {
        eventually()
                .untilAsserted(() -> assertThat(nodes.status(nodeId).getReplicasList())
                        .allMatch(replica -> replica.getHighWatermark() == end));
    }

    private static RecoverResponse recover(TestCluster nodes, RecoverRequest.Builder request) {
        return nodes.client(1).cluster().recover(request.build());
    }
}
