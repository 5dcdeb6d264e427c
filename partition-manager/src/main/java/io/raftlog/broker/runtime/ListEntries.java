package io.raftlog.broker.runtime;

/** The limit on the list entries of one request, and their cost, on both client protocols. */
public final class ListEntries {
    /** The limit on the entries of all lists in a request together. */
    public static final int MAX = 100_000;

    /** The entries that are part of a request's fixed overhead. */
    public static final int FREE = 32;

    /** The entries that are admitted even if memory is exhausted, so that heartbeats and commits never wait for it. */
    public static final int CONTROL = 128;

    /** The heap of an entry's objects, its futures and its part of the response. */
    private static final long BYTES = 320;

    private ListEntries() {}

    /** The number of entries that fit into the given memory, up to {@link #MAX}. */
    public static int within(long bytes) {
        return (int) Math.min(MAX, bytes / BYTES);
    }

    /** The memory that entries take in addition to their bytes on the wire. */
    public static long bytes(int entries) {
        return BYTES * Math.max(0, entries);
    }
}
