package io.raftlog.partition;

import io.raftlog.common.Futures;
import io.raftlog.log.AbortedTransaction;
import io.raftlog.log.CommittedBatches;
import io.raftlog.log.LogClosedException;
import io.raftlog.log.LogSettings;
import io.raftlog.log.OffsetDeletedException;
import io.raftlog.log.StoredBatches;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.log.remote.Bucket;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionLogCommand.AdvanceLogStart;
import io.raftlog.partition.PartitionLogCommand.LimitCompaction;
import io.raftlog.partition.seed.ReplicaSpace;
import io.raftlog.partition.seed.SeedOffer;
import io.raftlog.partition.seed.SeedSource;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.raft.ProposalRejectedException;
import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.raft.RaftGroupStatus;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * This node's replica of a partition, as the request handlers use it. Appends and reads are served by the leader; a
 * follower refuses them with NOT_LEADER, except in {@link #fetchAsFollower}.
 *
 * <p>Thread-safe. No method blocks for longer than a read from disk. A read of records that are only in the bucket throws an {@link
 * UncheckedIOException} with a {@link RemoteReadException} until they are downloaded.
 */
public final class PartitionReplica implements LocalPartition {
    /** @param producers supplies the throttle of each partition */
    public record Settings(
            LogSettings log, Function<PartitionId, ProducerThrottle> producers, ProposalRounds rounds, Bucket bucket) {
        public Settings(int segmentBytes, int indexIntervalBytes) {
            this(
                    new LogSettings(segmentBytes, indexIntervalBytes),
                    id -> ProducerThrottle.NONE,
                    ProposalRounds.NONE,
                    Bucket.NONE);
        }
    }

    /**
     * The dependencies for seeding, in which a replica that cannot catch up from the Raft log downloads the files of
     * another replica.
     *
     * @param disk has the files of the replica and of its seeds
     * @param executors for each partition, runs the blocking downloads; a thread count limits the number of concurrent downloads
     */
    public record Seeds(Disk disk, SeedSource source, ReplicaSpace space, Function<PartitionId, Executor> executors) {
        public Seeds(SeedSource source, ReplicaSpace space, Executor executor) {
            this(new LocalDisk(), source, space, (Function<PartitionId, Executor>) id -> executor);
        }
    }

    /** Receives the events of a replica on the thread that causes them. Its methods must not block. */
    public interface Observer {
        Observer NONE = new Observer() {};

        /** Called after a file of the replica was forced to disk, with the duration of the force. */
        default void forced(long nanos) {}
    }

    /** The replica's state, for status displays. {@code leaderId} and {@code leaderEpoch} are 0 if unknown. */
    public record Status(
            boolean leader,
            boolean writable,
            int leaderId,
            int leaderEpoch,
            long logStartOffset,
            long highWatermark,
            long logEndOffset,
            long sizeBytes,
            List<RaftGroupStatus.Follower> followers) {
        public Status {
            followers = List.copyOf(followers);
        }
    }

    /**
     * What a replica has yet to receive.
     *
     * @param seedBytes the rest of a seed that is being downloaded
     * @param offset the first offset that neither the replica nor its seed has
     */
    public record Backlog(long seedBytes, long offset) {}

    /** An offset found by timestamp. */
    public record TimedOffset(long offset, long timestamp) {}

    /**
     * Largest total size of several batches in one entry. Larger entries would have less overhead, but a higher
     * latency.
     */
    private static final int MAX_ENTRY_BYTES = RecordBatch.DEFAULT_MAX_BYTES;

    private final PartitionId id;
    private final PartitionStateMachine machine;
    private final LogMaintainer maintainer;

    private final ReplicaRepair repair;
    private final ReplicaTiering tiering;

    private PartitionReplica(PartitionId id, PartitionStateMachine machine) {
        this.id = id;
        this.machine = machine;
        this.maintainer = new LogMaintainer(id, machine, this::advanceLogStart, machine::firstReplicatedOffset);
        this.repair = new ReplicaRepair(machine, maintainer);
        this.tiering = new ReplicaTiering(id, machine, maintainer);
    }

    /**
     * Opens or creates the files below {@code directory}. Throws if they are corrupt.
     *
     * @param executor runs the work that follows a commit: proposing the next entry and waking readers
     */
    public static PartitionReplica open(
            PartitionId id, Path directory, Settings settings, Executor executor, Seeds seeds, Observer observer)
            throws IOException {
        var seed = new ReplicaSeed(id, directory, settings.log(), seeds);
        return open(id, directory, settings, executor, seeds.disk().timingForces(observer::forced), seed);
    }

    /** Like {@link #open(PartitionId, Path, Settings, Executor, Seeds, Observer)}, without seeding from other nodes. */
    public static PartitionReplica open(PartitionId id, Path directory, Settings settings, Executor executor)
            throws IOException {
        return open(id, directory, settings, executor, new LocalDisk());
    }

    /** Like {@link #open(PartitionId, Path, Settings, Executor)}, on the given disk. */
    public static PartitionReplica open(PartitionId id, Path directory, Settings settings, Executor executor, Disk disk)
            throws IOException {
        return open(id, directory, settings, executor, disk, null);
    }

    private static PartitionReplica open(
            PartitionId id, Path directory, Settings settings, Executor executor, Disk disk, @Nullable ReplicaSeed seed)
            throws IOException {
        var limits =
                new PartitionLeader.Limits(MAX_ENTRY_BYTES, settings.producers().apply(id), settings.rounds());
        var files = OpenFiles.open(directory, settings.log(), disk);
        return new PartitionReplica(
                id, new PartitionStateMachine(id, files, limits, executor, seed, settings.bucket()));
    }

    /** The state machine for the Raft host. */
    public ReplicatedStateMachine machine() {
        return machine;
    }

    /** Retention and compaction of this replica's files. */
    public LogMaintainer maintainer() {
        return maintainer;
    }

    @Override
    public PartitionId id() {
        return id;
    }

    /**
     * Appends validated record batches in list order. They form one Raft entry if they fit and no other batches are
     * queued. Appends from the same thread are ordered.
     *
     * @param batches buffers that each hold exactly one batch; a buffer must not be changed until its future completes
     * @param owner the principal whose share of the heap new producers count for; empty for none
     * @return a future for each batch; some batches may be refused and others appended
     */
    @Override
    public List<CompletableFuture<AppendResult>> append(List<ByteBuffer> batches, String owner) {
        return asLeader(batches, leader -> leader.append(batches, owner));
    }

    /**
     * Like {@link #append(List, String)}, for batches that have their offsets already, and no producer id. A batch that does
     * not begin at the end of the log is refused with COPY_REFUSED, and so are those after it.
     */
    @Override
    public List<CompletableFuture<AppendResult>> appendCopies(List<ByteBuffer> batches) {
        return asLeader(batches, leader -> leader.appendCopies(batches));
    }

    private List<CompletableFuture<AppendResult>> asLeader(
            List<ByteBuffer> batches, Function<PartitionLeader, List<CompletableFuture<AppendResult>>> work) {
        PartitionLeader leader = machine.leader();
        return leader == null
                ? Collections.nCopies(
                        batches.size(), CompletableFuture.completedFuture(new AppendResult.Refused(notLeader())))
                : work.apply(leader);
    }

    /**
     * Refuses the batch with {@code refusal}, unless it duplicates an earlier batch. A duplicate gets the earlier
     * batch's offset.
     */
    @Override
    public CompletableFuture<AppendResult> refuse(ByteBuffer batch, Refusal refusal) {
        return asLeader(leader -> leader.refuse(batch, refusal));
    }

    /** {@link #append(List, String)} with a single batch and no owner. */
    public CompletableFuture<AppendResult> append(ByteBuffer batch) {
        return append(List.of(batch), "").get(0);
    }

    /**
     * Appends a validated batch of a producer's transaction.
     *
     * @param batch a buffer with exactly one batch, as for {@link #append(List, String)}
     * @param number the number that identifies the transaction among those of its producer; see {@link TransactionPart}
     */
    @Override
    public CompletableFuture<AppendResult> append(ByteBuffer batch, long number, String owner) {
        return asLeader(leader -> leader.append(batch, number, owner));
    }

    /** Ends a producer's transaction with a marker; does nothing if the transaction has already ended. */
    @Override
    public CompletableFuture<AppendResult> end(TransactionEnd end) {
        return asLeader(leader -> leader.end(end));
    }

    /**
     * Lets a producer resume after UNKNOWN_PRODUCER: its earliest refused batch is accepted when it is sent again. Call
     * this only for producers that resend their oldest unacknowledged batch before any later one.
     */
    @Override
    public void allowResumption(long producerId) {
        PartitionLeader leader = machine.leader();
        if (leader != null) {
            leader.allowResumption(producerId);
        }
    }

    private CompletableFuture<AppendResult> asLeader(Function<PartitionLeader, CompletableFuture<AppendResult>> work) {
        PartitionLeader leader = machine.leader();
        return leader == null
                ? CompletableFuture.completedFuture(new AppendResult.Refused(notLeader()))
                : work.apply(leader);
    }

    private Refusal notLeader() {
        return Refusal.of(ErrorCode.NOT_LEADER, "this node does not lead the partition, or is not ready to yet");
    }

    /**
     * Reads batches from the local log, up to the high watermark or, for read-committed, the last stable offset.
     *
     * @param maxBytes the size limit, which is exceeded if the first batch alone is larger; 0 returns no batches
     */
    @Override
    public FetchResult fetch(long offset, int maxBytes, Isolation isolation) {
        long lastStableOffset = machine.lastStableOffset().offset();
        long highWatermark = machine.highWatermark().offset();
        long logStart = machine.logStartOffset();
        if (machine.leaderTerm() == 0) {
            return new FetchResult.Refused(notLeader(), highWatermark, logStart);
        }
        if (offset < logStart) {
            requireLogStart();
        }
        if (offset < logStart || offset > highWatermark) {
            var refusal = Refusal.of(
                    ErrorCode.OFFSET_OUT_OF_RANGE,
                    "offset %d is not in %d..%d".formatted(offset, logStart, highWatermark));
            return new FetchResult.Refused(refusal, highWatermark, logStart);
        }
        try {
            CommittedBatches found =
                    find(machine.tieredLog(), offset, maxBytes, isolation, lastStableOffset, readableEnd());
            return new FetchResult.Fetched(highWatermark, logStart, found.batches(), lastStableOffset, found.aborted());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Like {@link #fetch}, but reads the records that this replica knows to be committed, whatever its role (KIP-392).
     * They may be stale without limit. An offset that the replica cannot serve is refused with NOT_LEADER, because
     * OFFSET_OUT_OF_RANGE can make a consumer reset its position.
     */
    @Override
    public FetchResult fetchAsFollower(long offset, int maxBytes, Isolation isolation) {
        // Take the offsets and the records from the same files, because a seed may replace them at any time.
        OpenFiles files = machine.openFiles();
        long lastStableOffset = files.applied().lastStableOffset();
        long highWatermark = files.applied().nextOffset();
        long logStart = files.applied().logStartOffset();
        if (offset < logStart || offset > highWatermark) {
            return new FetchResult.Refused(notLeader(), highWatermark, logStart);
        }
        try {
            // A follower may apply an entry before it has written it. The log may then still hold the uncommitted
            // batches of an earlier leader at these offsets, or lack an abort marker.
            CommittedBatches found = files.writes().hasUnwrittenBelow(highWatermark)
                    ? CommittedBatches.NONE
                    : find(
                            new TieredLog(files, machine.remote()),
                            offset,
                            maxBytes,
                            isolation,
                            lastStableOffset,
                            highWatermark);
            return new FetchResult.Fetched(highWatermark, logStart, found.batches(), lastStableOffset, found.aborted());
        } catch (LogClosedException | OffsetDeletedException gone) {
            return new FetchResult.Refused(notLeader(), highWatermark, logStart);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static CommittedBatches find(
            TieredLog log, long offset, int maxBytes, Isolation isolation, long lastStableOffset, long endOffset)
            throws IOException {
        if (maxBytes == 0) {
            return CommittedBatches.NONE;
        }
        return log.find(
                offset, isolation == Isolation.READ_COMMITTED ? lastStableOffset : endOffset, maxBytes, isolation);
    }

    /**
     * The offset up to which records can be read. A follower may learn of a commit before it has written the entry, so
     * the high watermark can lie beyond the end of its log.
     */
    private long readableEnd() {
        return Math.min(machine.highWatermark().offset(), machine.log().endOffset());
    }

    /**
     * Returns a future that completes when the record at {@code offset} becomes readable at this isolation level, or
     * when this replica is not the leader. Cancel the future to stop waiting.
     */
    @Override
    public CompletableFuture<Void> readable(long offset, Isolation isolation) {
        CompletableFuture<Void> above = readableAsFollower(offset, isolation);
        if (machine.leaderTerm() == 0) {
            above.complete(null);
        }
        return above;
    }

    /** Like {@link #readable}, but waits on a follower too. A change of the leader ends the wait. */
    @Override
    public CompletableFuture<Void> readableAsFollower(long offset, Isolation isolation) {
        HighWatermark end =
                isolation == Isolation.READ_COMMITTED ? machine.lastStableOffset() : machine.highWatermark();
        return end.above(offset);
    }

    /** An upper bound for the committed bytes from an offset on, if they were just written, and so are read without the disk. Otherwise empty. */
    @Override
    public OptionalLong recentBytesFrom(long offset) {
        return machine.recentBytesFrom(offset);
    }

    /**
     * Makes this leader tell its followers of each commit at once, for the given time from now. Otherwise they learn of
     * a commit with the next entry or heartbeat, and their readers get the last record that much later.
     */
    @Override
    public void announceCommits(Duration duration) {
        machine.announceCommits(duration);
    }

    /**
     * Returns a future that completes when this replica starts or stops accepting appends, or learns of another leader.
     * Cancel the future to stop waiting.
     */
    @Override
    public CompletableFuture<Void> leadershipChange() {
        return machine.highWatermark().above(Long.MAX_VALUE);
    }

    /** Returns the high watermark by a linearizable read (ReadIndex). Fails if leadership cannot be confirmed. */
    @Override
    public CompletableFuture<Long> endOffset() {
        return machine.group()
                .readBarrier()
                .thenApply(confirmed -> machine.highWatermark().offset());
    }

    /** Finds the first record below the high watermark whose timestamp is at least {@code timestampMs}. */
    @Override
    public Optional<TimedOffset> offsetForTime(long timestampMs) {
        try {
            tiering.requireLogStart();
            return machine.tieredLog()
                    .offsetForTime(timestampMs, machine.logStartOffset(), readableEnd())
                    .map(found -> new TimedOffset(found.offset(), found.timestamp()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Advances the log start offset with a Raft command; records below it are no longer served. An offset beyond the
     * high watermark is refused; an offset below the current log start offset has no effect.
     *
     * @return the resulting log start offset
     */
    @Override
    public CompletableFuture<AppendResult> advanceLogStart(long offset) {
        long term = machine.leaderTerm();
        if (term == 0) {
            return CompletableFuture.completedFuture(new AppendResult.Refused(notLeader()));
        }
        long highWatermark = machine.highWatermark().offset();
        if (offset > highWatermark) {
            return CompletableFuture.completedFuture(new AppendResult.Refused(Refusal.of(
                    ErrorCode.OFFSET_OUT_OF_RANGE, "offset " + offset + " is beyond the end " + highWatermark)));
        }
        return propose(tiering.giveUpLostStart(term, offset).orElseGet(() -> new AdvanceLogStart(term, offset)));
    }

    /**
     * The highest offset up to this one to which the log can be truncated. It begins a batch, splits no aborted transaction, whose records would
     * become visible without their marker, and is not below what this replica has compacted or deleted. Otherwise it is 0.
     */
    @Override
    public long truncationPoint(long offset) {
        long end = readableEnd();
        if (offset >= end) {
            return end;
        }
        try {
            long lowest = Math.max(machine.logStartOffset(), maintainer.compactedBelow());
            TieredLog log = machine.tieredLog();
            for (long point = offset; point >= lowest; ) {
                long earlier;
                try (StoredBatches found =
                        log.find(point, end, 1, Isolation.READ_UNCOMMITTED).batches()) {
                    earlier = RecordBatches.in(found.read()).iterator().next().baseOffset();
                }
                for (AbortedTransaction aborted : log.abortedAt(earlier)) {
                    earlier = Math.min(earlier, aborted.firstOffset());
                }
                if (earlier == point) {
                    return point;
                }
                point = earlier;
            }
            return 0;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Removes the committed records from {@code offset} on, inclusive, on all replicas, and ends this leader's term. The caller must have
     * saved them, and no replica may have compacted them. Refused with COPY_REFUSED unless the log ends at {@code endOffset}, has no
     * open transaction, and {@code offset} is a {@link #truncationPoint}. Needs cluster level 2.
     */
    @Override
    public CompletableFuture<AppendResult> truncate(long offset, long endOffset) {
        return asLeader(leader -> truncationPoint(offset) == offset
                ? leader.truncate(offset, endOffset)
                : CompletableFuture.completedFuture(new AppendResult.Refused(
                        Refusal.of(ErrorCode.COPY_REFUSED, "the log cannot be truncated at offset " + offset))));
    }

    /**
     * Keeps all replicas from compacting the records from this offset on, inclusive, while the topic is a mirror. Needs cluster level 2.
     *
     * @param offset {@link PartitionCheckpoint#NO_COMPACTION_LIMIT} for no limit
     */
    @Override
    public CompletableFuture<AppendResult> limitCompaction(long offset) {
        return asLeader(leader -> propose(new LimitCompaction(leader.term(), offset)));
    }

    private CompletableFuture<AppendResult> propose(PartitionLogCommand command) {
        RaftGroupHandle group = machine.group();
        return group.propose(PartitionLogCommandCodec.encode(command, group.clusterLevel()), List.of())
                .handle((reply, failure) -> failure == null
                        ? new AppendResult.Appended(machine.logStartOffset(), false, machine.logStartOffset())
                        : new AppendResult.Refused(refusalOf(failure)));
    }

    private Refusal refusalOf(Throwable failure) {
        Throwable cause = Futures.cause(failure);
        return cause instanceof ProposalRejectedException
                ? notLeader()
                : Refusal.of(ErrorCode.LEADERSHIP_LOST, "leadership was lost before the change was confirmed");
    }

    /**
     * Base offset of the oldest entry that the Raft log may still hold. The entry may have to be sent to a follower
     * from the files here, so bytes at or above this offset must not be deleted or rewritten. Only a truncation lowers it.
     */
    public long firstReplicatedOffset() {
        return machine.firstReplicatedOffset();
    }

    /**
     * Offers this replica's current files as a seed for another node. The caller must close the offer.
     *
     * @param atLeastIndex the index of a Raft entry that the seed must include
     * @param heldOffset the receiver has the committed records below this offset, so the seed may leave them out
     * @throws io.raftlog.partition.seed.SeedUnavailableException if that entry is not applied here yet
     */
    public SeedOffer offerSeed(long atLeastIndex, long heldOffset) throws IOException {
        return machine.offerSeed(atLeastIndex, heldOffset);
    }

    @Override
    public Optional<TimedOffset> largestTimestamp() {
        try {
            tiering.requireLogStart();
            return machine.tieredLog()
                    .offsetOfLargestTimestamp(machine.logStartOffset(), readableEnd())
                    .map(found -> new TimedOffset(found.offset(), found.timestamp()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public Optional<EpochEnd> endOf(int epoch, int leaderEpoch) {
        return machine.applied().endOf(epoch, leaderEpoch);
    }

    @Override
    public int epochAt(long offset, int leaderEpoch) {
        return machine.applied().epochAt(offset, leaderEpoch);
    }

    @Override
    public List<ActiveProducer> producers(int maxOthers) {
        return machine.applied().producers().describe(maxOthers);
    }

    @Override
    public long lastStableOffset() {
        return machine.lastStableOffset().offset();
    }

    @Override
    public int leadingEpoch() {
        return (int) machine.leaderTerm();
    }

    @Override
    public Optional<QueueLeader> queues() {
        return machine.queues();
    }

    @Override
    public int retentionPercent(long offset, long nowMs) {
        try {
            return maintainer.retentionPercent(offset, nowMs);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** See {@link RaftGroupHandle#inSyncFollowers}. */
    @Override
    public Set<Integer> inSyncFollowers() {
        return machine.group().inSyncFollowers();
    }

    /** Estimates the bytes of the log from this offset on, without reading the disk. */
    public long bytesFrom(long offset) {
        // A seed leaves out what is in the bucket.
        return machine.log()
                .bytesFrom(Math.max(offset, machine.applied().remote().endOffset()));
    }

    /**
     * Deletes segments below the log start offset of another replica. This one may lack the disk space for the entries that precede
     * the command that moved it.
     */
    public void deleteExpired(long leaderLogStartOffset) throws IOException {
        machine.deleteExpired(leaderLogStartOffset);
    }

    public long logStartOffset() {
        return machine.logStartOffset();
    }

    /** The part of the leader's log that this replica lacks. */
    public Backlog backlog() {
        return machine.backlog();
    }

    @Override
    public Optional<Status> status() {
        try {
            RaftGroupStatus group = machine.group().status();
            return Optional.of(new Status(
                    group.leader(),
                    machine.leader() != null,
                    group.leaderId(),
                    group.leaderId() == 0 ? 0 : (int) group.term(),
                    machine.logStartOffset(),
                    machine.highWatermark().offset(),
                    machine.log().endOffset(),
                    machine.log().sizeBytes(),
                    group.followers()));
        } catch (IllegalStateException closed) {
            return Optional.empty();
        }
    }

    /** The uploads of this replica, and the deletion of its local segments. */
    public ReplicaTiering tiering() {
        return tiering;
    }

    @Override
    public RemoteStatus remoteStatus() {
        return tiering.isActive() ? tiering.status() : RemoteStatus.NONE;
    }

    @Override
    public boolean hasTieringBacklog() {
        return tiering.hasBacklog();
    }

    @Override
    public void requireLogStart() {
        try {
            tiering.requireLogStart();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public OptionalLong remoteTimestampNear(long offset) {
        return machine.tieredLog().remoteSegmentOf(offset).stream()
                .filter(segment -> offset >= logStartOffset())
                .mapToLong(segment -> segment.timestampNear(offset))
                .findAny();
    }

    /** Scrub and repair of this replica's files. */
    public ReplicaRepair repair() {
        return repair;
    }

    /**
     * Whether the log has fewer segments than its limit. Only then may it roll a segment that is smaller than
     * {@link LogMaintainer#MIN_SEGMENT_BYTES}.
     */
    @Override
    public boolean isBelowSegmentLimit() {
        return maintainer.isBelowSegmentLimit();
    }

    /** The number of local segments, plus as many as take the heap of the remote ones. */
    public int segmentCount() {
        return machine.log().segmentCount()
                + machine.applied().remote().segments().size() / LogMaintainer.REMOTE_SEGMENTS_PER_SEGMENT;
    }

    /** The heap bytes that the log's indexes use. */
    public long indexBytes() {
        return machine.log().indexBytes();
    }

    /** Whether this replica has state for the producer. */
    public boolean hasProducer(long producerId) {
        return machine.applied().producer(producerId) != null;
    }

    /** The heap bytes of this replica's producers and queues, by {@link BatchMeta#ownerName}. */
    public Map<String, Long> producerBytes() {
        return machine.applied().producerBytes();
    }
}
