package io.raftlog.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.fault.FaultKind;
import io.raftlog.fault.GoneNode;
import io.raftlog.fault.Testbed;
import io.raftlog.fault.net.NodeCables;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.admin.report.VerifyResult;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.verify.ClientLibrary;
import io.raftlog.verify.FaultTarget;
import io.raftlog.verify.Overlap;
import io.raftlog.verify.PlannedFault;
import io.raftlog.verify.RaftlogLibrary;
import io.raftlog.verify.Verification;
import io.raftlog.verify.VerifyPlan;
import io.raftlog.verify.WorkloadPlan;
import io.raftlog.verify.kafka.KafkaLibrary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs {@code verify} with fixed sequences of faults against the leader of a partition. A seed determines the records
 * and the faults. The target node is chosen when the fault starts.
 */
@Slow("a cluster for each scenario")
class ScenarioTest {
    private static final long SEED = Long.getLong("raftlog.seed", System.nanoTime());
    private static final LocalCluster.Layout LAYOUT =
            LocalCluster.Layout.DEFAULT.withFirstPort(TestPorts.nextCluster());
    private static final Duration WORK = Duration.ofSeconds(12);
    private static final int ACKS_BEFORE = 100;

    /** With this seed, bit rot hits the last batches, a rollback follows a replacement, and an fsync takes five seconds. */
    private static final long WORST_CASE_SEED = 1;

    /** With this seed, a slow link has nearly the longest delay and jitter. */
    private static final long SLOWEST_LINK_SEED = 2773;

    /**
     * A reduced rate, because Kafka's library adds six workloads. At the usual rate, a machine with two CPUs would have
     * no capacity left for a failover.
     */
    private static final double KAFKA_SENDS_PER_SECOND = 100;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    private WorkloadPlan usual = WorkloadPlan.of("scenario", SEED);

    @LongRunning("about a minute; CI kills a leader, and has a pause that overlaps a cut")
    @Test
    void leadersAreKilledThenPausedThenCutOff() throws Exception {
        assertValid(fault(FaultKind.KILL, 1), fault(FaultKind.PAUSE, 5), fault(FaultKind.CUT, 6));
    }

    /** The metadata leader is also the coordinator of all groups. */
    @Test
    void aLeaderAndTheCoordinatorAreKilledWithKafkaClients() throws Exception {
        assertValid(
                LAYOUT,
                cluster -> Testbed.of(cluster, SEED),
                cluster -> new KafkaLibrary(cluster.kafkaServers(), "consumer"),
                fault(FaultKind.KILL, 1),
                fault(FaultKind.KILL, FaultTarget.METADATA_LEADER, 1));
    }

    @LongRunning("about a minute")
    @Test
    void leadersAreCutOffBothWaysThenOneWayThenTheirLinksFlap() throws Exception {
        assertValid(fault(FaultKind.CUT, 6), fault(FaultKind.ONE_WAY, 6), fault(FaultKind.FLAP, 6));
    }

    @LongRunning("about two minutes")
    @Test
    void theMetadataLeaderIsStarvedAndANodeIsKilledWhileTopicsComeAndGo() throws Exception {
        usual = usual.withChurn();

        assertValid(fault(FaultKind.STARVE, FaultTarget.METADATA_LEADER, 35), fault(FaultKind.KILL, 2));
    }

    @Test
    void aPausedLeaderIsCutOffWhenItResumes() throws Exception {
        var cut = new Overlap(FaultKind.CUT, Duration.ofSeconds(2), Duration.ofSeconds(2), true, SEED);

        VerifyResult result = assertValid(fault(FaultKind.PAUSE, 4).overlappedBy(cut));

        VerifyResult.FaultResult pause = result.timeline().get(0);
        assertThat(result.timeline().get(1).startSeconds())
                .isBetween(pause.startSeconds(), pause.startSeconds() + pause.durationSeconds());
    }

    @LongRunning("about a minute")
    @Test
    void aReplicaOfALeaderMovesAndTheLeaderIsKilledMeanwhile() throws Exception {
        var kill = new Overlap(FaultKind.KILL, Duration.ofMillis(300), Duration.ZERO, true, SEED);

        assertValid(
                LAYOUT.withNodes(4),
                cluster -> Testbed.of(cluster, SEED),
                fault(FaultKind.MOVE, 2).overlappedBy(kill));
    }

