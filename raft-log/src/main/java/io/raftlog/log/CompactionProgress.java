package io.raftlog.log;

/**
 * How far a log is compacted.
 *
 * <p>Immutable.
 *
 * @param firstDirtyOffset the first offset that is not compacted yet; below it, each key has only its latest record,
 *     which may be a tombstone
 * @param earliestDeleteHorizonMs the earliest time at which a tombstone in the compacted range may be dropped;
 *     {@link #NO_TOMBSTONE} if that range has no tombstone
 */
public record CompactionProgress(long firstDirtyOffset, long earliestDeleteHorizonMs) {
    /** The file in a log's directory that has its progress. */
    public static final String FILE = "compaction.mark";

    public static final long NO_TOMBSTONE = Long.MAX_VALUE;

    /** Nothing was compacted yet, or the progress is unknown. */
    public static final CompactionProgress NONE = new CompactionProgress(0, NO_TOMBSTONE);
}
