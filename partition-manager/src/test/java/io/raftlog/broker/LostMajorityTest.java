package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.storage.Generation;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.FetchedPartition;
import io.raftlog.protocol.v1.InitProducerRequest;
import io.raftlog.protocol.v1.Notice;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.RecoverRequest;
import io.raftlog.protocol.v1.RecoverResponse;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(240)
class LostMajorityTest {

    @TempDir
    Path folder;

    @Slow("loses two nodes, recovers, and rebuilds them")
    @Test
    void theLastOfThreeNodesContinuesAndTheOthersAreFencedUntilTheyRejoinEmpty() throws Exception {
        try (var nodes = new TestCluster(folder, 3).start()) {
            PartitionId id = nodes.createPartition("orders");
            nodes.append(id, "a", "b");
            awaitEnd(nodes, 1, id, 2);
            assertThat(plan(nodes, 1).getError().getMessage()).contains("nothing has lost its majority");
            nodes.stop(1);
            nodes.append(id, "lost");
            long lostProducerId = newProducerId(nodes);
            int lostEpoch = nodes.fetch(id, 2).getLeaderEpoch();
            nodes.close();
            nodes.launch(1);

            RecoverResponse plan = plan(nodes, 1);
            assertThat(plan.getLostNodesList()).containsExactly(2, 3);
            assertThat(plan.getMetadataNodeId()).isEqualTo(1);
            assertThat(plan.getPartitionsList())
                    .extracting(RecoverResponse.Partition::getTopic, RecoverResponse.Partition::getEndOffset)
                    .containsExactly(tuple("orders", 2L));
            assertThat(apply(nodes, 1, "another").getError().getCode()).isEqualTo(ErrorCode.RECOVERY_REFUSED.id());
            assertThat(apply(nodes, 1, plan.getPlanId())).isEqualTo(plan);
            nodes.restartAfterRecovery(1);
            nodes.start(1);

            nodes.append(id, "c");
            assertThat(nodes.readAll(id)).containsExactly("0=a", "1=b", "2=c");
            assertThat(epoch(nodes, id)).isGreaterThan(lostEpoch + 1_000);
            assertThat(nodes.client(1).fetch(id, 2, lostEpoch, 0).hasError()).isFalse();
            assertThat(nodes.client(1).fetch(id, 3, lostEpoch, 0))
                    .returns(
                            ErrorCode.OFFSET_OUT_OF_RANGE.id(),
                            truncated -> truncated.getError().getCode())
                    .returns(2L, FetchedPartition::getHighWatermark);
            assertThat(newProducerId(nodes)).isGreaterThan(lostProducerId + 1_000_000);

            assertFenced(nodes, 2, 3);
            nodes.files(2).wipe();
            nodes.files(3).wipe();
            nodes.start();
            awaitReplicas(nodes, 3);
            nodes.stop(1);
            nodes.append(id, "d");
            assertThat(nodes.readAll(id)).containsExactly("0=a", "1=b", "2=c", "3=d");
        }
    }

    @LongRunning("a variant of the recovery that CI runs")
    @Test
    void nodesWithReplacedDisksSayThatWaitingDoesNotHelpAndRejoinAfterTheRecovery() throws Exception {
        // Without a checkpoint, the survivor's metadata is only in its Raft log.
        try (var nodes = new TestCluster(folder, 3)
                .with(Map.of("checkpoint.interval.ms", "600000", "checkpoint.interval.bytes", "1048576"))
                .start()) {
            PartitionId id = nodes.createPartition("orders");
            nodes.append(id, "a");
            awaitEnd(nodes, 1, id, 1);
            for (int nodeId : List.of(2, 3)) {
                nodes.stop(nodeId);
                nodes.files(nodeId).wipe();
            }
            nodes.launch(2);
            nodes.launch(3);

            for (int nodeId : nodes.runningIds()) {
                eventually()
                        .untilAsserted(() -> assertThat(nodes.status(nodeId).getNoticesList())
                                .filteredOn(notice -> notice.getCode() == ErrorCode.MAJORITY_LOST.id())
                                .extracting(Notice::getHint)
                                .anyMatch(hint -> hint.contains("raftlog cluster recover")));
            }
            recover(nodes, 2, 2, 3);
            nodes.restartAfterRecovery(1);
            nodes.start();

            awaitReplicas(nodes, 3);
            nodes.stop(1);
            nodes.append(id, "b");
            assertThat(nodes.readAll(id)).containsExactly("0=a", "1=b");
        }
    }

