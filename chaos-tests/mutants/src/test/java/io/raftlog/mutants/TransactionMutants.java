package io.raftlog.mutants;

import static io.raftlog.mutants.Change.in;
import static io.raftlog.mutants.Detectors.HOSTED;
import static io.raftlog.mutants.Detectors.PURE;
import static io.raftlog.mutants.TestModule.PARTITION_MANAGER;
import static io.raftlog.mutants.TestModule.RAFT_LOG;

import java.util.List;

/** Mutants of transactions. */
final class TransactionMutants {
    private static final String COMPACTION = "io.raftlog.log.compaction.";
    private static final String PARTITION = "io.raftlog.partition.";
    private static final String METADATA = "io.raftlog.metadata.";
    private static final String TRANSACTION = "io.raftlog.broker.transaction.";

    static final List<Mutant> ALL = List.of(
            new Mutant(
                    "M15-copy",
                    "a second copy of a commit ends the producer's next transaction",
                    List.of(in(METADATA + "MetadataState", "changeTransactions")
                            .calls(METADATA + "TransactionSenders", "isNew")
                            .becomes(METADATA + "MetadataBugs#alwaysNew")),
                    lateCommit("aDuplicateCommitDoesNotEndTheNextTransaction")),
            new Mutant(
                    "M15-coordinator",
                    "a commit that an earlier coordinator received ends the producer's next transaction",
                    List.of(in(METADATA + "MetadataState", "changeTransactions")
                            .calls(METADATA + "v1.ChangeTransactions", "getCoordinator")
                            .isLeftOut()),
                    lateCommit("aCommitOfAnEarlierCoordinatorDoesNotEndTheNextTransaction")),
            new Mutant(
                    "M15-offsets",
                    "the offsets of a transaction are committed by the marker of the previous one",
                    List.of(in(HOSTED + "GroupLogPartition", "requireMatchingPhase")
                            .calls(HOSTED + "GroupLogPartition$OffsetTransactions", "has")
                            .becomes(HOSTED + "CoordinatorBugs#anyPhase")),
                    new Detector(
                            PARTITION_MANAGER,
                            HOSTED + "KafkaGroupsTest",
                            "aLateMarkerDoesNotEndTheNextTransaction",
                            PURE,
                            "completed exceptionally")),
            new Mutant(
                    "M15-batch",
                    "a batch that arrives after the end of its transaction begins another",
                    List.of(in(PARTITION + "ProducerSequence", "admit")
                            .calls(PARTITION + "ProducerSequence", "fitsTransaction")
                            .becomes(PARTITION + "PartitionBugs#fits")),
                    openTransactions("transaction \\d+ of producer")),
            new Mutant(
                    "M16",
                    "readers of committed records see the first record of an open transaction",
                    List.of(in(PARTITION + "PartitionState", "lastStableOffset")
                            .calls("java.lang.Math", "max")
                            .becomes(PARTITION + "PartitionBugs#oneMore")),
                    openTransactions("after \\[")),
            new Mutant(
                    "M16-forgotten",
                    "a producer with an open transaction is forgotten",
                    List.of(in(PARTITION + "ProducerSequence", "isIdleSince")
                            .calls(PARTITION + "ProducerSequence", "isOpen")
                            .isLeftOut()),
                    openTransactions("after \\[")),
            new Mutant(
                    "M26-aborted",
                    "compaction keeps an aborted record in place of the committed one of its key",
                    List.of(in(COMPACTION + "AbortedRecords", "contains")
                            .whole()
                            .isLeftOut()),
                    compactedTransactions("")),
            new Mutant(
                    "M26-marker",
                    "compaction removes the marker of a transaction before its records",
                    List.of(in(COMPACTION + "CompactionRule", "applyTo")
                            .calls("java.util.Set", "remove")
                            .isLeftOut()),
                    compactedTransactions("")),
            new Mutant(
                    "M26-open",
                    "compaction treats the records of an open transaction as committed",
                    List.of(in(PARTITION + "LogMaintainer", "touchableOffset")
                            .calls(PARTITION + "PartitionStateMachine", "lastStableOffset")
                            .becomes(PARTITION + "PartitionBugs#committed")),
                    new Detector(
                            RAFT_LOG,
                            PARTITION + "LogMaintainerTest",
                            "recordsOfAnOpenTransactionReplaceNoCommittedOnes",
                            PURE,
                            "0=a")),
            new Mutant(
                    "M27-skipped",
                    "a transaction completes although a partition lacks its marker",
                    List.of(in(TRANSACTION + "TransactionMarkers", "end")
                            .calls(PARTITION + "LocalPartition", "end")
                            .becomes(TRANSACTION + "TransactionBugs#notWritten")),
                    markers("Expected size: 1 but was: 0")),
            new Mutant(
                    "M27-silent",
                    "a marker is written and not reported",
                    List.of(in(TRANSACTION + "TransactionMarkers", "report")
                            .whole()
                            .isLeftOut()),
                    markers("COMPLETE_COMMIT")),
            new Mutant(
                    "M28-tombstone",
                    "an open transaction restores a deleted offset",
                    List.of(in(HOSTED + "GroupLogPartition", "recordsOf")
                            .calls(HOSTED + "PendingRecords", "replace")
                            .becomes(HOSTED + "CoordinatorBugs#ignoresTombstones")),
                    offsets()),
            new Mutant(
                    "M28-order",
                    "after a failover, the offset that was committed last wins instead of the one written last",
                    List.of(in(HOSTED + "PendingRecords", "commit")
                            .calls(HOSTED + "PendingRecords", "replace")
                            .isLeftOut()),
                    offsets()),
            new Mutant(
                    "M28-topic",
                    "a new topic gets the offsets that transactions committed for a deleted one",
                    List.of(in(HOSTED + "KafkaMessages", "commit")
                            .calls(
                                    "org.apache.kafka.common.message.TxnOffsetCommitRequestData$TxnOffsetCommitRequestTopic",
                                    "setTopicId")
                            .becomes(HOSTED + "CoordinatorBugs#withoutTopicId")),
                    new Detector(
                            PARTITION_MANAGER,
                            HOSTED + "MemberTransactionsTest",
                            "aRecreatedTopicDoesNotInheritOffsets",
                            PURE,
                            "offset=500")));

    private TransactionMutants() {}

    /** Returns the test that runs three transactional producers against a partition and compares it with a model. */
    private static Detector openTransactions(String expectedFailure) {
        return new Detector(
                RAFT_LOG,
                PARTITION + "TransactionStateProperties",
                "openTransactionsAreThoseWithoutAMarker",
                PURE,
                expectedFailure);
    }

    private static Detector compactedTransactions(String expectedFailure) {
        return new Detector(
                RAFT_LOG,
                "io.raftlog.log.TransactionalLogProperties",
                "compactionKeepsTheLatestCommittedValueOfEachKey",
                PURE,
                expectedFailure);
    }

    private static Detector offsets() {
        return new Detector(
                PARTITION_MANAGER,
                HOSTED + "TransactionalOffsetsProperties",
                "theLastWrittenCommittedOffsetWins",
                PURE,
                "after \\[");
    }

    private static Detector lateCommit(String test) {
        return new Detector(
                PARTITION_MANAGER, "io.raftlog.metadata.TransactionSendersTest", test, PURE, "Transactions\\[replies");
    }

    private static Detector markers(String expectedFailure) {
        return new Detector(
                PARTITION_MANAGER,
                "io.raftlog.broker.transaction.TransactionMarkersTest",
                "aTransactionCompletesOnceEachPartitionHasItsMarker",
                PURE,
                expectedFailure);
    }
}
