package io.raftlog.mutants;

import static io.raftlog.mutants.Change.in;
import static io.raftlog.mutants.Detectors.PURE;
import static io.raftlog.mutants.Detectors.REPLICATED;
import static io.raftlog.mutants.Detectors.coordinators;
import static io.raftlog.mutants.Detectors.crashes;
import static io.raftlog.mutants.Detectors.settings;
import static io.raftlog.mutants.Detectors.simulation;
import static io.raftlog.mutants.Detectors.threeReplicas;
import static io.raftlog.mutants.TestModule.CLIENT;
import static io.raftlog.mutants.TestModule.PARTITION_MANAGER;
import static io.raftlog.mutants.TestModule.RAFT_LOG;

import java.util.List;
import java.util.stream.Stream;

/** All mutants, in the order of their numbers. The code of each bug is in a class named {@code *Bugs}. */
final class Mutants {
    /**
     * The numbers of all mutants. There is no M24: the checker's fixtures cover that bug, a checker that misses an
     * anomaly.
     */
    static final List<String> NUMBERS = List.of(
            "M1", "M2", "M3", "M4", "M5", "M6", "M7", "M8", "M9", "M10", "M11", "M12", "M13", "M14", "M15", "M16",
            "M17", "M18", "M19", "M20", "M21", "M22", "M23", "M25", "M26", "M27", "M28", "M29", "M30", "M31", "M32",
            "M33", "M34", "M35", "M38", "M39", "M40", "M41", "M42", "M43", "M44", "M45");

    private static final String LOG = "io.raftlog.log.";
    private static final String PARTITION = "io.raftlog.partition.";
    private static final String RAFT = "io.raftlog.raft.";
    private static final String SDK = "io.raftlog.client.";
    private static final String METADATA = "io.raftlog.metadata.";
    private static final String STRAND = "io.raftlog.eventloop.Strand";
    private static final String ELECTION = "org.apache.ratis.server.impl.LeaderElection";
    private static final String RATIS_KEYS = "org.apache.ratis.server.RaftServerConfigKeys$";

    /** A mutant whose target does not exist, used to test that such a mutant is reported. */
    static final Mutant GONE = new Mutant(
            "GONE",
            "a change of code that does not exist",
            List.of(
                    in(PARTITION + "ProducerSequence", "admitted").whole().isLeftOut(),
                    in(PARTITION + "PartitionState", "decide").whole().becomes(PARTITION + "NoSuchBugs#decide")),
            new Detector(RAFT_LOG, "none", "none", PURE, ""));

