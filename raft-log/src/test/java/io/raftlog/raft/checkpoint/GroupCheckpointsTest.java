package io.raftlog.raft.checkpoint;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.log.disk.LocalDisk;
import io.raftlog.raft.Checkpoint;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.FailStop;
import io.raftlog.raft.HostConfigs;
import io.raftlog.raft.LoopbackMembers;
import io.raftlog.raft.RaftLogPolicy;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.host.RaftHost;
import io.raftlog.raft.journal.SavedLog;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests checkpoints with a single-member group whose state machine only records its calls. */
@Slow("waits for checkpoints of real Raft servers")
class GroupCheckpointsTest {
    private static final UUID GROUP = new UUID(17, 43);
    private static final Duration DEADLINE = Duration.ofSeconds(30);
    private static final RaftLogPolicy POLICY = new RaftLogPolicy(2 << 10, Duration.ofMillis(200), 0);
    private static final int NO_COMMAND = -1;
    private static final int FIRST_COMMAND = 1;
    private static final FailStop NONE = (reason, cause) -> {};

    @TempDir
    private Path folder;

    private RaftLogPolicy policy = POLICY;
    private Duration electionTimeout = Duration.ofMillis(300);
    private RaftMember member;
    private @Nullable RaftHost host;

    /** The last checkpoint. It survives a restart of the host, like a file. */
    private volatile @Nullable EntryPosition durable;

    private volatile boolean failing;
    private volatile boolean obsolete;
    private final AtomicInteger attempts = new AtomicInteger();
    private final List<EntryPosition> applied = new CopyOnWriteArrayList<>();
    private final List<EntryPosition> passed = new CopyOnWriteArrayList<>();
    private final List<Integer> firstCommandLeft = new CopyOnWriteArrayList<>();

    private final class Machine implements ReplicatedStateMachine {
        private final Optional<EntryPosition> restored = Optional.ofNullable(durable);
        private volatile @Nullable EntryPosition last;

        @Override
        public Optional<EntryPosition> restored() {
            return restored;
        }

        @Override
        public ByteBuffer apply(EntryPosition position, ByteBuffer command) {
            last = position;
            applied.add(position);
            return ByteBuffer.allocate(0);
        }

        @Override
        public void passed(EntryPosition position) {
            last = position;
            passed.add(position);
        }

        @Override
        public Optional<Checkpoint> checkpoint() {
            return Optional.ofNullable(last).map(TestCheckpoint::new);
        }

        @Override
        public boolean awaitsPurge() {
            return obsolete;
        }

        @Override
        public boolean isObsoleteBefore(Iterator<ByteBuffer> commands) {
            return obsolete;
        }

        @Override
        public void purged(Iterator<ByteBuffer> commands) {
            firstCommandLeft.add(commands.hasNext() ? commands.next().getInt() : NO_COMMAND);
        }
    }

    private final class TestCheckpoint implements Checkpoint {
        private final EntryPosition position;

        TestCheckpoint(EntryPosition position) {
            this.position = position;
        }

        @Override
        public EntryPosition applied() {
            return position;
        }

        @Override
        public void write() throws IOException {
            attempts.incrementAndGet();
            if (failing) {
                throw new IOException("no space left");
            }
            durable = position;
        }
    }

    @BeforeEach
    void start() throws IOException {
        member = LoopbackMembers.alone();
        open();
    }

    @AfterEach
    void stop() throws IOException {
        if (host != null) {
            host.close();
            host = null;
        }
    }

    private void open() throws IOException {
        var config = HostConfigs.of(1, folder.resolve("raft"), member.address(), electionTimeout, NONE, policy);
        var opened = RaftHost.start(config, group -> new Machine());
        host = opened;
        // Add the group again, because a replica that stopped before its first entry has no configuration.
        opened.addGroup(GROUP, List.of(member));
    }

    @Test
    void theRaftLogIsPurgedAfterACheckpointAndTheStateMachineIsNotified() throws Exception {
        submit(100);

        await().until(() -> !holdsFirstEntry());
        await().until(() -> firstCommandLeft.get(firstCommandLeft.size() - 1) > FIRST_COMMAND);
        assertThat(firstCommandLeft.get(0)).as("before anything was purged").isIn(NO_COMMAND, FIRST_COMMAND);
        assertThat(firstCommandLeft.stream().filter(command -> command != NO_COMMAND))
                .isSorted();
    }

