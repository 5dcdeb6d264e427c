package io.raftlog.tools.admin.search;

import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.Record;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.format.RecordView;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.schema.Decoded;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Scans offsets of one partition in the order of a search, and queues the hits. Between reads it holds only copies of
 * its hits, and during a read one decompressed batch.
 *
 * <p>Confined to one thread.
 */
final class PartitionScan {
    static final int MAX_BATCH_BYTES = 16 << 20;

    /** A header takes two bytes in a batch, but about a hundred in memory. */
    static final int MAX_HEADERS = 1_000;

    /** The most records of a batch that are decoded at once. A batch may have millions. */
    static final int MAX_DECODED_RECORDS = 1 << 16;

    private static final int MAX_READ_BYTES = 2 << 20;

    /** An estimate of the memory of a hit or a header, without its bytes. */
    private static final int OBJECT_BYTES = 128;

    private final Search search;
    private final TopicPartition partition;
    private final boolean forward;
    private final long shareBytes;
    private final int readBytes;
    private final Deque<Hit> hits = new ArrayDeque<>();
    private OffsetRange unscanned;
    private long lastTimestamp;
    private boolean hasRead;

    /** How many offsets the next backward read steps back. */
    private long window;

    private int wantedHits;
    private long hitBytes;

    /** @param shareBytes this partition's share of the budget, which limits a read and its hits */
    PartitionScan(Search search, OffsetRange range, long shareBytes, int firstWindow) {
        this.search = search;
        this.partition = new TopicPartition(search.topic(), range.partition());
        this.forward = search.order() == Order.OLDEST_FIRST;
        this.shareBytes = Math.max(1, shareBytes);
        this.readBytes = (int) Math.min(this.shareBytes, MAX_READ_BYTES);
        this.unscanned = range;
        this.lastTimestamp = forward ? Long.MIN_VALUE : Long.MAX_VALUE;
        this.window = firstWindow;
    }

    boolean hasRead() {
        return hasRead;
    }

    boolean hasHit() {
        return !hits.isEmpty();
    }

    Hit takeHit() {
        return hits.remove();
    }

    /** The timestamp of the next hit, or else of the last record that was scanned. */
    long timestamp() {
        return hasHit() ? hits.element().timestamp() : lastTimestamp;
    }

    /** The offsets that are not scanned yet, extended to the hits that are not taken yet. */
    OffsetRange remaining() {
        if (!hasHit()) {
            return unscanned;
        }
        OffsetRange next = hits.element().offsets();
        return forward
                ? new OffsetRange(next.partition(), next.from(), unscanned.to())
                : new OffsetRange(next.partition(), unscanned.from(), next.to());
    }

    /** Reads batches and scans them for up to {@code wanted} hits. Returns whether any offset was passed. */
    boolean read(int wanted) {
        OffsetRange before = unscanned;
        hasRead = true;
        wantedHits = wanted;
        hitBytes = 0;
        if (forward) {
            scan(batchesAt(unscanned.from()));
        } else {
            readBackward();
        }
        return !unscanned.equals(before);
    }

    /** A log can only be read forward. So this steps back by a window, and narrows it until one read covers it. */
    private void readBackward() {
        while (true) {
            long start = Math.max(unscanned.from(), unscanned.to() - window);
            List<RecordBatch> batches = batchesAt(start);
            if (batches.isEmpty()) {
                return;
            }
            long end = batches.getLast().nextOffset();
            long bytes = batches.stream().mapToLong(RecordBatch::sizeInBytes).sum();
            window = Math.max(1, (long) (0.75 * (end - start) * readBytes / bytes));
            if (end >= unscanned.to()) {
                Collections.reverse(batches);
                if (scan(batches)) {
                    pass(start, end);
                }
                return;
            }
            window = Math.min(window, (unscanned.to() - start + 1) / 2);
        }
    }

    private List<RecordBatch> batchesAt(long offset) {
        List<RecordBatch> batches = new ArrayList<>();
        RecordBatches.in(search.log().read(partition.partition(), offset, readBytes))
                .forEach(batches::add);
        return batches;
    }

    /** Returns whether all batches were scanned to their end. */
    private boolean scan(List<RecordBatch> batches) {
        for (RecordBatch batch : batches) {
            OffsetRange offsets = unscanned.within(batch.baseOffset(), batch.nextOffset());
            if (!offsets.isEmpty() && !scan(batch, offsets)) {
                return false;
            }
            pass(batch.baseOffset(), batch.nextOffset());
            if (!offsets.isEmpty() && hasEnough()) {
                return false;
            }
        }
        return true;
    }

