package io.raftlog.log.remote;

import com.google.common.io.ByteSource;
import io.raftlog.log.AbortedTransaction;
import io.raftlog.log.PartitionLog;
import io.raftlog.log.StoredBatches;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import io.raftlog.record.TransactionMarker;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.zip.CRC32C;

/**
 * Committed batches, as the two objects of a {@link RemoteSegment}. The objects depend only on the batches, so a lost object can be written
 * again from any copy of these. Each read checks the CRCs and the leader epochs.
 *
 * <p>Immutable.
 */
public final class RemoteUpload {
    /** Smaller segments are joined up to this size, and larger ones are divided. */
    public static final int MAX_BYTES = 128 << 20;

    private static final int PART_BYTES = 1 << 20;

    /** Bounds the heap that an index takes. */
    private static final int MAX_ABORTED = 16_384;

    /** The committed part of a partition. Ranges include {@code from}, and exclude {@code to}. */
    interface Source {
        /** Returns about {@link #PART_BYTES} of whole batches, beginning with the one that has {@code from}. */
        ByteBuffer read(long from, long to) throws IOException;

        /** See {@link PartitionLog#abortedIn}. */
        List<AbortedTransaction> abortedIn(long from, long to) throws IOException;
    }

    private record LocalSource(PartitionLog log) implements Source {
        @Override
        public ByteBuffer read(long from, long to) throws IOException {
            try (StoredBatches batches = log.find(from, to, PART_BYTES)) {
                if (batches.sizeInBytes() == 0) {
                    throw new IOException(log.directory() + " has no whole batch from offset " + from + " to " + to);
                }
                return batches.read();
            }
        }

        @Override
        public List<AbortedTransaction> abortedIn(long from, long to) throws IOException {
            return log.abortedIn(from, to);
        }
    }

    private final Source log;
    private final RemoteSegment segment;
    private final byte[] index;

    /** The CRC-32C of all batches. */
    private final long crc;

    private RemoteUpload(Source log, RemoteSegment segment, byte[] index, long crc) {
        this.log = log;
        this.segment = segment;
        this.index = index;
        this.crc = crc;
    }

    /**
     * Reads the batches of the next upload. Blocks.
     *
     * @param from the first offset, inclusive
     * @param to where a batch ends, at most the last stable offset. The upload may end earlier
     * @param committedEnd the end of the committed batches, which have the markers of all transactions below {@code to}
     * @throws io.raftlog.log.disk.CorruptLogException if a batch is damaged; the read has started its repair
     */
    public static RemoteUpload of(PartitionLog log, long from, long to, long committedEnd, int generation, long nowMs)
            throws IOException {
        return of(new LocalSource(log), from, to, committedEnd, generation, nowMs);
    }

    static RemoteUpload of(Source log, long from, long to, long committedEnd, int generation, long nowMs)
            throws IOException {
        var parts = new Parts(from);
        var transactions = new OpenTransactions(log);
        boolean full = false;
        while (!full && parts.nextOffset < to) {
            for (RecordBatch batch : RecordBatches.in(log.read(parts.nextOffset, to))) {
                full = parts.bytes + batch.sizeInBytes() > MAX_BYTES || transactions.aborted.size() >= MAX_ABORTED;
                if (full) {
                    break;
                }
                parts.add(batch);
                transactions.add(batch);
            }
        }
        byte[] index =
                new RemoteIndex(parts.finish(), transactions.finish(from, parts.nextOffset, committedEnd)).encode();
        var segment = new RemoteSegment(
                from,
                parts.nextOffset,
                parts.nextOffset,
                parts.bytes,
                parts.firstEpoch,
                parts.firstTimestamp,
                parts.firstTimestamp < 0
                        ? nowMs
                        : parts.finished.stream()
                                .mapToLong(RemoteIndex.Part::maxTimestamp)
                                .max()
                                .orElseThrow(),
                generation,
                RemoteIndex.hashOf(index));
        return new RemoteUpload(log, segment, index, parts.totalCrc.getValue());
    }

    public RemoteSegment segment() {
        return segment;
    }

    ByteSource index() {
        return ByteSource.wrap(index);
    }

    /**
     * Each stream reads the log again, and holds one part in the heap. If it gets other bytes this time, it fails before its end, so that they
     * replace no object.
     */
    ByteSource batches() {
        return new ByteSource() {
            @Override
            public long size() {
                return segment.sizeBytes();
            }

            @Override
            public InputStream openStream() {
                return new BatchStream();
            }
        };
    }

    private final class BatchStream extends InputStream {
        private final CRC32C readCrc = new CRC32C();
        private long nextOffset = segment.baseOffset();
        private ByteBuffer buffered = ByteBuffer.allocate(0);