    @LongRunning("about three minutes")
    @Test
    void aLeaderAndThenAVoterAreGoneUntilTheClusterHasRepairedItself() throws Exception {
        assertValid(
                LAYOUT.withNodes(4).withConfig(GoneNode.CONFIG),
                cluster -> Testbed.of(cluster, SEED),
                fault(FaultKind.NODE_GONE, 1),
                fault(FaultKind.VOTER_GONE, 1));
    }

    @LongRunning("about a minute")
    @Test
    void theDiskOfALeaderFailsAnFsyncFillsUpAndLosesPower() throws Exception {
        assumeAvailable(FaultKind.FSYNC, FaultKind.DISK_FULL, FaultKind.POWER);

        assertValid(
                LAYOUT,
                cluster -> Testbed.withDisks(cluster, SEED, folder.resolve("disks"), NodeCables.NONE),
                fault(FaultKind.FSYNC, 2),
                fault(FaultKind.DISK_FULL, 2),
                fault(FaultKind.POWER, 2));
    }

    @LongRunning("about two minutes")
    @Test
    void theRacksOfALeaderAndOfTheMetadataLeaderAreCutOff() throws Exception {
        assertValid(
                LAYOUT.withNodes(7).withRacks(3),
                cluster -> Testbed.of(cluster, SEED),
                fault(FaultKind.ISOLATE_RACK, 6),
                fault(FaultKind.ISOLATE_RACK, FaultTarget.METADATA_LEADER, 6));
    }

    @LongRunning("about a minute")
    @Test
    void theCableOfALeaderIsPulled() throws Exception {
        assumeAvailable(FaultKind.UNPLUG);
        NodeCables cables = NodeCables.create(LAYOUT.nodes());

        assertValid(
                LAYOUT.withLocations(cables.locations()),
                cluster -> Testbed.withCables(cluster, SEED, cables),
                fault(FaultKind.UNPLUG, 6));
    }

    @LongRunning("about a minute")
    @Test
    void theClockOfALeaderJumpsAheadAndBack() throws Exception {
        assumeAvailable(FaultKind.CLOCK);

        assertValid(
                LAYOUT,
                cluster -> {
                    Testbed testbed = Testbed.of(cluster, SEED);
                    testbed.installClocks();
                    return testbed;
                },
                fault(FaultKind.CLOCK, 4));
    }

    @LongRunning("about two minutes")
    @Test
    void theMetadataLeaderHasHostileCallers() throws Exception {
        // Reduce the send rate, because the attacks use most of the CPU time on a two-core machine.
        usual = usual.withRate(100);

        assertValid(fault(FaultKind.HOSTILE, FaultTarget.METADATA_LEADER, 0));
    }

    @LongRunning("about two minutes")
    @ParameterizedTest
    @EnumSource(names = {"BIT_ROT", "ROLLBACK"})
    void aNodeLosesEntriesWhileAnotherLagsAndTheLastCopyIsDown(FaultKind loss) throws Exception {
        var second = new Overlap(loss, Duration.ZERO, Duration.ZERO, true, WORST_CASE_SEED, Overlap.Scope.LAST_COPY);

        assertValid(fault(FaultKind.KILL, 2).overlappedBy(second));
    }

    @LongRunning("about two minutes")
    @Test
    void kafkaClientsMakeProgressDespiteABrokenLinkASlowDiskAndBadSectors() throws Exception {
        assumeAvailable(FaultKind.SLOW_DISK, FaultKind.BAD_SECTOR);
        assertValid(
                LAYOUT,
                cluster -> Testbed.of(cluster, SEED),
                cluster -> new KafkaLibrary(cluster.kafkaServers(), "consumer"),
                fault(FaultKind.LINK, FaultTarget.METADATA_LEADER, 2),
                new PlannedFault(
                        FaultKind.SLOW_DISK,
                        FaultTarget.METADATA_LEADER,
                        ACKS_BEFORE,
                        Duration.ZERO,
                        Duration.ofSeconds(2),
                        WORST_CASE_SEED),
                fault(FaultKind.BAD_SECTOR, 2));
    }

