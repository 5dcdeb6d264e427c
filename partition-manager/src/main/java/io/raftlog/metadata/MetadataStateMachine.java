package io.raftlog.metadata;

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
import org.jspecify.annotations.Nullable;

/**
 * Applies the metadata group's entries to a {@link MetadataState} and publishes the new images.
 *
 * <p>Thread-safe; changed only by the apply thread of the metadata group.
 */
public final class MetadataStateMachine implements ReplicatedStateMachine {
    private final LatestMetadata images;
    private final @Nullable MetadataSnapshotFile file;
    private final @Nullable MetadataSeed seed;
    private final MetadataLeadership leadership;
    private volatile Optional<EntryPosition> restored;
    private volatile boolean seeded;
    private @Nullable RaftGroupHandle group;
    private @Nullable GroupLog groupLog;

    // The next two fields are guarded by this object's lock and change together, because a snapshot must name the last
    // entry that it includes.
    private MetadataState state;
    private @Nullable EntryPosition applied;
    /** A snapshot that was received from another member and is not installed yet; guarded by {@code this}. */
    private @Nullable MetadataSnapshot received;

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
     * @param members the source of a full snapshot, in case the leader has purged entries that this replica lacks
     */
    public static MetadataStateMachine restore(
            LatestMetadata images, MetadataSnapshotFile file, MetadataMembers members) throws IOException {
        return restore(images, file, members, MetadataLeadership.NONE);
    }

    /** @param leadership notified when this replica becomes and ceases to be the leader */
    public static MetadataStateMachine restore(
            LatestMetadata images, MetadataSnapshotFile file, MetadataMembers members, MetadataLeadership leadership)
            throws IOException {
        Optional<MetadataSnapshot> snapshot = file.read();
        var machine = new MetadataStateMachine(images, file, new MetadataSeed(members), snapshot, leadership);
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
        groupLog = new ReplicatedGroupLog(group, this::groupLogImage);
        if (restored.isPresent()) {
            // Publish the image first, so that a thread that sees a transaction also sees the cluster level that
            // enables transactions.
            images.publish(state.image());
            images.publish(state.transactions());
        }
    }

    @Override
    public Optional<EntryPosition> restored() {
        return restored;
    }

    @Override
    public synchronized ByteBuffer apply(EntryPosition position, ByteBuffer command) {
        if (isApplied(position)) {
            // The entry was in flight while a snapshot that includes it was installed.
            return ByteBuffer.allocate(0);
        }
        long before = state.image().version();
        MetadataReply reply = state.apply(MetadataCodec.decodeCommand(command));
        applied = position;
        boolean changed = state.image().version() != before;
        if (changed) {
            images.publish(state.image());
        }
        // Publish on image changes too: deleting a topic can complete transactions that producers are waiting for.
        if (changed || reply instanceof MetadataReply.Transactions) {
            images.publish(state.transactions());
            RaftGroupHandle members = group;
            if (members != null) {
                members.announceCommit(position.index()); // Requests on other nodes wait for this change.
            }
        }
        return MetadataCodec.encodeReply(reply);
    }

    @Override
    public synchronized void passed(EntryPosition position) {
        if (!isApplied(position)) {
            applied = position;
        }
    }

    private boolean isApplied(EntryPosition position) {
        return applied != null && position.index() <= applied.index();
    }

    /** The whole state, encoded as a snapshot. */
    @Override
    public Optional<ByteBuffer> stateBytes() {
        // Encode outside the lock, so that a large group log does not block the apply thread.
        return snapshot().map(MetadataSnapshotCodec::encode);
    }

    private synchronized Optional<MetadataSnapshot> snapshot() {
        return applied == null
                ? Optional.empty()
                : Optional.of(new MetadataSnapshot(
                        applied,
                        state.image(),
                        state.groupLog(),
                        state.transactions().all(),
                        state.transactionSenders()));
    }

    @Override
    public synchronized Optional<EntryPosition> seed(List<Integer> nodeIds, long atLeastIndex) {
        received =
                seed == null ? null : seed.ready(nodeIds.get(0), atLeastIndex).orElse(null);
        return Optional.ofNullable(received).map(MetadataSnapshot::applied);
    }

    @Override
    public synchronized void installSeed() {
        MetadataSnapshot installed = received;
        if (installed == null || file == null) {
            throw new IllegalStateException("there is no received snapshot to install");
        }
        try {
            file.writeSeed(installed);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        state = new MetadataState(installed);
        applied = installed.applied();
        restored = Optional.of(installed.applied());
        seeded = true;
        received = null;
        images.publish(installed.image());
        images.publish(state.transactions());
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
    public void leaderReady(long term) {
        leadership.began(Objects.requireNonNull(groupLog, "not opened yet"));
    }

    @Override
    public void leaderLost() {
        leadership.ended();
    }

    @Override
    public void closed() {
        leadership.ended();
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
