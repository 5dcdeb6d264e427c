package io.raftlog.mutants;

import static io.raftlog.mutants.Change.in;
import static io.raftlog.mutants.Detectors.PURE;
import static io.raftlog.mutants.Detectors.REPLICATED;
import static io.raftlog.mutants.TestModule.PARTITION_MANAGER;
import static io.raftlog.mutants.TestModule.RAFT_LOG;

import java.util.List;

/** Mutants of tiered storage. */
final class TieringMutants {
    private static final String PARTITION = "io.raftlog.partition.";
    private static final String TIERING = PARTITION + "ReplicaTiering";
    private static final String BUGS = PARTITION + "TieringBugs#";
    private static final String REMOTE = "io.raftlog.log.remote.";
    private static final String HISTORY = REMOTE + "RemoteHistory";

    static final List<Mutant> ALL = List.of(
            new Mutant(
                    "M42-checkpoint",
                    "an uploaded segment is deleted before a checkpoint lists its object",
                    List.of(
                            in(TIERING, "deleteLocalSegments")
                                    .calls(PARTITION + "LogMaintainer", "release")
                                    .isLeftOut(),
                            in(TIERING, "deleteLocalSegments")
                                    .calls(PARTITION + "PartitionStateMachine", "requestRemoteOnlyBelow")
                                    .isLeftOut(),
                            in(TIERING, "deleteLocalSegments")
                                    .calls("java.util.concurrent.atomic.AtomicLong", "get")
                                    .becomes(BUGS + "anyCheckpoint"),
                            in(TIERING, "deleteLocalSegments")
                                    .calls(PARTITION + "LogMaintainer", "touchableOffset")
                                    .becomes(BUGS + "anyOffset")),
                    cluster("noSegmentIsDeletedBeforeADurableCheckpointListsItsObject", "lists the deleted records")),
            new Mutant(
                    "M42-verify",
                    "an uploaded segment is deleted without reading its object",
                    List.of(in(TIERING, "deleteLocalSegments")
                            .calls(REMOTE + "RemoteLog", "verify")
                            .isLeftOut()),
                    cluster("aDamagedObjectIsWrittenAgainBeforeItsRecordsLeaveTheDisk", "expected binary content")),
            new Mutant(
                    "M42-retired",
                    "a retired copy is deleted without reading the objects with its records",
                    List.of(in(TIERING, "remoteOnly")
                            .calls(REMOTE + "RemoteSegments", "within")
                            .becomes(BUGS + "noSegments")),
                    cluster("aRetiredCopyOutlastsAnOutageOfTheBucket", "the retired copy is kept")),
            new Mutant(
                    "M42-recovery",
                    "retention deletes the objects of a history that a recovery has abandoned",
                    List.of(in(HISTORY, "sweep")
                            .calls("java.util.Map", "getOrDefault")
                            .becomes(BUGS + "ownsAll")),
                    cluster("retentionCoversTheBucketAndSparesWhatAnotherHistoryHasUploaded", "the abandoned object")),
            new Mutant(
                    "M42-claims",
                    "objects are deleted although a clone of the cluster claims them",
                    List.of(in(HISTORY, "sweep")
                            .calls(REMOTE + "Claims$Needs", "firstOffset")
                            .becomes(BUGS + "ignoreClaims")),
                    cluster("noObjectIsDeletedWhileAnotherClusterClaimsIt", "the claimed object")),
            new Mutant(
                    "M42-manifest",
                    "a manifest is deleted before its successor was read back",
                    List.of(in(HISTORY, "write").calls(HISTORY, "readBack").isLeftOut()),
                    histories("aManifestAlwaysHasTheListAndNothingIsLeftBehind", "manifest")),
            new Mutant(
                    "M42-clone",
                    "a clone deletes the segments that the manifest of its original lists",
                    List.of(in(HISTORY, "sweep").calls(HISTORY, "isFree").becomes(BUGS + "pinsNothing")),
                    histories(
                            "aCloneDeletesNothingOfAnOriginalThatHasUploadedMoreAndStopped", "what the clone deletes")),
            new Mutant(
                    "M42-aborted",
                    "an upload omits the aborted transactions",
                    List.of(in(REMOTE + "RemoteIndex", "encode")
                            .calls("java.util.List", "forEach")
                            .becomes(BUGS + "withoutAborted")),
                    reads("what a consumer sees|must not split")));

    private TieringMutants() {}

    private static Detector cluster(String test, String expectedFailure) {
        return new Detector(
                PARTITION_MANAGER, "io.raftlog.broker.TieredClusterTest", test, REPLICATED, expectedFailure);
    }

    private static Detector histories(String test, String expectedFailure) {
        return new Detector(RAFT_LOG, REMOTE + "RemoteHistoryProperties", test, PURE, expectedFailure);
    }

    private static Detector reads(String expectedFailure) {
        return new Detector(
                RAFT_LOG,
                PARTITION + "TieredLogProperties",
                "everyReadEqualsThatOfALocalLogWhileTheStoreFails",
                PURE,
                expectedFailure);
    }
}