    @Test
    void nothingIsPurgedWhileNoCheckpointCanBeWritten() throws Exception {
        failing = true;
        submit(100);
        int before = attempts.get();
        await().until(() -> attempts.get() > before + 3);
        boolean kept = holdsFirstEntry();

        failing = false;

        assertThat(kept).isTrue();
        await().until(() -> !holdsFirstEntry());
    }

    @Test
    void aLeaderKeepsItsLogForAMemberThatItIsStillAdding() throws Exception {
        stop();
        policy = new RaftLogPolicy(2 << 10, Duration.ofMillis(200), 1 << 20);
        // Ratis gives up on a silent member after three election timeouts.
        electionTimeout = Duration.ofMinutes(10);
        failing = true;
        open();
        submit(1);
        RaftHost leader = Objects.requireNonNull(host);
        var absent = new RaftMember(2, LoopbackMembers.alone().address());
        assertThat(leader.setMembers(GROUP, List.of(member, absent))).isNotNull();
        await().until(() -> !leader.membership(GROUP).orElseThrow().joining().isEmpty());
        failing = false;

        // A purge follows each checkpoint, so the first one is over when the second checkpoint is durable.
        for (int i = 0; i < 2; i++) {
            submit(1);
            await().until(() -> applied.get(applied.size() - 1).equals(durable));
        }

        assertThat(savedStartIndex()).isLessThanOrEqualTo(applied.get(0).index());
    }

    @Test
    void onlyCommandsAfterTheCheckpointAreAppliedAfterARestart() throws Exception {
        stop();
        // With this policy the only checkpoint is the one taken while closing.
        policy = new RaftLogPolicy(1 << 20, Duration.ofDays(1), 0);
        open();
        submit(50);
        stop();
        EntryPosition checkpoint = Objects.requireNonNull(durable);
        assertThat(checkpoint).isEqualTo(applied.get(applied.size() - 1));
        applied.clear();
        passed.clear();

        open();
        submit(1);

        assertThat(applied).hasSize(1);
        assertThat(passed)
                .isNotEmpty()
                .allSatisfy(position -> assertThat(position.index()).isGreaterThan(checkpoint.index()));
    }

    @Test
    void theLastCommandOutlivesTheEntriesOfLaterElectionsUntilItsDataIsObsolete() throws Exception {
        stop();
        policy = new RaftLogPolicy(1 << 20, Duration.ofDays(1), 0);
        open();
        submit(5);
        stop();
        long lastCommand = applied.getLast().index();
        open();
        await().until(() -> passed.getLast().index() > lastCommand);
        stop();

        policy = POLICY;
        open();

        await().until(() -> savedStartIndex() >= lastCommand);
        assertThat(savedStartIndex()).isEqualTo(lastCommand);

        obsolete = true;

        await().until(() -> savedStartIndex() > lastCommand);
    }

    @Test
    void aPurgedLogIsRefusedWithoutItsCheckpoint() throws Exception {
        submit(100);
        await().until(() -> !holdsFirstEntry());
        stop();
        durable = null;

        assertThatThrownBy(this::open)
                .hasStackTraceContaining("begins with entry")
                .hasStackTraceContaining("there is no checkpoint");
    }

    private void submit(int count) throws Exception {
        RaftHost open = host;
        for (int i = FIRST_COMMAND; open != null && i <= count; i++) {
            ByteBuffer command = ByteBuffer.allocate(100).putInt(0, i);
            open.submit(GROUP, List.of(member), command, DEADLINE).get(DEADLINE.toSeconds(), TimeUnit.SECONDS);
        }
    }

    private boolean holdsFirstEntry() throws IOException {
        return savedStartIndex() == 0;
    }

    private long savedStartIndex() throws IOException {
        Path directory = folder.resolve("raft").resolve(GROUP.toString());
        return SavedLog.read(new LocalDisk(), directory).orElseThrow().startIndex();
    }
}
