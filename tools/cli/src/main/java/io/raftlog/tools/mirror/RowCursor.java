package io.raftlog.tools.mirror;

import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.mirror.Comparison.Row;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * The records of a {@link Comparison.Reader} below an offset.
 *
 * <p>Confined to one thread.
 */
final class RowCursor {
    private static final Duration READ_TIMEOUT = Duration.ofMinutes(1);

    private final TopicPartition partition;
    private final Comparison.Reader reader;
    private final long end;
    private final MirrorClock clock;
    private final Deque<Row> rows = new ArrayDeque<>();

    RowCursor(TopicPartition partition, Comparison.Reader reader, long end, MirrorClock clock) {
        this.partition = partition;
        this.reader = reader;
        this.end = end;
        this.clock = clock;
    }

    /** The offset of the next record; at least the end if there is none. */
    long offset() {
        long advancedNanos = clock.nanoTime();
        while (rows.isEmpty() && reader.position() < end) {
            long position = reader.position();
            rows.addAll(reader.poll());
            advancedNanos = reader.position() > position ? clock.nanoTime() : advancedNanos;
            if (clock.nanoTime() - advancedNanos > READ_TIMEOUT.toNanos()) {
                throw CommandFailure.of(ErrorCode.TIMED_OUT, partition + " cannot be read at offset " + position);
            }
        }
        return rows.isEmpty() ? end : rows.element().offset();
    }

    /** Returns the next record if it has this offset, which is below the end. */
    @Nullable
    Row take(long offset) {
        return offset < end && offset() == offset ? rows.remove() : null;
    }

    /** Skips the records below an offset, and returns the offset of the first; the maximum if there is none. */
    long skipTo(long offset) {
        long first = Long.MAX_VALUE;
        while (offset() < Math.min(offset, end)) {
            first = Math.min(first, rows.remove().offset());
        }
        return first;
    }
}