        @Override
        public int read() throws IOException {
            return fill() ? Byte.toUnsignedInt(buffered.get()) : -1;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            if (!fill()) {
                return -1;
            }
            int count = Math.min(length, buffered.remaining());
            buffered.get(target, offset, count);
            return count;
        }

        private boolean fill() throws IOException {
            if (!buffered.hasRemaining() && nextOffset < segment.endOffset()) {
                buffered = log.read(nextOffset, segment.endOffset());
                RecordBatches.in(buffered).forEach(batch -> nextOffset = batch.nextOffset());
                readCrc.update(buffered.duplicate());
                if (nextOffset >= segment.endOffset() && readCrc.getValue() != crc) {
                    throw new IOException("the batches of " + segment.name() + " have changed during their upload");
                }
            }
            return buffered.hasRemaining();
        }
    }

    /** Divides the batches into parts. */
    private static final class Parts {
        final List<RemoteIndex.Part> finished = new ArrayList<>();
        final CRC32C totalCrc = new CRC32C();
        long nextOffset;
        int bytes;
        int firstEpoch;
        long firstTimestamp = RecordBatch.NO_TIMESTAMP;

        // These describe the current part.
        private final CRC32C crc = new CRC32C();
        private long baseOffset;
        private int position;
        private long maxTimestamp = RecordBatch.NO_TIMESTAMP;

        Parts(long from) {
            this.baseOffset = from;
            this.nextOffset = from;
        }

        void add(RecordBatch batch) {
            if (bytes == 0) {
                firstEpoch = batch.leaderEpoch();
            } else if (bytes - position + batch.sizeInBytes() > PART_BYTES) {
                finish();
            }
            if (batch.count() > 0 && batch.maxTimestamp() >= 0) {
                firstTimestamp = firstTimestamp < 0 ? batch.maxTimestamp() : firstTimestamp;
                maxTimestamp = Math.max(maxTimestamp, batch.maxTimestamp());
            }
            crc.update(batch.buffer());
            totalCrc.update(batch.buffer());
            bytes += batch.sizeInBytes();
            nextOffset = batch.nextOffset();
        }

        /** Ends the current part, and returns all. */
        List<RemoteIndex.Part> finish() {
            finished.add(new RemoteIndex.Part(
                    baseOffset, nextOffset, position, bytes - position, maxTimestamp, (int) crc.getValue()));
            crc.reset();
            baseOffset = nextOffset;
            position = bytes;
            maxTimestamp = RecordBatch.NO_TIMESTAMP;
            return finished;
        }
    }

    /** Finds the outcomes of the transactions from their markers, because the log's transaction index is only derived from these. */
    private static final class OpenTransactions {
        final NavigableSet<AbortedTransaction> aborted =
                new TreeSet<>(Comparator.comparingLong(AbortedTransaction::lastOffset));
        private final Source log;

        /** By producer id, the offset of the first batch whose marker has not been seen. */
        private final Map<Long, Long> open = new HashMap<>();

        OpenTransactions(Source log) {
            this.log = log;
        }

        void add(RecordBatch batch) throws IOException {
            if (batch.isControl()) {
                end(batch);
            } else if (batch.isTransactional() && batch.count() > 0) {
                open.putIfAbsent(batch.producerId(), batch.baseOffset());
            }
        }

        private void end(RecordBatch marker) throws IOException {
            Long first = open.remove(marker.producerId());
            if (first != null) {
                AbortedTransaction.by(marker).ifPresent(aborted::add);
                if (TransactionMarker.in(marker)
                        .filter(own -> own.firstOffset() <= first)
                        .isEmpty()) {
                    takeFromIndex(marker.producerId(), first);
                }
            }
        }

        /** For a transaction whose marker an operator has skipped, or a mirror has cut off. */
        private void takeFromIndex(long producerId, long offset) throws IOException {
            log.abortedIn(offset, offset + 1).stream()
                    .filter(each -> each.producerId() == producerId)
                    .forEach(aborted::add);
        }

        /** Reads on until all transactions have ended, and returns the aborted ones that overlap the segment. */
        List<AbortedTransaction> finish(long baseOffset, long endOffset, long committedEnd) throws IOException {
            for (long offset = endOffset; !open.isEmpty() && offset < committedEnd; ) {
                for (RecordBatch batch : RecordBatches.in(log.read(offset, committedEnd))) {
                    if (batch.isControl()) {
                        end(batch);
                    }
                    offset = batch.nextOffset();
                }
            }
            for (Map.Entry<Long, Long> unmarked : open.entrySet()) {
                takeFromIndex(unmarked.getKey(), unmarked.getValue());
            }
            // These include transactions without a record in the segment, which a cut must not split either.
            aborted.addAll(log.abortedIn(baseOffset, endOffset));
            return List.copyOf(aborted);
        }
    }
}
