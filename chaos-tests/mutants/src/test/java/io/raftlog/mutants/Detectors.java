package io.raftlog.mutants;

import static io.raftlog.mutants.TestModule.PARTITION_MANAGER;
import static io.raftlog.mutants.TestModule.RAFT_LOG;

import java.time.Duration;

/** Tests that detect several mutants. */
final class Detectors {
    static final Duration PURE = Duration.ofMinutes(1);
    /** The timeout for tests with real Raft servers, which do not run in virtual time. */
    static final Duration REPLICATED = Duration.ofMinutes(2);
    /** The package of the group coordinator. */
    static final String HOSTED = "io.raftlog.broker.group.hosted.";

    private static final String PARTITION = "io.raftlog.partition.";
    private static final String RAFT = "io.raftlog.raft.";

    private Detectors() {}

    /** The test that simulates a whole partition in virtual time. */
    static Detector simulation(String expectedFailure) {
        return new Detector(
                RAFT_LOG,
                PARTITION + "PartitionSimulationProperties",
                "acknowledgedRecordsAreThereOnceInOrderAndReadRecordsStay",
                PURE,
                expectedFailure);
    }

    /** The test that crashes a replica on a disk that loses unsynced writes. */
    static Detector crashes(String expectedFailure) {
        return new Detector(
                RAFT_LOG,
                PARTITION + "CheckpointCrashProperties",
                "aCrashAtAnyPointLosesNoAppliedOrReplicatedEntry",
                PURE,
                expectedFailure);
    }

    /** A test with three real Raft servers. */
    static Detector threeReplicas(String test, String expectedFailure) {
        return new Detector(RAFT_LOG, PARTITION + "ReplicatedPartitionTest", test, REPLICATED, expectedFailure);
    }

    static Detector settings(String test, String expectedFailure) {
        return new Detector(RAFT_LOG, RAFT + "host.RaftSettingsTest", test, PURE, expectedFailure);
    }

    /** The test that simulates two group coordinators in virtual time. */
    static Detector coordinators(String expectedFailure) {
        return new Detector(
                PARTITION_MANAGER,
                HOSTED + "HostedGroupsProperties",
                "offsetsNeverRegressAndNoPartitionHasTwoOwners",
                PURE,
                expectedFailure);
    }
}
