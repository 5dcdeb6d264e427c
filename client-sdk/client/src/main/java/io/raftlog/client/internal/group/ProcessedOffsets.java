package io.raftlog.client.internal.group;

import java.util.OptionalLong;
import java.util.TreeSet;

/**
 * Tracks the committable offset of a partition whose records finish out of order. This is the offset of the first
 * unfinished record, or the offset after the last delivered record if all have finished.
 *
 * <p>Confined to one thread at a time.
 */
public final class ProcessedOffsets {
    private final TreeSet<Long> inFlight = new TreeSet<>();
    private long delivered = -1;

    /** Marks a record as delivered to the application. Offsets must increase. */
    public void delivered(long offset) {
        if (offset <= delivered) {
            throw new IllegalArgumentException(
                    "offset " + offset + " is not greater than the last delivered offset " + delivered);
        }
        delivered = offset;
        inFlight.add(offset);
    }

    /** Marks a delivered record as finished. */
    public void done(long offset) {
        if (!inFlight.remove(offset)) {
            throw new IllegalArgumentException("offset " + offset + " was not delivered, or is finished already");
        }
    }

    /** Returns the offset below which all delivered records are finished, or empty if no record was delivered. */
    public OptionalLong committable() {
        if (delivered < 0) {
            return OptionalLong.empty();
        }
        return OptionalLong.of(inFlight.isEmpty() ? delivered + 1 : inFlight.first());
    }

    /** How many delivered records are unfinished. */
    public int inFlight() {
        return inFlight.size();
    }
}
