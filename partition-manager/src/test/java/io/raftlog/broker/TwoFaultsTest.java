package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.ChangeNodeRequest;
import io.raftlog.protocol.v1.Notice;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a node that has lost entries while another one lags, is down or is damaged. */
@Slow("stops nodes, and waits until their replicas are rebuilt")
@Timeout(180)
class TwoFaultsTest {
    @TempDir
    private Path folder;

    private TestCluster nodes;
    private PartitionId orders;
    private final List<String> acknowledged = new ArrayList<>();

    @BeforeEach
    void start() throws Exception {
        nodes = new TestCluster(folder, 3)
                .with(Map.of("scrub.interval.ms", "500"))
                .start();
        orders = nodes.createPartition("orders");
        produce(3);
    }

    @AfterEach
    void stop() {
        nodes.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anOlderDirectoryDoesNotVote(boolean replacedMeanwhile) throws Exception {
        nodes.stop(2);
        nodes.files(2).takeSnapshot();
        if (replacedMeanwhile) {
            nodes.files(2).wipe();
        }
        nodes.start();
        awaitRepaired();
        nodes.stop(3);
        produce(5);
        nodes.close();
        nodes.files(2).restoreSnapshot();

        nodes.launch(3);
        nodes.launch(2);
        nodes.restartAfterRecovery(2);

        assertThat(nodes.status(2).getQuarantinedList())
                .singleElement()
                .satisfies(replica -> assertThat(replica.getReason()).contains("node 3 remembers a later state"));
        nodes.start();
        awaitRepaired();
        nodes.stop(1);
        produce(1);
        assertThat(nodes.readAll(orders)).isEqualTo(acknowledged);
    }

    @Test
    void aStartWithoutTheVolumeAndWithoutAQuorumDoesNotRetireTheDirectory() throws Exception {
        nodes.stop(1);
        nodes.stop(2);
        nodes.files(2).takeSnapshot();
        nodes.files(2).wipe();
        nodes.launch(2);
        eventually().until(() -> nodes.status(3).getPeersList().stream().anyMatch(peer -> !peer.getSuspected()));
        nodes.stop(2);
        nodes.files(2).restoreSnapshot();

        nodes.startNode(2);

        produce(1);
        assertThat(nodes.readAll(orders)).isEqualTo(acknowledged);
    }

    @Test
    void recordsThatTheOthersHaveLostUnnoticedAreKeptAsideAndReported() throws Exception {
        nodes.stop(3);
        nodes.stop(2);
        nodes.files(2).takeSnapshot();
        nodes.startNode(2);
        nodes.append(orders, "the last copy");
        eventually().until(() -> nodes.replica(1, orders).orElseThrow().getHighWatermark() == 4);
        nodes.close();
        nodes.files(2).restoreSnapshot();
        nodes.launch(3);
        nodes.startNode(2);
        produce(1);

        nodes.launch(1);

        eventually().ignoreExceptions().untilAsserted(() -> {
            nodes.supervise();
            // The notice alone may be about the metadata, which can diverge too.
            try (Stream<Path> kept = Files.walk(nodes.files(1).root().resolve("diverged"))) {
                assertThat(kept.filter(file -> file.toString().endsWith(".log")))
                        .singleElement()
                        .satisfies(log -> assertThat(log)
                                .content(StandardCharsets.ISO_8859_1)
                                .contains("the last copy"));
            }
            assertThat(nodes.status(1).getNoticesList())
                    .extracting(Notice::getCode)
                    .containsExactly(ErrorCode.REPLICA_DIVERGED.id());
            assertThat(nodes.status(1).getReady()).isTrue();
            assertThat(nodes.replica(1, orders).orElseThrow().getLeaderId()).isPositive();
        });
        nodes.move("orders", 0, List.of(1, 2, 3));
        eventually().until(() -> nodes.leaderOf(orders) == 1);
        assertThat(nodes.readAll(orders)).isEqualTo(acknowledged);
    }

    @LongRunning("repeats a rebuild with a second fault")
    @Test
    void aDamagedReplicaDoesNotBlockTheReplacementOfAnotherNode() throws Exception {
        nodes.stop(3);
        nodes.files(3).wipe();
        produce(1);
        nodes.files(2).flipBit(NodeFiles.groupOf(orders));

        nodes.start();

        awaitRepaired();
        nodes.move("orders", 0, List.of(2, 3, 1));
        eventually().until(() -> nodes.leaderOf(orders) == 2);
        nodes.stop(1);
        produce(1);
        assertThat(nodes.readAll(orders)).isEqualTo(acknowledged);
    }

    @LongRunning("repeats a rebuild with a second fault")
    @Test
    void aDamagedReplicaDoesNotBlockTheRemovalOfADeadNode() throws Exception {
        nodes.startNode(4);
        nodes.stop(3);
        produce(1);
        nodes.files(2).flipBit(NodeFiles.groupOf(orders));

        nodes.changeNode(3, ChangeNodeRequest.Change.REMOVE_WITH_REPLICAS);

        eventually().until(() -> nodes.metadata().getNodesCount() == 3);
        awaitRepaired();
        assertThat(nodes.readAll(orders)).isEqualTo(acknowledged);
    }

    private void produce(int records) {
        for (int i = 0; i < records; i++) {
            String value = "v" + acknowledged.size();
            nodes.append(orders, value);
            acknowledged.add(acknowledged.size() + "=" + value);
        }
    }

    private void awaitRepaired() {
        eventually()
                .untilAsserted(() -> assertThat(nodes.runningIds())
                        .allSatisfy(nodeId -> assertThat(nodes.status(nodeId).getNoticesList())
                                .isEmpty()));
        nodes.awaitStable();
    }
}
