package io.raftlog.broker.storage;

/**
 * Limits of free disk space.
 *
 * <p>Immutable.
 *
 * @param writeBytes with less, new records are refused
 * @param writeAgainBytes with at least this much they are accepted again; above writeBytes, to avoid switching back and
 *     forth
 * @param startBytes with less, a node does not start: the first write to its Raft log would halt it
 * @param ballastBytes size of the file that is deleted so that the node can start
 */
public record SpaceLimits(long writeBytes, long writeAgainBytes, long startBytes, long ballastBytes) {
    private static final long MIB = 1 << 20;
    private static final long LEAST_BY_DEFAULT = 32 * MIB;
    private static final long MOST_BY_DEFAULT = 1024 * MIB;
    /** Two segments of a Raft log. */
    private static final long START = 8 * MIB;

    /**
     * @param configuredBytes what new records need; 0 for a twentieth of the disk, at least 32 MiB and at most 1 GiB
     * @param ballastBytes reduced to a fiftieth of the disk if it is more
     */
    public static SpaceLimits of(long configuredBytes, long ballastBytes, long totalBytes) {
        long write = configuredBytes > 0
                ? configuredBytes
                : Math.max(LEAST_BY_DEFAULT, Math.min(MOST_BY_DEFAULT, totalBytes / 20));
        return new SpaceLimits(
                write,
                write + write / 10,
                Math.min(START, Math.max(MIB, totalBytes / 20)),
                Math.min(ballastBytes, totalBytes / 50));
    }
}
