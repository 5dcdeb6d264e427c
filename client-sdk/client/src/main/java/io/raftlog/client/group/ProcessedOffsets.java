package io.raftlog.client.group;

import java.util.OptionalLong;
import java.util.TreeSet;

/**
 * Computes the offset that may be committed when records are finished in any order: that of the first unfinished
 * record, never beyond the last delivered one.
 *
 * <p>Confined to one thread at a time.
 */
public final class ProcessedOffsets {
    private final TreeSet<Long> inFlight = new TreeSet<>();
    private long delivered = -1;

    /** The record is passed to the application; offsets must grow. */
    public void delivered(long offset) {
        if (offset <= delivered) {
            throw new IllegalArgumentException("offset " + offset + " after " + delivered);
        }
        delivered = offset;
        inFlight.add(offset);
    }

    /** The application has finished a record. */
    public void done(long offset) {
        if (!inFlight.remove(offset)) {
            throw new IllegalArgumentException("offset " + offset + " was not delivered, or is finished already");
        }
    }

    /**
     * The offset that may be committed: everything delivered before it is finished. Empty before the first delivery.
     */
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
