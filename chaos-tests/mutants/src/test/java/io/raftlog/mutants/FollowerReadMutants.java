package io.raftlog.mutants;

import static io.raftlog.mutants.Change.in;
import static io.raftlog.mutants.Detectors.PURE;
import static io.raftlog.mutants.TestModule.PARTITION_MANAGER;
import static io.raftlog.mutants.TestModule.RAFT_LOG;

import java.util.List;

/** Mutants that affect consumers that read from a follower (KIP-392). */
final class FollowerReadMutants {
    private static final String API = "io.raftlog.broker.api.";
    private static final String PARTITION = "io.raftlog.partition.";

    static final List<Mutant> ALL = List.of(
            new Mutant(
                    "M38-reset",
                    "a follower says that an offset which it lacks is out of range, so its consumer resets",
                    List.of(in(PARTITION + "PartitionReplica", "fetchAsFollower")
                            .calls(PARTITION + "PartitionReplica", "notLeader")
                            .becomes(PARTITION + "PartitionBugs#outOfRange")),
                    replica("aFollowerNeverSaysThatAnOffsetIsOutOfRange", "OFFSET_OUT_OF_RANGE")),
            new Mutant(
                    "M38-overwritten",
                    "a follower serves an uncommitted record that a committed one is about to overwrite",
                    List.of(in(PARTITION + "WriteQueue", "hasUnwrittenBelow")
                            .whole()
                            .isLeftOut()),
                    replica("aFollowerNeverServesARecordThatItHasYetToOverwrite", "has leader epoch 3 instead of 4")),
            new Mutant(
                    "M39-cut",
                    "a follower that is cut off keeps its consumers, which get no new records",
                    List.of(in(API + "ReadLeases", "isExpired").whole().isLeftOut()),
                    leases("aFollowerThatIsCutOffSendsItsConsumersBack", "at a follower that is cut off")),
            new Mutant(
                    "M39-lag",
                    "a follower that lags keeps its consumers, which get no new records",
                    List.of(in(API + "ReadLeases", "isBehind").whole().isLeftOut()),
                    leases("aFollowerThatLagsIsLeftUntilItHasCaughtUp", "at a follower that lags")));

    private FollowerReadMutants() {}

    private static Detector replica(String test, String expectedFailure) {
        return new Detector(RAFT_LOG, PARTITION + "UncommittedReadsTest", test, PURE, expectedFailure);
    }

    private static Detector leases(String test, String expectedFailure) {
        return new Detector(PARTITION_MANAGER, API + "FollowerFetchTest", test, PURE, expectedFailure);
    }
}
