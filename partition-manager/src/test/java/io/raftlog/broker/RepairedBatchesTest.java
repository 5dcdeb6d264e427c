package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.FetchedPartition;
import io.raftlog.protocol.v1.Notice;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.RecoverRequest;
import io.raftlog.protocol.v1.RecoverResponse;
import io.raftlog.protocol.v1.SkipLostRecordsRequest;
import io.raftlog.protocol.v1.SkipLostRecordsResponse;
import io.raftlog.tier.Slow;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** While one intact copy of a batch exists, it is kept and served. A batch without one costs only itself. */
@Slow("damages the replicas of real nodes, and waits for their repair")
@Timeout(180)
class RepairedBatchesTest {
    private static final int RECORDS = 12;
    private static final List<Integer> NODES = List.of(1, 2, 3);

    @TempDir
    private Path folder;

    private TestCluster nodes = new TestCluster(Path.of(""), 0);
    private PartitionId orders = PartitionId.getDefaultInstance();
    private UUID group = new UUID(0, 0);
    private final List<String> acknowledged = new ArrayList<>();

    private void start(String scrubIntervalMs) throws Exception {
        nodes = new TestCluster(folder, 3)
                .with(Map.of("scrub.interval.ms", scrubIntervalMs))
                .start();
        orders = nodes.createPartition("orders");
        group = NodeFiles.groupOf(orders);
        produce(RECORDS);
        for (int nodeId : NODES) {
            eventually().until(() -> nodes.replica(nodeId, orders).orElseThrow().getHighWatermark() == RECORDS);
        }
    }

    @AfterEach
    void stop() {
        nodes.close();
    }

    @Test
    void replicasThatAreAllDamagedRepairEachOther() throws Exception {
        start("86400000");
        nodes.close();
        byte[] intact = nodes.files(1).records(group);
        nodes.files(1).flipBit(group, 5);
        nodes.files(2).flipBit(group, 2);
        nodes.files(3).flipBit(group, 5);

        nodes.start();

        for (int nodeId : NODES) {
            eventually()
                    .untilAsserted(
                            () -> assertThat(nodes.files(nodeId).records(group)).isEqualTo(intact));
            assertThat(nodes.files(nodeId).wasSeeded(group)).isFalse();
        }
        awaitHealthy();
    }

    @Test
    void aReadGetsNoDamagedBytesAndStartsTheRepair() throws Exception {
        start("0");
        int leader = nodes.leaderOf(orders);
        byte[] intact = nodes.files(leader).records(group);
        nodes.files(leader).flipBit(group, 2);

        FetchedPartition refused = nodes.client(leader).fetch(orders, 0, 1_000);

        assertThat(refused.getError().getCode()).isEqualTo(ErrorCode.RECORDS_DAMAGED.id());
        eventually()
                .untilAsserted(
                        () -> assertThat(nodes.files(leader).records(group)).isEqualTo(intact));
        eventually().untilAsserted(() -> assertThat(nodes.readAll(orders)).isEqualTo(acknowledged));
    }

    /** A disk that fails each read can keep a repair busy for minutes. */
    @Test
    void aPartitionThatWaitsForTheRepairOfAnotherGetsAnIntactLeader() throws Exception {
        start("0");
        PartitionId other = nodes.createPartition("other");
        nodes.append(other, "value");
        int leader = 1;
        nodes.move("orders", 0, NODES);
        nodes.move("other", 0, NODES);
        eventually().until(() -> nodes.leaderOf(orders) == leader && nodes.leaderOf(other) == leader);
        UUID otherGroup = NodeFiles.groupOf(other);
        var repairing = new CountDownLatch(1);
        var resumed = new CompletableFuture<Void>();
        var log = (Logger) LoggerFactory.getLogger("io.raftlog.broker.storage.ReplicaRepairer");
        var stall = new UnsynchronizedAppenderBase<ILoggingEvent>() {
            @Override
            protected void append(ILoggingEvent damageFound) {
                repairing.countDown();
                resumed.join();
            }
        };
        stall.start();
        log.addAppender(stall);
        try {
            nodes.files(leader).flipBit(otherGroup, 0);
            nodes.client(leader).fetch(other, 0, 1_000);
            repairing.await();
            nodes.files(leader).flipBit(group, 2);

            eventually().untilAsserted(() -> assertThat(nodes.readAll(orders)).isEqualTo(acknowledged));
        } finally {
            log.detachAppender(stall);
            resumed.complete(null);
        }
    }

    @Test
    void aBatchWithoutAnIntactCopyCostsOnlyItself() throws Exception {
        start("300");
        nodes.close();
        for (int nodeId : NODES) {
            nodes.files(nodeId).flipBit(group, 5);
        }
        nodes.start(2);

        awaitNotice(1, "start or upgrade node 3");
        assertThat(skip(1).getError().getMessage()).contains("node 3 did not respond, and may have offset 5");
        nodes.start(4);
        awaitNotice(1, "raftlog partition skip orders/0 --offsets 5 --apply");
        produce(1);
        nodes.move("orders", 0, List.of(4, 1, 2));
        nodes.awaitStable();
        eventually().until(() -> nodes.files(3).partitions().isEmpty());
        eventually().untilAsserted(() -> assertThat(read(0)).isEqualTo(acknowledged.subList(0, 5)));
        assertThat(read(6)).isEqualTo(acknowledged.subList(6, RECORDS + 1));

        assertThat(skip(4).getLostList())
                .singleElement()
                .matches(lost -> lost.getFromOffset() == 5 && lost.getToOffset() == 6);

        awaitHealthy();
        acknowledged.remove(5);
        assertThat(read(0)).isEqualTo(acknowledged);
    }

