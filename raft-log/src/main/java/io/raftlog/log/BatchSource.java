package io.raftlog.log;

import java.io.IOException;
import java.util.List;

/** A node with copies of a partition's log, from which another copy can be repaired. */
@FunctionalInterface
public interface BatchSource {

    /**
     * Returns, for each copy, the first intact batches that have offsets from {@code fromOffset} (inclusive) to {@code toOffset} (exclusive). Blocks.
     *
     * @throws IOException if it is unknown whether the node has any
     */
    List<IntactBatches> read(long fromOffset, long toOffset) throws IOException;
}
