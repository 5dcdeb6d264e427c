package io.raftlog.broker.storage;

/**
 * Limits of free disk space.
 *
 * <p>Immutable.
 *
 * @param writeBytes the free space below which new records are refused
 * @param resumeBytes the free space at which records are accepted again; the gap to {@code writeBytes} is hysteresis
 * @param startBytes the free space below which a node does not start, because the first write to its Raft log would
 *     halt it
 * @param ballastBytes the size of the ballast file, which reserves space and is deleted when the node needs that space
 *     to start
 */
public record SpaceLimits(long writeBytes, long resumeBytes, long startBytes, long ballastBytes) {
    private static final long MIB = 1 << 20;
    private static final long MIN_DEFAULT_BYTES = 32 * MIB;
    private static final long MAX_DEFAULT_BYTES = 1024 * MIB;
    /** The space needed to start, for the Raft logs that the journal is replayed into. */
    private static final long START_BYTES = 8 * MIB;

    /**
     * @param configuredBytes the free space below which records are refused; 0 for a twentieth of the disk, at least 32
     *     MiB and at most 1 GiB
     * @param ballastBytes the configured size of the ballast file; it is capped at a fiftieth of the disk, if that
     *     suffices for a start
     */
    public static SpaceLimits of(long configuredBytes, long ballastBytes, long totalBytes) {
        long write = configuredBytes > 0
                ? configuredBytes
                : Math.max(MIN_DEFAULT_BYTES, Math.min(MAX_DEFAULT_BYTES, totalBytes / 20));
        long start = Math.min(START_BYTES, Math.max(MIB, totalBytes / 20));
        return new SpaceLimits(
                write, write + write / 10, start, Math.min(ballastBytes, Math.max(start + MIB, totalBytes / 50)));
    }

    /** The free space below which a follower refuses records, unless a commit needs it. */
    long followerBytes() {
        return Math.max(startBytes, Math.min(writeBytes, MAX_DEFAULT_BYTES) / 2);
    }
}