    /** Returns whether all of these offsets of the batch were scanned. Passes at least one. */
    private boolean scan(RecordBatch batch, OffsetRange offsets) {
        if (!batch.crcMatches()) {
            throw CommandFailure.of(
                    ErrorCode.CORRUPT_BATCH, partition + ": the leader sent " + batch + " with a wrong checksum");
        }
        Iterator<Record> all;
        try {
            all = batch.records(MAX_BATCH_BYTES).iterator();
        } catch (CorruptBatchException e) {
            // The leader has validated the batch, and its CRC matches. So only the size limit can fail here.
            search.budget().scanned(MAX_BATCH_BYTES);
            skip(offsets, batch.maxTimestamp(), "too large to show: the batch decompresses to more than 16 MiB");
            return true;
        }
        Deque<Record> records = new ArrayDeque<>();
        boolean complete = true;
        while (all.hasNext() && (complete || !forward)) {
            Record record = all.next();
            if (offsets.contains(record.offset())) {
                records.add(record);
            }
            if (records.size() > MAX_DECODED_RECORDS) {
                complete = false;
                var _ = forward ? records.removeLast() : records.removeFirst();
            }
        }
        while (!records.isEmpty()) {
            Record record = forward ? records.removeFirst() : records.removeLast();
            examine(record, batch.leaderEpoch());
            pass(record.offset(), record.offset() + 1);
            if (hasEnough()) {
                return complete && records.isEmpty();
            }
        }
        return complete;
    }

    private void examine(Record record, int leaderEpoch) {
        lastTimestamp = record.timestamp();
        OffsetRange offset = new OffsetRange(partition.partition(), record.offset(), record.offset() + 1);
        if (record.headerCount() > MAX_HEADERS) {
            skip(offset, lastTimestamp, "too large to show: it has " + Units.count(record.headerCount()) + " headers");
            return;
        }
        long bytes = length(record.key())
                + length(record.value())
                + record.headers().stream()
                        .mapToLong(header -> header.key().length() + length(header.value()))
                        .sum();
        search.budget().scanned(bytes);
        if (bytes > search.maxRecordBytes()) {
            skip(offset, lastTimestamp, "too large for this search: it has " + Units.bytes(bytes));
            return;
        }
        RecordView view = new RecordView(
                partition.topic(),
                partition.partition(),
                record.offset(),
                leaderEpoch,
                record.timestamp(),
                Record.copy(record.key()),
                Record.copy(record.value()),
                record.headers().stream()
                        .map(header -> new RecordView.HeaderView(header.key(), header.valueBytes()))
                        .toList());
        filter(view, offset, bytes);
    }

    private void filter(RecordView view, OffsetRange offset, long bytes) {
        Decoded decoded = search.decoder().decode(view);
        long growth = Math.max(0, size(decoded.record()) - size(view));
        search.budget().scanned(growth);
        if (bytes + growth > search.maxRecordBytes() && !search.filter().isEmpty()) {
            skip(offset, lastTimestamp, "too large for this search: its JSON has " + Units.bytes(bytes + growth));
        } else if (search.filter().matches(decoded.record())) {
            add(
                    new Hit.Match(view, decoded),
                    bytes + growth + (long) OBJECT_BYTES * view.headers().size());
        } else if (decoded.hidesFields()) {
            skip(offset, lastTimestamp, "not decoded: " + decoded.problem());
        }
    }

    private static long size(RecordView record) {
        return (record.key() == null ? 0L : record.key().length) + (record.value() == null ? 0 : record.value().length);
    }

    private static long length(@Nullable ByteBuffer bytes) {
        return bytes == null ? 0 : bytes.remaining();
    }

    private void skip(OffsetRange offsets, long timestamp, String reason) {
        add(new Hit.Skipped(offsets, timestamp, reason), 0);
    }

    private void add(Hit hit, long bytes) {
        hits.add(hit);
        hitBytes += OBJECT_BYTES + bytes;
        search.budget().held(OBJECT_BYTES + bytes);
    }

    private boolean hasEnough() {
        return hits.size() >= wantedHits
                || hitBytes >= shareBytes
                || search.budget().isSpent();
    }

    /** Marks these offsets as scanned, with all that precede them in the order of the search. */
    private void pass(long from, long to) {
        unscanned = forward
                ? unscanned.within(Math.min(to, unscanned.to()), Long.MAX_VALUE)
                : unscanned.within(0, Math.max(from, unscanned.from()));
    }
}
