package io.raftlog.partition;

import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * The end of a partition's log that was written so recently that it is in the page cache. An event loop may read it without waiting for the
 * disk. The appends are counted in windows, and the last two are recent.
 *
 * <p>Immutable.
 */
record RecentAppends(Window older, Window newer, long endOffset) {
    static final int WINDOW_BYTES = 64 << 10;
    static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Even under memory pressure, the kernel keeps pages for this long. */
    static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(5);

    static final RecentAppends NONE = new RecentAppends(Window.NONE, Window.NONE, -1);

    record Window(long baseOffset, long bytes, long startNanos) {
        static final Window NONE = new Window(Long.MAX_VALUE, 0, 0);

        boolean hasRecently(long offset, long nowNanos) {
            return offset >= baseOffset && nowNanos - startNanos < MAX_AGE_NANOS;
        }
    }

    RecentAppends with(long baseOffset, long nextOffset, long bytes, long nowNanos) {
        var next = new Window(baseOffset, bytes, nowNanos);
        if (baseOffset != endOffset) {
            // A seed or a truncation lies in between.
            return new RecentAppends(Window.NONE, next, nextOffset);
        }
        return newer.bytes >= WINDOW_BYTES || nowNanos - newer.startNanos >= WINDOW_NANOS
                ? new RecentAppends(newer, next, nextOffset)
                : new RecentAppends(
                        older, new Window(newer.baseOffset, newer.bytes + bytes, newer.startNanos), nextOffset);
    }

    /** See {@link PartitionReplica#recentBytesFrom}. */
    OptionalLong bytesFrom(long offset, long highWatermark, long nowNanos) {
        if (offset >= highWatermark) {
            return OptionalLong.of(0);
        }
        if (endOffset < highWatermark) {
            return OptionalLong.empty();
        }
        if (newer.hasRecently(offset, nowNanos)) {
            return OptionalLong.of(newer.bytes);
        }
        return older.hasRecently(offset, nowNanos) ? OptionalLong.of(older.bytes + newer.bytes) : OptionalLong.empty();
    }
}
