package io.raftlog.log.compaction;

import io.raftlog.log.AbortedTransaction;
import io.raftlog.record.RecordBatch;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Recognizes the batches of aborted transactions. Read-committed consumers never see their records, so compaction
 * removes them and does not let them supersede earlier records with the same key.
 *
 * <p>Immutable.
 */
public final class AbortedRecords {
    /** For each producer id, maps the first offset of each aborted transaction to the offset of its marker. */
    private final Map<Long, TreeMap<Long, Long>> markers = new HashMap<>();

    public AbortedRecords(Collection<AbortedTransaction> transactions) {
        transactions.forEach(transaction -> markers.computeIfAbsent(transaction.producerId(), id -> new TreeMap<>())
                .put(transaction.firstOffset(), transaction.lastOffset()));
    }

    public boolean contains(RecordBatch batch) {
        return markerOf(batch).isPresent();
    }

    /** The offset of the marker that aborts a batch; empty if it is not aborted. */
    OptionalLong markerOf(RecordBatch batch) {
        if (!batch.isTransactional() || batch.isControl() || !markers.containsKey(batch.producerId())) {
            return OptionalLong.empty();
        }
        Map.Entry<Long, Long> latest = markers.get(batch.producerId()).floorEntry(batch.baseOffset());
        return latest != null && batch.baseOffset() < latest.getValue()
                ? OptionalLong.of(latest.getValue())
                : OptionalLong.empty();
    }
}
