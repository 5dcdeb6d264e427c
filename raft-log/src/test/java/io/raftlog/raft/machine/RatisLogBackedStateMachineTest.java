package io.raftlog.raft.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.budget.HeapShare;
import io.raftlog.raft.DamagedEntryException;
import io.raftlog.raft.PlainLogMachine;
import io.raftlog.raft.RaftLogPolicy;
import io.raftlog.raft.checkpoint.Checkpointer;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the orders in which Ratis may call a state machine, and when entry data is read from the cache. */
class RatisLogBackedStateMachineTest {
    private static final Duration DEADLINE = Duration.ofSeconds(30);
    private static final ByteString OLD = ByteString.copyFromUtf8("of the leader before");
    private static final ByteString NEW = ByteString.copyFromUtf8("of the new leader");
    private static final ByteString FROM_DISK = ByteString.copyFromUtf8("what the files hold");

    @TempDir
    private Path folder;

    private final Checkpointer checkpointer = new Checkpointer(RaftLogPolicy.DEFAULT);
    private final AtomicLong unreplicated = new AtomicLong();

    @AfterEach
    void close() {
        checkpointer.close();
    }

    @Test
    void anEntryThatReplacedAnotherDuringItsFlushIsReadFromMemory() throws Exception {
        var files = new Files();
        var machine = new DrivenMachine(folder, files, checkpointer, unreplicated);
        machine.write(5, OLD);
        var slow = new CompletableFuture<Void>();
        files.duringFlush = slow::join;
        CompletableFuture<Void> flush = CompletableFuture.runAsync(() -> machine.ratis.writeData(5));
        files.flushing.get(DEADLINE.toSeconds(), TimeUnit.SECONDS);

        machine.ratis.truncate(5);
        machine.write(5, NEW);
        slow.complete(null);
        assertThat(flush).succeedsWithin(DEADLINE);

        assertThat(machine.read(5)).isCompletedWithValue(NEW);
    }

    @Test
    void aFlushedEntryIsReadFromDiskAndReleasedFromMemory() throws Exception {
        var files = new Files();
        var machine = new DrivenMachine(folder, files, checkpointer, unreplicated);
        machine.write(5, OLD);
        files.duringFlush = () -> {
            machine.ratis.truncate(5);
            machine.write(5, NEW);
        };
        machine.ratis.writeData(5);
        files.duringFlush = () -> {};

        machine.ratis.writeData(5);

        assertThat(machine.read(5)).isCompletedWithValue(FROM_DISK);
        assertThat(unreplicated).hasValue(0);
    }

    /** Ratis may report a truncation and the replacement entries before it flushes earlier writes. */
    @Test
    void anUnflushedEntryIsReadFromMemory() throws Exception {
        var files = new Files();
        var machine = new DrivenMachine(folder, files, checkpointer, unreplicated);
        machine.write(5, OLD);
        machine.ratis.truncate(5);
        machine.write(5, NEW);
        files.onDisk = 4;

        machine.ratis.writeData(5);

        assertThat(machine.read(5)).isCompletedWithValue(NEW);
    }

    @Test
    void anIdleLeaderWithUpToDateFollowersKeepsNoDataInMemory() throws Exception {
        var machine = new DrivenMachine(folder, new Files(), checkpointer, unreplicated);
        machine.lead(8, 8);
        for (int index = 1; index <= 7; index++) {
            accept(machine, index, NEW);
        }

        checkpointer.runChecks();

        assertThat(unreplicated).hasValue(0);
    }

    @Test
    void thePeriodicCheckKeepsDataThatAFollowerNeedsOrThatIsNotApplied() throws Exception {
        var machine = new DrivenMachine(folder, new Files(), checkpointer, unreplicated);
        machine.lead(3, 8);
        for (int index = 1; index <= 7; index++) {
            accept(machine, index, NEW);
        }
        machine.write(9, NEW);
        machine.ratis.writeData(9);

        checkpointer.runChecks();
        assertThat(unreplicated).hasValue(6L * NEW.size());
        machine.lead(10, 10);
        checkpointer.runChecks();

        assertThat(unreplicated).hasValue(NEW.size());
        assertThat(machine.read(9)).isCompletedWithValue(NEW);
    }

    @Test
    void allGroupsTogetherStayBelowTheNodesMemoryLimit() throws Exception {
        ByteString mebibyte = ByteString.copyFrom(new byte[1 << 20]);
        long limit = HeapShare.UNREPLICATED.bytes();
        long peak = 0;
        for (int group = 0; group <= limit / (7 << 20) + 2; group++) {
            var machine = new DrivenMachine(folder, new Files(), checkpointer, unreplicated);
            // One follower is down.
            machine.lead(1, 8);
            for (int index = 1; index <= 7; index++) {
                accept(machine, index, mebibyte);
                peak = Math.max(peak, unreplicated.get());
            }
        }

        assertThat(peak).isBetween(limit - mebibyte.size(), limit);
    }

    @Test
    void damagedDataIsNotReturned() throws Exception {
        var files = new Files();
        var machine = new DrivenMachine(folder, files, checkpointer, unreplicated);
        files.unreadable = new DamagedEntryException("a bit");

        assertThat(machine.read(5)).isCompletedExceptionally();
    }

    @Test
    void aLeadershipLastsFromItsFirstEntryUntilTheStepDown() throws Exception {
        var files = new Files();
        var machine = new DrivenMachine(folder, files, checkpointer, unreplicated);

        machine.lead(1, 1);
        machine.ratis.notifyLeaderReady();
        machine.ratis.notifyTermIndexUpdated(DrivenMachine.TERM, 0);
        assertThat(files.leads).isTrue();

        machine.ratis.notifyNotLeader(List.of());
        machine.ratis.notifyTermIndexUpdated(DrivenMachine.TERM + 1, 1);
        assertThat(files.leads).isFalse();
    }

    private static void accept(DrivenMachine machine, long index, ByteString data) {
        machine.write(index, data);
        machine.ratis.writeData(index);
        machine.apply(index);
    }

    /** A fake state machine. The test controls the timing and result of its flushes, and whether its reads succeed. */
    private static final class Files extends PlainLogMachine {
        private final CompletableFuture<Void> flushing = new CompletableFuture<>();
        private volatile Runnable duringFlush = () -> {};
        private volatile long onDisk = Long.MAX_VALUE;
        private volatile @Nullable DamagedEntryException unreadable;
        private boolean leads;

        @Override
        public void leaderReady(long term) {
            leads = true;
        }

        @Override
        public void leaderLost() {
            leads = false;
        }

        @Override
        public long flush(long index) {
            flushing.complete(null);
            duringFlush.run();
            return Math.min(index, onDisk);
        }

        @Override
        public List<ByteBuffer> read(ByteBuffer command) throws DamagedEntryException {
            DamagedEntryException damaged = unreadable;
            if (damaged != null) {
                throw damaged;
            }
            return List.of(FROM_DISK.asReadOnlyByteBuffer());
        }
    }
}
