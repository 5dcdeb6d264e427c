package io.raftlog.raft;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.host.RaftHost;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClosingRaftHostTest {
    private static final UUID GROUP = new UUID(17, 43);
    private static final Duration DEADLINE = Duration.ofSeconds(30);

    @TempDir
    private Path folder;

    @Test
    void pendingWritesCompleteBeforeTheStateMachineIsClosed() throws Exception {
        RaftMember alone = LoopbackMembers.alone();
        var machine = new SlowToFlush();
        RaftHost host = RaftHost.start(
                new RaftHost.Config(1, folder, alone.address(), Duration.ofMillis(500), (reason, cause) -> {
                    throw new AssertionError(reason, cause);
                }),
                groupId -> machine);
        host.addGroup(GROUP, List.of(alone));
        assertThat(propose(host, alone)).succeedsWithin(DEADLINE);

        machine.slow = true;
        propose(host, alone);
        machine.flushing.get(DEADLINE.toSeconds(), TimeUnit.SECONDS);
        machine.closing = true;
        host.close();

        assertThat(machine.seen).containsExactly("last checkpoint", "flushed", "closed");
    }

    private static CompletableFuture<ByteBuffer> propose(RaftHost host, RaftMember alone) {
        return host.submit(GROUP, List.of(alone), ByteBuffer.wrap(new byte[] {1, 2, 3}), DEADLINE);
    }

    /**
     * A state machine that, once {@link #slow} is set, blocks each flush until the group has stopped applying entries.
     * The flush then overlaps the closing of the Raft log.
     */
    private static final class SlowToFlush extends PlainLogMachine {
        private final List<String> seen = new CopyOnWriteArrayList<>();
        private final CompletableFuture<Void> flushing = new CompletableFuture<>();
        private final CompletableFuture<Thread> applying = new CompletableFuture<>();
        private volatile boolean slow;
        private volatile boolean closing;

        @Override
        public long flush(long index) {
            if (slow) {
                flushing.complete(null);
                await().until(() -> applying.isDone() && !applying.join().isAlive());
                seen.add("flushed");
            }
            return index;
        }

        @Override
        public Optional<Checkpoint> checkpoint() {
            if (closing && applying.complete(Thread.currentThread())) {
                seen.add("last checkpoint");
            }
            return Optional.empty();
        }

        @Override
        public void closed() {
            seen.add("closed");
        }
    }
}
