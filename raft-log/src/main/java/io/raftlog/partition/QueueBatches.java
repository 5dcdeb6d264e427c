package io.raftlog.partition;

import io.raftlog.log.CommittedBatches;
import io.raftlog.log.LogClosedException;
import io.raftlog.log.OffsetDeletedException;
import io.raftlog.log.StoredBatches;
import io.raftlog.log.compaction.AbortedRecords;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.remote.DownloadPendingException;
import io.raftlog.log.remote.RemoteSegment;
import io.raftlog.partition.queue.QueueReader;
import io.raftlog.partition.queue.QueueReader.Batch;
import io.raftlog.partition.queue.QueueReader.Run;
import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import io.raftlog.record.RecordScanner;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the batches of one acquisition, and collects those that the worker gets.
 *
 * <p>Not thread-safe. Reads throw {@link UncheckedIOException}.
 */
public final class QueueBatches implements QueueReader {
    /** Decides which batches the response takes. */
    public interface Response {
        /** The worker has the batch already, so the response leaves it out. */
        boolean isKnown(RecordBatch batch);

        boolean tryAdd(int bytes);
    }

    private static final int MIN_READ_BYTES = 4 << 10;
    private static final int MAX_READ_BYTES = 256 << 10;

    /** A long run of aborted batches takes several acquisitions, so that acknowledgements get their turn. */
    private static final int MAX_TOTAL_BYTES = 4 << 20;

    /** An acquisition starts no more downloads for retries than this. Then it goes on with the local records. */
    private static final int MAX_DOWNLOADS = 4;

    private static final long FAILED_DOWNLOAD_BACKOFF_MS = 1_000;

    private final TieredLog log;
    private final List<Supplier<CompletableFuture<Void>>> downloads = new ArrayList<>();
    /** The end offsets of the segments that are being downloaded. One that has failed does not count, or it would hold up all later ones. */
    private final Set<Long> pending = new HashSet<>();

    private final Isolation isolation;
    private final long endOffset;
    private final Response response;
    private final List<RecordBatch> kept = new ArrayList<>();
    private Iterator<RecordBatch> following = Collections.emptyIterator();
    private AbortedRecords aborted = new AbortedRecords(List.of());
    private @Nullable RecordBatch current;
    private Optional<Batch> described = Optional.empty();
    private boolean isKept;
    private int totalBytes;

    QueueBatches(TieredLog log, Isolation isolation, long endOffset, Response response) {
        this.log = log;
        this.isolation = isolation;
        this.endOffset = endOffset;
        this.response = response;
    }

    @Override
    public long endOffset() {
        return endOffset;
    }

    @Override
    public Optional<Batch> read(long offset) {
        if (current != null && offset < current.nextOffset()) {
            return described;
        }
        try {
            RecordBatch batch = next(offset);
            if (batch == null && totalBytes < MAX_TOTAL_BYTES) {
                load(offset);
                batch = next(offset);
            }
            if (batch == null) {
                return Optional.empty();
            }
            current = batch;
            isKept = false;
            described = Optional.of(new Batch(batch.nextOffset(), batch.maxTimestamp(), recordsOf(batch)));
            return described;
        } catch (OffsetDeletedException | LogClosedException | DownloadPendingException notNow) {
            return Optional.empty();
        } catch (CorruptBatchException e) {
            return unreadable(new CorruptLogException(log.directory(), offset, e));
        } catch (IOException e) {
            return unreadable(e);
        }
    }

    @Override
    public long firstAvailable(long offset) {
        long localStart = log.localStartOffset();
        if (offset >= localStart || pending.size() >= MAX_DOWNLOADS) {
            return Math.max(offset, localStart);
        }
        long end = Math.min(
                localStart,
                log.remoteSegmentOf(offset).map(RemoteSegment::endOffset).orElse(localStart));
        try {
            log.require(offset);
            return offset;
        } catch (DownloadPendingException download) {
            pending.add(end);
            downloads.add(download::ready);
        } catch (IOException reportedByHealth) {
            downloads.add(() -> new CompletableFuture<Void>()
                    .completeOnTimeout(null, FAILED_DOWNLOAD_BACKOFF_MS, TimeUnit.MILLISECONDS));
        }
        return end;
    }

    /** Each supplies a future after which a record that was not {@linkplain #firstAvailable available} may be. */
    List<Supplier<CompletableFuture<Void>>> downloads() {
        return downloads;
    }

    /** The records before the damage are delivered. The next acquisition begins at it, and reports it. */
    private Optional<Batch> unreadable(IOException failure) {
        if (current == null) {
            throw new UncheckedIOException(failure);
        }
        return Optional.empty();
    }

    private @Nullable RecordBatch next(long offset) {
        while (following.hasNext()) {
            RecordBatch batch = following.next();
            if (batch.nextOffset() > offset) {
                return batch;
            }
        }
        return null;
    }

    private void load(long offset) throws IOException {
        int maxBytes = Math.min(MAX_READ_BYTES, Math.max(MIN_READ_BYTES, totalBytes));
        CommittedBatches found = log.find(offset, endOffset, maxBytes, isolation);
        try (StoredBatches batches = found.batches()) {
            following = RecordBatches.in(batches.read()).iterator();
            totalBytes += batches.sizeInBytes();
        }
        aborted = new AbortedRecords(found.aborted());
    }

    /** Kafka's consumer filters no aborted record, and loops over every acquired offset. So only real records count. */
    private List<Run> recordsOf(RecordBatch batch) {
        if (batch.isControl() || batch.count() == 0 || aborted.contains(batch)) {
            return List.of();
        }
        if (batch.count() == batch.offsets()) {
            return List.of(new Run(batch.baseOffset(), batch.nextOffset()));
        }
        List<Run> runs = new ArrayList<>();
        try (RecordScanner record = RecordScanner.withoutKeys(batch)) {
            while (record.next()) {
                runs.add(new Run(record.offset(), record.offset() + 1));
            }
        }
        return List.copyOf(runs);
    }

    @Override
    public boolean keep() {
        RecordBatch batch = Objects.requireNonNull(current);
        if (!isKept && !response.isKnown(batch)) {
            isKept = response.tryAdd(batch.sizeInBytes());
            return isKept && kept.add(batch);
        }
        return true;
    }

    /** The batches that were kept, in one buffer. */
    ByteBuffer bytes() {
        if (kept.size() == 1 && 2L * kept.get(0).sizeInBytes() > totalBytes) {
            return kept.get(0).buffer();
        }
        ByteBuffer bytes = ByteBuffer.allocate(
                kept.stream().mapToInt(RecordBatch::sizeInBytes).sum());
        kept.forEach(batch -> bytes.put(batch.buffer()));
        return bytes.flip();
    }
}