    /** Under that leader, a transaction would take longer than its timeout. */
    @LongRunning("about two minutes")
    @Test
    void transactionsGoOnWhenTheNetworkOfTheMetadataLeaderIsSlow() throws Exception {
        assertValid(
                LAYOUT,
                cluster -> Testbed.of(cluster, SEED),
                cluster -> new KafkaLibrary(cluster.kafkaServers(), "consumer"),
                new PlannedFault(
                        FaultKind.SLOW,
                        FaultTarget.METADATA_LEADER,
                        ACKS_BEFORE,
                        Duration.ZERO,
                        Duration.ofSeconds(40),
                        SLOWEST_LINK_SEED));
    }

    @LongRunning("about a minute")
    @Test
    void kafkaClientsLeaveACoordinatorThatIsCutOffFromTheOtherNodes() throws Exception {
        assertValid(
                LAYOUT,
                cluster -> Testbed.of(cluster, SEED),
                cluster -> new KafkaLibrary(cluster.kafkaServers(), "consumer"),
                fault(FaultKind.CUT, FaultTarget.METADATA_LEADER, 10));
    }

    @LongRunning("about a minute")
    @Test
    void aLeaderIsKilledWhileDnsIsSilent() throws Exception {
        assertValid(
                LAYOUT,
                cluster -> {
                    Testbed testbed = Testbed.of(cluster, SEED);
                    testbed.installHostNames();
                    return testbed;
                },
                fault(FaultKind.DNS, 2));
    }

    private static void assumeAvailable(FaultKind... kinds) {
        for (FaultKind kind : kinds) {
            assumeTrue(kind.unavailable().isEmpty(), () -> kind.label() + ": " + kind.unavailable());
        }
    }

    private static PlannedFault fault(FaultKind kind, int seconds) {
        return fault(kind, FaultTarget.LEADER, seconds);
    }

    private static PlannedFault fault(FaultKind kind, FaultTarget target, int seconds) {
        return new PlannedFault(kind, target, ACKS_BEFORE, Duration.ZERO, Duration.ofSeconds(seconds), SEED);
    }

    private VerifyResult assertValid(PlannedFault... faults) throws IOException, InterruptedException {
        return assertValid(LAYOUT, cluster -> Testbed.of(cluster, SEED), faults);
    }

    private VerifyResult assertValid(
            LocalCluster.Layout layout, Function<LocalCluster, Testbed> testbedOf, PlannedFault... faults)
            throws IOException, InterruptedException {
        return assertValid(layout, testbedOf, cluster -> new RaftlogLibrary(cluster.clientConfig()), faults);
    }

    private VerifyResult assertValid(
            LocalCluster.Layout layout,
            Function<LocalCluster, Testbed> testbedOf,
            Function<LocalCluster, ClientLibrary> clientsOf,
            PlannedFault... faults)
            throws IOException, InterruptedException {
        LocalCluster cluster = LocalCluster.create(folder.resolve("cluster"), layout);
        Path report = folder.resolve("report");
        try (Testbed testbed = testbedOf.apply(cluster)) {
            cluster.start();
            ClientLibrary clients = clientsOf.apply(cluster);
            WorkloadPlan workload = clients instanceof KafkaLibrary ? usual.withRate(KAFKA_SENDS_PER_SECOND) : usual;
            VerifyPlan plan = VerifyPlan.scenario(workload, WORK, List.of(faults), report);

            VerifyResult result = Verification.run(testbed, clients, plan, step -> {});

            assertThat(result.verdict())
                    .as(() -> "see " + report + "\n" + verdict(report))
                    .isEqualTo("valid");
            assertThat(result.timeline()).allMatch(VerifyResult.FaultResult::effective);
            assertThat(result.timeline())
                    .extracting(VerifyResult.FaultResult::kind)
                    .containsExactlyElementsOf(labels(faults));
            return result;
        } finally {
            cluster.stop();
        }
    }

    private static List<String> labels(PlannedFault... faults) {
        return Stream.of(faults)
                .flatMap(fault -> Stream.concat(
                        Stream.of(fault.kind()),
                        fault.overlap().stream()
                                .flatMap(second -> second.scope() == Overlap.Scope.LAST_COPY
                                        ? Stream.of(FaultKind.KILL, second.kind())
                                        : Stream.of(second.kind()))))
                .map(FaultKind::label)
                .toList();
    }

    private static String verdict(Path report) {
        try {
            return Files.readString(report.resolve("verdict.json"));
        } catch (IOException e) {
            return e.toString();
        }
    }
}
