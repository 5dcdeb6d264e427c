package io.raftlog.raft.gate;

import io.raftlog.raft.workaround.Vote;
import java.util.List;

/** Bugs of the start gate. */
public final class GateBugs {
    private GateBugs() {}

    /** Ignores the other files that record how long the Raft log was, so any shorter log is taken for a torn write. */
    public static List<?> noClaims(GateDecision decision) {
        return List.of();
    }

    /** Uses the vote file of Ratis without comparing it to the backup. */
    public static boolean neverForgotten(Vote sent, Vote written) {
        return false;
    }
}
