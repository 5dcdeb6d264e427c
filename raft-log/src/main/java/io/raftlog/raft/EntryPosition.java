package io.raftlog.raft;

/**
 * Identifies an entry of a Raft log: two entries of a group with the same term and index are the same (Raft §5.3).
 *
 * <p>Immutable.
 */
public record EntryPosition(long term, long index) {
    /** The position before the first entry of any log. */
    public static final EntryPosition NONE = new EntryPosition(0, -1);

    public boolean isNone() {
        return index < 0;
    }

    @Override
    public String toString() {
        return isNone() ? "no entry" : "entry " + index + " of term " + term;
    }
}
