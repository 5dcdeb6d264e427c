package io.raftlog.client.internal.consumer;

import io.raftlog.client.internal.routing.Failure;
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
 * Holds the consumer's position in one partition, and the fetched records that have not been returned yet.
 *
 * <p>Confined to the thread that polls.
 */
public final class PartitionReader {
    /** Receives the records that {@link #read} returns. */
    public interface Sink {
        void accept(Record record, int leaderEpoch);
    }

    private final TopicPartition partition;
    private final LongConsumer consumedBytes;
    private final Queue<RecordBatch> buffered = new ArrayDeque<>();
    private long position;
    /** The offset after the last returned record. A seek resets this field. */
    private long returned;

    private long generation = -1;
    private long highWatermark;
    private long finishedBytes;
    private @Nullable RecordBatch current;
    private @Nullable Iterator<Record> records;
    private @Nullable Record peeked;
    private FetchEvent.@Nullable Failed error;

    /**
     * Creates a reader.
     *
     * @param consumedBytes called at the end of a {@link #read} with the size of the batches that it has finished
     */
    public PartitionReader(TopicPartition partition, LongConsumer consumedBytes) {
        this.partition = partition;
        this.consumedBytes = consumedBytes;
    }

    /** The offset of the next record to return. */
    public long position() {
        return position;
    }

    /** The offsets between the position and the high watermark of the last fetch. */
    public long lag() {
        return Math.max(0, highWatermark - position);
    }

    /**
     * Advances {@code offset} past the transaction markers and compaction gaps that the reader has skipped: if it
     * directly follows the last returned record, the result is the current position. Any other offset is returned
     * unchanged.
     */
    public long nextAfter(long offset) {
        return offset == returned ? position : offset;
    }

    /** Sets the position and discards all buffered records. {@code newGeneration} must not have been used before. */
    public void seek(long offset, long newGeneration) {
        position = offset;
        returned = offset;
        generation = newGeneration;
        finishedBytes = 0;
        buffered.clear();
        error = null;
        dropCurrent();
    }

    public void accept(FetchEvent.Batches batches) {
        if (batches.generation() == generation) {
            buffered.addAll(batches.batches());
            highWatermark = batches.highWatermark();
        }
    }

    public void accept(FetchEvent.Failed event) {
        if (event.generation() == generation) {
            error = event;
        }
    }

    /**
     * Returns the error that stopped fetching. The error is withheld until all records fetched before it have been
     * read.
     */
    public Optional<FetchEvent.Failed> error() {
        return buffered.isEmpty() && current == null ? Optional.ofNullable(error) : Optional.empty();
    }

    /**
     * Passes at most {@code max} records to the sink, advances the position, and returns the number of records. Reading
     * stops at a batch that cannot be decoded, and {@link #error} then reports the failure.
     */
    public int read(int max, Sink sink) {
        int count = 0;
        while (count < max && advance()) {
            Record record = peeked;
            RecordBatch batch = current;
            if (record == null || batch == null) {
                throw new IllegalStateException("no record after a successful advance");
            }
            peeked = null;
            position = record.offset() + 1;
            returned = position;
            sink.accept(record, batch.leaderEpoch());
            count++;
        }
        // Each report wakes the fetcher's thread, so there is one for all batches.
        if (finishedBytes > 0) {
            consumedBytes.accept(finishedBytes);
            finishedBytes = 0;
        }
        return count;
    }

    /** Advances to the next record at or after the position. Returns false if no such record is buffered. */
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
                        "seek to " + batch.nextOffset() + " to skip it");
                return false;
            } catch (CodecUnavailableException e) {
                undecodable(batch, ErrorCode.UNSUPPORTED_BATCH, e.getMessage(), CodecUnavailableException.HINT);
                return false;
            }
            position = Math.max(position, batch.nextOffset());
            finishedBytes += batch.sizeInBytes();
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
