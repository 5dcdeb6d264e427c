package io.raftlog.mutants;

import static io.raftlog.mutants.Change.in;
import static io.raftlog.mutants.Detectors.PURE;
import static io.raftlog.mutants.Detectors.REPLICATED;
import static io.raftlog.mutants.TestModule.PARTITION_MANAGER;

import java.util.List;

/** Mutants of the founding of a cluster. */
final class FoundingMutants {
    private static final String BROKER = "io.raftlog.broker.";
    private static final String FIRST_START = BROKER + "cluster.placement.FirstStart";
    private static final String BUGS = BROKER + "storage.FoundingBugs#";

    static final List<Mutant> ALL = List.of(
            new Mutant(
                    "M44-handshake",
                    "nodes do not tell each other their founding",
                    List.of(in(BROKER + "cluster.KnownNodes", "founding")
                            .whole()
                            .becomes(BUGS + "none")),
                    new Detector(
                            PARTITION_MANAGER,
                            BROKER + "FoundedOnceTest",
                            "volumesThatReturnOneAtATimeAfterAStartWithoutThemAreIntact",
                            REPLICATED,
                            "")),
            new Mutant(
                    "M44-listen",
                    "a founder does not wait for a call of an existing cluster",
                    List.of(in(FIRST_START, "decide")
                            .calls("java.time.Duration", "toNanos")
                            .isLeftOut()),
                    firstStart("aCallFromAnExistingClusterPreventsAFounding", "Expecting empty")),
            new Mutant(
                    "M44-replacement",
                    "a replaced founder creates the group under the id that it has adopted",
                    List.of(in(FIRST_START, "decide")
                            .calls(BROKER + "storage.Founding", "adopt")
                            .becomes(BUGS + "anyId")),
                    firstStart("onlyTheDirectoriesThatBeganAFoundingCreateItsGroup", "to match given predicate")));

    private FoundingMutants() {}

    private static Detector firstStart(String law, String expectedFailure) {
        return new Detector(PARTITION_MANAGER, FIRST_START + "Properties", law, PURE, expectedFailure);
    }
}
