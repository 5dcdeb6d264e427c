package io.raftlog.raft.journal;

/** Injected bugs in the journal. */
public final class JournalBugs {
    private JournalBugs() {}

    /** Takes the other file for released as soon as its release has begun. */
    public static boolean released(Journal journal) {
        return true;
    }

    /** Lets any vote replace the one before, as Ratis would. */
    public static boolean anyVoteFollows(Vote next, Vote earlier) {
        return next.term() >= earlier.term();
    }
}
