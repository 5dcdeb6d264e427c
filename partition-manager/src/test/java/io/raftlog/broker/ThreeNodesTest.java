package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.AlterTopicRequest;
import io.raftlog.protocol.v1.DeleteTopicRequest;
import io.raftlog.protocol.v1.Election;
import io.raftlog.protocol.v1.Error;
import io.raftlog.protocol.v1.FetchedPartition;
import io.raftlog.protocol.v1.GetCompactionRequest;
import io.raftlog.protocol.v1.GetCompactionResponse;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.GetNodeStatusResponse;
import io.raftlog.protocol.v1.InitProducerRequest;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.ReplicaStatus;
import io.raftlog.protocol.v1.TrimPartitionRequest;
import io.raftlog.protocol.v1.TrimPartitionResponse;
import io.raftlog.record.RecordBatch;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three real nodes with real Raft groups, over gRPC. */
class ThreeNodesTest {
    private static TestCluster nodes;

    @TempDir
    private static Path folder;

    @BeforeAll
    static void start() throws Exception {
        nodes = new TestCluster(folder, 3)
                .with(TestCluster.STEADY_LEADERS)
                .with(Map.of("retention.check.interval.ms", "200"))
                .start();
    }

    @AfterAll
    static void stop() {
        nodes.close();
    }

    @Test
    void producerIdsOfAllNodesDiffer() {
        List<Long> ids = Stream.of(1, 2, 3, 1, 2, 3)
                .map(nodeId -> nodes.client(nodeId)
                        .broker()
                        .initProducer(InitProducerRequest.getDefaultInstance())
                        .getProducerId())
                .toList();

        assertThat(ids).doesNotHaveDuplicates();
    }

    @Test
    void aTopicIsKnownOnEveryNodeOnceItsCreationIsAcknowledged() {
        nodes.create("known", 6);

        for (int nodeId : nodes.runningIds()) {
            var metadata = nodes.client(nodeId)
                    .cluster()
                    .getMetadata(
                            GetMetadataRequest.newBuilder().addTopics("known").build());
            assertThat(metadata.getNodesCount()).isEqualTo(3);
            assertThat(metadata.getTopics(0).hasError()).isFalse();
            assertThat(metadata.getTopics(0).getPartitionsCount()).isEqualTo(6);
        }
    }

    @Test
    void theMetadataLeaderReportsItsTermItsFollowersAndItsElection() {
        eventually().untilAsserted(() -> {
            int leader = nodes.metadata().getMetadataLeaderId();
            assertThat(leader).isPositive();
            GetNodeStatusResponse status = nodes.status(leader);

            assertThat(status.getMetadataReplica().getLeaderId()).isEqualTo(leader);
            assertThat(status.getMetadataReplica().getFollowersCount()).isEqualTo(2);
            assertThat(status.getElectionsList())
                    .filteredOn(election -> !election.hasPartition())
                    .extracting(Election::getTerm)
                    .endsWith(status.getMetadataReplica().getTerm());
            assertThat(status.getDiskFreeBytes()).isBetween(1L, status.getDiskTotalBytes());
        });
    }

    @Test
    void aRequestToTheWrongNodeIsRedirectedToTheLeader() throws Exception {
        PartitionId id = nodes.createPartition("hinted");
        nodes.append(id, "a");
        int leader = nodes.leaderOf(id);
        int follower = leader % 3 + 1;

        Error error = nodes.client(follower)
                .produce(id, TestClient.batch(-1, -1, "b"))
                .getError();

        assertThat(error.getCode()).isEqualTo(ErrorCode.NOT_LEADER.id());
        assertThat(error.getLeader().getNodeId()).isEqualTo(leader);
        assertThat(error.getLeader().getPort())
                .isEqualTo(nodes.node(leader).address().port());
        assertThat(error.getLeader().getLeaderEpoch()).isPositive();
    }

    @Test
    void aWaitingFetchIsCompletedByTheNextRecord() throws Exception {
        PartitionId id = nodes.createPartition("awaited");
        nodes.append(id, "a");
        TestClient leader = nodes.client(nodes.leaderOf(id));
        var produced = leader.send(7, id, TestClient.batch(-1, -1, "b"));

        FetchedPartition fetched = leader.fetch(id, 1, 20_000);

        assertThat(produced.join().getCorrelationId()).isEqualTo(7);
        assertThat(TestClient.read(fetched.getBatches())).containsExactly("1=b");
    }

    @Test
    void theLargestBatchIsAcceptedAndOneByteMoreIsRefusedWithAHint() throws Exception {
        PartitionId id = nodes.createPartition("largest", Map.of("max.message.bytes", "" + RecordBatch.MAX_BYTES));
        nodes.append(id, "a");
        TestClient leader = nodes.client(nodes.leaderOf(id));
        // Subtract the batch header and the 13 bytes of overhead of a record.
        String value = "x".repeat(RecordBatch.MAX_BYTES - RecordBatch.HEADER_BYTES - 13);
        ByteBuffer largest = TestClient.batch(5, 0, value);
        assertThat(largest.remaining()).isEqualTo(RecordBatch.MAX_BYTES);

        assertThat(leader.produce(id, largest).hasError()).isFalse();
        Error error = leader.produce(id, TestClient.batch(5, 1, value + "x")).getError();

        assertThat(error.getCode()).isEqualTo(ErrorCode.RECORD_TOO_LARGE.id());
        assertThat(error.getMessage())
                .contains(String.valueOf(RecordBatch.MAX_BYTES + 1), "at most " + RecordBatch.MAX_BYTES);
        assertThat(error.getHint()).contains("send smaller records", "no topic takes larger ones");
        assertThat(leader.produce(id, TestClient.batch(5, 1, "b")).getBaseOffset())
                .isEqualTo(2);
        assertThat(TestClient.read(leader.fetch(id, 1, 0).getBatches())).containsExactly("1=" + value);
    }

