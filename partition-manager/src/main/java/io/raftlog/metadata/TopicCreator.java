package io.raftlog.metadata;

/**
 * Identifies the client that created a topic, so that nodes can open new replicas in a fair order. The components are
 * hashes: after a collision, two clients are merely scheduled as one.
 *
 * <p>Immutable.
 *
 * @param host a hash of the client's principal and address
 * @param connection a hash of the client's connection
 */
public record TopicCreator(int host, int connection) {
    public static final TopicCreator UNKNOWN = new TopicCreator(0, 0);

    /** The inverse of {@link #toLong}. */
    static TopicCreator fromLong(long stored) {
        return new TopicCreator((int) (stored >> Integer.SIZE), (int) stored);
    }

    /** Encodes the creator as it is stored in commands and snapshots. */
    long toLong() {
        return (long) host << Integer.SIZE | Integer.toUnsignedLong(connection);
    }
}
