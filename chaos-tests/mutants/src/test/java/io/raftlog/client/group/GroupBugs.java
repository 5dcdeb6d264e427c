package io.raftlog.client.group;

import java.util.TreeSet;

/** Bugs of members of a group. */
public final class GroupBugs {
    private GroupBugs() {}

    /** Commits offsets of unfinished records. */
    @SuppressWarnings("NonApiType") // It takes the place of a call of that very class.
    public static boolean nothingInFlight(TreeSet<?> inFlight) {
        return true;
    }
}
