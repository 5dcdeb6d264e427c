package io.raftlog.mutants;

import static io.raftlog.mutants.Change.in;
import static io.raftlog.mutants.Detectors.PURE;
import static io.raftlog.mutants.TestModule.RAFT_LOG;

import java.util.List;

/** Mutants of queues. */
final class QueueMutants {
    private static final String PARTITION = "io.raftlog.partition.";
    private static final String MACHINE_TEST = PARTITION + "PartitionStateMachineTest";

    static final List<Mutant> ALL = List.of(
            new Mutant(
                    "M41-early",
                    "an acknowledgement is confirmed before its commit",
                    List.of(in(PARTITION + "QueueLeader", "acknowledge")
                            .calls("java.util.concurrent.CompletableFuture", "copy")
                            .becomes(PARTITION + "queue.QueueBugs#completed")),
                    new Detector(
                            RAFT_LOG,
                            MACHINE_TEST,
                            "aWorkerLearnsOfADeliveryAndOfAnAcknowledgementOnlyAfterTheCommit",
                            PURE,
                            "a confirmation before its commit")),
            new Mutant(
                    "M41-count",
                    "a delivery after the first does not raise the count",
                    List.of(in(PARTITION + "queue.Progress", "delivered")
                            .whole()
                            .becomes(PARTITION + "queue.QueueBugs#deliveredOnce")),
                    new Detector(
                            RAFT_LOG,
                            PARTITION + "queue.QueueProperties",
                            "aQueueDoesWhatTheModelAllows",
                            PURE,
                            "the delivery count")),
            new Mutant(
                    "M41-dead",
                    "a worker may accept a dead record",
                    List.of(in(PARTITION + "queue.LedQueue", "hasDead")
                            .calls(PARTITION + "queue.PackedRanges", "within")
                            .becomes(PARTITION + "queue.QueueBugs#noRanges")),
                    new Detector(
                            RAFT_LOG,
                            PARTITION + "queue.QueueProperties",
                            "aQueueDoesWhatTheModelAllows",
                            PURE,
                            "the refusal of .*ACCEPT")),
            new Mutant(
                    "M41-aborted",
                    "an aborted record is delivered",
                    List.of(in(PARTITION + "QueueBatches", "recordsOf")
                            .calls("io.raftlog.log.compaction.AbortedRecords", "contains")
                            .isLeftOut()),
                    new Detector(
                            RAFT_LOG,
                            MACHINE_TEST,
                            "aQueueDeliversNeitherAbortedRecordsNorMarkers",
                            PURE,
                            "the deliveries")));

    private QueueMutants() {}
}
