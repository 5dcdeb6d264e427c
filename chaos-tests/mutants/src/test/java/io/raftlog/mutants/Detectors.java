package io.raftlog.mutants;

import static io.raftlog.mutants.TestModule.PARTITION_MANAGER;
import static io.raftlog.mutants.TestModule.RAFT_LOG;

import java.time.Duration;

/** Tests that detect several mutants. */
final class Detectors {
    static final Duration PURE = Duration.ofMinutes(1);
    /** Real Raft servers wait for real timeouts. */
    static final Duration REPLICATED = Duration.ofMinutes(2);
    /** The package of the group coordinator. */
    static final String HOSTED = "io.raftlog.broker.group.hosted.";

    private static final String PARTITION = "io.raftlog.partition.";
    private static final String RAFT = "io.raftlog.raft.";

    private Detectors() {}

    /** A whole partition, in virtual time. */
    static Detector simulation(String says) {
        return new Detector(
                RAFT_LOG,
                PARTITION + "PartitionSimulationProperties",
                "acknowledgedRecordsAreThereOnceInOrderAndReadRecordsStay",
                PURE,
                says);
    }

    /** A replica on a disk that loses unsynced writes. */
    static Detector crashes(String says) {
        return new Detector(
                RAFT_LOG,
                PARTITION + "CheckpointCrashProperties",
                "aCrashAtAnyPointLosesNoAppliedOrReplicatedEntry",
                PURE,
                says);
    }

    /** Three real Raft servers. */
    static Detector threeReplicas(String test, String says) {
        return new Detector(RAFT_LOG, PARTITION + "ReplicatedPartitionTest", test, REPLICATED, says);
    }

    static Detector settings(String test, String says) {
        return new Detector(RAFT_LOG, RAFT + "host.RaftSettingsTest", test, PURE, says);
    }

    /** Two group coordinators, in virtual time. */
    static Detector coordinators(String says) {
        return new Detector(
                PARTITION_MANAGER,
                HOSTED + "HostedGroupsProperties",
                "whateverHappensNoOffsetGoesBackAndNoPartitionHasTwoOwners",
                PURE,
                says);
    }
}
