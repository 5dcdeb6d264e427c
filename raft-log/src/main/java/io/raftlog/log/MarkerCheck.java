package io.raftlog.log;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.record.RecordBatch;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Compares what the transaction indexes say about batches with the markers that end their transactions. Compaction needs
 * this, because it would make a wrong index come true.
 *
 * <p>Used by one thread at a time.
 */
public final class MarkerCheck {
    /** The offsets of one transaction's batches, as judged by the index. */
    private record Verdicts(long firstAborted, long lastCommitted) {
        static final long NONE_ABORTED = Long.MAX_VALUE;
        static final long NONE_COMMITTED = -1;

        Verdicts and(Verdicts other) {
            return new Verdicts(
                    Math.min(firstAborted, other.firstAborted), Math.max(lastCommitted, other.lastCommitted));
        }
    }

    private final PartitionLog log;

    /** The verdicts that await a marker, by producer id. */
    private final Map<Long, Verdicts> pending = new HashMap<>();

    /** The offset after the last batch that was added. */
    private long nextOffset;

    public MarkerCheck(PartitionLog log) {
        this.log = log;
    }

    /**
     * Adds a batch whose CRC was checked. Between two calls of {@link #finish}, the batches must be consecutive.
     *
     * @param aborted whether the index says that the batch belongs to an aborted transaction
     * @throws CorruptLogException if it is a marker that contradicts the index
     */
    public void add(RecordBatch batch, boolean aborted) throws IOException {
        nextOffset = batch.nextOffset();
        if (batch.isControl()) {
            Verdicts verdicts = pending.remove(batch.producerId());
            if (verdicts != null) {
                compare(batch.producerId(), verdicts, AbortedTransaction.by(batch), batch.baseOffset());
            }
        } else if (batch.isTransactional()) {
            pending.merge(
                    batch.producerId(),
                    aborted
                            ? new Verdicts(batch.baseOffset(), Verdicts.NONE_COMMITTED)
                            : new Verdicts(Verdicts.NONE_ABORTED, batch.baseOffset()),
                    Verdicts::and);
        }
    }

    /**
     * Reads on to the markers of all batches that were added. Those batches must lie below the last stable offset.
     *
     * @throws CorruptLogException if a marker is damaged or contradicts the index. It names the file to be rebuilt
     */
    public void finish() throws IOException {
        LogView view = log.view();
        for (int i = view.indexOf(nextOffset); i < view.segments().size() && !pending.isEmpty(); i++) {
            Segment segment = view.segments().get(i);
            if (!segment.retain()) {
                throw new CleaningStoppedException(segment.path() + " was deleted while it was cleaned");
            }
            try {
                addMarkers(segment.scanFrom(nextOffset, view.limitOf(segment)));
            } finally {
                segment.release();
            }
        }
        for (Map.Entry<Long, Verdicts> unended : pending.entrySet()) {
            compare(unended.getKey(), unended.getValue(), Optional.empty(), view.endOffset());
        }
        pending.clear();
    }

    private void addMarkers(BatchCursor cursor) throws IOException {
        while (!pending.isEmpty() && cursor.nextTo(nextOffset)) {
            if (cursor.header().control()) {
                cursor.requireCrc();
                add(cursor.batch(), false);
            }
        }
    }

    private void compare(long producerId, Verdicts verdicts, Optional<AbortedTransaction> abort, long markerOffset)
            throws IOException {
        long abortedFrom = abort.map(AbortedTransaction::firstOffset).orElse(Verdicts.NONE_ABORTED);
        if (verdicts.lastCommitted() >= abortedFrom) {
            throw mismatch(markerOffset, verdicts.lastCommitted(), "was aborted");
        }
        if (verdicts.firstAborted() < abortedFrom) {
            long wrongEntry = log.abortedIn(verdicts.firstAborted(), verdicts.firstAborted() + 1).stream()
                    .filter(entry -> entry.producerId() == producerId)
                    .mapToLong(AbortedTransaction::lastOffset)
                    .max()
                    .orElse(markerOffset);
            throw mismatch(wrongEntry, verdicts.firstAborted(), "was not aborted");
        }
    }

    private CorruptLogException mismatch(long entryOffset, long batchOffset, String truth) {
        return new CorruptLogException(
                log.view().segmentOf(entryOffset).files().transactionIndex(),
                0,
                "does not match the markers in the log file: the batch at offset " + batchOffset + " " + truth);
    }
}