    @Test
    void aDeletedTopicIsGoneFromEveryNodeAndFromItsDisk() {
        ByteString id = nodes.create("deleted", 3);

        var deleted = nodes.client(2)
                .cluster()
                .deleteTopic(DeleteTopicRequest.newBuilder().setName("deleted").build());

        assertThat(deleted.hasError()).isFalse();
        // Match the topic's partitions by prefix: a partition's id differs from its topic's id only in the last 32
        // bits.
        String prefix = ByteStrings.uuid(id).toString().substring(0, 28);
        eventually().untilAsserted(() -> {
            for (int nodeId : nodes.runningIds()) {
                assertThat(nodes.status(nodeId).getReplicasList())
                        .noneMatch(
                                replica -> replica.getPartition().getTopicId().equals(id));
                assertThat(nodes.files(nodeId).partitions()).noneMatch(name -> name.startsWith(prefix));
            }
        });
    }

    @Test
    void addedPartitionsAcceptRecords() throws Exception {
        ByteString orders = nodes.create("grown", 1);

        var altered = nodes.client(3)
                .cluster()
                .alterTopic(AlterTopicRequest.newBuilder()
                        .setName("grown")
                        .setPartitions(2)
                        .setAcceptKeyOrderBreak(true)
                        .build());

        assertThat(altered.getTopic().getPartitionsCount()).isEqualTo(2);
        assertThat(nodes.append(TestClient.partition(orders, 1), "a")).isZero();
    }

    @Test
    void aTrimMovesTheStartOfEveryReplica() {
        PartitionId id = nodes.createPartition("trimmed", Map.of("retention.ms", "-1"));
        nodes.append(id, "a", "b", "c");

        TrimPartitionResponse trimmed = trim(id, 2);
        TrimPartitionResponse again = trim(id, 1);
        TrimPartitionResponse beyond = trim(id, 4);

        assertThat(trimmed.getLogStartOffset()).as("%s", trimmed).isEqualTo(2);
        assertThat(again.getLogStartOffset()).isEqualTo(2);
        assertThat(beyond.getError().getCode()).isEqualTo(ErrorCode.OFFSET_OUT_OF_RANGE.id());
        awaitLogStartOffset(id, 2);
        assertThat(nodes.client(nodes.leaderOf(id)).fetch(id, 1, 0).getError().getCode())
                .isEqualTo(ErrorCode.OFFSET_OUT_OF_RANGE.id());
        assertThat(TestClient.read(
                        nodes.client(nodes.leaderOf(id)).fetch(id, 2, 0).getBatches()))
                .contains("2=c");
    }

    @Test
    void aRetentionChangeAppliesToEveryReplicaWithoutARestart() {
        PartitionId id = nodes.createPartition("forgotten", Map.of("retention.ms", "-1"));
        nodes.append(id, "a", "b");

        nodes.setConfig("forgotten", "retention.ms", "1");

        awaitLogStartOffset(id, 2);
        assertThat(nodes.endOffset(id)).isEqualTo(2);
        nodes.setConfig("forgotten", "retention.ms", "-1");
        nodes.awaitStable();
        assertThat(nodes.append(id, "c")).isEqualTo(2);
    }

    @Test
    void onlyACompactedTopicReportsItsCompactionProgress() {
        PartitionId id = nodes.createPartition("compacted", Map.of("retention.ms", "-1"));
        GetCompactionRequest request = GetCompactionRequest.newBuilder()
                .setTopicId(id.getTopicId())
                .setWithoutDelay(true)
                .build();
        assertThat(nodes.client(1).cluster().getCompaction(request).getError().getCode())
                .isEqualTo(ErrorCode.INVALID_REQUEST.id());

        nodes.setConfig("compacted", "cleanup.policy", "compact");

        GetCompactionResponse compaction = nodes.client(1).cluster().getCompaction(request);
        assertThat(compaction.hasError()).isFalse();
        assertThat(compaction.getReplicasCount()).isEqualTo(1);
        assertThat(nodes.client(nodes.leaderOf(id)).fetch(id, 0, 0).getError().getCode())
                .isZero();
    }

    /** Retries if the leader changes, as an admin client does. A trim is idempotent. */
    private static TrimPartitionResponse trim(PartitionId id, long before) {
        TrimPartitionRequest request = TrimPartitionRequest.newBuilder()
                .setPartition(id)
                .setBeforeOffset(before)
                .build();
        return eventually()
                .until(
                        () -> nodes.client(nodes.leaderOf(id)).broker().trimPartition(request),
                        response -> response.getError().getCode() != ErrorCode.NOT_LEADER.id()
                                && response.getError().getCode() != ErrorCode.LEADERSHIP_LOST.id());
    }

    private static void awaitLogStartOffset(PartitionId id, long start) {
        eventually()
                .untilAsserted(() -> assertThat(List.of(1, 2, 3))
                        .allSatisfy(node -> assertThat(nodes.status(node).getReplicasList())
                                .filteredOn(replica -> replica.getPartition().equals(id))
                                .extracting(ReplicaStatus::getLogStartOffset)
                                .containsExactly(start)));
    }
}
