package io.raftlog.broker.runtime;

/**
 * Limits the number of list entries in one request, and estimates their memory. Applies to gRPC and to Kafka's
 * protocol.
 */
public final class ListEntries {
    /** The maximum number of list entries in one request, summed over all its lists. */
    public static final int MAX = 100_000;

    /**
     * The number of list entries that add nothing to a request's memory estimate, because its fixed overhead covers
     * them.
     */
    public static final int FREE = 32;

    /**
     * A request whose arrays have at most this many elements in total is admitted even if memory is exhausted, so that
     * heartbeats and offset commits never wait for memory.
     */
    public static final int CONTROL = 128;

    /** The estimated heap bytes of one list entry: its objects, its futures and its part of the response. */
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
