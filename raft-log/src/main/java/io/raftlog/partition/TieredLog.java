package io.raftlog.partition;

import io.raftlog.log.AbortedTransaction;
import io.raftlog.log.CommittedBatches;
import io.raftlog.log.FoundOffset;
import io.raftlog.log.OffsetDeletedException;
import io.raftlog.log.PartitionLog;
import io.raftlog.log.SegmentInfo;
import io.raftlog.log.StoredBatches;
import io.raftlog.log.remote.RemoteLog;
import io.raftlog.log.remote.RemoteReader;
import io.raftlog.log.remote.RemoteSegment;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Reads a replica's committed records wherever they are: from its segment files, and before those from the bucket.
 *
 * <p>Thread-safe. No method waits for the bucket; see {@link RemoteReader}. Each read is repeated if its segment is deleted meanwhile, and
 * then goes to the bucket.
 */
record TieredLog(OpenFiles files, RemoteLog remote) {
    private PartitionLog local() {
        return files.log();
    }

    private RemoteReader reader() {
        return new RemoteReader(remote, files.applied().remote());
    }

    /** The first offset that is read from the disk. */
    long localStartOffset() {
        return local().startOffset();
    }

    Path directory() {
        return local().directory();
    }

    /** The segment in the bucket from which an offset is read; empty if it is local, or deleted. */
    Optional<RemoteSegment> remoteSegmentOf(long offset) {
        return offset < localStartOffset() ? files.applied().remote().segmentOf(offset) : Optional.empty();
    }

    /** See {@link RemoteReader#require}. Does nothing if the offset is local. */
    void require(long offset) throws IOException {
        boolean isRemote = offset < localStartOffset();
        RemoteReader reader = reader();
        if (isRemote && reader.segments().segmentOf(offset).isPresent()) {
            reader.require(offset);
        }
    }

    /** See {@link PartitionLog#find} and {@link PartitionLog#findCommitted}. */
    CommittedBatches find(long offset, long endOffset, int maxBytes, Isolation isolation) throws IOException {
        CommittedBatches found = findInOnePlace(offset, endOffset, maxBytes, isolation);
        if (!found.batches().isInMemory() || found.batches().sizeInBytes() == 0 || offset >= localStartOffset()) {
            return found;
        }
        long next = offset;
        for (RecordBatch batch : RecordBatches.in(found.batches().read())) {
            if (batch.count() > 0) {
                return found;
            }
            next = batch.nextOffset();
        }
        // The part ends with empty batches. Some clients do not advance on a response without records.
        CommittedBatches following = findInOnePlace(next, endOffset, maxBytes, isolation);
        try (StoredBatches batches = following.batches()) {
            ByteBuffer joined = ByteBuffer.allocate(found.batches().sizeInBytes() + batches.sizeInBytes());
            return new CommittedBatches(
                    StoredBatches.inMemory(joined.put(found.batches().read())
                            .put(batches.read())
                            .flip()),
                    following.aborted());
        }
    }

    private CommittedBatches findInOnePlace(long offset, long endOffset, int maxBytes, Isolation isolation)
            throws IOException {
        try {
            if (remoteSegmentOf(offset).isEmpty()) {
                return isolation == Isolation.READ_COMMITTED
                        ? local().findCommitted(offset, endOffset, maxBytes)
                        : new CommittedBatches(local().find(offset, endOffset, maxBytes), List.of());
            }
        } catch (OffsetDeletedException deleted) {
            if (remoteSegmentOf(offset).isEmpty()) {
                throw deleted;
            }
        }
        RemoteReader reader = reader();
        if (reader.segments().segmentOf(offset).isEmpty()) {
            // The log start has just passed the offset.
            return findInOnePlace(offset, endOffset, maxBytes, isolation);
        }
        CommittedBatches found = offset < endOffset ? reader.find(offset, endOffset, maxBytes) : CommittedBatches.NONE;
        return isolation == Isolation.READ_COMMITTED ? found : new CommittedBatches(found.batches(), List.of());
    }

    /** The aborted transactions that overlap an offset. */
    List<AbortedTransaction> abortedAt(long offset) throws IOException {
        return remoteSegmentOf(offset).isPresent() ? reader().abortedAt(offset) : local().abortedIn(offset, offset + 1);
    }

    /** See {@link PartitionLog#offsetForTime(long, long, long)}. */
    Optional<FoundOffset> offsetForTime(long timestampMs, long from, long end) throws IOException {
        while (true) {
            long localStart = localStartOffset();
            Optional<FoundOffset> found = reader().offsetForTime(timestampMs, from, Math.min(localStart, end));
            if (found.isEmpty()) {
                found = local().offsetForTime(timestampMs, Math.max(from, localStart), end);
            }
            if (localStart == localStartOffset()) {
                return found;
            }
        }
    }

    /** See {@link PartitionLog#offsetOfLargestTimestamp}. */
    Optional<FoundOffset> offsetOfLargestTimestamp(long from, long end) throws IOException {
        while (true) {
            long localStart = localStartOffset();
            Optional<FoundOffset> found = local().offsetOfLargestTimestamp(Math.max(from, localStart), end);
            long localLargest = found.map(FoundOffset::timestamp).orElse(0L);
            RemoteReader reader = reader();
            // The newest records usually have the largest timestamp, and the list shows that without a download.
            if (reader.segments().within(from, localStart).stream()
                    .anyMatch(segment -> segment.maxTimestamp() >= localLargest)) {
                long largest = reader.largestTimestamp(from, localStart);
                found = largest >= localLargest ? reader.offsetForTime(largest, from, localStart) : found;
            }
            if (localStart == localStartOffset()) {
                return found;
            }
        }
    }

    /** The remote segments before the first local one, and then the local ones. */
    List<SegmentInfo> segments() throws IOException {
        List<SegmentInfo> local = local().segments();
        long localStart = local.get(0).baseOffset();
        List<SegmentInfo> all = new ArrayList<>();
        for (RemoteSegment segment : files.applied().remote().within(0, localStart)) {
            long end = Math.min(localStart, segment.endOffset());
            double share = (double) (end - segment.baseOffset()) / (segment.objectEndOffset() - segment.baseOffset());
            all.add(new SegmentInfo(
                    segment.baseOffset(),
                    end,
                    (long) (share * segment.sizeBytes()),
                    segment.firstTimestamp(),
                    segment.maxTimestamp(),
                    false));
        }
        all.addAll(local);
        return all;
    }
}
