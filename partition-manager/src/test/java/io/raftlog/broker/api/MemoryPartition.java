package io.raftlog.broker.api;

import io.raftlog.log.StoredBatches;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.ActiveProducer;
import io.raftlog.partition.AppendResult;
import io.raftlog.partition.EpochEnd;
import io.raftlog.partition.FetchResult;
import io.raftlog.partition.Isolation;
import io.raftlog.partition.LocalPartition;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.partition.TransactionEnd;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.raft.RaftGroupStatus;
import io.raftlog.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** A partition in memory, with this node as its only replica. Appends are acknowledged at once, unless held back. */
public final class MemoryPartition implements LocalPartition {
    private static final int EPOCH = 7;

    private record Stored(RecordBatch batch, long baseOffset) {
        void copyTo(ByteBuffer target) {
            target.put(batch.stampedPrefix(baseOffset, EPOCH));
            target.put(batch.buffer().position(RecordBatch.PREFIX_BYTES));
        }
    }

    private final PartitionId id;
    private final List<Stored> log = new ArrayList<>();
    private final List<CompletableFuture<Void>> waiting = new ArrayList<>();
    private final List<Runnable> heldBack = new ArrayList<>();
    public volatile boolean holdBack;
    public int leaderId = 1;
    boolean confirmsLeadership = true;
    boolean belowSegmentLimit = true;
    OptionalLong recentBytes = OptionalLong.empty();
    /** The number of batches in each append call. */
    public final List<Integer> appends = new ArrayList<>();
    /** The transactions that were ended. Their markers are recorded here and not written to the log. */
    public final List<TransactionEnd> ended = new ArrayList<>();
    /** The number of reads so far. */
    public final AtomicInteger reads = new AtomicInteger();

    public final AtomicInteger open = new AtomicInteger();
    /** The current leader epoch. Changing it does not affect the records, which all have epoch 7. */
    public int leaderEpoch = EPOCH;

    /** Producers whose transactions are open from offset 0 on. */
    public final List<ActiveProducer> inTransaction = new ArrayList<>();

    public long highWatermark;
    long logStart;
    /** The voting followers that {@link #status} reports. */
    List<RaftGroupStatus.Follower> followers = List.of();
    /** How often this replica was asked to announce its commits. */
    int announcements;
    /** Trims are acknowledged when this completes. */
    CompletableFuture<Void> trimsCommit = CompletableFuture.completedFuture(null);

    MemoryPartition(PartitionId id) {
        this.id = id;
    }

    @Override
    public OptionalLong recentBytesFrom(long offset) {
        return recentBytes;
    }

    @Override
    public boolean isBelowSegmentLimit() {
        return belowSegmentLimit;
    }

    @Override
    public PartitionId id() {
        return id;
    }

    @Override
    public synchronized List<CompletableFuture<AppendResult>> append(List<ByteBuffer> batches, String owner) {
        appends.add(batches.size());
        return batches.stream().map(this::append).toList();
    }

    @Override
    public List<CompletableFuture<AppendResult>> appendCopies(List<ByteBuffer> batches) {
        return append(batches, "");
    }

    public synchronized CompletableFuture<AppendResult> append(ByteBuffer bytes) {
        if (leaderId != 1) {
            return CompletableFuture.completedFuture(new AppendResult.Refused(notLeader()));
        }
        return replicate(bytes);
    }

    /** Appends a batch whatever this replica's role. */
    synchronized CompletableFuture<AppendResult> replicate(ByteBuffer bytes) {
        RecordBatch batch = RecordBatch.of(bytes);
        CompletableFuture<AppendResult> result = new CompletableFuture<>();
        heldBack.add(() -> {
            long base = highWatermark;
            log.add(new Stored(batch, base));
            highWatermark += batch.offsets();
            result.complete(new AppendResult.Appended(base, false, 0, batch.logAppendTime()));
            List<CompletableFuture<Void>> woken = List.copyOf(waiting);
            waiting.clear();
            woken.forEach(one -> one.complete(null));
        });
        if (!holdBack) {
            release();
        }
        return result;
    }

    @Override
    public CompletableFuture<AppendResult> append(ByteBuffer batch, long number, String owner) {
        return append(batch);
    }

    @Override
    public CompletableFuture<AppendResult> end(TransactionEnd end) {
        ended.add(end);
        return CompletableFuture.completedFuture(new AppendResult.Appended(highWatermark, false, logStart));
    }

    @Override
    public synchronized CompletableFuture<AppendResult> refuse(ByteBuffer batch, Refusal refusal) {
        return CompletableFuture.completedFuture(new AppendResult.Refused(leaderId == 1 ? refusal : notLeader()));
    }

    public synchronized int heldBack() {
        return heldBack.size();
    }

    /** Acknowledges the appends that were held back. */
    public synchronized void release() {
        List<Runnable> all = List.copyOf(heldBack);
        heldBack.clear();
        all.forEach(Runnable::run);
    }

    @Override
    public synchronized FetchResult fetch(long offset, int maxBytes, Isolation isolation) {
        if (leaderId != 1) {
            return new FetchResult.Refused(notLeader(), highWatermark, 0);
        }
        if (offset < 0 || offset > highWatermark) {
            return new FetchResult.Refused(
                    Refusal.of(ErrorCode.OFFSET_OUT_OF_RANGE, "offset " + offset), highWatermark, 0);
        }
        return read(offset, maxBytes);
    }

    @Override
    public synchronized FetchResult fetchAsFollower(long offset, int maxBytes, Isolation isolation) {
        return offset < logStart || offset > highWatermark
                ? new FetchResult.Refused(notLeader(), highWatermark, logStart)
                : read(offset, maxBytes);
    }

