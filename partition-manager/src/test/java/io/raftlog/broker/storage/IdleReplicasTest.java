package io.raftlog.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.broker.MemoryMetadata;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.runtime.PeerPorts;
import io.raftlog.broker.runtime.ProducerPressure;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.log.Throttle;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.AppendResult;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.partition.seed.SeedUnavailableException;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.raft.GroupActivity;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.host.RaftHost;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests, with a real replica, that the tasks that skip idle replicas miss no work. */
class IdleReplicasTest {
    private static final long FULL_PASS_NANOS = GroupActivity.FULL_PASS_INTERVAL.toNanos();

    private final MemoryMetadata metadata = new MemoryMetadata(1);
    private final PartitionId id = metadata.create("orders", 1, 1).partitionId(0);
    private final ExecutorService executor = Executors.newSingleThreadExecutor();
    private final ReplicaStateLimits limits = new ReplicaStateLimits(Duration.ofDays(1), 1L << 30);
    private final Set<PartitionId> busy = new HashSet<>();

    private DataDirectory directory;
    private OpenReplicas replicas;
    private RaftHost host;
    private PartitionReplica replica;

    @BeforeEach
    void openReplica(@TempDir Path folder) throws Exception {
        directory = DataDirectory.open(NodeConfig.of(Map.of(
                "cluster.id", "test",
                "node.id", "1",
                "data.dir", folder.toString(),
                "cluster.nodes", "1@127.0.0.1:9501")));
        replicas = new OpenReplicas(
                directory,
                new PartitionReplica.Settings(1 << 20, 1024),
                executor,
                new PartitionReplica.Seeds(
                        (node, group, index) -> {
                            throw new SeedUnavailableException("there is no other node");
                        },
                        () -> 0,
                        executor),
                PartitionReplica.Observer.NONE);
        var config = PeerPorts.config(
                1,
                directory.raft(),
                new NodeAddress("127.0.0.1", 0),
                Duration.ofMillis(100),
                (reason, cause) -> {
                    throw new AssertionError(reason, cause);
                },
                new PeerPorts.AnyNode(""));
        host = RaftHost.start(config, group -> replicas.open(id));
        int port = host.raftServer().getServerRpc().getInetSocketAddress().getPort();
        host.addGroup(id.asUuid(), List.of(new RaftMember(1, new NodeAddress("127.0.0.1", port))));
        replicas.serve(id);
        replica = replicas.replica(id).orElseThrow();
        await().atMost(Duration.ofMinutes(1))
                .until(() -> replica.status().orElseThrow().writable());
        limits.watchBusy(() -> busy);
    }

    @AfterEach
    void close() throws Exception {
        host.close();
        directory.close();
        executor.shutdown();
    }

    @Test
    void aBlockedDeletionIsRetriedBeforeTheNextFullPass() throws Exception {
        List<PartitionId> visited = new ArrayList<>();
        var retention = new LogRetention(
                partition -> {
                    visited.add(partition);
                    return replicas.maintainer(partition);
                },
                Map.of(),
                InstantSource.system());
        appendAs(7);
        retention.delete(metadata.image(), Set.of(), 0);
        retention.delete(metadata.image(), Set.of(), 1);
        assertThat(visited).hasSize(1);

        replica.advanceLogStart(1).get(1, TimeUnit.MINUTES);
        assertThat(replica.maintainer().isDeletionBlocked()).isTrue();
        retention.delete(metadata.image(), Set.of(id), 2);
        retention.delete(metadata.image(), Set.of(), 3);

        assertThat(visited).hasSize(3);
    }

    @Test
    void producersAreCountedAtOnceInABusyReplicaAndByTheFullPassInAnIdleOne() throws Exception {
        limits.update(replicas, 0);
        appendAs(7);
        assertThat(producerBytesAt(1)).isZero();

        busy.add(id);
        long one = producerBytesAt(2);
        busy.clear();
        appendAs(8);

        assertThat(one).isPositive();
        assertThat(producerBytesAt(FULL_PASS_NANOS - 1)).isEqualTo(one);
        assertThat(producerBytesAt(FULL_PASS_NANOS))
                .isGreaterThan(one)
                .isEqualTo(replica.producerBytes().get("User:ann"));
    }

    @Test
    void aRetiredReplicaAndAPeersLimitCountBeforeTheNextFullPass() throws Exception {
        appendAs(7);
        assertThat(producerBytesAt(0)).isPositive();

        limits.watchPeers(() -> new ProducerPressure(1, Map.of("User:ann", 0L)));
        limits.update(replicas, 1);
        assertThat(limits.transactionRefusal(replicas, id, 8, "User:ann")).isPresent();
        assertThat(limits.transactionRefusal(replicas, id, 7, "User:ann")).isEmpty();
        assertThat(limits.transactionRefusal(replicas, id, 8, "User:bob")).isEmpty();

        replicas.retire(id);
        assertThat(producerBytesAt(2)).isZero();
    }

    @Test
    void damageThatAReaderFindsIsInspectedBeforeTheNextFullPass() throws Exception {
        var peers = new RepairPeers(1, host.peers().port(), node -> false, directory, replicas);
        var repairer = new ReplicaRepairer(1, replicas, directory, peers, metadata::image, command -> {}, () -> 0);
        appendAs(7);
        repairer.run();
        try (var segment =
                FileChannel.open(directory.partition(id).resolve("%020d.log".formatted(0)), StandardOpenOption.WRITE)) {
            segment.write(ByteBuffer.wrap(new byte[] {1, 2, 3, 4}), 30);
        }
        repairer.run();
        assertThat(repairer.damagedCount()).isZero();

        replica.repair().suspect(0);
        repairer.run();
        assertThat(repairer.damagedCount()).isOne();

        replicas.retire(id);
        repairer.run();
        assertThat(repairer.damagedCount()).isZero();
    }

    @Test
    void aRetiredCopyIsFoundBeforeTheNextFullPass() throws Exception {
        var nanos = new AtomicLong();
        var scrubber = new ReplicaScrubber(
                replicas::replicas,
                new ReplicaScrubber.RaftFiles(UUID.randomUUID(), group -> List.of()),
                directory.disk(),
                directory.scrubProgress(),
                new ReplicaScrubber.Pace(Duration.ofDays(1), new Throttle(1 << 20), new Throttle(1 << 20)),
                InstantSource.system(),
                nanos::get);
        var retired = new RetiredCopies(
                directory,
                replicas,
                scrubber,
                (leader, offsets, maxAge) -> Optional.empty(),
                new LatestMetadata(),
                host.peers().port(),
                partition -> Optional.empty(),
                nanos::get);
        appendAs(7);
        replicas.retire(id);
        host.removeGroup(id.asUuid());
        retired.run();

        replicas.discard(id);
        retired.run();

        nanos.set(Duration.ofHours(2).toNanos());
        assertThat(retired.notices(1)).extracting(StatusNotice::code).containsExactly(ErrorCode.RETIRED_COPY_KEPT);
    }

    private long producerBytesAt(long nowNanos) {
        limits.update(replicas, nowNanos);
        return limits.producers().held().total();
    }

    private void appendAs(long producerId) throws Exception {
        var builder = new RecordBatchBuilder(CompressionCodec.NONE, 1 << 20);
        builder.tryAppend(1_000, null, ByteBuffer.allocate(1), List.of());
        assertThat(replica.append(List.of(builder.build(producerId, (short) 0, 0)), "User:ann")
                        .get(0)
                        .get(1, TimeUnit.MINUTES))
                .isInstanceOf(AppendResult.Appended.class);
    }
}
