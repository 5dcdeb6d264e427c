package io.raftlog.mutants;

import static io.raftlog.mutants.Change.in;
import static io.raftlog.mutants.Detectors.PURE;
import static io.raftlog.mutants.TestModule.PARTITION_MANAGER;

import java.util.List;

/** Mutants of the feed that observers follow. */
final class FeedMutants {
    private static final String METADATA = "io.raftlog.metadata.";
    private static final String DIFFERS = "the copy equals a voter's state|leads to metadata version";

    static final List<Mutant> ALL = List.of(
            new Mutant(
                    "M36-epoch",
                    "the feed omits the start of a coordinator epoch",
                    List.of(in(METADATA + "FeedLog", "carries")
                            .whole()
                            .becomes(METADATA + "MetadataBugs#withoutEpochs")),
                    simulation(DIFFERS)),
            new Mutant(
                    "M36-senders",
                    "an observer's state lacks the numbers by which duplicate commands are detected",
                    List.of(in(METADATA + "MetadataStateMachine", "observerState")
                            .calls(METADATA + "MetadataState", "transactionSenders")
                            .becomes(METADATA + "MetadataBugs#noSenders")),
                    simulation(DIFFERS)),
            new Mutant(
                    "M36-repeated",
                    "an observer applies a repeated response again",
                    List.of(in(METADATA + "MetadataCopy", "apply")
                            .calls(METADATA + "MetadataCopy", "includes")
                            .isLeftOut()),
                    simulation(DIFFERS)),
            new Mutant(
                    "M36-gap",
                    "an observer applies changes although it lacks earlier ones",
                    List.of(in(METADATA + "MetadataCopy", "leavesGap").whole().isLeftOut()),
                    simulation(DIFFERS)),
            new Mutant(
                    "M36-back",
                    "a node that changes its role publishes older metadata than before",
                    List.of(in(METADATA + "LatestMetadata", "isAhead").whole().isLeftOut()),
                    simulation("never goes back")));

    private FeedMutants() {}

    private static Detector simulation(String expectedFailure) {
        return new Detector(
                PARTITION_MANAGER,
                METADATA + "FeedProperties",
                "everyObserverEqualsAVoterAtTheSameIndex",
                PURE,
                expectedFailure);
    }
}
