package io.raftlog.client.group;

import java.util.TreeSet;

/** Bugs of members of a group. */
public final class GroupBugs {
    private GroupBugs() {}

    /** Commits offsets of unfinished records. */
    @SuppressWarnings("NonApiType") // It replaces a call on exactly this class.
    public static boolean nothingInFlight(TreeSet<?> inFlight) {
        return true;
    }
}
