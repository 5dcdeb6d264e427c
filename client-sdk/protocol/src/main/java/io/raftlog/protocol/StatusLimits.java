package io.raftlog.protocol;

/** The bounds of a node's status, on which nodes and clients agree. */
public final class StatusLimits {
    /** A node reports at most this many elections. If it reports so many, it may have dropped older ones. */
    public static final int MAX_ELECTIONS = 256;

    private StatusLimits() {}
}
