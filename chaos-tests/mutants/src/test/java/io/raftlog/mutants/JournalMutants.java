package io.raftlog.mutants;

import static io.raftlog.mutants.Change.in;
import static io.raftlog.mutants.Detectors.PURE;
import static io.raftlog.mutants.TestModule.RAFT_LOG;

import java.util.List;

/** Mutants of the journal and of the vote file. */
final class JournalMutants {
    private static final String JOURNAL = "io.raftlog.raft.journal.";
    private static final String DISK = "io.raftlog.log.disk.";
    private static final String LOST = "flushed entries after the power cut|entries of one history|had been durable"
            + "|has a damaged entry that was durable|but the durable mark (has record|records entry)";

    static final List<Mutant> ALL = List.of(
            new Mutant(
                    "M3-journal",
                    "appends complete without a force of the journal",
                    List.of(in(JOURNAL + "Journal", "appendAndForce")
                            .calls(DISK + "DiskFile", "force")
                            .isLeftOut()),
                    simulation(LOST)),
            new Mutant(
                    "M3-data",
                    "appends complete without a force of the data that is too large for the journal",
                    List.of(in(JOURNAL + "ReplicaLog", "writeAndForce")
                            .calls(JOURNAL + "EntryData", "forceData")
                            .isLeftOut()),
                    simulation(LOST),
                    new Detector(
                            RAFT_LOG,
                            "io.raftlog.raft.EntryDataIsForcedTest",
                            "anEntryCountsOnlyOnceItsDataIsForced",
                            PURE,
                            "applied before their data were forced")),
            new Mutant(
                    "M3-saved",
                    "a Raft log is saved before the data of its entries is forced",
                    List.of(in(JOURNAL + "ReplicaLog", "save")
                            .calls(JOURNAL + "EntryData", "forceData")
                            .isLeftOut()),
                    simulation(LOST)),
            new Mutant(
                    "M3-checkpoint",
                    "a checkpoint is written before the segment is forced",
                    List.of(in("io.raftlog.partition.PartitionStateMachine$PendingCheckpoint", "write")
                            .calls("io.raftlog.log.PartitionLog", "flush")
                            .isLeftOut()),
                    simulation("but only those up to")),
            new Mutant(
                    "M3-reuse",
                    "a journal file is reused before its logs are saved",
                    List.of(in(JOURNAL + "Journal", "isReleased").whole().becomes(JOURNAL + "JournalBugs#released")),
                    simulation(LOST)),
            new Mutant(
                    "M3-directory",
                    "the directory is not synced after a journal file is created",
                    List.of(in(JOURNAL + "Journal", "appendAndForce")
                            .calls(DISK + "Disk", "syncDirectory")
                            .isLeftOut()),
                    simulation(LOST)),
            new Mutant(
                    "M25-second",
                    "a second vote in a term overwrites the first",
                    List.of(in(JOURNAL + "VoteFile", "save")
                            .calls(JOURNAL + "Vote", "follows")
                            .becomes(JOURNAL + "JournalBugs#anyVoteFollows")),
                    votes("the vote of a term")),
            new Mutant(
                    "M25-copy",
                    "a damaged copy of the vote is not written again",
                    List.of(in(JOURNAL + "VoteFile", "open")
                            .calls(JOURNAL + "VoteFile", "writeCopy")
                            .isLeftOut()),
                    votes("both copies|term after a restart|the vote of a term")),
            new Mutant(
                    "M25-force",
                    "a vote is sent before it is forced",
                    List.of(in(JOURNAL + "VoteFile", "writeCopy")
                            .calls(DISK + "DiskFile", "force")
                            .isLeftOut()),
                    votes("both copies|term after a restart|the vote of a term")),
            new Mutant(
                    "M25-killed",
                    "the vote that a killed process has left in the page cache is used without a force",
                    List.of(in(JOURNAL + "VoteFile", "open")
                            .calls(DISK + "DiskFile", "force")
                            .isLeftOut()),
                    votes("both copies|term after a restart|the vote of a term")),
            new Mutant(
                    "M3-recovered",
                    "the journal is deleted before the data of the recovered entries is forced",
                    List.of(in(JOURNAL + "JournalRecovery", "recover")
                            .calls("io.raftlog.raft.ReplicaFiles", "force")
                            .isLeftOut()),
                    simulation(LOST)),
            new Mutant(
                    "M3-restore",
                    "journaled data is not written back to the segments after a power cut",
                    List.of(in(JOURNAL + "JournalRecovery", "checkData")
                            .calls("io.raftlog.raft.ReplicaFiles", "restore")
                            .isLeftOut()),
                    simulation(LOST)));

    private JournalMutants() {}

    private static Detector votes(String expectedFailure) {
        return new Detector(
                RAFT_LOG, JOURNAL + "VoteFileProperties", "atMostOneVoteIsSentInEachTerm", PURE, expectedFailure);
    }

    private static Detector simulation(String expectedFailure) {
        return new Detector(
                RAFT_LOG,
                "io.raftlog.partition.JournalSimulationProperties",
                "everyFlushedEntrySurvivesAPowerCutWithItsData",
                PURE,
                expectedFailure);
    }
}
