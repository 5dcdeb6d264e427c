package io.raftlog.partition;

import io.raftlog.log.PartitionLog;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionLogCommand.AdvanceLogStart;
import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.partition.PartitionLogCommand.Barrier;
import io.raftlog.partition.seed.RaftLogHolds;
import io.raftlog.partition.seed.SeedOffer;
import io.raftlog.partition.seed.SeedUnavailableException;
import io.raftlog.raft.Checkpoint;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.LogBackedStateMachine;
import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.raft.ReplicaFiles;
import io.raftlog.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects a partition to its Raft group: entries' bytes are written to the {@link PartitionLog} when they are appended
 * to the Raft log, the {@link PartitionState} changes when they are committed, and {@link LeaderTerms} takes appends
 * while this replica leads.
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
    private final ReplaceableFiles files;
    private final LeaderTerms terms;
    /** Last Raft entry included in the installed seed; -1 if none was installed. */
    private volatile long seededThrough = -1;

    private volatile @Nullable String damage;
    private volatile long firstReplicatedOffset;
    /** Bytes below this offset wait to be deleted or compacted, even if a follower lacks them. */
    private volatile long unwantedBelow;

    private volatile @Nullable RaftGroupHandle group;
    private volatile Runnable leading = () -> {};

    /** @param seed downloads this replica's files from other nodes; null if that is not supported */
    PartitionStateMachine(
            PartitionId id,
            OpenFiles files,
            PartitionLeader.Limits limits,
            Executor executor,
            @Nullable ReplicaSeed seed) {
        this.id = id;
        this.files = new ReplaceableFiles(files);
        this.seed = seed;
        // Everything in a checkpoint is committed.
        this.highWatermark = new HighWatermark(executor, files.applied().nextOffset());
        this.lastStableOffset = new HighWatermark(executor, files.applied().lastStableOffset());
        this.terms = new LeaderTerms(id, this.files, this::wakeReaders, limits, executor, this::group);
    }

    /** @param leading called by the apply thread whenever this replica has become the leader */
    void onLeading(Runnable leading) {
        this.leading = leading;
    }

    PartitionLog log() {
        return files.now().log();
    }

    HighWatermark highWatermark() {
        return highWatermark;
    }

    /** What readers of committed records see and wait for, in place of the high watermark. */
    HighWatermark lastStableOffset() {
        return lastStableOffset;
    }

    private void wakeReaders() {
        highWatermark.wakeAll();
        lastStableOffset.wakeAll();
    }

    long logStartOffset() {
        return files.now().applied().logStartOffset();
    }

    /** Offset after the last applied record. */
    long appliedOffset() {
        return files.now().applied().nextOffset();
    }

    Optional<EpochEnd> endOf(int epoch, int leaderEpoch) {
        return files.now().applied().endOf(epoch, leaderEpoch);
    }

    int epochAt(long offset, int leaderEpoch) {
        return files.now().applied().epochAt(offset, leaderEpoch);
    }

    List<PartitionCheckpoint.Producer> producers() {
        return files.now().applied().producers();
    }

    int rememberedProducers() {
        return files.now().applied().rememberedProducers();
    }

    boolean remembersProducersBelow(long offset) {
        return files.now().applied().remembersProducersBelow(offset);
    }

    PartitionState stateCopy() {
        return files.now().applied().stateCopy();
    }

    /**
     * Base offset of the oldest entry that the Raft log may still hold; bytes from there on may be read for followers.
     */
    long firstReplicatedOffset() {
        return firstReplicatedOffset;
    }

    /** Bytes below this offset are to be compacted as soon as the Raft log has purged their entries. */
    void wantRewritten(long offset) {
        unwantedBelow = offset;
    }

    /** Takes the appends; null on a follower, and on a leader whose log is not settled yet. */
    @Nullable
    PartitionLeader leader() {
        return terms.leader();
    }

    /** 0 if this replica does not lead. */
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
        return Optional.of(new PartitionFiles(log()));
    }

    @Override
    public int longestCommandBytes() {
        return PartitionLogCommandCodec.MAX_COMMAND_BYTES;
    }

    @Override
    public int longestDataBytes() {
        return RecordBatch.MAX_BYTES;
    }

    @Override
    public void opened(RaftGroupHandle group) {
        this.group = group;
    }

    @Override
    public boolean admits(long term, ByteBuffer command) {
        PartitionLogCommand decoded = PartitionLogCommandCodec.decode(command);
        // The second condition keeps out an append that was proposed after one that failed.
        return decoded.term() == term
                && (!(decoded instanceof AppendBatches append)
                        || append.baseOffset() == files.now().writes().endOffset());
    }

    /**
     * Advancing the log start makes earlier entries obsolete. Only closed files are purged, so the command starts a new
     * one.
     */
    @Override
    public boolean beginsLogFile(ByteBuffer command) {
        return PartitionLogCommandCodec.decode(command) instanceof AdvanceLogStart;
    }

    @Override
    public void write(EntryPosition position, ByteBuffer command, List<ByteBuffer> data) {
        if (!(PartitionLogCommandCodec.decode(command) instanceof AppendBatches append)) {
            throw new IllegalStateException("entry " + position + " has data but is no append");
        }
        if (append.term() != position.term()) {
            throw new IllegalStateException("entry " + position + " was decided in term " + append.term());
        }
        files.use(now -> {
            // A truncation queued before a seed was installed must not truncate the seed.
            if (position.index() > seededThrough) {
                now.writes().write(position.index(), append, data);
            }
        });
    }

    @Override
    public long flush(long index) {
        var onDisk = new AtomicLong();
        files.use(now -> onDisk.set(now.writes().flush(index)));
        return onDisk.get();
    }

    @Override
    public List<ByteBuffer> read(EntryPosition position, ByteBuffer command) throws IOException {
        return PartitionLogCommandCodec.decode(command) instanceof AppendBatches append
                ? List.of(EntryBytes.read(log(), append))
                : List.of();
    }

    @Override
    public void damaged(String reason) {
        damage = reason;
    }

    /** Damage found while an entry's data was read for a follower; empty if there is none. */
    Optional<String> damage() {
        return Optional.ofNullable(damage);
    }

    @Override
    public void truncate(long index) {
        files.use(now -> now.writes().truncate(index));
    }

    @Override
    public Optional<EntryPosition> restored() {
        return files.now().applied().position();
    }

    @Override
    public ByteBuffer apply(EntryPosition position, ByteBuffer command) {
        PartitionLogCommand decoded;
        try {
            decoded = PartitionLogCommandCodec.decode(command);
            files.use(now -> apply(position, decoded, now));
        } catch (IllegalArgumentException | IllegalStateException e) {
            throw new IllegalStateException("partition " + id + ": " + e.getMessage(), e);
        }
        if (decoded instanceof Barrier) {
            terms.continueAfterBarrier(decoded.term());
        }
        return NO_REPLY;
    }

    private void apply(EntryPosition position, PartitionLogCommand command, OpenFiles now) throws IOException {
        AppliedCommands applied = now.applied();
        if (!applied.apply(position, command)) {
            return;
        }
        if (applied.nextOffset() > now.writes().endOffset()) {
            // The entry itself is fine; only the files of this replica are damaged. The next start decides what to do
            // with them.
            throw new CorruptLogException(
                    now.log().directory(),
                    now.writes().endOffset(),
                    "the partition log ends, but " + position + " reaches to offset " + applied.nextOffset()
                            + ": acknowledged bytes are missing");
        }
        highWatermark.advance(applied.nextOffset());
        lastStableOffset.advance(applied.lastStableOffset());
    }

    @Override
    public void passed(EntryPosition position) {
        files.use(now -> now.applied().pass(position));
    }

    @Override
    public Optional<Checkpoint> checkpoint() {
        return files.checkpoint(() -> group().clusterLevel());
    }

    @Override
    public long purgeable(long index) {
        return seedHolds.purgeable(index);
    }

    /**
     * The present files, as a seed for another node.
     *
     * @param atLeastIndex the Raft entry that it must include
     */
    SeedOffer offerSeed(long atLeastIndex) throws IOException {
        OpenFiles now = files.now();
        EntryPosition reached = now.applied()
                .position()
                .filter(position -> position.index() >= atLeastIndex)
                .orElseThrow(() -> new SeedUnavailableException(
                        "this replica of partition " + id + " has not applied Raft entry " + atLeastIndex + " yet"));
        // Before the state is copied, so that no entry after it is purged in between.
        RaftLogHolds.Hold hold = seedHolds.hold(reached.index());
        PartitionCheckpoint state = now.applied().checkpoint().orElseThrow();
        return new SeedOffer(
                state.applied(),
                state.nextOffset(),
                CheckpointFile.bytesOf(state, group().clusterLevel()),
                now.log().pin(state.nextOffset()),
                hold);
    }

    @Override
    public Optional<EntryPosition> seed(List<Integer> nodeIds, long atLeastIndex) {
        return seed == null ? Optional.empty() : seed.ready(nodeIds, atLeastIndex);
    }

    @Override
    public void installSeed() {
        if (seed == null) {
            throw new IllegalStateException("partition " + id + " has no seed");
        }
        files.replace(replaced -> {
            replaced.log().close();
            OpenFiles installed = seed.install(replaced.applied().nextOffset());
            seededThrough = installed.applied().position().orElseThrow().index();
            damage = null;
            highWatermark.advance(installed.applied().nextOffset());
            lastStableOffset.advance(installed.applied().lastStableOffset());
            return installed;
        });
        LOG.info("partition {} was seeded from another node up to offset {}", id, highWatermark.offset());
    }

    @Override
    public boolean restoredFromSeed() {
        return files.now().seeded();
    }

    @Override
    public void purged(Iterator<ByteBuffer> commands) {
        firstReplicatedOffset = firstOffsetOf(commands);
    }

    private long firstOffsetOf(Iterator<ByteBuffer> commands) {
        // Read first: entries that are appended to the Raft log from now on have this base offset or a higher one.
        long end = files.now().applied().nextOffset();
        while (commands.hasNext()) {
            if (PartitionLogCommandCodec.decode(commands.next()) instanceof AppendBatches append) {
                return Math.min(end, append.baseOffset());
            }
        }
        return end;
    }

    @Override
    public boolean awaitsPurge() {
        return unwantedBelow() > firstReplicatedOffset;
    }

    /**
     * A follower that lacks these entries has to fetch nearly the whole log anyway, or a large part that is due for
     * compaction.
     */
    @Override
    public boolean isUnwantedBefore(Iterator<ByteBuffer> commands) {
        return firstOffsetOf(commands) <= unwantedBelow();
    }

    private long unwantedBelow() {
        return Math.max(unwantedBelow, logStartOffset());
    }

    @Override
    public void leaderReady(long term) {
        terms.begin(term);
        leading.run();
    }

    @Override
    public void leaderLost() {
        terms.end();
    }

    @Override
    public void closed() {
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
}