    private FetchResult read(long offset, int maxBytes) {
        List<Stored> batches = new ArrayList<>();
        int bytes = 0;
        for (Stored stored : log) {
            int size = stored.batch().sizeInBytes();
            boolean included = stored.baseOffset() + stored.batch().offsets() > offset;
            if (included && (bytes == 0 ? maxBytes > 0 : bytes + size <= maxBytes)) {
                batches.add(stored);
                bytes += size;
            }
        }
        ByteBuffer found = ByteBuffer.allocate(bytes);
        batches.forEach(stored -> stored.copyTo(found));
        return new FetchResult.Fetched(
                highWatermark, 0, new CountedBatches(StoredBatches.inMemory(found.flip())), highWatermark, List.of());
    }

    @Override
    public synchronized CompletableFuture<Void> readable(long offset, Isolation isolation) {
        return leaderId == 1 ? readableAsFollower(offset, isolation) : CompletableFuture.completedFuture(null);
    }

    @Override
    public void announceCommits(Duration duration) {
        announcements++;
    }

    @Override
    public synchronized CompletableFuture<Void> readableAsFollower(long offset, Isolation isolation) {
        CompletableFuture<Void> readable = new CompletableFuture<>();
        if (highWatermark > offset) {
            readable.complete(null);
        } else {
            waiting.add(readable);
        }
        return readable;
    }

    @Override
    public synchronized CompletableFuture<Void> leadershipChange() {
        CompletableFuture<Void> change = new CompletableFuture<>();
        waiting.add(change);
        return change;
    }

    public synchronized int waiting() {
        waiting.removeIf(CompletableFuture::isDone);
        return waiting.size();
    }

    public synchronized void loseLeadershipTo(int nodeId) {
        leaderId = nodeId;
        List<CompletableFuture<Void>> woken = List.copyOf(waiting);
        waiting.clear();
        woken.forEach(one -> one.complete(null));
    }

    @Override
    public CompletableFuture<Long> endOffset() {
        return confirmsLeadership
                ? CompletableFuture.completedFuture(highWatermark)
                : CompletableFuture.failedFuture(new IllegalStateException("no majority"));
    }

    @Override
    public long truncationPoint(long offset) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<AppendResult> truncate(long offset, long endOffset) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<AppendResult> limitCompaction(long offset) {
        throw new UnsupportedOperationException();
    }

    @Override
    public synchronized CompletableFuture<AppendResult> advanceLogStart(long offset) {
        if (leaderId != 1) {
            return CompletableFuture.completedFuture(new AppendResult.Refused(notLeader()));
        }
        logStart = Math.max(logStart, offset);
        return trimsCommit.thenApply(committed -> new AppendResult.Appended(logStart, false, logStart));
    }

    @Override
    public Optional<PartitionReplica.TimedOffset> offsetForTime(long timestampMs) {
        return log.stream()
                .filter(stored -> stored.batch().maxTimestamp() >= timestampMs)
                .findFirst()
                .map(stored -> new PartitionReplica.TimedOffset(
                        stored.baseOffset(), stored.batch().maxTimestamp()));
    }

    @Override
    public Optional<PartitionReplica.TimedOffset> largestTimestamp() {
        return log.stream()
                .max(Comparator.comparingLong(stored -> stored.batch().maxTimestamp()))
                .map(stored -> new PartitionReplica.TimedOffset(
                        stored.baseOffset(), stored.batch().maxTimestamp()));
    }

    @Override
    public Optional<EpochEnd> endOf(int epoch, int leaderEpoch) {
        return epoch > leaderEpoch ? Optional.empty() : Optional.of(new EpochEnd(epoch, highWatermark));
    }

    @Override
    public int epochAt(long offset, int leaderEpoch) {
        return EPOCH;
    }

    @Override
    public List<ActiveProducer> producers(int maxOthers) {
        return List.copyOf(inTransaction);
    }

    @Override
    public long lastStableOffset() {
        return inTransaction.isEmpty() ? highWatermark : 0;
    }

    @Override
    public int leadingEpoch() {
        return leaderId == 1 ? leaderEpoch : 0;
    }

    @Override
    public Optional<PartitionReplica.Status> status() {
        return Optional.of(new PartitionReplica.Status(
                leaderId == 1, leaderId == 1, leaderId, EPOCH, logStart, highWatermark, highWatermark, 0, followers));
    }

    /** Counts reads and closes. */
    private final class CountedBatches implements StoredBatches {
        private final StoredBatches batches;

        CountedBatches(StoredBatches batches) {
            this.batches = batches;
            open.incrementAndGet();
        }

        @Override
        public int sizeInBytes() {
            return batches.sizeInBytes();
        }

        @Override
        public ByteBuffer read() throws IOException {
            reads.incrementAndGet();
            return batches.read();
        }

        @Override
        public void read(ByteBuffer target, int from) throws IOException {
            reads.incrementAndGet();
            batches.read(target, from);
        }

        @Override
        public boolean mayHaveAdjacentGaps() throws IOException {
            batches.prefetch();
            return batches.mayHaveAdjacentGaps();
        }

        @Override
        public void prefetch() throws IOException {
            batches.prefetch();
        }

        @Override
        public long transferTo(WritableByteChannel target, long from) throws IOException {
            return batches.transferTo(target, from);
        }

        @Override
        public void close() {
            open.decrementAndGet();
        }
    }

    private static Refusal notLeader() {
        return Refusal.of(ErrorCode.NOT_LEADER, "not the leader");
    }

    @Override
    public void allowResumption(long producerId) {}
}
