package io.raftlog.broker.cluster.liveness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.broker.config.LivenessSettings;
import io.raftlog.broker.runtime.PeerPorts;
import io.raftlog.broker.runtime.ProducerPressure;
import io.raftlog.metadata.v1.MetadataDigest;
import io.raftlog.model.PartitionId;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.PeerPort;
import io.raftlog.tier.Slow;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the heartbeat stream between two nodes over real connections. */
@Slow("waits for heartbeats in real time")
class HeartbeatStreamTest {
    private static final ProducerPressure PRESSURE = new ProducerPressure(0.5, Map.of("User:ann", 77L));
    private static final Duration DEADLINE = Duration.ofSeconds(30);
    private static final LivenessSettings SETTINGS = new LivenessSettings(Duration.ofMillis(20), Duration.ofMinutes(5));
    private static final int WATCHED = 1;
    private static final int WATCHER = 2;

    private static final long OWN_MS = 1_000_000_000_000L;

    private final ClusterClock clock = new ClusterClock(() -> Instant.ofEpochMilli(OWN_MS), System::nanoTime);

    private final MetadataFreshness metadata = new MetadataFreshness(() -> 7, System::nanoTime);

    private final AtomicBoolean takesNoRecords = new AtomicBoolean();
    private final Map<PartitionId, Integer> leads = new ConcurrentHashMap<>();
    private final AtomicLong timeMs = new AtomicLong();
    private final AtomicLong metadataVersion = new AtomicLong();

    @TempDir
    private Path folder;

    private PeerPort.Registration sendHeartbeats(PeerPort port) {
        return port.serveStreams(
                HeartbeatSender.METHOD,
                new HeartbeatSender(
                        SETTINGS.heartbeatInterval(),
                        () -> new PeerLinks.Beat(
                                4711,
                                takesNoRecords.get(),
                                timeMs.get(),
                                metadataVersion.get(),
                                MetadataDigest.getDefaultInstance(),
                                new ReportedLeaders.Report(true, leads, Map.of()),
                                Map.of(),
                                Map.of(),
                                1,
                                PRESSURE,
                                NodeCondition.UNKNOWN)));
    }

    private Liveness watcher(PeerPort port) {
        return new Liveness(WATCHER, SETTINGS, new NoReplicas(), new RaftPortLinks(port, SETTINGS), clock, metadata);
    }

    private static final class NoReplicas implements Liveness.Replicas {
        @Override
        public List<ElectableReplica> find(int leaderId, Set<UUID> groups) {
            return List.of();
        }

        @Override
        public void postponeElection(UUID group) {}

        @Override
        public boolean startElection(UUID group) {
            return false;
        }
    }

    @Test
    void heartbeatsCarryLeadershipsAvailabilityTimeAndMetadataVersion() throws Exception {
        try (var ports = new PeerPorts(folder);
                Liveness watcher = watcher(ports.start(WATCHER))) {
            sendHeartbeats(ports.start(WATCHED));
            watcher.watch(Set.of(WATCHED));
            awaitMayLead(watcher, true);

            takesNoRecords.set(true);
            awaitMayLead(watcher, false);
            assertThat(watcher.suspects(WATCHED)).isFalse();
            assertThat(watcher.producerPressure()).isEqualTo(PRESSURE);

            takesNoRecords.set(false);
            awaitMayLead(watcher, true);
            assertThat(clock.millis()).isEqualTo(OWN_MS);

            PartitionId led = new PartitionId(new UUID(1, 0), 3);
            leads.put(led, 5);
            awaitLeader(watcher, led, Optional.of(new LeaderAndEpoch(WATCHED, 5)));
            leads.put(led, 6);
            awaitLeader(watcher, led, Optional.of(new LeaderAndEpoch(WATCHED, 6)));
            leads.remove(led);
            awaitLeader(watcher, led, Optional.empty());

            timeMs.set(OWN_MS / 2);
            await().atMost(DEADLINE).until(() -> clock.millis() < OWN_MS);
            assertThat(metadata.lag()).isEmpty();

            metadataVersion.set(9);
            await().atMost(DEADLINE)
                    .untilAsserted(() -> assertThat(metadata.lag()).hasValueSatisfying(lag -> {
                        assertThat(lag.node()).isEqualTo(WATCHED);
                        assertThat(lag.otherVersion()).isEqualTo(9);
                    }));
        }
    }

