package io.raftlog.tools.admin.search;

/**
 * Offsets of one partition, from {@code from}, inclusive, to {@code to}, exclusive. Empty unless {@code from < to}.
 *
 * <p>Immutable.
 */
public record OffsetRange(int partition, long from, long to) {
    /** The number of offsets. Compaction and transactions leave offsets without a record. */
    public long size() {
        return Math.max(0, to - from);
    }

    public boolean isEmpty() {
        return from >= to;
    }

    public boolean contains(long offset) {
        return from <= offset && offset < to;
    }

    OffsetRange within(long min, long max) {
        return new OffsetRange(partition, Math.max(from, min), Math.min(to, max));
    }
}
