package io.raftlog.tools.backup;

import io.raftlog.record.RecordBatch;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;

/**
 * Selects the batches by which a later backup recognizes a partition's log without reading it again. A log that has the last batch, with the
 * same offset and leader epoch, has had all earlier ones (Raft §5.3). But it may return others of them, which the further witnesses detect.
 *
 * <p>Confined to one thread at a time.
 */
final class Witnesses {
    /** Each witness costs the next backup a request. The newest ones are kept, because histories part at their ends. */
    private static final int MAX_PER_KIND = 32;

    enum Kind {
        /** Records are missing before the batch or in it. They return if the log is rolled back to before a compaction or an abort. */
        GAP,
        /** A gap that is most likely a marker. It is a kind of its own, so that markers do not displace the other gaps. */
        MARKER,
        /** The last batch of a transactional producer, whose marker may be an abort in another history; or the last of all others. */
        LAST
    }

    /**
     * The first batch with records from an offset on.
     *
     * @param end the offset after the batch
     * @param producerId that of a transactional batch, or else -1
     */
    record Witness(Kind kind, long from, long end, int leaderEpoch, int crc, long producerId) {
        static Witness of(Kind kind, long from, RecordBatch batch) {
            long producerId = batch.isTransactional() ? batch.producerId() : RecordBatch.NO_PRODUCER_ID;
            return new Witness(kind, from, batch.nextOffset(), batch.leaderEpoch(), batch.crc(), producerId);
        }

        boolean is(RecordBatch batch) {
            return equals(of(kind, from, batch));
        }
    }

    private final Map<Kind, SequencedMap<Long, Witness>> byKind = new EnumMap<>(Kind.class);
    private long next;
    private boolean expectsMarker;

    /** @param next the offset from which batches are added */
    Witnesses(List<Witness> inherited, long next) {
        this.next = next;
        inherited.forEach(this::add);
    }

    /** Takes the next batch with records. */
    void add(RecordBatch batch) {
        long missing = Math.max(0, batch.baseOffset() - next) + batch.offsets() - batch.count();
        if (missing > 0) {
            add(Witness.of(missing == 1 && expectsMarker ? Kind.MARKER : Kind.GAP, next, batch));
        }
        add(Witness.of(Kind.LAST, batch.baseOffset(), batch));
        next = batch.nextOffset();
        expectsMarker = batch.isTransactional();
    }

    private void add(Witness witness) {
        SequencedMap<Long, Witness> ofKind = byKind.computeIfAbsent(witness.kind(), _ -> new LinkedHashMap<>());
        ofKind.putLast(witness.kind() == Kind.LAST ? witness.producerId() : witness.end(), witness);
        if (ofKind.size() > MAX_PER_KIND) {
            ofKind.pollFirstEntry();
        }
    }

    /** The last batch comes last. */
    List<Witness> list() {
        return byKind.values().stream()
                .flatMap(ofKind -> ofKind.values().stream())
                .toList();
    }
}
