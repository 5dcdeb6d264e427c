package io.raftlog.log;

import io.raftlog.record.TransactionMarker;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Builds the indexes of a segment from its intact batches, and notes what they lack because of damaged ones.
 *
 * <p>Confined to one thread.
 */
final class IndexRebuild {

    private final SegmentIndexes indexes;
    private final List<Damage> damage = new ArrayList<>();

    /** All transactions that begin below this offset have ended before the current batch. */
    private long lastStableOffset;

    private long undecidedFrom = SegmentCondition.DECIDED;

    /** @param indexes empty */
    IndexRebuild(SegmentIndexes indexes) {
        this.indexes = indexes;
    }

    /** Adds the current step of a scan. */
    void add(SegmentScan scan) throws IOException {
        Damage found = scan.damage();
        if (found != null) {
            damage.add(found);
            if (found.mayHideMarker()) {
                undecidedFrom = Math.min(undecidedFrom, lastStableOffset);
            }
            return;
        }
        BatchCursor batch = scan.batch();
        indexes.add(batch.span(), batch.position());
        if (batch.header().control()) {
            TransactionMarker.in(batch.batch()).ifPresent(marker -> lastStableOffset = marker.lastStableOffset());
        }
    }

    SegmentIndexes indexes() {
        return indexes;
    }

    /** The damage so far. Do not save the indexes unless it is empty. */
    List<Damage> damage() {
        return damage;
    }

    SegmentCondition condition() {
        return damage.isEmpty()
                ? SegmentCondition.INTACT
                : new SegmentCondition(
                        damage, false, Optional.of("its indexes lack the damaged batches"), undecidedFrom);
    }
}
