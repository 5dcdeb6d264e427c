package io.raftlog.partition;

/**
 * A producer's latest transaction in a partition.
 *
 * <p>Immutable.
 *
 * @param number increases with each transaction of the producer
 * @param firstOffset offset of its first record, or of its marker if it has none
 * @param markerOffset offset of the marker that ended it; -1 while it is open
 */
public record LatestTransaction(long number, long firstOffset, long markerOffset) {
    private static final long OPEN = -1;

    static LatestTransaction begunAt(long offset, long number) {
        return new LatestTransaction(number, offset, OPEN);
    }

    public boolean open() {
        return markerOffset == OPEN;
    }
}
