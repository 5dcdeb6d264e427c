package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.Notice;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the rebuilding of replicas that have lost acknowledged entries. The other nodes have purged the start of their
 * Raft logs, so a rebuild has to copy the files of another replica.
 */
@Slow("damages replicas and waits until they are rebuilt")
@Timeout(180)
class RebuiltReplicasTest {
    private static final int BROKEN = 3;
    private static final int PURGED = 40;

    @TempDir
    private Path folder;

    private TestCluster nodes;
    private PartitionId orders;
    private UUID group;
    private final List<String> acknowledged = new ArrayList<>();

    @BeforeEach
    void writeUntilRaftLogsArePurged() throws Exception {
        nodes = new TestCluster(folder, 3).with(TestCluster.SHORT_RAFT_LOGS).start();
        orders = nodes.createPartition("orders");
        group = NodeFiles.groupOf(orders);
        for (int nodeId = 1; nodeId <= 3; nodeId++) {
            NodeFiles files = nodes.files(nodeId);
            eventually().until(() -> {
                produce(10);
                return files.firstEntry(group) >= PURGED;
            });
        }
    }

    @AfterEach
    void stop() {
        nodes.close();
    }

    @Test
    void aQuarantinedReplicaIsRebuiltWithoutLoss() throws Exception {
        nodes.stop(BROKEN);
        nodes.files(BROKEN).loseCheckpoint(group);

        nodes.start();

        awaitRebuilt();
        assertThat(nodes.files(BROKEN).wasSeeded(group)).isTrue();
        assertVotesAndHasAllRecords();
    }

    @LongRunning("repeats a rebuild with other damage")
    @Test
    void aReplicaWithoutFilesIsRebuiltFromTheOthers() throws Exception {
        nodes.stop(BROKEN);
        nodes.files(BROKEN).loseReplica(group);

        nodes.start();

        awaitRebuilt();
        assertThat(nodes.files(BROKEN).wasSeeded(group)).isTrue();
        assertVotesAndHasAllRecords();
    }

    @Test
    void aNodeWithAReplacedDiskIsRebuiltFromTheOthers() throws Exception {
        nodes.stop(BROKEN);
        nodes.files(BROKEN).wipe();

        nodes.start();

        awaitRebuilt();
        assertThat(nodes.files(BROKEN).wasSeeded(group)).isTrue();
        assertVotesAndHasAllRecords();
    }

    @Test
    void aNodeWhoseMetadataIsQuarantinedGetsItFromTheOthers() throws Exception {
        nodes.stop(BROKEN);
        nodes.files(BROKEN).loseVotes(TestCluster.METADATA_GROUP);

        nodes.start();

        awaitRebuilt();
        assertVotesAndHasAllRecords();
        // The rebuilt node votes in the metadata group as well.
        awaitRebuilt();
        nodes.stop(2);
        nodes.create("later", 1, 1, Map.of());
    }

    @LongRunning("repeats a rebuild with a second fault")
    @Test
    void aReplicaIsNotRemovedFromItsGroupWhileAnotherIsDown() throws Exception {
        nodes.stop(1);
        nodes.stop(BROKEN);
        nodes.files(BROKEN).loseCheckpoint(group);

        // With this node running, the metadata group has a quorum, but the partition does not.
        nodes.startNode(BROKEN);
        eventually()
                .untilAsserted(() -> assertThat(nodes.status(BROKEN).getNoticesList())
                        .singleElement()
                        .satisfies(notice -> {
                            assertThat(notice.getCode()).isEqualTo(ErrorCode.REPLICA_QUARANTINED.id());
                            assertThat(notice.getMessage())
                                    .contains("the replica of orders/0 on node 3 is quarantined")
                                    .contains("as soon as the other replicas form a quorum");
                        }));
        nodes.start();

        awaitRebuilt();
        assertVotesAndHasAllRecords();
    }

    private void produce(int records) {
        for (int i = 0; i < records; i++) {
            String value = "v" + acknowledged.size();
            nodes.append(orders, value);
            acknowledged.add(acknowledged.size() + "=" + value);
        }
    }

    private void awaitRebuilt() {
        eventually().untilAsserted(() -> {
            assertThat(nodes.metadata().getMovesList()).isEmpty();
            assertThat(nodes.status(BROKEN).getNoticesList())
                    .extracting(Notice::getMessage)
                    .isEmpty();
            assertThat(nodes.status(BROKEN).getReplicasCount()).isEqualTo(1);
        });
        nodes.awaitStable();
    }

    private void assertVotesAndHasAllRecords() throws Exception {
        // Stop another node, so that every commit needs the rebuilt replica.
        nodes.stop(1);
        produce(1);
        assertThat(nodes.readAll(orders)).containsExactlyElementsOf(acknowledged);
        nodes.start();

        nodes.move("orders", 0, List.of(BROKEN, 1, 2));
        eventually().until(() -> nodes.leaderOf(orders) == BROKEN);
        assertThat(nodes.readAll(orders)).containsExactlyElementsOf(acknowledged);
    }
}
