package io.raftlog.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.host.RaftHost;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EntryDataIsForcedTest {
    private static final UUID GROUP = new UUID(28, 1);
    private static final Duration DEADLINE = Duration.ofSeconds(30);
    /**
     * Enough entries for the group to detect the slow disk, and to switch to forcing the Raft log and the data in
     * parallel.
     */
    private static final int ENTRIES = 20;

    @TempDir
    private Path folder;

    @Test
    void anEntryCountsOnlyOnceItsDataIsForced() throws Exception {
        RaftMember alone = LoopbackMembers.alone();
        var disk = new SlowDisk();
        try (RaftHost host = RaftHost.start(
                new RaftHost.Config(1, folder, alone.address(), Duration.ofMillis(500), (reason, cause) -> {
                    throw new AssertionError(reason, cause);
                }),
                groupId -> disk)) {
            host.addGroup(GROUP, List.of(alone));
            for (int i = 0; i < ENTRIES; i++) {
                assertThat(host.submit(GROUP, List.of(alone), ByteBuffer.wrap(new byte[] {1}), DEADLINE))
                        .succeedsWithin(DEADLINE);
            }
        }

        assertThat(disk.forcing).as("threads that forced data").contains("entry-data");
        assertThat(disk.appliedBeforeForce)
                .as("applied before their data were forced")
                .isEmpty();
    }

    /** A state machine with slow flushes. It is the only replica, so an entry commits only once it is on this disk. */
    private static final class SlowDisk extends PlainLogMachine {
        private static final long FORCE_NANOS = Duration.ofMillis(20).toNanos();

        private final List<String> forcing = new CopyOnWriteArrayList<>();
        private final List<EntryPosition> appliedBeforeForce = new CopyOnWriteArrayList<>();
        private volatile long forced;

        @Override
        public long flush(long index) {
            long end = System.nanoTime() + FORCE_NANOS;
            while (System.nanoTime() - end < 0) {
                LockSupport.parkNanos(end - System.nanoTime());
            }
            forcing.add(Thread.currentThread().getName());
            forced = index;
            return index;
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