    @LongRunning("five nodes")
    @Test
    void ofTwoSurvivorsTheMoreUpToDateOneWinsInEachGroup() throws Exception {
        try (var nodes = new TestCluster(folder, 5).start()) {
            PartitionId first = partitionOn(nodes, "first", 1, 2, 3, 4, 5);
            PartitionId second = partitionOn(nodes, "second", 1, 2, 3, 4, 5);
            PartitionId safe = partitionOn(nodes, "safe", 1, 2, 3);
            PartitionId gone = partitionOn(nodes, "gone", 3, 4, 5);
            nodes.append(safe, "kept");
            nodes.append(gone, "lost");
            awaitEnd(nodes, 2, safe, 1);
            nodes.stop(2);
            nodes.append(first, "only on 1");
            awaitEnd(nodes, 1, first, 1);
            nodes.stop(1);
            nodes.files(2).setAside(NodeFiles.groupOf(first));
            nodes.startNode(2);
            nodes.append(second, "only on 2");
            awaitEnd(nodes, 2, second, 1);
            List.of(3, 4, 5, 2).forEach(nodes::stop);
            nodes.files(2).putBack(NodeFiles.groupOf(first));
            nodes.launch(1);
            nodes.launch(2);

            RecoverResponse plan = recover(nodes, 1, 3, 4, 5);
            assertThat(plan.getMetadataNodeId()).isEqualTo(2);
            assertThat(plan.getPartitionsList())
                    .extracting(
                            RecoverResponse.Partition::getTopic,
                            RecoverResponse.Partition::getEndOffset,
                            RecoverResponse.Partition::getEmpty)
                    .containsExactly(tuple("first", 1L, false), tuple("gone", 0L, true), tuple("second", 1L, false));
            nodes.restartAfterRecovery(1, 2);
            nodes.start(2);

            awaitReplicas(nodes, 2);
            nodes.append(gone, "new");
            assertThat(nodes.readAll(first)).containsExactly("0=only on 1");
            assertThat(nodes.readAll(second)).containsExactly("0=only on 2");
            assertThat(nodes.readAll(safe)).containsExactly("0=kept");
            assertThat(nodes.readAll(gone)).containsExactly("0=new");
        }
    }

    @LongRunning("five nodes")
    @Test
    void partitionsAreRecoveredWithoutARestartIfTheMetadataHasItsMajority() throws Exception {
        try (var nodes = new TestCluster(folder, 5).start()) {
            PartitionId minority = partitionOn(nodes, "minority", 3, 4, 5);
            PartitionId moving = partitionOn(nodes, "moving", 1, 2, 4);
            nodes.append(minority, "a");
            nodes.append(moving, "m");
            awaitEnd(nodes, 3, minority, 1);
            nodes.stop(4);
            nodes.stop(5);
            nodes.move("moving", 0, List.of(1, 5, 4));

            RecoverResponse plan = recover(nodes, 1, 4, 5);
            assertThat(plan.getMetadataNodeId()).isZero();
            assertThat(plan.getPartitionsList())
                    .extracting(RecoverResponse.Partition::getTopic)
                    .containsExactly("minority");

            assertFenced(nodes, 4, 5);
            awaitReplicas(nodes, 3);
            nodes.append(minority, "b");
            assertThat(nodes.readAll(minority)).containsExactly("0=a", "1=b");
            assertThat(nodes.readAll(moving)).containsExactly("0=m");
        }
    }

