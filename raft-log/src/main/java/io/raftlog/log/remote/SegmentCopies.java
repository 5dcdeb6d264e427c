package io.raftlog.log.remote;

import com.google.common.collect.Streams;
import io.raftlog.log.AbortedTransaction;
import io.raftlog.log.BatchSource;
import io.raftlog.log.IntactBatches;
import io.raftlog.log.PartitionLog;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongToIntFunction;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the batches of a damaged {@link RemoteSegment} that the local log no longer has. Other replicas and retired copies may still have
 * them, and each may have only a part.
 *
 * <p>Confined to one thread. Its methods block.
 */
public final class SegmentCopies {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentCopies.class);

    private final RemoteLog remote;
    private final PartitionLog log;
    private final List<BatchSource> sources;
    private final LongToIntFunction epochOf;

    /**
     * @param log the local log, which is asked before the {@code others}
     * @param epochOf the leader epoch of a committed record; {@link RecordBatch#NO_LEADER_EPOCH} if it is unknown, as below the log start offset
     */
    public SegmentCopies(RemoteLog remote, PartitionLog log, List<BatchSource> others, LongToIntFunction epochOf) {
        BatchSource local = (from, to) -> List.of(IntactBatches.read(log.disk(), log.directory(), from, to));
        this.remote = remote;
        this.log = log;
        this.sources = Stream.concat(Stream.of(local), others.stream()).toList();
        this.epochOf = epochOf;
    }

    /**
     * Returns an upload with the offsets of a segment, or empty if no copy that responds has one of its batches. The upload has the segment's
     * objects only if it has the same {@linkplain RemoteSegment#hash hash}.
     *
     * @param listed the segments of the partition. The following one tells the outcome of transactions, so it should be restored first
     */
    public Optional<RemoteUpload> upload(RemoteSegment segment, RemoteSegments listed) throws IOException {
        long end = segment.endOffset();
        List<AbortedTransaction> aborted = new ArrayList<>();
        for (long offset = segment.baseOffset(); offset < end; ) {
            Optional<ByteBuffer> batches = find(offset, end);
            if (batches.isEmpty()) {
                return Optional.empty();
            }
            for (RecordBatch batch : RecordBatches.in(batches.get())) {
                AbortedTransaction.by(batch).ifPresent(aborted::add);
                offset = batch.nextOffset();
            }
        }
        aborted.addAll(abortedAt(end, listed));
        var source = new RemoteUpload.Source() {
            @Override
            public ByteBuffer read(long from, long to) throws IOException {
                return find(from, to).orElseThrow(() -> new IOException("no copy has offset " + from + " any more"));
            }

            @Override
            public List<AbortedTransaction> abortedIn(long from, long to) {
                return aborted.stream()
                        .filter(each -> each.lastOffset() >= from && each.firstOffset() < to)
                        .toList();
            }
        };
        return Optional.of(RemoteUpload.of(source, segment.baseOffset(), end, end, segment.generation(), 0));
    }

    /** The first batches from an offset on, from the first copy that has them. A copy of another history has other leader epochs. */
    private Optional<ByteBuffer> find(long from, long to) {
        for (BatchSource source : sources) {
            try {
                for (IntactBatches copy : source.read(from, to)) {
                    ByteBuffer batches = copy.batches();
                    int committedBytes = Streams.stream(RecordBatches.in(batches))
                            .takeWhile(this::isCommitted)
                            .mapToInt(RecordBatch::sizeInBytes)
                            .sum();
                    if (copy.contains(from) && committedBytes > 0) {
                        return Optional.of(batches.slice(batches.position(), committedBytes));
                    }
                }
            } catch (IOException e) {
                LOG.debug("a source of offset {} of {} is unavailable", from, log.directory(), e);
            }
        }
        return Optional.empty();
    }

    private boolean isCommitted(RecordBatch batch) {
        int epoch = epochOf.applyAsInt(batch.nextOffset() - 1);
        return epoch == batch.leaderEpoch() || epoch == RecordBatch.NO_LEADER_EPOCH;
    }

    /** The aborted transactions that overlap the first offset after a segment. These are all whose markers come after that segment. */
    private List<AbortedTransaction> abortedAt(long offset, RemoteSegments listed) throws IOException {
        Optional<RemoteSegment> next = listed.segmentOf(offset);
        if (offset >= log.startOffset() || next.isEmpty()) {
            return log.abortedIn(offset, offset + 1);
        }
        try {
            return remote.readIndex(next.get()).abortedIn(offset, offset + 1);
        } catch (DamagedObjectException lost) {
            // There are usually none. Otherwise the hash differs.
            return List.of();
        }
    }
}
