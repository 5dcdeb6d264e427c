package io.raftlog.raft.workaround;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.raft.LoopbackMembers;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.host.RaftHost;
import io.raftlog.raft.transport.PeerIds;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogWriterSignalTest {
    private static final UUID GROUP = new UUID(23, 42);
    private static final Duration DEADLINE = Duration.ofSeconds(30);

    @TempDir
    private Path folder;

    /** Unmodified Ratis polls once a second, so closing a group would have to wait for the next poll. */
    @Test
    void theLogWriterSleepsUntilThereIsWorkOrItsGroupCloses() throws Exception {
        List<RaftMember> alone = LoopbackMembers.of(1);
        var config = new RaftHost.Config(1, folder, alone.get(0).address(), Duration.ofSeconds(1), (reason, cause) -> {
            throw new AssertionError(reason, cause);
        });
        try (var host = RaftHost.start(config, group -> (position, command) -> command.duplicate())) {
            host.addGroup(GROUP, alone);
            propose(host, alone);
            await().atMost(DEADLINE).until(() -> writers().anyMatch(LogWriterSignalTest::waitsForASignal));
            propose(host, alone);

            host.removeGroup(GROUP);

            assertThat(writers()).isEmpty();
        }
    }

    private static void propose(RaftHost host, List<RaftMember> members) {
        assertThat(host.submit(GROUP, members, ByteBuffer.wrap(new byte[] {1, 2, 3}), DEADLINE))
                .succeedsWithin(DEADLINE);
    }

    /** The stack traces of the threads that write the group's log. */
    private static Stream<StackTraceElement[]> writers() {
        return Thread.getAllStackTraces().entrySet().stream()
                .filter(thread -> thread.getKey()
                                .getName()
                                .contains(PeerIds.group(GROUP, List.of())
                                        .getGroupId()
                                        .toString())
                        && thread.getKey().getName().endsWith("SegmentedRaftLogWorker"))
                .map(Map.Entry::getValue);
    }

    private static boolean waitsForASignal(StackTraceElement[] stack) {
        return Stream.of(stack).anyMatch(frame -> frame.getClassName().equals(LogWriterSignal.class.getName()));
    }
}
