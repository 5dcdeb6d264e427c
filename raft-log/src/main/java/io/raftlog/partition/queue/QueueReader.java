package io.raftlog.partition.queue;

import java.util.List;
import java.util.Optional;

/** The log as one acquisition sees it. Confined to that acquisition. */
public interface QueueReader {
    /** The offsets from {@code first}, inclusive, to {@code end}, exclusive. */
    record Run(long first, long end) {}

    /**
     * A record batch.
     *
     * @param end the offset after the batch
     * @param records the offsets that have a record to deliver; none in a marker or in an aborted batch
     */
    record Batch(long end, long maxTimestamp, List<Run> records) {}

    /** The offset up to which the worker may read, exclusive. */
    long endOffset();

    /** Reads the batch with this offset. Offsets never decrease. Empty if the acquisition has read enough. */
    Optional<Batch> read(long offset);

    /**
     * Returns {@code offset} if it can be read now. Otherwise it is being downloaded from the bucket, or is unavailable there, and the result
     * is a later offset to try. The caller of the acquisition then waits for that download.
     */
    default long firstAvailable(long offset) {
        return offset;
    }

    /** Adds the batch that was read last to the response, unless it is there already. Returns false if it does not fit. */
    boolean keep();
}
