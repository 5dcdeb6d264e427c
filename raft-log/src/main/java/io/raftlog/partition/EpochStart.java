package io.raftlog.partition;

import io.raftlog.record.RecordBatch;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongToIntFunction;

/**
 * The first offset written in a leader epoch.
 *
 * <p>Immutable.
 */
public record EpochStart(int epoch, long startOffset) {

    /** Maps an offset to its leader epoch, or to {@link RecordBatch#NO_LEADER_EPOCH} if it precedes all these epochs. */
    static LongToIntFunction byOffset(List<EpochStart> epochs) {
        var starts = new TreeMap<>(Map.of(Long.MIN_VALUE, RecordBatch.NO_LEADER_EPOCH));
        epochs.forEach(start -> starts.put(start.startOffset(), start.epoch()));
        return offset -> starts.floorEntry(offset).getValue();
    }
}