    /** The silence timeout is five minutes here, so only the refused stream can cause the suspicion. */
    @Test
    void aNodeIsSuspectedAsSoonAsItStopsAndAliveOnceItSendsHeartbeatsAgain() throws Exception {
        try (var ports = new PeerPorts(folder);
                Liveness watcher = watcher(ports.start(WATCHER))) {
            PeerPort.Registration heartbeats = sendHeartbeats(ports.start(WATCHED));
            PartitionId led = new PartitionId(new UUID(1, 0), 3);
            leads.put(led, 5);
            watcher.watch(Set.of(WATCHED));
            awaitHealth(watcher, PeerHealth.State.HEARD, "");

            heartbeats.close();
            awaitHealth(watcher, PeerHealth.State.SUSPECTED, "the node is starting or stopping");
            await().atMost(DEADLINE).until(() -> watcher.producerPressure().equals(ProducerPressure.NONE));
            ports.stop(WATCHED);
            awaitHealth(watcher, PeerHealth.State.SUSPECTED, "nothing listens at");

            leads.clear();
            sendHeartbeats(ports.start(WATCHED));
            awaitHealth(watcher, PeerHealth.State.HEARD, "");
            assertThat(watcher.leaders().find(led)).isEmpty();
        }
    }

    @Test
    void aNodeOfAnotherClusterIsNotHeard() throws Exception {
        try (var ports = new PeerPorts(folder);
                Liveness watcher = watcher(ports.start(WATCHER))) {
            sendHeartbeats(ports.start(WATCHED, "other"));
            watcher.watch(Set.of(WATCHED));

            awaitHealth(watcher, PeerHealth.State.UNKNOWN, "belongs to cluster other");
        }
    }

    @Test
    void preVotesArriveUnchangedWithinTheCluster() throws Exception {
        var request = new PreVoteRequest(
                WATCHER, 3, List.of(new PreVoteRequest.Candidacy(new UUID(7, 8), new EntryPosition(4, 9), true)));
        var response = new PreVoteResponse(false, List.of(PreVoteResponse.PreVote.values()));
        var received = new CompletableFuture<PreVoteRequest>();
        try (var ports = new PeerPorts(folder)) {
            PeerPort caller = ports.start(WATCHER);
            RaftPortLinks.servePreVotes(ports.start(WATCHED), incoming -> {
                received.complete(incoming);
                return CompletableFuture.completedFuture(response);
            });

            assertThat(new RaftPortLinks(ports.start(3, "other"), SETTINGS).requestPreVotes(WATCHED, request, DEADLINE))
                    .failsWithin(DEADLINE)
                    .withThrowableThat()
                    .withMessageContaining("belongs to cluster test");
            assertThat(received).isNotDone();
            assertThat(new RaftPortLinks(caller, SETTINGS).requestPreVotes(WATCHED, request, DEADLINE))
                    .succeedsWithin(DEADLINE)
                    .isEqualTo(response);
            assertThat(received).isCompletedWithValue(request);
        }
    }

    private static void awaitHealth(Liveness watcher, PeerHealth.State state, String reason) {
        await().atMost(DEADLINE)
                .untilAsserted(() -> assertThat(watcher.peers()).singleElement().satisfies(peer -> {
                    assertThat(peer.state()).isEqualTo(state);
                    assertThat(peer.reason()).contains(reason);
                }));
    }

    private static void awaitLeader(Liveness watcher, PartitionId partition, Optional<LeaderAndEpoch> leader) {
        await().atMost(DEADLINE).until(() -> watcher.leaders().find(partition).equals(leader));
    }

    private static void awaitMayLead(Liveness watcher, boolean may) {
        await().atMost(DEADLINE).until(() -> watcher.mayLead(WATCHED) == may);
    }
}
