package io.raftlog.log;

/**
 * The range of offsets that a log must hold according to its checkpoint. Recovery checks the log against this range.
 *
 * <p>Immutable.
 *
 * @param startOffset log start offset: segments wholly below it may have been deleted
 * @param endOffset exclusive; everything below it was forced to disk
 */
public record CheckpointedExtent(long startOffset, long endOffset) {
    /** The extent of a log that has no checkpoint. */
    public static final CheckpointedExtent NONE = new CheckpointedExtent(0, 0);

    public CheckpointedExtent {
        if (startOffset < 0 || endOffset < startOffset) {
            throw new IllegalArgumentException("invalid log extent from offset " + startOffset + " to " + endOffset);
        }
    }
}
