package io.raftlog.metadata;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.FeedEntry;
import io.raftlog.partition.seed.SeedContent;
import io.raftlog.partition.seed.SeedSource;
import io.raftlog.partition.seed.SeedUnavailableException;
import io.raftlog.raft.Checkpoint;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.raft.ReplicaFiles;
import io.raftlog.raft.ReplicatedStateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Applies the metadata group's entries to a {@link MetadataState} and publishes the new images.
 *
 * <p>Thread-safe; changed only by the apply thread of the metadata group.
 */
public final class MetadataStateMachine implements ReplicatedStateMachine {
    /** In a cluster of at most this size all nodes vote, so no commands are kept for observers. */
    public static final int MAX_NODES_WITHOUT_OBSERVERS = 3;

    private final FeedLog feed = new FeedLog();
    private final LatestMetadata images;
    private final @Nullable MetadataSnapshotFile file;
    private final @Nullable MetadataSeed seed;
    private final MetadataLeadership leadership;
    private volatile Optional<EntryPosition> restored;
    private volatile boolean seeded;
    private @Nullable RaftGroupHandle group;
    private @Nullable LongFunction<GroupLog> groupLogs;

    // The next two fields change together, because a snapshot must name the last entry that it includes.
    @GuardedBy("this")
    private MetadataState state;

    @GuardedBy("this")
    private @Nullable EntryPosition applied;
    /** Creates a state machine without snapshots, whose state is rebuilt from the Raft log. */
    public MetadataStateMachine(LatestMetadata images) {
        this(images, null, null, Optional.empty(), MetadataLeadership.NONE);
    }

    private MetadataStateMachine(
            LatestMetadata images,
            @Nullable MetadataSnapshotFile file,
            @Nullable MetadataSeed seed,
            Optional<MetadataSnapshot> snapshot,
            MetadataLeadership leadership) {
        this.images = images;
        this.file = file;
        this.seed = seed;
        this.restored = snapshot.map(MetadataSnapshot::applied);
        this.leadership = leadership;
        this.state = snapshot.map(MetadataState::new).orElseGet(MetadataState::new);
        this.applied = restored.orElse(null);
    }

    /**
     * Starts from the latest snapshot, if there is one.
     *
     * @param seeds provides the whole state if the leader has purged entries that this replica lacks
     * @param leadership notified when this replica gains or loses leadership
     */
    public static MetadataStateMachine restore(
            UUID groupId,
            LatestMetadata images,
            MetadataSnapshotFile file,
            SeedSource seeds,
            MetadataLeadership leadership)
            throws IOException {
        Optional<MetadataSnapshot> snapshot = file.read();
        var machine =
                new MetadataStateMachine(images, file, new MetadataSeed(groupId, file, seeds), snapshot, leadership);
        machine.seeded = snapshot.isPresent() && file.seededUpTo().equals(snapshot.map(MetadataSnapshot::applied));
        return machine;
    }

    @Override
    public Optional<ReplicaFiles> files() {
        MetadataSnapshotFile snapshotFile = file;
        return snapshotFile == null ? Optional.empty() : Optional.of(snapshotFile::directory);
    }

    @Override
    public void opened(RaftGroupHandle group) {
        this.group = group;
        groupLogs = term -> new ReplicatedGroupLog(group, term, this::groupLogImage);
        restored.ifPresent(this::publishRestored);
    }

    private synchronized void publishRestored(EntryPosition position) {
        images.offer(position.index(), state);
        feed.reset(position.index());
    }

    @Override
    public Optional<EntryPosition> restored() {
        return restored;
    }

    @Override
    public void validate(ByteBuffer command) {
        MetadataCodec.decodeWithFormat(command);
    }

    @Override
    public void validateForwarded(ByteBuffer command, int nodeId) {
        ForwardedCommands.validate(MetadataCodec.decodeWithFormat(command), nodeId, images.latest());
    }

    @Override
    public synchronized ByteBuffer apply(EntryPosition position, ByteBuffer command) {
        if (isApplied(position)) {
            // Skip the entry: a snapshot that already includes it was installed while the entry was in flight.
            return ByteBuffer.allocate(0);
        }
        long before = state.image().version();
        Command decoded = MetadataCodec.decodeCommand(command);
        MetadataReply reply = images.apply(position.index(), state, decoded);
        applied = position;
        long digestId = decoded.getBarrier().getDigestId();
        if (digestId != 0) {
            images.mark(new DigestMarker(digestId, state.snapshot(position), true));
        }
        RaftGroupHandle members = group;
        boolean awaited = state.image().version() != before
                || reply instanceof MetadataReply.Transactions
                || digestId != 0
                || (decoded.hasBarrier() && mayHaveObservers());
        if (members != null && awaited) {
            members.announceCommit(position.index()); // Requests on other nodes wait for this change.
        }
        addToFeed(position.index(), decoded, command);
        return decoded.hasBarrier()
                ? MetadataCodec.encodeBarrierReply(before, feed.changedIndex())
                : MetadataCodec.encodeReply(reply);
    }

