package io.raftlog.mutants;

import static io.raftlog.mutants.Change.in;
import static io.raftlog.mutants.Detectors.PURE;
import static io.raftlog.mutants.TestModule.CLI;
import static io.raftlog.mutants.TestModule.RAFT_LOG;

import java.util.List;

/** Mutants of mirrors. */
final class MirrorMutants {
    private static final String MIRROR = "io.raftlog.tools.mirror.";
    private static final String PARTITION_MIRROR = MIRROR + "PartitionMirror";
    private static final String MODEL = MIRROR + "PartitionMirrorProperties";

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
                            MIRROR + "MirrorRoundsTest",
                            "aGroupIsNeverAheadOfItsOutputAndFollowsAReset",
                            PURE,
                            "offsets before the records")),
            new Mutant(
                    "M40-deleted",
                    "records that the source has deleted are passed without --accept-gap",
                    List.of(in(PARTITION_MIRROR, "skipDeleted")
                            .calls(MIRROR + "Mirror$Options", "acceptGap")
                            .becomes(MIRROR + "MirrorBugs#accepted")),
                    new Detector(
                            CLI,
                            MODEL,
                            "deletedRecordsArePassedOnlyWithPermissionOrInTheFirstCopy",
                            PURE,
                            "stopped before deleted records")),
            new Mutant(
                    "M40-trim",
                    "a copy is trimmed before it is compared with its source",
                    List.of(in(PARTITION_MIRROR, "trimOffset")
                            .reads(PARTITION_MIRROR, "tail")
                            .isLeftOut()),
                    new Detector(
                            CLI,
                            MODEL,
                            "aTargetThatDiffersFromItsSourceKeepsAllItHasAndGetsNothing",
                            PURE,
                            "the log start offset of a copy that differs")),
            new Mutant(
                    "M40-obsolete",
                    "the response to a fetch is taken although the position has changed",
                    List.of(in(PARTITION_MIRROR, "isObsolete").whole().isLeftOut()),
                    new Detector(
                            CLI,
                            MODEL,
                            "aFetchForAnotherPositionIsIgnoredAtEachStepAfterAFailure",
                            PURE,
                            "the records of a copy in sync")),
            new Mutant(
                    "M40-busy",
                    "a promotion does not look at the source again after its copy",
                    List.of(
                            in(MIRROR + "Promotion", "promote")
                                    .calls(MIRROR + "Mirror", "catchUp")
                                    .becomes(MIRROR + "MirrorBugs#catchUpAndRemember"),
                            in(MIRROR + "Promotion", "promote")
                                    .calls(MIRROR + "Mirror", "observe")
                                    .becomes(MIRROR + "MirrorBugs#observeUnlessCopied")),
                    new Detector(
                            CLI,
                            MIRROR + "PromotionTest",
                            "aWriteDuringTheCopyIsNoticed",
                            PURE,
                            "the refusal of the promotion")));

    private MirrorMutants() {}
}
