package io.raftlog.broker.listener.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.broker.api.MemoryNode;
import io.raftlog.broker.cluster.liveness.ClusterClock;
import io.raftlog.broker.cluster.liveness.ElectableReplica;
import io.raftlog.broker.cluster.liveness.LeaderAndEpoch;
import io.raftlog.broker.cluster.liveness.Liveness;
import io.raftlog.broker.cluster.liveness.MetadataFreshness;
import io.raftlog.broker.config.LivenessSettings;
import io.raftlog.broker.listener.peer.GrpcPeers;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.model.PeerRoutes;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests the information that one node receives from another over a real heartbeat stream. */
class HeartbeatStreamTest {
    private static final int WATCHER = 2;

    private static final long OWN_MS = 1_000_000_000_000L;

    private final ClusterClock clock = new ClusterClock(() -> Instant.ofEpochMilli(OWN_MS), System::nanoTime);

    private final MetadataFreshness metadata = new MetadataFreshness(() -> 7, System::nanoTime);

    private static final class NoReplicas implements Liveness.Replicas {
        @Override
        public List<ElectableReplica> all() {
            return List.of();
        }

        @Override
        public boolean startElection(UUID group) {
            return false;
        }
    }

    @Test
    void heartbeatsCarryLeadershipsAvailabilityTimeAndMetadataVersion() throws Exception {
        try (MemoryGrpcServer node = new MemoryGrpcServer(1 << 20);
                Liveness watcher = new Liveness(
                        WATCHER,
                        new LivenessSettings(Duration.ofMillis(20), Duration.ofMinutes(5)),
                        new NoReplicas(),
                        new GrpcPeers("c", WATCHER, PeerRoutes.DIRECT, node.node),
                        clock,
                        metadata)) {
            watcher.watch(Map.of(MemoryNode.NODE, new NodeAddress("127.0.0.1", node.port())));
            awaitMayLead(watcher, true);

            node.takesNoRecords.set(true);
            awaitMayLead(watcher, false);
            assertThat(watcher.suspects(MemoryNode.NODE)).isFalse();

            node.takesNoRecords.set(false);
            awaitMayLead(watcher, true);
            assertThat(clock.millis()).isEqualTo(OWN_MS);

            PartitionId led = new PartitionId(new UUID(1, 0), 3);
            node.leads.put(led, 5);
            awaitLeader(watcher, led, Optional.of(new LeaderAndEpoch(MemoryNode.NODE, 5)));
            node.leads.put(led, 6);
            awaitLeader(watcher, led, Optional.of(new LeaderAndEpoch(MemoryNode.NODE, 6)));
            node.leads.remove(led);
            awaitLeader(watcher, led, Optional.empty());

            node.timeMs.set(OWN_MS / 2);
            await().atMost(MemoryGrpcServer.DEADLINE).until(() -> clock.millis() < OWN_MS);
            assertThat(metadata.lag()).isEmpty();

            node.metadataVersion.set(9);
            await().atMost(MemoryGrpcServer.DEADLINE)
                    .untilAsserted(() -> assertThat(metadata.lag()).hasValueSatisfying(lag -> {
                        assertThat(lag.node()).isEqualTo(MemoryNode.NODE);
                        assertThat(lag.otherVersion()).isEqualTo(9);
                    }));
        }
    }

    private static void awaitLeader(Liveness watcher, PartitionId partition, Optional<LeaderAndEpoch> leader) {
        await().atMost(MemoryGrpcServer.DEADLINE)
                .until(() -> watcher.leaders().find(partition).equals(leader));
    }

    private static void awaitMayLead(Liveness watcher, boolean may) {
        await().atMost(MemoryGrpcServer.DEADLINE).until(() -> watcher.mayLead(MemoryNode.NODE) == may);
    }
}