    @GuardedBy("this")
    private boolean mayHaveObservers() {
        return state.image().nodes().size() > MAX_NODES_WITHOUT_OBSERVERS;
    }

    @GuardedBy("this")
    private void addToFeed(long index, Command decoded, ByteBuffer command) {
        if (!FeedLog.carries(decoded)) {
            feed.skip(index);
        } else if (!mayHaveObservers()) {
            feed.reset(index);
        } else {
            feed.add(FeedEntry.newBuilder()
                    .setIndex(index)
                    .setCommand(ByteString.copyFrom(command.duplicate()))
                    .setVersion(state.image().version())
                    .build());
        }
    }

    @Override
    public synchronized void passed(EntryPosition position) {
        if (!isApplied(position)) {
            applied = position;
            images.offer(position.index(), state);
            feed.announce(position.index());
        }
    }

    /** The recent commands, for observers. */
    public FeedLog feed() {
        return feed;
    }

    /** Returns the state for {@link MetadataCopy#install}; empty if no entry was applied yet. */
    public Optional<ByteString> observerState() {
        MetadataSnapshot snapshot;
        synchronized (this) {
            if (applied == null) {
                return Optional.empty();
            }
            snapshot = new MetadataSnapshot(
                    applied,
                    state.image(),
                    new GroupLogImage(state.groupLogEpoch(), 0, List.of()),
                    state.transactions().all(),
                    state.transactionSenders());
        }
        return Optional.of(UnsafeByteOperations.unsafeWrap(MetadataSnapshotCodec.encode(snapshot)));
    }

    @GuardedBy("this")
    private boolean isApplied(EntryPosition position) {
        return applied != null && position.index() <= applied.index();
    }

    /**
     * Returns the current state as a seed for another member.
     *
     * @throws SeedUnavailableException if the entry at {@code atLeastIndex} has not been applied yet
     */
    public SeedContent offerSeed(long atLeastIndex) throws SeedUnavailableException {
        MetadataSnapshot snapshot = snapshot()
                .filter(current -> current.applied().index() >= atLeastIndex)
                .orElseThrow(() -> new SeedUnavailableException("entry " + atLeastIndex + " has not been applied yet"));
        // Encode outside the lock, because the group log may be large.
        return SeedContent.ofCheckpoint(snapshot.applied(), MetadataSnapshotCodec.encode(snapshot));
    }

    synchronized Optional<MetadataSnapshot> snapshot() {
        return Optional.ofNullable(applied).map(state::snapshot);
    }

    @Override
    public Optional<EntryPosition> seed(List<Integer> nodeIds, long atLeastIndex) {
        return seed == null ? Optional.empty() : seed.ready(nodeIds, atLeastIndex);
    }

    @Override
    public synchronized void installSeed() {
        MetadataSnapshot installed;
        try {
            installed = Objects.requireNonNull(seed, "this state machine has no snapshots")
                    .installSnapshot();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        state = new MetadataState(installed);
        applied = installed.applied();
        restored = Optional.of(installed.applied());
        seeded = true;
        publishRestored(installed.applied());
    }

    @Override
    public boolean restoredFromSeed() {
        return seeded;
    }

    @Override
    public Optional<Checkpoint> checkpoint() {
        MetadataSnapshotFile snapshotFile = file;
        return snapshotFile == null
                ? Optional.empty()
                : snapshot().map(snapshot -> new SnapshotCheckpoint(snapshot, snapshotFile));
    }

    @Override
    public Optional<String> checkpointDamage() throws IOException {
        return file == null ? Optional.empty() : file.damage();
    }

    @Override
    public void leaderReady(long term) {
        leadership.began(Objects.requireNonNull(groupLogs, "not opened yet").apply(term));
    }

    @Override
    public void leaderLost() {
        leadership.ended();
    }

    @Override
    public void closed() {
        leadership.ended();
        if (seed != null) {
            try {
                seed.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private synchronized GroupLogImage groupLogImage() {
        return state.groupLog();
    }

    private record SnapshotCheckpoint(MetadataSnapshot snapshot, MetadataSnapshotFile file) implements Checkpoint {
        @Override
        public EntryPosition applied() {
            return snapshot.applied();
        }

        @Override
        public void write() throws IOException {
            file.write(snapshot);
        }
    }
}
