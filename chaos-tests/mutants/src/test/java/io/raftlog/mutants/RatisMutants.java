package io.raftlog.mutants;

import static io.raftlog.mutants.Change.in;
import static io.raftlog.mutants.TestModule.RAFT_LOG;

import java.time.Duration;
import java.util.List;

/** The safety defects of Ratis that raftlog mends, each of which the simulation of Raft hosts must find by itself. */
final class RatisMutants {
    private static final String RAFT = "io.raftlog.raft.";
    private static final String RATIS = "org.apache.ratis.server.";
    private static final String SERVER = RATIS + "impl.RaftServerImpl";
    private static final String LOG = RAFT + "journal.JournaledRaftLog";
    private static final String CALLS = RAFT + "transport.PeerCalls";
    private static final String BUGS = RATIS + "impl.RatisBugs#";
    private static final String LOST = "leader completeness|a committed entry stays";
    private static final String MEMBERS = "the members are those of the log";

    static final List<Mutant> ALL = List.of(
            mutant(
                    "read",
                    "a deposed leader serves stale linearizable reads",
                    "no stale read",
                    in(RAFT + "ratis.RatisGroup", "readBarrier")
                            .calls(RAFT + "ratis.RatisGroup", "confirmLeadership")
                            .becomes(BUGS + "confirmedAtOnce")),
            mutant(
                    "unmatched",
                    "a follower commits an unmatched entry",
                    "state machine safety",
                    in(CALLS, "appendNow")
                            .calls(RAFT + "workaround.MatchedCommit", "limit")
                            .becomes(BUGS + "unlimited")),
            mutant(
                    "race",
                    "a follower acknowledges an entry and votes for a log without it",
                    LOST,
                    in(SERVER, "appendEntriesAsync")
                            .calls(RATIS + "raftlog.RaftLog", "append")
                            .becomes(BUGS + "appendsInNextStep")),
            mutant(
                    "delayed",
                    "a delayed append removes a newer leader's entries",
                    LOST,
                    in(SERVER, "appendEntriesAsync")
                            .calls(RATIS + "raftlog.RaftLog", "append")
                            .becomes(BUGS + "appendsLater")),
            mutant(
                    "unforced",
                    "a follower acknowledges an entry that is not on its disk",
                    "acknowledged means forced",
                    in(LOG, "appendImpl")
                            .calls(RAFT + "journal.ReplicaLog", "flushed")
                            .becomes(BUGS + "flushedAtOnce")),
            mutant(
                    "discarded",
                    "a follower acknowledges an entry that it has discarded",
                    // Chained appends also make the members run ahead of the log.
                    "acknowledged means forced|state machine safety|" + MEMBERS,
                    in(RAFT + "host.RaftSettings", "timing")
                            .calls(RATIS + "RaftServerConfigKeys$Log", "setAppendEntriesComposeEnabled")
                            .isLeftOut()),
            mutant(
                    "truncation",
                    "a truncation drops the new configuration",
                    MEMBERS,
                    in(LOG, "appendImpl")
                            .calls("java.util.stream.Stream", "forEach")
                            .isLeftOut()),
            mutant(
                    "repeated",
                    "a repeated append drops later configurations",
                    MEMBERS,
                    in(LOG, "appendImpl").calls("java.util.List", "forEach").isLeftOut()),
            mutant(
                    "deposed",
                    "a deposed leader sends a snapshot request in a later term",
                    "election safety",
                    in(RAFT + "transport.PipelinedLogAppender", "notifyInstallSnapshot")
                            .calls(RAFT + "transport.PeerTransport", "installSnapshotAsync")
                            .becomes(RAFT + "transport.AppenderBugs#sentInCurrentTerm")),
            mutant(
                    "snapshot",
                    "a snapshot request drops newer configurations",
                    MEMBERS,
                    in(CALLS, "withoutHarmfulConfiguration")
                            .calls(CALLS, "isDelayed")
                            .isLeftOut()),
            mutant(
                    "seed",
                    "a seed is installed before its members are stored",
                    MEMBERS,
                    in(CALLS, "install")
                            .calls(RAFT + "transport.SeedReceiver", "expectSeed")
                            .isLeftOut()),
            mutant(
                    "seeded",
                    "the first append after a seed drops its members",
                    MEMBERS,
                    in(LOG, "appendImpl").calls(LOG, "keepMembersOfSeed").isLeftOut()),
            mutant(
                    "twice",
                    "a server votes twice in one term, and its vote file lets it",
                    "one vote a term",
                    in(RATIS + "impl.ServerState", "initElection")
                            .calls("java.util.concurrent.atomic.AtomicLong", "incrementAndGet")
                            .becomes(BUGS + "raisesTermAndWaits"),
                    in(RAFT + "journal.VoteFile", "save")
                            .calls(RAFT + "journal.Vote", "follows")
                            .becomes(RAFT + "journal.JournalBugs#anyVoteFollows")),
            mutant(
                    "unelected",
                    "a candidate leads a term that it has not won",
                    "election safety",
                    in(RATIS + "impl.LeaderElection$ServerInterface$1", "changeToLeader")
                            .calls(SERVER, "changeToLeader")
                            .becomes(BUGS + "leadsLater")),
            mutant(
                    "undone",
                    "a power cut undoes a vote",
                    "one vote a term|is quarantined",
                    in(RAFT + "journal.VoteFile", "writeCopy")
                            .calls("io.raftlog.log.disk.DiskFile", "force")
                            .isLeftOut()));

    private RatisMutants() {}

    private static Mutant mutant(String variant, String bug, String violation, Change... changes) {
        return new Mutant(
                "M45-" + variant,
                bug,
                List.of(changes),
                new Detector(
                        RAFT_LOG,
                        RAFT + "simulation.RaftSimulationTest",
                        "manyFixedSchedulesAreSafeAndLive",
                        Duration.ofMinutes(10),
                        "seed \\d+: [^\\n]*(" + violation + ")"));
    }
}
