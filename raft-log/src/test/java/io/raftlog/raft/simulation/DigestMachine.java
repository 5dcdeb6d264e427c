package io.raftlog.raft.simulation;

import io.raftlog.raft.Checkpoint;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.LogBackedStateMachine;
import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.ratis.RatisGroup;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.RaftServerImpl;
import org.jspecify.annotations.Nullable;

/**
 * A state machine whose state is a digest of all that it has applied. It has checkpoints and seeds, and answers a command with its index.
 *
 * <p>Confined to the thread that has the {@link Scheduler}'s turn.
 */
class DigestMachine implements ReplicatedStateMachine {
    private static final Path CHECKPOINT = Node.RAFT_DIRECTORY.resolveSibling("checkpoint");

    record State(EntryPosition last, long digest) {}

    private final Node node;
    private State state = new State(EntryPosition.NONE, 0);
    private EntryPosition restored = EntryPosition.NONE;
    private boolean seeded;
    private @Nullable State downloaded;
    private @Nullable RaftGroupHandle group;

    DigestMachine(Node node) {
        this.node = node;
        if (node.disk.exists(CHECKPOINT)) {
            ByteBuffer file = ByteBuffer.wrap(node.disk.contentOf(CHECKPOINT));
            restored = new EntryPosition(file.getLong(), file.getLong());
            state = new State(restored, file.getLong());
            seeded = file.get() != 0;
            try {
                // A killed process may have left the name in the page cache only.
                node.disk.syncDirectory(Objects.requireNonNull(CHECKPOINT.getParent()));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            node.checkpointIndex = restored.index();
        }
    }

    RaftGroupHandle group() {
        return Objects.requireNonNull(group);
    }

    /** Returns Ratis' replica while it has an open Raft log; otherwise null. */
    RaftServer.@Nullable Division openReplica() {
        try {
            RaftServer.Division replica = group == null ? null : ((RatisGroup) group).division();
            return replica instanceof RaftServerImpl started
                            && started.startComplete.get()
                            && replica.getInfo().isAlive()
                    ? replica
                    : null;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    long appliedIndex() {
        return state.last().index();
    }

    @Override
    public void opened(RaftGroupHandle handle) {
        group = handle;
    }

    @Override
    public Optional<EntryPosition> restored() {
        return Optional.of(restored).filter(position -> !position.isNone());
    }

    @Override
    public boolean restoredFromSeed() {
        return seeded;
    }

    @Override
    public ByteBuffer apply(EntryPosition position, ByteBuffer command) {
        advance(position, command.getLong(command.position()));
        return ByteBuffer.allocate(Long.BYTES).putLong(0, position.index());
    }

    @Override
    public void passed(EntryPosition position) {
        advance(position, 0);
    }

    /** @param command 0 for an entry without one */
    private void advance(EntryPosition position, long command) {
        Scheduler.current().requireAlive();
        state = new State(position, (state.digest() * 1_000_003 + position.term()) * 1_000_003 + command);
        node.cluster.safety.applied(node, state, command != 0);
    }

    @Override
    public Optional<Checkpoint> checkpoint() {
        State taken = state;
        return Optional.<Checkpoint>of(new Checkpoint() {
                    @Override
                    public EntryPosition applied() {
                        return taken.last();
                    }

                    @Override
                    public void write() throws IOException {
                        store(taken, false);
                    }
                })
                .filter(checkpoint -> !taken.last().isNone());
    }

    private void store(State stored, boolean isSeed) throws IOException {
        node.disk.replace(
                CHECKPOINT,
                ByteBuffer.allocate(3 * Long.BYTES + 1)
                        .putLong(stored.last().term())
                        .putLong(stored.last().index())
                        .putLong(stored.digest())
                        .put((byte) (isSeed ? 1 : 0))
                        .flip());
        node.checkpointIndex = stored.last().index();
    }

    /** The download takes until the next call. */
    @Override
    public Optional<EntryPosition> seed(List<Integer> nodeIds, long atLeastIndex) {
        if (downloaded != null && downloaded.last().index() >= atLeastIndex) {
            return Optional.of(downloaded.last());
        }
        downloaded = nodeIds.stream()
                .map(node.cluster::node)
                .filter(Node::isReady)
                .map(source -> source.machine().state)
                .filter(offered -> offered.last().index() >= atLeastIndex)
                .findFirst()
                .orElse(null);
        return Optional.empty();
    }

    @Override
    public void installSeed() {
        state = Objects.requireNonNull(downloaded);
        downloaded = null;
        restored = state.last();
        seeded = true;
        try {
            store(state, true);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        node.cluster.scheduler.count(Coverage.SEED);
    }

    /** Gets the host to treat the group as a partition, whose entries have no data. */
    static final class OfPartition extends DigestMachine implements LogBackedStateMachine {
        OfPartition(Node node) {
            super(node);
        }

        @Override
        public int maxDataBytes() {
            return 0;
        }

        @Override
        public boolean admits(long term, ByteBuffer command) {
            return true;
        }

        @Override
        public void write(EntryPosition position, ByteBuffer command, List<ByteBuffer> data) {}

        @Override
        public long flush(long index) {
            return index;
        }

        @Override
        public void force() {}

        @Override
        public List<ByteBuffer> read(ByteBuffer command) {
            return List.of();
        }

        @Override
        public void truncate(long index) {}
    }
}
