package io.raftlog.partition;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterators;
import io.raftlog.log.PartitionLog;
import io.raftlog.log.compaction.LogCleaner;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.remote.Bucket;
import io.raftlog.log.remote.RemoteLog;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.partition.PartitionLogCommand.Barrier;
import io.raftlog.partition.PartitionLogCommand.Truncate;
import io.raftlog.partition.seed.RaftLogHolds;
import io.raftlog.partition.seed.SeedOffer;
import io.raftlog.partition.seed.SeedUnavailableException;
import io.raftlog.raft.Checkpoint;
import io.raftlog.raft.DamagedEntryException;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.IncomingEntry;
import io.raftlog.raft.LogBackedStateMachine;
import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.raft.ReplicaFiles;
import io.raftlog.record.RecordBatch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects a partition to its Raft group. An entry's batches are written to the {@link PartitionLog} when the entry is
 * appended to the Raft log. The {@link PartitionState} changes when the entry is committed. {@link LeaderTerms} handles
 * appends while this replica leads.
 *
 * <p>Thread-safe.
 */
final class PartitionStateMachine implements LogBackedStateMachine {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionStateMachine.class);
    private static final ByteBuffer NO_REPLY = ByteBuffer.allocate(0).asReadOnlyBuffer();

    private final PartitionId id;
    private final HighWatermark highWatermark;
    private final HighWatermark lastStableOffset;
    private final @Nullable ReplicaSeed seed;
    private final RaftLogHolds seedHolds = new RaftLogHolds(System::nanoTime);
    private final LeaderTerms terms;

    /** The write lock is held while a seed replaces {@link #files}; see {@link #withFiles}. */
    private final ReentrantReadWriteLock filesLock = new ReentrantReadWriteLock();

    /**
     * The replica's current files. Reading committed records needs no lock, because a seed that replaces the files
     * holds the same committed records.
     */
    private volatile OpenFiles files;
    /** Last Raft entry included in the installed seed; -1 if none was installed. */
    private volatile long seededThrough = -1;

    private volatile RecentAppends recent = RecentAppends.NONE;

    private volatile @Nullable String rebuildReason;

    /** The end of the last committed entry whose batches could not be read for a follower; 0 if there is none. */
    private volatile long unreadableBelow;

    private volatile @Nullable Unreadable unreadableUncommitted;

    /** See {@link ReplicaRepair#onChange}. */
    private volatile Runnable repairListener = () -> {};

    private volatile long firstReplicatedOffset;

    /** The end of the records that were known to be committed before this replica was opened. */
    private volatile long recoveredEndOffset;
    /**
     * The offset below which records are due for deletion or compaction, even if a follower has not replicated them.
     */
    private volatile long obsoleteBelow;

    /** The offset below which tiering wants to delete local segments, once a checkpoint allows it. */
    private volatile long wantedRemoteOnly;

    /** Whether the Raft log may have entries whose records are truncated, and so cannot be sent to a follower. */
    private volatile boolean hasTruncatedEntries;

    /** The {@link System#nanoTime} until which a leader announces each commit. */
    private volatile long announceUntilNanos = System.nanoTime();

    private volatile @Nullable RaftGroupHandle group;

    private final RemoteLog remote;
    private final LongFunction<QueueLeader> newQueueLeader;

    /** Null unless this replica leads. */
    private final AtomicReference<@Nullable QueueLeader> queues = new AtomicReference<>();

    /** @param seed downloads this replica's files from other nodes; null to disable seeding */
    PartitionStateMachine(
            PartitionId id,
            OpenFiles files,
            PartitionLeader.Limits limits,
            Executor executor,
            @Nullable ReplicaSeed seed,
            Bucket bucket) {
        this.remote = new RemoteLog(bucket, id);
        this.id = id;
        this.files = files;
        this.seed = seed;
        // The high watermark starts at the end of the checkpoint, because a checkpoint holds only committed entries.
        this.highWatermark = new HighWatermark(executor, files.applied().nextOffset());
        this.lastStableOffset = new HighWatermark(executor, files.applied().lastStableOffset());
        this.terms = new LeaderTerms(id, () -> this.files, this::wakeReaders, limits, executor, this::group);
        this.newQueueLeader = term -> new QueueLeader(term, this, limits.producers(), executor);
    }

    PartitionLog log() {
        return files.log();
    }

    RemoteLog remote() {
        return remote;
    }

    /** The local and remote records of the current files. */
    TieredLog tieredLog() {
        return new TieredLog(files, remote);
    }

    /** Requests a checkpoint whose {@link PartitionCheckpoint#remoteOnlyLimit} reaches an offset. The applied state must allow that. */
    void requestRemoteOnlyBelow(long offset) {
        wantedRemoteOnly = offset;
        if (awaitsPurge()) {
            group().requestPurge();
        }
    }

    /** The current files. A seed replaces and closes them, so callers must not keep the result. */
    OpenFiles openFiles() {
        return files;
    }

    /** See {@link PartitionReplica#announceCommits}. */
    void announceCommits(Duration duration) {
        boolean begins = !isAnnouncing();
        announceUntilNanos = System.nanoTime() + duration.toNanos();
        if (begins) {
            applied().position().ifPresent(position -> group().announceCommit(position.index()));
        }
    }

    private boolean isAnnouncing() {
        return announceUntilNanos - System.nanoTime() > 0;
    }

    HighWatermark highWatermark() {
        return highWatermark;
    }

    /** See {@link PartitionReplica#recentBytesFrom}. */
    OptionalLong recentBytesFrom(long offset) {
        long end = highWatermark.offset();
        return recent.bytesFrom(offset, end, System.nanoTime());
    }

    /** The last stable offset, which is the upper limit for read-committed fetches. */
    HighWatermark lastStableOffset() {
        return lastStableOffset;
    }

    private void wakeReaders() {
        highWatermark.wakeAll();
        lastStableOffset.wakeAll();
    }

    /** The applied state. A seed replaces it, so callers must not keep the result. */
    AppliedCommands applied() {
        return files.applied();
    }

    long logStartOffset() {
        return applied().logStartOffset();
    }

    /**
     * Returns the base offset of the oldest entry that the Raft log may still hold. Records from this offset on may
     * still be read for replication.
     */
    long firstReplicatedOffset() {
        return firstReplicatedOffset;
    }

    /** Requests a purge of the Raft entries for the records below this offset, so that the records can be compacted. */
    void requestPurgeBelow(long offset) {
        obsoleteBelow = Math.max(obsoleteBelow, offset);
        RaftGroupHandle open = group;
        if (open != null) {
            open.requestPurge();
        }
    }

    /**
     * Returns the leader role, which handles appends, or null on a follower. On a leader it is also null until the
     * outcome of all earlier entries is known.
     */
    @Nullable
    PartitionLeader leader() {
        return terms.leader();
    }

    Optional<QueueLeader> queues() {
        return Optional.ofNullable(queues.get());
    }

    private void replaceQueueLeader(@Nullable QueueLeader next) {
        Optional.ofNullable(queues.getAndSet(next)).ifPresent(QueueLeader::end);
    }

    /** The term in which this replica leads; 0 if it does not lead. */
    long leaderTerm() {
        return terms.term();
    }

    RaftGroupHandle group() {
        RaftGroupHandle known = group;
        if (known == null) {
            throw new IllegalStateException("partition " + id + " is not open yet");
        }
        return known;
    }

    @Override
    public Optional<ReplicaFiles> files() {
        return Optional.of(new PartitionFiles(files));
    }

    @Override
    public int maxCommandBytes() {
        return PartitionLogCommandCodec.MAX_COMMAND_BYTES;
    }

    @Override
    public int maxDataBytes() {
        return RecordBatch.MAX_BYTES;
    }

    @Override
    public void opened(RaftGroupHandle group) {
        this.group = group;
        // The start gate has taken all entries from it that the Raft log has.
        withFiles(current -> current.log().cutTornTail());
        if (seed != null) {
            seed.continues(this);
        }
    }

    @Override
    public boolean admits(long term, ByteBuffer command) {
        PartitionLogCommand decoded = PartitionLogCommandCodec.decode(command);
        // An append must begin at the log's end offset. Without this check, an append that follows a failed proposal
        // would leave a gap in the offsets.
        return decoded.term() == term
                && (!(decoded instanceof AppendBatches append)
                        || (append.baseOffset() == files.writes().endOffset() && EntryValidation.isWritable(append)));
    }

    @Override
    public void validateForwarded(ByteBuffer command, int nodeId) {
        throw new IllegalArgumentException("only the leader of a partition proposes its commands");
    }

    @Override
    public void validateIncoming(List<IncomingEntry> entries, Iterator<ByteBuffer> preceding) {
        EntryValidation.validate(entries, preceding, () -> applied().nextOffset());
    }

    @Override
    public boolean tryReserve(long bytes, boolean blocksCommit) {
        return seed == null || seed.space().tryReserve(bytes, blocksCommit);
    }

    @Override
    public void write(EntryPosition position, ByteBuffer command, List<ByteBuffer> data) {
        if (!(PartitionLogCommandCodec.decode(command) instanceof AppendBatches append)) {
            throw new IllegalStateException(position + " has data but is not an append");
        }
        if (append.term() != position.term()) {
            throw new IllegalStateException(position + " was decided in term " + append.term());
        }
        withFiles(current -> {
            // Skip an entry that the installed seed already includes: writing it would truncate the seeded log.
            if (position.index() > seededThrough) {
                current.writes().write(position.index(), append, data);
            }
        });
    }

    @Override
    public long flush(long index) {
        var written = new AtomicLong();
        withFiles(current -> written.set(current.writes().flush(index)));
        return written.get();
    }

    @Override
    public void force() {
        withFiles(current -> current.log().flush());
    }

    @Override
    public List<ByteBuffer> read(ByteBuffer command) throws IOException {
        if (!(PartitionLogCommandCodec.decode(command) instanceof AppendBatches append)) {
            return List.of();
        }
        try {
            return List.of(PartitionFiles.readEntry(log(), append));
        } catch (DamagedEntryException e) {
            if (append.term() <= applied().truncatedTerm()
                    && append.nextOffset() > applied().endOfEpoch((int) append.term())) {
                // The records were truncated. The entry is purged, and the follower is seeded.
                throw e;
            }
            // A deposed leader's appender may read a truncated entry.
            if (applied().epochOf(append.baseOffset()) == (int) append.term()) {
                log().inspection().suspect(append.baseOffset());
                unreadableBelow = Math.max(unreadableBelow, append.nextOffset());
            } else if (leaderTerm() != 0) {
                unreadableUncommitted =
                        new Unreadable(leaderTerm(), append.nextOffset(), String.valueOf(e.getMessage()));
            }
            repairListener.run();
            throw e;
        }
    }

    private record Unreadable(long leaderTerm, long nextOffset, String reason) {}

    /** Why this leader cannot send an entry that is not committed yet; empty once it is, or another replica leads. */
    Optional<String> unreadableUncommitted() {
        return Optional.ofNullable(unreadableUncommitted)
                .filter(entry -> entry.leaderTerm() == leaderTerm()
                        && entry.nextOffset() > applied().nextOffset())
                .map(Unreadable::reason);
    }

    long unreadableBelow() {
        return unreadableBelow;
    }

    void requestRebuild(String reason) {
        rebuildReason = reason;
        repairListener.run();
    }

    /** See {@link ReplicaRepair#onChange}. */
    void onRepairChange(Runnable listener) {
        withFiles(current -> {
            repairListener = listener;
            current.log().inspection().onSuspect(listener);
        });
    }

    /** The caller holds the write lock. New files may come with damage, and the old ones may have been retired. */
    private void replaceFiles(OpenFiles replacement) {
        replacement.log().inspection().onSuspect(repairListener);
        files = replacement;
        repairListener.run();
    }

    /** See {@link ReplicaRepair#rebuildReason}. */
    Optional<String> rebuildReason() {
        return Optional.ofNullable(rebuildReason);
    }

    /** The disk space that a seed or a repair may take. */
    long freeBytes() throws IOException {
        return seed == null ? Long.MAX_VALUE : seed.space().bytes();
    }

    @Override
    public void truncate(long index) {
        withFiles(current -> current.writes().truncate(index));
    }

    @Override
    public Optional<EntryPosition> restored() {
        return applied().position();
    }

    @Override
    public boolean mayBlockToApply(ByteBuffer command) {
        return PartitionLogCommandCodec.isTruncation(command);
    }

    @Override
    public ByteBuffer apply(EntryPosition position, ByteBuffer command) {
        PartitionLogCommand decoded;
        try {
            decoded = PartitionLogCommandCodec.decode(command);
            if (decoded instanceof Truncate truncate) {
                applyTruncation(position, truncate);
            } else {
                withFiles(current -> apply(position, decoded, current));
            }
        } catch (IllegalArgumentException | IllegalStateException e) {
            throw new IllegalStateException("partition " + id + ": " + e.getMessage(), e);
        }
        if (decoded instanceof Barrier) {
            terms.continueAfterBarrier(decoded.term());
        }
        if (isAnnouncing()) {
            group().announceCommit(position.index());
        }
        return NO_REPLY;
    }

    private void apply(EntryPosition position, PartitionLogCommand command, OpenFiles current) throws IOException {
        AppliedCommands applied = current.applied();
        if (!applied.apply(position, command)) {
            return;
        }
        if (applied.nextOffset() > current.writes().endOffset()) {
            // The entry is valid, but this replica's files are damaged. After the restart, the start gate checks the
            // files and decides whether the replica may run.
            throw new CorruptLogException(
                    current.log().directory(),
                    current.writes().endOffset(),
                    "the partition log ends here, but " + position + " extends to offset " + applied.nextOffset()
                            + ": acknowledged bytes are missing");
        }
        if (command instanceof AppendBatches append) {
            recent = recent.with(append.baseOffset(), append.nextOffset(), append.sizeBytes(), System.nanoTime());
        }
        highWatermark.advance(applied.nextOffset());
        lastStableOffset.advance(applied.lastStableOffset());
    }

    /** Closes the files, and opens them truncated. As after a seed, whoever still uses the old ones finds them closed. */
    private void applyTruncation(EntryPosition position, Truncate truncate) {
        if (applied()
                .position()
                .filter(applied -> applied.index() >= position.index())
                .isPresent()) {
            return;
        }
        replaceQueueLeader(null);
        terms.resign();
        filesLock.writeLock().lock();
        try {
            PartitionLog log = files.log();
            long compacted = LogCleaner.progressOf(log).firstDirtyOffset();
            if (truncate.offset() > 0 && compacted > truncate.offset()) {
                throw new IllegalStateException("truncation to offset " + truncate.offset() + ", but " + log.directory()
                        + " is compacted up to " + compacted);
            }
            while (files.writes().hasUnwrittenBelow(Long.MAX_VALUE)) {
                files.writes().flush(Long.MAX_VALUE);
            }
            log.flush();
            PartitionState state = files.applied().stateCopy();
            state.evolve(truncate);
            LogTruncation.begin(log.disk(), log.directory(), state.checkpoint(position), group().clusterLevel());
            highWatermark.reset(state.nextOffset());
            lastStableOffset.reset(state.lastStableOffset());
            log.close();
            replaceTruncated(OpenFiles.open(log.directory(), log.settings(), log.disk()));
            hasTruncatedEntries = true;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            filesLock.writeLock().unlock();
        }
        LOG.info("partition {} was truncated to offset {} for a mirror", id, truncate.offset());
    }

    /** Replaces the files by shorter ones, and forgets the offsets that referred to the old ones. */
    private void replaceTruncated(OpenFiles truncated) {
        firstReplicatedOffset = 0;
        recoveredEndOffset = 0;
        obsoleteBelow = 0;
        wantedRemoteOnly = 0;
        unreadableBelow = 0;
        highWatermark.reset(truncated.applied().nextOffset());
        lastStableOffset.reset(truncated.applied().lastStableOffset());
        replaceFiles(truncated);
    }

    @Override
    public void passed(EntryPosition position) {
        withFiles(current -> current.applied().pass(position));
    }

    @Override
    public Optional<Checkpoint> checkpoint() {
        OpenFiles current = files;
        return current.applied().checkpoint().map(state -> new PendingCheckpoint(current, state));
    }

    @Override
    public Optional<String> checkpointDamage() throws IOException {
        return files.checkpointFile().damage();
    }

    @Override
    public long purgeable(long index) {
        return seedHolds.purgeable(index);
    }

    /**
     * Offers the current files as a seed for another node.
     *
     * @param atLeastIndex the Raft entry that the seed must include
     * @param heldOffset see {@link ReplicaSeed#offer}
     */
    SeedOffer offerSeed(long atLeastIndex, long heldOffset) throws IOException {
        OpenFiles current = files;
        EntryPosition reached = current.applied()
                .position()
                .filter(position -> position.index() >= atLeastIndex)
                .orElseThrow(() -> new SeedUnavailableException(
                        "this replica of partition " + id + " has not applied Raft entry " + atLeastIndex + " yet"));
        // Block purging of the Raft log before copying the state, so that the entries after the seed stay available.
        RaftLogHolds.Hold hold = seedHolds.hold(reached.index());
        PartitionCheckpoint state = current.applied().checkpoint().orElseThrow();
        return ReplicaSeed.offer(
                current.log(), state, CheckpointFile.bytesOf(state, group().clusterLevel()), heldOffset, hold);
    }

    @Override
    public Optional<EntryPosition> seed(List<Integer> nodeIds, long atLeastIndex) {
        return seed == null ? Optional.empty() : seed.ready(nodeIds, atLeastIndex);
    }

    @Override
    public void recovered(Iterator<ByteBuffer> committed) {
        while (recoveredEndOffset == 0 && committed.hasNext()) {
            PartitionLogCommand command = PartitionLogCommandCodec.decode(committed.next());
            if (command instanceof AppendBatches append) {
                recoveredEndOffset = append.nextOffset();
            } else if (command instanceof Truncate) {
                return;
            }
        }
    }

    /** The end of the committed records in this replica's log, applied or not; 0 while some are being written. */
    long committedEndOffset() {
        OpenFiles current = files;
        long end = Math.max(recoveredEndOffset, current.applied().nextOffset());
        return current.writes().hasUnwrittenBelow(end) ? 0 : end;
    }

    /** See {@link PartitionReplica#deleteExpired}. */
    void deleteExpired(long leaderLogStartOffset) throws IOException {
        log().deleteBefore(Math.min(leaderLogStartOffset, firstReplicatedOffset));
    }

    PartitionReplica.Backlog backlog() {
        return seed == null ? new PartitionReplica.Backlog(0, log().endOffset()) : seed.backlog(log().endOffset());
    }

    @Override
    public Optional<String> divergence() {
        return seed == null ? Optional.empty() : seed.divergence();
    }

    @Override
    public void installSeed() {
        if (seed == null) {
            throw new IllegalStateException("partition " + id + " has no seed");
        }
        filesLock.writeLock().lock();
        try {
            files.log().close();
            OpenFiles installed = seed.install(files.applied());
            seededThrough = installed.applied().position().orElseThrow().index();
            rebuildReason = null;
            if (installed.applied().truncatedTerm() > files.applied().truncatedTerm()) {
                replaceTruncated(installed);
            } else {
                highWatermark.advance(installed.applied().nextOffset());
                lastStableOffset.advance(installed.applied().lastStableOffset());
                replaceFiles(installed);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            filesLock.writeLock().unlock();
        }
        LOG.info("partition {} was seeded from another node up to offset {}", id, highWatermark.offset());
    }

    @Override
    public boolean restoredFromSeed() {
        return files.seeded();
    }

    @Override
    public void purged(Iterator<ByteBuffer> commands) {
        // The lock keeps a truncation from being applied between the search and its result.
        withFiles(current -> {
            if (current.applied().truncatedTerm() == 0) {
                firstReplicatedOffset = firstOffsetOf(commands);
                return;
            }
            long end = current.applied().nextOffset();
            List<ByteBuffer> all = ImmutableList.copyOf(commands);
            hasTruncatedEntries = hasAppendBeforeTruncation(all.iterator());
            firstReplicatedOffset = hasTruncatedEntries ? 0 : Math.min(end, firstOffsetOf(all.iterator()));
        });
    }

    private static boolean hasAppendBeforeTruncation(Iterator<ByteBuffer> commands) {
        boolean hasAppend = false;
        while (commands.hasNext()) {
            PartitionLogCommand command = PartitionLogCommandCodec.decode(commands.next());
            if (hasAppend && command instanceof Truncate) {
                return true;
            }
            hasAppend |= command instanceof AppendBatches;
        }
        return false;
    }

    private long firstOffsetOf(Iterator<ByteBuffer> commands) {
        // Read the applied end offset before iterating. The iteration may miss entries that are appended to the Raft
        // log meanwhile, but their offsets cannot be below this one.
        long end = applied().nextOffset();
        while (commands.hasNext()) {
            if (PartitionLogCommandCodec.decode(commands.next()) instanceof AppendBatches append) {
                return Math.min(end, append.baseOffset());
            }
        }
        return end;
    }

    @Override
    public boolean awaitsPurge() {
        return hasTruncatedEntries || obsoleteBelow() > firstReplicatedOffset || isCheckpointOutdated();
    }

    @Override
    public boolean isCheckpointOutdated() {
        return wantedRemoteOnly > Math.max(files.remoteOnlyLimit().get(), logStartOffset());
    }

    /**
     * Whether all records that precede these commands in the log are deleted or due for compaction. The Raft entries of
     * those records may then be purged even if a follower lacks them: seeding that follower costs little more than
     * replicating the entries.
     */
    @Override
    public boolean isObsoleteBefore(Iterator<ByteBuffer> commands) {
        return hasTruncatedEntries
                ? Iterators.any(commands, command -> PartitionLogCommandCodec.decode(command) instanceof Truncate)
                : firstOffsetOf(commands) <= obsoleteBelow();
    }

    private long obsoleteBelow() {
        return Math.max(obsoleteBelow, logStartOffset());
    }

    @Override
    public void leaderReady(long term) {
        replaceQueueLeader(newQueueLeader.apply(term));
        terms.begin(term);
    }

    @Override
    public void leaderLost() {
        replaceQueueLeader(null);
        terms.end();
    }

    @Override
    public void closed() {
        replaceQueueLeader(null);
        terms.end();
        try {
            if (seed != null) {
                seed.close();
            }
            log().close();
        } catch (IOException e) {
            LOG.warn("closing the log of partition {}", id, e);
        }
    }

    private interface FilesAction {
        void run(OpenFiles current) throws IOException;
    }

    /**
     * Runs an action on the current files while holding the read lock, so that no seed can be installed concurrently.
     */
    private void withFiles(FilesAction action) {
        filesLock.readLock().lock();
        try {
            action.run(files);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            filesLock.readLock().unlock();
        }
    }

    /**
     * A checkpoint that is not written yet. Writing it forces the active segment, saves the indexes, and
     * then writes the checkpoint file, which relies on both.
     */
    private final class PendingCheckpoint implements Checkpoint {
        private final OpenFiles source;
        private final PartitionCheckpoint state;

        PendingCheckpoint(OpenFiles source, PartitionCheckpoint state) {
            this.source = source;
            this.state = state;
        }

        @Override
        public EntryPosition applied() {
            return state.applied();
        }

        @Override
        public void write() {
            withFiles(this::write);
        }

        private void write(OpenFiles current) throws IOException {
            if (!current.equals(source)) {
                throw new IOException("a seed replaced the files after the checkpoint was taken");
            }
            PartitionLog log = current.log();
            // The journal may have the only durable copy of applied records, and stops protecting them after a
            // checkpoint.
            try {
                log.flush();
            } catch (IOException e) {
                // Unlike the checkpoint's own files, a failed fsync must not be retried.
                throw new IllegalStateException("the records in " + log.directory() + " could not be forced", e);
            }
            if (log.durableEndOffset() < state.nextOffset()) {
                throw new IllegalStateException("applied records up to offset " + state.nextOffset()
                        + ", but only those up to " + log.durableEndOffset() + " are on disk");
            }
            log.saveIndexesBelow(state.nextOffset());
            current.checkpointFile().write(state, group().clusterLevel());
            current.remoteOnlyLimit().set(state.remoteOnlyLimit());
        }
    }
}