    @LongRunning("a variant of the recovery that CI runs")
    @Test
    void quarantinedReplicasAreUsedIfTheyHaveTheMostAndKeptIfTheyAreUnreadable() throws Exception {
        try (var nodes = new TestCluster(folder, 3).start()) {
            PartitionId behind = nodes.createPartition("behind");
            PartitionId broken = nodes.createPartition("broken");
            PartitionId voteless = nodes.createPartition("voteless");
            for (PartitionId id : List.of(behind, broken, voteless)) {
                nodes.append(id, "a");
                nodes.runningIds().forEach(nodeId -> awaitEnd(nodes, nodeId, id, 1));
            }
            nodes.stop(1);
            nodes.append(behind, "not on node 1");
            nodes.close();
            for (int nodeId : List.of(1, 2, 3)) {
                nodes.files(nodeId).makeUnusable(NodeFiles.groupOf(broken));
                nodes.files(nodeId).loseVotes(NodeFiles.groupOf(voteless));
                if (nodeId != 1) {
                    nodes.files(nodeId).loseRaftLog(NodeFiles.groupOf(behind));
                }
            }
            nodes.start();

            RecoverResponse plan = recover(nodes, 2);

            assertThat(plan.getPartitionsList())
                    .extracting(RecoverResponse.Partition::getEmpty)
                    .containsExactly(false, true, false);
            assertThat(plan.getAbandonedList())
                    .extracting(replica -> replica.getPartition() + " on " + replica.getNodeId())
                    .containsExactly("broken/0 on 1", "broken/0 on 2", "broken/0 on 3");
            awaitReplicas(nodes, 3);
            nodes.append(broken, "new");
            assertThat(nodes.readAll(behind)).containsExactly("0=a", "1=not on node 1");
            assertThat(nodes.readAll(voteless)).containsExactly("0=a");
            assertThat(nodes.readAll(broken)).containsExactly("0=new");
            assertThat(keptRecords(nodes, plan.getAbandoned(0))).containsExactly("0=a");
        }
    }

    @Slow("recovers a node, and moves its partition to another")
    @Test
    void theOnlyReplicaContinuesFromItsBatchesAfterItsRaftLogIsLost() throws Exception {
        // Without a checkpoint, the metadata is only in its Raft log, and all entries of the partition are rebuilt.
        try (var nodes = new TestCluster(folder, 1)
                .withKafka()
                .with(Map.of("checkpoint.interval.ms", "600000", "checkpoint.interval.bytes", "1048576"))
                .start()) {
            PartitionId id = nodes.createPartition("orders");
            var kafka = new KafkaAccess(nodes);
            var producer = kafka.producer(1, Map.of("transactional.id", "tx"));
            producer.initTransactions();
            for (String value : List.of("committed", "aborted", "open")) {
                producer.beginTransaction();
                KafkaAccess.get(producer.send(new ProducerRecord<>("orders", value)));
                if (value.equals("committed")) {
                    producer.commitTransaction();
                } else if (value.equals("aborted")) {
                    producer.abortTransaction();
                }
            }
            ByteBuffer batch = TestClient.batch(nodes.newProducerId(), 0, "last");
            long offset = nodes.produce(id, batch).getBaseOffset();
            // The copy is what a kill would have left.
            nodes.files(1).takeSnapshot();
            nodes.close();
            producer.close(Duration.ZERO);
            nodes.files(1).restoreSnapshot();
            nodes.files(1).loseRaftLog(NodeFiles.groupOf(id));
            nodes.files(1).loseVotes(TestCluster.METADATA_GROUP);
            nodes.launch(1);
            eventually()
                    .untilAsserted(() -> assertThat(nodes.status(1).getNoticesList())
                            .extracting(Notice::getCode)
                            .contains(ErrorCode.MAJORITY_LOST.id()));

            assertThat(recover(nodes, 1).getPartitions(0).getEndOffset()).isEqualTo(offset + 1);

            nodes.restartAfterRecovery(1);
            nodes.start(2);
            assertThat(nodes.produce(id, batch).getBaseOffset()).as("a retry").isEqualTo(offset);
            nodes.move("orders", 0, List.of(2));
            nodes.awaitStable();
            nodes.stop(2);
            nodes.startNode(2);
            try (var consumer = kafka.consumer(2, Map.of("isolation.level", "read_committed"))) {
                consumer.assign(List.of(new TopicPartition("orders", 0)));
                consumer.seekToBeginning(consumer.assignment());
                assertThat(KafkaAccess.read(consumer, 2))
                        .extracting(ConsumerRecord::value)
                        .containsExactly("committed", "last");
            }
        }
    }