    /** With the scrub off, only the deletion of the old replica makes anybody look at the others. */
    @Test
    void theLastIntactCopyOutlivesTheRebuildOfItsReplica() throws Exception {
        start("0");
        nodes.close();
        nodes.files(1).flipBit(group, 5);
        nodes.files(2).flipBit(group, 5);
        nodes.files(3).loseVotes(group);

        nodes.start();

        eventually().until(() -> nodes.files(3).partitions().equals(List.of(group.toString())) && isSettled());
        eventually().untilAsserted(() -> assertThat(nodes.readAll(orders)).isEqualTo(acknowledged));
    }

    /** A recovery cannot use batches that never were a replica. Nothing shows that they were committed. */
    @Test
    void aRetiredCopyIsKeptIfARecoveryHasGivenUpItsRecords() throws Exception {
        start("0");
        nodes.close();
        byte[] intact = nodes.files(1).records(group);
        Path retired = nodes.files(1).root().resolve("partitions/" + group + ".retired-1");
        Files.write(Files.createDirectory(retired).resolve("00000000000000000000.log"), intact);
        for (int nodeId : NODES) {
            nodes.files(nodeId).loseReplica(group);
        }
        nodes.start();

        recover();

        Path kept = nodes.files(1).root().resolve("abandoned").resolve(retired.getFileName());
        eventually()
                .untilAsserted(() ->
                        assertThat(kept.resolve("00000000000000000000.log")).hasBinaryContent(intact));
    }

    /** As when the two other nodes lose their disks during a rebuild, before the new replica has anything. */
    @Test
    void aRecoveryContinuesWithARetiredCopy() throws Exception {
        start("0");
        nodes.close();
        Path replica = nodes.files(2).root().resolve("partitions/" + group);
        Files.move(replica, replica.resolveSibling(group + ".retired-" + UUID.randomUUID()));
        Files.createDirectory(replica);
        for (int nodeId : NODES) {
            nodes.files(nodeId).loseReplica(group);
        }
        nodes.start();

        recover();

        produce(1);
        eventually().untilAsserted(() -> assertThat(nodes.readAll(orders)).isEqualTo(acknowledged));
    }

    /** Only a start reads these files, and would quarantine all replicas. */
    @Test
    void theScrubRewritesDamagedCheckpointsRaftLogsAndVotes() throws Exception {
        start("300");
        nodes.close();
        nodes.start();
        awaitHealthy();

        List<Path> damaged;
        try (Stream<Path> files = Files.walk(folder)) {
            damaged = files.filter(file -> file.toString().matches(".*/(checkpoint|snapshot|raft\\.entries|vote)"))
                    .toList();
        }
        for (Path file : damaged) {
            try (var open = new RandomAccessFile(file.toFile(), "rw")) {
                open.seek(12);
                open.writeLong(-2);
            }
        }

        assertThat(damaged).hasSize(NODES.size() * 6);
        damaged.forEach(file -> eventually()
                .alias(file.toString())
                .until(() -> ByteBuffer.wrap(Files.readAllBytes(file)).getLong(12) != -2));
        nodes.close();
        nodes.start();
        assertThat(NODES).flatMap(nodeId -> nodes.files(nodeId).quarantined()).isEmpty();
        eventually().untilAsserted(() -> assertThat(nodes.readAll(orders)).isEqualTo(acknowledged));
    }

    private void recover() {
        var cluster = nodes.client(1).cluster();
        eventually().until(() -> {
            RecoverResponse plan = cluster.recover(RecoverRequest.getDefaultInstance());
            var apply = RecoverRequest.newBuilder().setPlanId(plan.getPlanId()).setApply(true);
            return plan.getPartitionsCount() == 1
                    && !cluster.recover(apply.build()).hasError();
        });
    }

    private boolean isSettled() {
        return nodes.metadata().getMovesCount() == 0 && nodes.replica(3, orders).isPresent();
    }

    private List<String> read(long offset) {
        return TestClient.read(nodes.fetch(orders, offset).getBatches());
    }

    private SkipLostRecordsResponse skip(int nodeId) {
        return nodes.client(nodeId)
                .cluster()
                .skipLostRecords(SkipLostRecordsRequest.newBuilder()
                        .setPartition(orders)
                        .setToOffset(RECORDS)
                        .build());
    }

    private void awaitNotice(int nodeId, String hint) {
        eventually()
                .untilAsserted(() -> assertThat(nodes.status(nodeId).getNoticesList())
                        .filteredOn(notice -> notice.getCode() == ErrorCode.RECORDS_DAMAGED.id())
                        .singleElement()
                        .satisfies(notice -> {
                            assertThat(notice.getMessage()).contains("orders/0", "no intact copy of offset 5 ");
                            assertThat(notice.getHint()).contains(hint);
                        }));
    }

    private void awaitHealthy() {
        eventually()
                .untilAsserted(() -> assertThat(nodes.runningIds())
                        .flatMap(nodeId -> nodes.status(nodeId).getNoticesList())
                        .extracting(Notice::getMessage)
                        .isEmpty());
    }

    private void produce(int records) {
        for (int i = 0; i < records; i++) {
            String value = "v" + acknowledged.size();
            nodes.append(orders, value);
            acknowledged.add(acknowledged.size() + "=" + value);
        }
    }
}
