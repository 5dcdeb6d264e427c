package io.raftlog.client.internal.group;

import java.util.TreeSet;

/** Injected bugs in the client side of consumer groups. */
public final class GroupBugs {
    private GroupBugs() {}

    /** Commits offsets of unfinished records. */
    @SuppressWarnings("NonApiType") // The type must match the receiver of the replaced call.
    public static boolean nothingInFlight(TreeSet<?> inFlight) {
        return true;
    }
}
