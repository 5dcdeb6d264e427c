package io.raftlog.mutants;

import static io.raftlog.mutants.Change.in;
import static io.raftlog.mutants.Detectors.PURE;
import static io.raftlog.mutants.Detectors.REPLICATED;
import static io.raftlog.mutants.TestModule.CLI;
import static io.raftlog.mutants.TestModule.RAFT_LOG;

import java.util.List;

/** Mutants of mirrors. */
final class MirrorMutants {
    private static final String MIRROR = "io.raftlog.tools.mirror.";

    static final List<Mutant> ALL = List.of(
            new Mutant(
                    "M40-append",
                    "a copied batch is appended wherever the log ends",
                    List.of(in("io.raftlog.partition.PartitionLeader", "isNext")
                            .whole()
                            .becomes("io.raftlog.partition.PartitionBugs#anyCopyIsNext")),
                    new Detector(
                            RAFT_LOG,
                            "io.raftlog.partition.PartitionLeaderTest",
                            "aCopyIsAppendedOnlyAtItsOwnOffset",
                            PURE,
                            "the copy of offset 2")),
            new Mutant(
                    "M40-aborted",
                    "an aborted batch is copied",
                    List.of(in("io.raftlog.tools.kafka.FetchedSpans", "isAborted")
                            .whole()
                            .isLeftOut()),
                    new Detector(
                            CLI,
                            "io.raftlog.tools.kafka.FetchedSpansTest",
                            "onlyCommittedRecordsAreCopied",
                            PURE,
                            "copied records")),
            new Mutant(
                    "M40-offsets",
                    "the offsets of groups are committed before the records are copied",
                    List.of(in(MIRROR + "Mirror", "hasReached").whole().becomes(MIRROR + "MirrorBugs#reached")),
                    new Detector(
                            CLI,
                            MIRROR + "MirroredGroupsTest",
                            "aGroupIsNeverAheadOfItsOutputAndFollowsAReset",
                            REPLICATED,
                            "offsets before the records")));

    private MirrorMutants() {}
}