    private static final List<Mutant> OTHERS = List.of(
            new Mutant(
                    "M1",
                    "an append is acknowledged when it is proposed, not when it is committed",
                    List.of(in(PARTITION + "PartitionLeader", "propose")
                            .calls(RAFT + "RaftGroupHandle", "propose")
                            .becomes(PARTITION + "PartitionBugs#acknowledged")),
                    threeReplicas(
                            "anUncommittedEntryIsReplacedByTheNewLeadersOnDiskToo",
                            "AppendResult.Appended cannot be cast"),
                    simulation("acknowledged|offset .* held|records that were read are still in the log")),
            new Mutant(
                    "M2",
                    "the partition log is not forced before a checkpoint is written",
                    List.of(in(LOG + "PartitionLog", "flush")
                            .calls(LOG + "Segment", "force")
                            .isLeftOut()),
                    crashes("had been durable up to|acknowledged bytes are missing"),
                    simulation("missing|durable|was forced")),
            new Mutant(
                    "M4",
                    "records are served before they are committed",
                    List.of(
                            in(PARTITION + "PartitionReplica", "fetch")
                                    .calls(PARTITION + "HighWatermark", "offset")
                                    .becomes(PARTITION + "PartitionBugs#writtenEnd"),
                            in(PARTITION + "PartitionReplica", "readableEnd")
                                    .calls(PARTITION + "HighWatermark", "offset")
                                    .becomes(PARTITION + "PartitionBugs#writtenEnd")),
                    new Detector(
                            RAFT_LOG,
                            PARTITION + "UncommittedReadsTest",
                            "anUncommittedRecordIsNeitherReadNorFound",
                            PURE,
                            "read before it is committed"),
                    simulation("offset .* held|records that were read are still in the log")),
            new Mutant(
                    "M5-leader",
                    "a new leader does not know the sequences of producers",
                    List.of(in(PARTITION + "LeaderTerms", "startLeading")
                            .calls(PARTITION + "OpenFiles", "applied")
                            .becomes(PARTITION + "PartitionBugs#withoutProducers")),
                    threeReplicas("aRestartOfAllReplicasKeepsEveryRecordAndSequence", "duplicate=true"),
                    simulation("no duplicates|is unknown at")),
            new Mutant(
                    "M5-seed",
                    "a replica that was seeded from another does not know the sequences of producers",
                    List.of(in(PARTITION + "PartitionStateMachine", "installSeed")
                            .calls(PARTITION + "ReplicaSeed", "install")
                            .becomes(PARTITION + "PartitionBugs#installedWithoutProducers")),
                    new Detector(
                            RAFT_LOG,
                            PARTITION + "SeededReplicaTest",
                            "aWipedReplicaIsSeededWithEverySequence",
                            REPLICATED,
                            "producers \\[]")),
            new Mutant(
                    "M5-restart",
                    "a replica that starts with a checkpoint does not know the sequences of producers",
                    List.of(in(PARTITION + "OpenFiles", "recover")
                            .calls(PARTITION + "CheckpointFile", "read")
                            .becomes(PARTITION + "PartitionBugs#readWithoutProducers")),
                    crashes("producers \\["),
                    simulation("no duplicates|state of node|is unknown at")),
            new Mutant(
                    "M6",
                    "a retry gets the end offset of the partition instead of its original offset",
                    List.of(in(PARTITION + "PartitionState", "decide")
                            .calls(PARTITION + "ProducerSequence", "admit")
                            .becomes(PARTITION + "PartitionBugs#admittedAtTheEnd")),
                    new Detector(
                            RAFT_LOG,
                            PARTITION + "PartitionStateProperties",
                            "aBatchIsAppendedOnceAndItsRetryGetsTheSameOffset",
                            PURE,
                            "but could not find the following element"),
                    simulation("acknowledged")),
            new Mutant(
                    "M7-index",
                    "a checkpoint is read with an older Raft index than its state has",
                    List.of(in(PARTITION + "CheckpointFile", "read")
                            .calls(PARTITION + "PartitionCheckpointCodec", "decode")
                            .becomes(PARTITION + "PartitionBugs#decodedWithOlderIndex")),
                    crashes("to be between"),
                    simulation("is next")),
            new Mutant(
                    "M7-again",
                    "an entry that is part of the state is applied again",
                    List.of(in(PARTITION + "AppliedCommands", "isApplied")
                            .whole()
                            .isLeftOut()),
                    new Detector(
                            RAFT_LOG,
                            PARTITION + "CheckpointProperties",
                            "aCheckpointAndTheCommandsAfterItGiveTheSameState",
                            PURE,
                            "is next")),
            new Mutant(
                    "M8",
                    "synced records that are missing count as a torn write, and their offsets are reused",
                    List.of(in(LOG + "LogRecovery", "requireDurable").whole().isLeftOut()),
                    new Detector(
                            RAFT_LOG,
                            LOG + "DurableBelowProperties",
                            "aLogThatEndsBeforeItsCheckpointKeepsItsOffsetsAndItsBytes",
                            PURE,
                            "Expecting code to raise a throwable")),
            new Mutant(
                    "M8-cached",
                    "after a failed writeback, a restart takes the page cache for the disk",
                    List.of(in(LOG + "LogRecovery", "writeAgain")
                            .calls(LOG + "disk.DiskFile", "write")
                            .isLeftOut()),
                    new Detector(
                            RAFT_LOG,
                            LOG + "RecoveryTest",
                            "batchesThatOnlyThePageCacheHasAreWrittenAgain",
                            PURE,
                            "expected")),
            new Mutant(
                    "M9",
                    "an entry that cannot be applied is skipped",
                    List.of(in(RAFT + "machine.RatisStateMachine", "applyTransaction")
                            .calls(RAFT + "machine.RatisStateMachine", "orHalt")
                            .becomes(RAFT + "machine.RaftBugs#skipped")),
                    new Detector(
                            RAFT_LOG,
                            RAFT + "watchdog.UnexpectedCloseTest",
                            "aFailedApplyHaltsTheProcess",
                            REPLICATED,
                            "Expecting any element of")),
            new Mutant(
                    "M10-partition",
                    "replicas forget producers at random",
                    List.of(in(PARTITION + "PartitionState", "append")
                            .calls(PARTITION + "ProducerStore", "get")
                            .becomes(PARTITION + "PartitionBugs#sometimesForgotten")),
                    new Detector(
                            RAFT_LOG,
                            PARTITION + "ApplyDeterminismProperties",
                            "replicasThatApplyTheSameCommandsAreEqual",
                            PURE,
                            "the state of another replica")),
            new Mutant(
                    "M10-metadata",
                    "each replica of the metadata stamps a topic with its own time",
                    List.of(in(METADATA + "TopicDecisions", "create")
                            .calls(METADATA + "v1.CreateTopic", "getCreatedAtMs")
                            .becomes(METADATA + "MetadataBugs#ownTime")),
                    new Detector(
                            PARTITION_MANAGER,
                            METADATA + "MetadataProperties",
                            "replayingTheSameCommandsGivesEqualStatesAndReplies",
                            PURE,
                            "createdAtMs")),
            new Mutant(
                    "M11",
                    "a member that was fenced can commit",
                    List.of(in(Detectors.HOSTED + "GroupOperations", "commit")
                            .calls("org.apache.kafka.coordinator.group.GroupCoordinatorShard", "commitOffset")
                            .becomes(Detectors.HOSTED + "CoordinatorBugs#commitOfAnyMember")),
                    coordinators("to contain")),
            new Mutant(
                    "M12",
                    "the last commit wins, whatever was committed before",
                    List.of(in(Detectors.HOSTED + "CommitRules", "rewinds")
                            .whole()
                            .becomes(Detectors.HOSTED + "CoordinatorBugs#mayGoBack")),
                    coordinators("acknowledged after|to be greater than or equal to")),
            new Mutant(
                    "M13",
                    "a member is assigned a partition that another member still owns",
                    List.of(in(Detectors.HOSTED + "GroupOperations", "unacknowledgedAssignment")
                            .calls(Detectors.HOSTED + "GroupIndex", "assigned")
                            .becomes(Detectors.HOSTED + "CoordinatorBugs#target")),
                    coordinators("has it too")),
            new Mutant(
                    "M14-poll",
                    "polled records are committed before the application has processed them",
                    List.of(in(SDK + "internal.PollProcessing", "processed")
                            .whole()
                            .becomes(SDK + "internal.ClientBugs#processedWhenDelivered")),
                    new Detector(
                            CLIENT,
                            SDK + "GroupConsumerTest",
                            "nothingOfTheLastPollIsCommittedUntilTheNext",
                            PURE,
                            "Optional.8.\\s+to contain:\\s+4L")),
            new Mutant(
                    "M14-handler",
                    "records that a handler is still processing are committed",
                    List.of(in(SDK + "internal.group.ProcessedOffsets", "committable")
                            .calls("java.util.TreeSet", "isEmpty")
                            .becomes(SDK + "internal.group.GroupBugs#nothingInFlight")),
                    new Detector(
                            CLIENT,
                            SDK + "internal.group.ProcessedOffsetsProperties",
                            "theCommittableOffsetIsThatOfTheFirstUnfinishedRecord",
                            PURE,
                            "expected: ")),
            new Mutant(
                    "M17-client",
                    "the CRC of fetched batches is not checked",
                    List.of(in(SDK + "internal.consumer.BatchCheck", "violation")
                            .calls("io.raftlog.record.RecordBatch", "crcMatches")
                            .becomes(SDK + "internal.consumer.FetchBugs#trusted")),
                    new Detector(
                            CLIENT,
                            SDK + "ConsumerFaultsTest",
                            "aCorruptBatchIsNeverReturned",
                            PURE,
                            "but was:.* 29L")),
            new Mutant(
                    "M17-start",
                    "recovery does not check the CRC of batches",
                    List.of(in(LOG + "BatchCursor", "requireCrc").whole().isLeftOut()),
                    new Detector(
                            RAFT_LOG,
                            LOG + "RecoveryTest",
                            "aFlippedBitInTheLastFileCutsTheBatchItIsIn",
                            PURE,
                            "flipped")),
            new Mutant(
                    "M18",
                    "any damage of a Raft log is mistaken for a torn write",
                    List.of(in(RAFT + "gate.GateDecision", "claims").whole().becomes(RAFT + "gate.GateBugs#noClaims")),
                    new Detector(
                            RAFT_LOG,
                            RAFT + "gate.GateProperties",
                            "anAdmittedLogHasEveryEntryUpToItsMark",
                            PURE,
                            "Expecting size of")),
            new Mutant(
                    "M19-segment",
                    "the directory is not synced after a segment is created",
                    List.of(in(LOG + "PartitionLog", "rollActive")
                            .calls(LOG + "disk.Disk", "syncDirectory")
                            .isLeftOut()),
                    new Detector(
                            RAFT_LOG,
                            LOG + "CrashConsistencyProperties",
                            "everyCrashStateOfEveryShortSequence",
                            REPLICATED,
                            "\\[end, ")),
            new Mutant(
                    "M19-checkpoint",
                    "the directory is not synced after a checkpoint is renamed",
                    List.of(in(LOG + "disk.Disk", "replace")
                            .calls(LOG + "disk.Disk", "syncDirectory")
                            .isLeftOut()),
                    new Detector(
                            RAFT_LOG,
                            LOG + "disk.ChecksummedFileCrashTest",
                            "completedWritesSurviveACrash",
                            PURE,
                            "but was empty")),
            new Mutant(
                    "M20-option",
                    "Ratis serves reads without confirming its leadership with a quorum",
                    List.of(in(RAFT + "host.RaftSettings", "durability")
                            .calls(RATIS_KEYS + "Read", "setOption")
                            .isLeftOut()),
                    settings("aReadConfirmsLeadershipWithAMajority", "LINEARIZABLE")),
            new Mutant(
                    "M20-round",
                    "a leader returns the end offset without confirming its leadership again",
                    List.of(in(RAFT + "ratis.RatisGroup", "confirmLeadership")
                            .calls(RAFT + "transport.PeerTransport", "confirmLeadership")
                            .becomes(RAFT + "machine.RaftBugs#unconfirmed")),
                    threeReplicas("aLeaderWithoutAMajorityReportsNoEndOffset", "to have failed")),
            new Mutant(
                    "M21",
                    "a deleted topic is recreated with its old id, and so with its Raft groups and directories",
                    List.of(in(METADATA + "TopicDecisions", "create")
                            .calls(METADATA + "MetadataDraft", "wasDeleted")
                            .becomes(METADATA + "MetadataBugs#neverDeleted")),
                    new Detector(
                            PARTITION_MANAGER,
                            METADATA + "MetadataProperties",
                            "aTopicIdIsNeverUsedAgainAndItsPartitionsNeverMoveOrShrink",
                            PURE,
                            "not to contain")),
            new Mutant(
                    "M22",
                    "a batch whose outcome is unknown is sent again under a new sequence",
                    List.of(
                            in(SDK + "internal.producer.PartitionLane", "markInFlight")
                                    .reads(SDK + "internal.producer.ProducerBatch", "identity")
                                    .becomes(SDK + "internal.producer.LaneBugs#noneIfDoubtful"),
                            in(SDK + "internal.producer.PartitionLane", "maySend")
                                    .reads(SDK + "internal.producer.ProducerBatch", "identity")
                                    .becomes(SDK + "internal.producer.LaneBugs#noneIfDoubtful"),
                            in(SDK + "internal.producer.PartitionLane", "needsIdentity")
                                    .reads(SDK + "internal.producer.ProducerBatch", "identity")
                                    .becomes(SDK + "internal.producer.LaneBugs#noneIfDoubtful")),
                    new Detector(
                            CLIENT,
                            SDK + "internal.producer.PartitionLaneProperties",
                            "losesAndDuplicatesNothing",
                            PURE,
                            "no batch is appended twice|no batch fails unless a fault is enabled"),
                    simulation("no duplicates")),
            new Mutant(
                    "M23",
                    "an unknown outcome is reported as a definite failure",
                    List.of(in(SDK + "internal.producer.PartitionLane", "failUnknown")
                            .calls(SDK + "internal.routing.Failure", "unknown")
                            .becomes(SDK + "internal.producer.LaneBugs#definite")),
                    new Detector(
                            CLIENT,
                            SDK + "internal.producer.PartitionLaneProperties",
                            "aDefiniteFailureMeansNotAppended",
                            PURE,
                            "a definitely failed batch is not in the log"),
                    simulation("refused records are not in the log")),
            new Mutant(
                    "M25-unsaved",
                    "a vote is sent without being saved",
                    List.of(in(RAFT + "journal.JournaledRaftLog", "persistMetadata")
                            .whole()
                            .isLeftOut()),
                    new Detector(
                            RAFT_LOG,
                            RAFT + "DurableVotesTest",
                            "aSecondVoteInATermIsRefusedAlsoAfterARestart",
                            PURE,
                            "a second vote in the term")),
            new Mutant(
                    "M43-overlap",
                    "a forked step overlaps the next, so a follower can vote between checking an append and adding it",
                    List.of(in(STRAND, "runForked")
                            .calls("java.lang.ScopedValue$Carrier", "run")
                            .becomes("io.raftlog.eventloop.StrandBugs#overlapping")),
                    new Detector(
                            RAFT_LOG,
                            "io.raftlog.eventloop.StrandProperties",
                            "aForkedStepHoldsItsStrandButNotItsLoop",
                            PURE,
                            "the step after a forked one"),
                    new Detector(
                            RAFT_LOG,
                            PARTITION + "VoteRaceTest",
                            "aFollowerDoesNotVoteForALogWithoutAnEntryThatItAcknowledges",
                            PURE,
                            "voted for a log without the acknowledged entry")),
            new Mutant(
                    "M43-role",
                    "an election lets other steps run between its last check and its change of role",
                    List.of(in(ELECTION, "runImpl")
                            .calls(ELECTION + "$ServerInterface", "changeToLeader")
                            .becomes("org.apache.ratis.server.impl.ElectionBugs#leadsInALaterStep")),
                    new Detector(
                            RAFT_LOG,
                            RAFT + "ratis.OvertakenElectionTest",
                            "noStepRunsBetweenTheLastCheckOfAnElectionAndItsChangeOfRole",
                            PURE,
                            "the role in the step after the election")));

    static final List<Mutant> ALL = Stream.of(
                    OTHERS,
                    TransactionMutants.ALL,
                    FeedMutants.ALL,
                    JournalMutants.ALL,
                    RatisMutants.ALL,
                    KafkaPortMutants.ALL,
                    FollowerReadMutants.ALL,
                    SecurityMutants.ALL,
                    MirrorMutants.ALL,
                    QueueMutants.ALL,
                    FoundingMutants.ALL,
                    TieringMutants.ALL)
            .flatMap(List::stream)
            .toList();

    private Mutants() {}

    static Mutant ofId(String id) {
        return Stream.concat(ALL.stream(), Stream.of(GONE))
                .filter(mutant -> mutant.id().equals(id))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("there is no mutant " + id));
    }
}
