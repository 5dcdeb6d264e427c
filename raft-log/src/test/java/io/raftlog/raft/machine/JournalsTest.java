package io.raftlog.raft.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.HostConfigs;
import io.raftlog.raft.JournalDisk;
import io.raftlog.raft.LoopbackMembers;
import io.raftlog.raft.PlainLogMachine;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.host.RaftHost;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which thread writes the partitions' journal. */
class JournalsTest {
    private static final UUID GROUP = new UUID(31, 7);
    private static final Duration DEADLINE = Duration.ofSeconds(60);

    @TempDir
    private Path folder;

    private final RaftMember alone = LoopbackMembers.alone();
    private final JournalDisk disk = new JournalDisk();
    private RaftHost host;

    @BeforeEach
    void start() throws IOException {
        host = RaftHost.start(HostConfigs.on(disk, folder, alone, Duration.ofMinutes(10)), _ -> new PlainLogMachine());
        host.addGroup(GROUP, List.of(alone));
    }

    @AfterEach
    void close() throws IOException {
        host.close();
    }

    @Test
    void aSlowDiskLeavesTheLoopAndReturnsOnceItIsFast() {
        assertThat(writesOnLoop(20)).contains(true);

        disk.report(Duration.ofMillis(5).toNanos());
        List<Boolean> slow = writesOnLoop(25);
        disk.report(0);
        List<Boolean> fast = writesOnLoop(20);

        assertThat(slow.subList(1, 16)).as("a few slow forces prove nothing").contains(true);
        assertThat(slow.subList(16, 25)).containsOnly(false);
        assertThat(fast).startsWith(false).contains(true);
    }

    @Test
    void aLargeBatchLeavesTheLoop() {
        assertThat(writesOnLoop(20)).contains(true);

        assertThat(isWrittenOnLoop(300 << 10)).isFalse();

        assertThat(writesOnLoop(20)).contains(true);
    }

    /** On a stalled machine the standby thread may have the loop for a moment, so no single write is sure to be on it. */
    private List<Boolean> writesOnLoop(int count) {
        return Stream.generate(() -> isWrittenOnLoop(1)).limit(count).toList();
    }

    private boolean isWrittenOnLoop(int bytes) {
        assertThat(host.submit(GROUP, List.of(alone), ByteBuffer.allocate(bytes), DEADLINE))
                .succeedsWithin(DEADLINE);
        return disk.lastForceWasOnLoop();
    }
}
