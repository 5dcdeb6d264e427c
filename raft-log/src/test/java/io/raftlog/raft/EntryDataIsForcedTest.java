package io.raftlog.raft;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.host.RaftHost;
import io.raftlog.raft.journal.Journal;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EntryDataIsForcedTest {
    private static final UUID GROUP = new UUID(28, 1);
    private static final Duration DEADLINE = Duration.ofSeconds(30);
    private static final int ENTRIES = 5;

    @TempDir
    private Path folder;

    @Test
    void anEntryCountsOnlyOnceItsDataIsForced() throws Exception {
        RaftMember alone = LoopbackMembers.alone();
        var disk = new SlowDisk();
        try (RaftHost host = RaftHost.start(
                HostConfigs.of(1, folder, alone.address(), Duration.ofMillis(500), (reason, cause) -> {
                    throw new AssertionError(reason, cause);
                }),
                groupId -> disk)) {
            host.addGroup(GROUP, List.of(alone));
            await().until(() ->
                    host.status(GROUP).filter(RaftGroupStatus::leaderReady).isPresent());
            for (int i = 0; i < ENTRIES; i++) {
                List<ByteBuffer> data = List.of(ByteBuffer.allocate(disk.maxDataBytes()));
                assertThat(disk.group.join().propose(ByteBuffer.wrap(new byte[] {1}), data))
                        .succeedsWithin(DEADLINE);
            }
        }

        assertThat(disk.appliedBeforeForce)
                .as("applied before their data were forced")
                .isEmpty();
    }

    /** A state machine with slow forces. It is the only replica, so an entry commits only once it is on this disk. */
    private static final class SlowDisk extends PlainLogMachine {
        private static final long FORCE_NANOS = Duration.ofMillis(20).toNanos();

        private final CompletableFuture<RaftGroupHandle> group = new CompletableFuture<>();
        private final List<EntryPosition> appliedBeforeForce = new CopyOnWriteArrayList<>();
        private volatile long written;
        private volatile long forced;

        /** Too large for the journal. */
        @Override
        public int maxDataBytes() {
            return Journal.MAX_DATA_BYTES + 1;
        }

        @Override
        public void opened(RaftGroupHandle opened) {
            group.complete(opened);
        }

        @Override
        public long flush(long index) {
            written = index;
            return index;
        }

        @Override
        public void force() {
            long index = written;
            long end = System.nanoTime() + FORCE_NANOS;
            while (System.nanoTime() - end < 0) {
                LockSupport.parkNanos(end - System.nanoTime());
            }
            forced = index;
        }

        @Override
        public ByteBuffer apply(EntryPosition position, ByteBuffer command) {
            if (position.index() > forced) {
                appliedBeforeForce.add(position);
            }
            return super.apply(position, command);
        }
    }
}
