package io.raftlog.partition;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Samples of the log's end offset over time. Producer expiration uses them to convert an idle time into an offset: the
 * end offset that the log had that long ago. The offset may be too low, if a sample is missing, but never too high.
 *
 * <p>Pure: the caller passes the time, from a monotonic clock. Confined to one thread at a time.
 */
final class LogEndHistory {
    private record Sample(long nanos, long endOffset) {}

    /** The samples within the maximum idle time, oldest first. */
    private final ArrayDeque<Sample> samples = new ArrayDeque<>();

    private final long maxIdleNanos;
    private final long intervalNanos;
    /** The newest sample that is older than the maximum idle time. */
    private @Nullable Sample oldest;

    /**
     * @param maxIdleTime the longest idle time that can be queried
     * @param interval the minimum interval between two samples
     */
    LogEndHistory(Duration maxIdleTime, Duration interval) {
        this.maxIdleNanos = maxIdleTime.toNanos();
        this.intervalNanos = interval.toNanos();
    }

    /** @param endOffset offset after the last record */
    void add(long nowNanos, long endOffset) {
        while (!samples.isEmpty() && nowNanos - samples.getFirst().nanos() >= maxIdleNanos) {
            oldest = samples.removeFirst();
        }
        if (samples.isEmpty() || nowNanos - samples.getLast().nanos() >= intervalNanos) {
            samples.addLast(new Sample(nowNanos, endOffset));
        }
    }

    /** The offset below which every record was appended at least {@code idleTime} ago; empty if unknown. */
    OptionalLong idleBelow(long nowNanos, Duration idleTime) {
        Iterator<Sample> newestFirst = samples.descendingIterator();
        while (newestFirst.hasNext()) {
            Sample sample = newestFirst.next();
            if (nowNanos - sample.nanos() >= idleTime.toNanos()) {
                return OptionalLong.of(sample.endOffset());
            }
        }
        return oldest == null ? OptionalLong.empty() : OptionalLong.of(oldest.endOffset());
    }
}
