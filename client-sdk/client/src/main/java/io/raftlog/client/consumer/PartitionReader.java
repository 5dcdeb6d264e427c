package io.raftlog.client.consumer;

import io.raftlog.client.routing.Failure;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.record.CodecUnavailableException;
import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.Record;
import io.raftlog.record.RecordBatch;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Optional;
import java.util.Queue;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One partition on the application's side: its position, and the records that have arrived.
 *
 * <p>Confined to the thread that polls.
 */
public final class PartitionReader {
    /** Receives records one by one. */
    public interface Sink {
        void accept(Record record, int leaderEpoch);
    }

    private final TopicPartition partition;
    private final LongConsumer consumedBytes;
    private final Queue<RecordBatch> buffered = new ArrayDeque<>();
    private long position;
    /** The offset after the last record that was returned since the last seek. */
    private long returned;

    private long generation = -1;
    private @Nullable RecordBatch current;
    private @Nullable Iterator<Record> records;
    private @Nullable Record peeked;
    private FetchEvent.@Nullable Failed error;

    /** @param consumedBytes called for every batch that was read to its end */
    public PartitionReader(TopicPartition partition, LongConsumer consumedBytes) {
        this.partition = partition;
        this.consumedBytes = consumedBytes;
    }

    /** The offset of the next record to return. */
    public long position() {
        return position;
    }

    /**
     * Advances an offset past transaction markers and compacted records: if it is the offset after the last returned
     * record, the result is the position. Any other offset is returned unchanged.
     */
    public long nextAfter(long offset) {
        return offset == returned ? position : offset;
    }

    /** Sets the position, in a generation that was never used before, and discards what has arrived. */
    public void seek(long offset, long newGeneration) {
        position = offset;
        returned = offset;
        generation = newGeneration;
        buffered.clear();
        error = null;
        dropCurrent();
    }

    public void accept(FetchEvent.Batches batches) {
        if (batches.generation() == generation) {
            buffered.addAll(batches.batches());
        }
    }

    public void accept(FetchEvent.Failed event) {
        if (event.generation() == generation) {
            error = event;
        }
    }

    /** Why fetching has stopped; empty until all records that arrived before the error have been returned. */
    public Optional<FetchEvent.Failed> error() {
        return buffered.isEmpty() && current == null ? Optional.ofNullable(error) : Optional.empty();
    }

    /**
     * Passes at most {@code max} records to the sink, moves the position after them, and returns their number. If a
     * batch cannot be decoded, the records before it are passed first; then {@link #error} reports the failure.
     */
    public int read(int max, Sink sink) {
        int count = 0;
        while (count < max && advance()) {
            Record record = peeked;
            RecordBatch batch = current;
            if (record == null || batch == null) {
                throw new IllegalStateException("advanced to nothing");
            }
            peeked = null;
            position = record.offset() + 1;
            returned = position;
            sink.accept(record, batch.leaderEpoch());
            count++;
        }
        return count;
    }

    /** Finds the next record at or after the position; false if none has arrived. */
    private boolean advance() {
        while (peeked == null) {
            RecordBatch batch = current;
            if (batch == null) {
                batch = buffered.poll();
                if (batch == null) {
                    return false;
                }
                current = batch;
                records = null;
            }
            try {
                if (records == null) {
                    records = batch.records(RecordBatch.MAX_UNCOMPRESSED_BYTES).iterator();
                }
                if (records.hasNext()) {
                    Record next = records.next();
                    peeked = next.offset() >= position ? next : null;
                    continue;
                }
            } catch (CorruptBatchException e) {
                undecodable(
                        batch,
                        ErrorCode.CORRUPT_BATCH,
                        e.getMessage(),
                        "seek to " + batch.nextOffset() + " to leave it out");
                return false;
            } catch (CodecUnavailableException e) {
                undecodable(batch, ErrorCode.UNSUPPORTED_BATCH, e.getMessage(), CodecUnavailableException.HINT);
                return false;
            }
            position = Math.max(position, batch.nextOffset());
            consumedBytes.accept(batch.sizeInBytes());
            dropCurrent();
        }
        return true;
    }

    private void undecodable(RecordBatch batch, ErrorCode code, @Nullable String why, String hint) {
        buffered.clear();
        dropCurrent();
        error = new FetchEvent.Failed(
                partition,
                generation,
                Failure.of(
                        code, partition + ": " + batch + " cannot be decoded at offset " + position + ": " + why, hint),
                -1,
                -1);
    }

    private void dropCurrent() {
        current = null;
        records = null;
        peeked = null;
    }
}