    @Slow("fills segments, and recovers their partition")
    @Test
    void theOnlyReplicaContinuesFromItsFirstSegmentAfterItsCheckpointIsDamaged() throws Exception {
        try (var nodes = new TestCluster(folder, 1)
                .with(Map.of("retention.check.interval.ms", "100"))
                .start()) {
            PartitionId id = nodes.createPartition("orders", Map.of("retention.bytes", "1"));
            for (int batch = 0; batch < 2; batch++) {
                nodes.append(id, "x".repeat(600_000));
            }
            nodes.append(id, "kept");
            Path first = nodes.files(1)
                    .root()
                    .resolve("partitions/" + NodeFiles.groupOf(id) + "/" + "0".repeat(20) + ".log");
            eventually().until(() -> !Files.exists(first));
            nodes.setConfig("orders", "retention.bytes", "-1");
            nodes.close();
            nodes.files(1).damageCheckpoint(NodeFiles.groupOf(id));
            nodes.start();

            assertThat(recover(nodes, 1).getPartitions(0).getEndOffset()).isEqualTo(3);

            assertThat(nodes.append(id, "new")).isEqualTo(3);
            nodes.restartAll();
            assertThat(TestClient.read(nodes.fetch(id, 2).getBatches())).containsExactly("2=kept", "3=new");
        }
    }

    /**
     * The test interrupts a node's recovery by making a write fail. It makes a node repeat a step by restoring the
     * node's earlier {@code generation} file.
     */
    @LongRunning("restarts two survivors at each step")
    @Test
    void aRecoveryCompletesAlthoughItsNodesStopAtEveryStep() throws Exception {
        try (var nodes = new TestCluster(folder, 3).start()) {
            PartitionId id = nodes.createPartition("orders");
            PartitionId damaged = nodes.createPartition("damaged");
            nodes.append(id, "a");
            nodes.append(damaged, "kept aside");
            awaitEnd(nodes, 1, id, 1);
            awaitEnd(nodes, 1, damaged, 1);
            nodes.close();
            // Damage node 2, so that the recovery cannot choose any of its replicas as the source.
            nodes.files(2).loseMetadata();
            nodes.files(2).loseReplica(NodeFiles.groupOf(id));
            nodes.files(2).loseReplica(NodeFiles.groupOf(damaged));
            nodes.files(1).makeUnusable(NodeFiles.groupOf(damaged));
            nodes.launch(1);
            nodes.launch(2);
            RecoverResponse plan = eventually().until(() -> plan(nodes, 2), response -> !response.hasError());

            // Interrupt the recovery after node 2 is prepared, but before node 1 has stored its recovery order.
            Closeable obstacle = nodes.files(1).blockWrites("generation");
            assertThat(apply(nodes, 2, plan.getPlanId()).getError().getCode())
                    .isEqualTo(ErrorCode.METADATA_UNAVAILABLE.id());
            nodes.close();
            obstacle.close();
            nodes.launch(1);
            nodes.launch(2);

            // Node 1 stops while it takes over the metadata group. Node 2 stops before it learns that the recovery has
            // begun.
            String metadataLog = "raft/" + TestCluster.METADATA_GROUP + "/";
            obstacle = nodes.files(1).blockWrites(metadataLog + "raft.entries");
            eventually().until(() -> !apply(nodes, 1, plan.getPlanId()).hasError());
            eventually().until(() -> generation(nodes, 1).unfinished().isPresent());
            eventually()
                    .untilAsserted(() -> assertThat(nodes.status(1).getNoticesList())
                            .extracting(Notice::getMessage)
                            .anyMatch(message -> message.contains("node 1 cannot complete the recovery")));
            nodes.close();
            obstacle.close();
            executeOrderTwice(nodes, 1);
            generation(nodes, 2).begin();
            executeOrderTwice(nodes, 2);

            // Node 1 stops before or while it takes over the partitions.
            nodes.launch(1);
            eventually().until(() -> nodes.status(1).getMetadataLeaderId() == 1);
            nodes.stop(1);
            nodes.start(2);

            awaitReplicas(nodes, 2);
            nodes.append(id, "b");
            assertThat(nodes.readAll(id)).containsExactly("0=a", "1=b");
            assertThat(keptRecords(nodes, plan.getAbandoned(0))).containsExactly("0=kept aside");
            assertFenced(nodes, 3);
        }
    }

