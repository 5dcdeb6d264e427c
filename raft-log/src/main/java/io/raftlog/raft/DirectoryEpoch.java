package io.raftlog.raft;

import java.nio.ByteBuffer;

/**
 * A point in the life of a node's data directory, as announced to one peer. A directory whose epoch is lower than the one
 * that the peer remembers was replaced or rolled back, and may lack entries that its node has acknowledged.
 *
 * <p>Immutable.
 *
 * @param ordinal orders the directories that a node has had; 0 for one that has not registered yet
 * @param sequence increases while the directory is in contact with the peer
 */
public record DirectoryEpoch(long ordinal, long sequence) implements Comparable<DirectoryEpoch> {
    public static final DirectoryEpoch NONE = new DirectoryEpoch(0, 0);
    public static final int BYTES = 2 * Long.BYTES;

    public static DirectoryEpoch read(ByteBuffer in) {
        return new DirectoryEpoch(in.getLong(), in.getLong());
    }

    public ByteBuffer writeTo(ByteBuffer out) {
        return out.putLong(ordinal).putLong(sequence);
    }

    @Override
    public int compareTo(DirectoryEpoch other) {
        return ordinal == other.ordinal ? Long.compare(sequence, other.sequence) : Long.compare(ordinal, other.ordinal);
    }
}