    /**
     * Makes a stopped node execute its unfinished recovery order twice, as if it had crashed just before recording the
     * completion.
     */
    private static void executeOrderTwice(TestCluster nodes, int nodeId) throws Exception {
        Path file = nodes.files(nodeId).root().resolve("generation");
        byte[] begun = Files.readAllBytes(file);
        for (int run = 0; run < 2; run++) {
            Files.write(file, begun);
            Files.deleteIfExists(nodes.files(nodeId).root().resolve("raft/clean-shutdown"));
            nodes.launch(nodeId).stopped().get(TestCluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            nodes.stop(nodeId);
        }
    }

    private static Generation generation(TestCluster nodes, int nodeId) throws NodeStartException {
        return Generation.open(nodeId, new LocalDisk(), nodes.files(nodeId).root(), () -> true);
    }

    private static List<String> keptRecords(TestCluster nodes, RecoverResponse.AbandonedReplica replica)
            throws IOException {
        Path directory = nodes.files(replica.getNodeId()).root().resolve(replica.getDirectory());
        return TestClient.read(ByteString.copyFrom(Files.readAllBytes(directory.resolve("0".repeat(20) + ".log"))));
    }

    @LongRunning("a variant of the recovery that CI runs")
    @Test
    void kafkaClientsDetectTheTruncationAndNoTransactionStaysOpen() throws Exception {
        var partition = new TopicPartition("orders", 0);
        try (var nodes = new TestCluster(folder, 3).withKafka().start()) {
            PartitionId id = nodes.createPartition("orders");
            var kafka = new KafkaAccess(nodes);
            try (var idempotent = kafka.producer(1, Map.of());
                    var transactional = kafka.producer(1, Map.of("transactional.id", "tx"));
                    var consumer = kafka.consumer(1, Map.of("auto.offset.reset", "none"))) {
                transactional.initTransactions();
                KafkaAccess.get(idempotent.send(new ProducerRecord<>("orders", "a")));
                transactional.beginTransaction();
                KafkaAccess.get(transactional.send(new ProducerRecord<>("orders", "marker lost")));
                consumer.assign(List.of(partition));
                consumer.seek(partition, 0);
                assertThat(KafkaAccess.read(consumer, 2)).hasSize(2);
                awaitEnd(nodes, 1, id, 2);
                nodes.stop(1);
                // Save node 1's replica, to restore it later. Node 1's metadata will then show two more complete
                // transactions than its replica does.
                nodes.files(1).setAside(NodeFiles.groupOf(id));
                transactional.commitTransaction();
                transactional.beginTransaction();
                KafkaAccess.get(transactional.send(new ProducerRecord<>("orders", "lost")));
                transactional.commitTransaction();
                KafkaAccess.get(idempotent.send(new ProducerRecord<>("orders", "lost")));
                assertThat(KafkaAccess.read(consumer, 2)).hasSize(2);
                nodes.startNode(1);
                nodes.awaitStable();
                nodes.close();
                nodes.files(1).putBack(NodeFiles.groupOf(id));
                nodes.launch(1);

                assertThat(recover(nodes, 1, 2, 3).getPartitions(0).getEndOffset())
                        .isEqualTo(2);
                nodes.restartAfterRecovery(1);
                nodes.start(1);

                for (String value : List.of("b", "c", "d")) {
                    KafkaAccess.get(idempotent.send(new ProducerRecord<>("orders", value)));
                }
                assertThatExceptionOfType(LogTruncationException.class).isThrownBy(() -> KafkaAccess.read(consumer, 2));
                transactional.close(Duration.ZERO);
            }
            try (var successor = kafka.producer(1, Map.of("transactional.id", "tx"));
                    var consumer = kafka.consumer(1, Map.of("isolation.level", "read_committed"))) {
                consumer.assign(List.of(partition));
                consumer.seek(partition, 0);
                successor.initTransactions();
                assertThat(KafkaAccess.read(consumer, 5))
                        .extracting(ConsumerRecord::value)
                        .containsExactly("a", "marker lost", "b", "c", "d");
                successor.beginTransaction();
                KafkaAccess.get(successor.send(new ProducerRecord<>("orders", "e")));
                successor.commitTransaction();
                assertThat(KafkaAccess.read(consumer, 1))
                        .extracting(ConsumerRecord::value)
                        .containsExactly("e");
            }
        }
    }

    private static RecoverResponse plan(TestCluster nodes, int coordinator) {
        return nodes.client(coordinator).cluster().recover(RecoverRequest.getDefaultInstance());
    }

    private static RecoverResponse apply(TestCluster nodes, int coordinator, String planId) {
        return nodes.client(coordinator)
                .cluster()
                .recover(RecoverRequest.newBuilder()
                        .setPlanId(planId)
                        .setApply(true)
                        .build());
    }

    /** Waits for a plan in which exactly these nodes are lost, and applies it. */
    private static RecoverResponse recover(TestCluster nodes, int coordinator, Integer... lost) {
        RecoverResponse plan = eventually()
                .until(
                        () -> plan(nodes, coordinator),
                        it -> !it.hasError() && it.getLostNodesList().equals(List.of(lost)));
        assertThat(apply(nodes, coordinator, plan.getPlanId())).isEqualTo(plan);
        return plan;
    }

    /**
     * Asserts that the lost nodes are fenced when they return. Starts them together, so that they could form a quorum
     * of their old Raft configurations.
     */
    private static void assertFenced(TestCluster nodes, Integer... lost) throws Exception {
        List<Node> returned = new ArrayList<>();
        for (int nodeId : lost) {
            returned.add(nodes.launch(nodeId));
        }
        for (Node node : returned) {
            assertThatThrownBy(() -> node.stopped().get(TestCluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                    .hasMessageContaining("abandoned history");
            assertThat(node.ready()).isCompletedExceptionally();
            nodes.stop(node.nodeId());
            assertThat(nodes.files(node.nodeId()).partitions()).isNotEmpty();
            assertThatExceptionOfType(NodeStartException.class)
                    .isThrownBy(() -> nodes.launch(node.nodeId()))
                    .matches(refused -> refused.refusal().code() == ErrorCode.NODE_FENCED);
        }
    }

    private static PartitionId partitionOn(TestCluster nodes, String topic, Integer... replicas) {
        PartitionId id = TestClient.partition(nodes.create(topic, 1, replicas.length, Map.of()), 0);
        nodes.move(topic, 0, List.of(replicas));
        nodes.awaitStable();
        return id;
    }

    private static void awaitEnd(TestCluster nodes, int nodeId, PartitionId id, long end) {
        eventually()
                .until(() -> nodes.replica(nodeId, id)
                        .filter(replica -> replica.getHighWatermark() == end)
                        .isPresent());
    }

    /** Waits until every partition has this many replicas, and all nodes are voters of the metadata group. */
    private static void awaitReplicas(TestCluster nodes, int count) {
        eventually().untilAsserted(() -> {
            assertThat(nodes.metadata().getTopicsList())
                    .isNotEmpty()
                    .allMatch(topic -> topic.getPartitions(0).getReplicasCount() == count);
            assertThat(nodes.metadata().getMovesList()).isEmpty();
            assertThat(nodes.runningIds())
                    .flatExtracting(nodeId -> nodes.status(nodeId).getNoticesList())
                    .noneMatch(notice -> notice.getCode() == ErrorCode.NOT_READY.id()
                            || notice.getCode() == ErrorCode.REPLICA_QUARANTINED.id());
        });
        nodes.awaitStable();
    }

    private static int epoch(TestCluster nodes, PartitionId id) {
        return nodes.replica(nodes.leaderOf(id), id).orElseThrow().getLeaderEpoch();
    }

    private static long newProducerId(TestCluster nodes) {
        return eventually()
                .until(
                        () -> nodes.anyClient().broker().initProducer(InitProducerRequest.getDefaultInstance()),
                        response -> !response.hasError())
                .getProducerId();
    }
}
