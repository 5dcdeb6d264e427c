package io.raftlog.raft.machine;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.disk.LocalDisk;
import io.raftlog.raft.HostConfigs;
import io.raftlog.raft.LoopbackMembers;
import io.raftlog.raft.PlainLogMachine;
import io.raftlog.raft.ProposalRejectedException;
import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.host.RaftHost;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Ratis lets a leader have 4,096 pending proposals of 64 MiB in all. Refused ones must not use that up. */
class RefusedProposalsTest {
    private static final UUID GROUP = new UUID(23, 47);
    private static final Duration DEADLINE = Duration.ofSeconds(30);
    private static final int MAX_BYTES = 1 << 20;
    private static final byte NOT_ADMITTED = 1;

    @TempDir
    private Path folder;

    private final RaftMember alone = LoopbackMembers.alone();
    private final CompletableFuture<RaftGroupHandle> group = new CompletableFuture<>();

    @ParameterizedTest
    @CsvSource({"2097152, 0", "1, 2097152"})
    void oversizedProposalsNeitherBlockNorDeposeTheLeader(int commandBytes, int dataBytes) throws IOException {
        try (RaftHost _ = start()) {
            long term = group.join().status().term();
            ByteBuffer command = ByteBuffer.allocate(commandBytes);
            ByteBuffer data = ByteBuffer.allocate(dataBytes);

            for (int i = 0; i < 40; i++) {
                assertRejected(group.join().propose(command, List.of(data)));
            }

            assertThat(proposeValid()).succeedsWithin(DEADLINE);
            assertThat(group.join().status().term()).isEqualTo(term);
        }
    }

    @ParameterizedTest
    @CsvSource({"4096, 0", "70, 1048575"})
    void aGroupAcceptsProposalsAfterManyThatWereNotAdmitted(int count, int dataBytes) throws IOException {
        try (RaftHost _ = start()) {
            ByteBuffer data = ByteBuffer.allocate(dataBytes);

            for (int i = 0; i < count; i++) {
                assertThat(group.join().propose(ByteBuffer.wrap(new byte[] {NOT_ADMITTED}), List.of(data)))
                        .failsWithin(DEADLINE);
            }

            awaitCommit();
        }
    }

    /** A command of an earlier term is normal, for example at the end of a long upload. */
    @Test
    void oneProposalThatIsNotAdmittedDoesNotDeposeTheLeader() throws IOException {
        try (RaftHost _ = start()) {
            long term = group.join().status().term();

            assertRejected(group.join().propose(ByteBuffer.wrap(new byte[] {NOT_ADMITTED}), List.of()));

            assertThat(proposeValid()).succeedsWithin(DEADLINE);
            assertThat(group.join().status().term()).isEqualTo(term);
        }
    }

    private static void assertRejected(CompletableFuture<ByteBuffer> proposal) {
        assertThat(proposal)
                .failsWithin(DEADLINE)
                .withThrowableThat()
                .withCauseInstanceOf(ProposalRejectedException.class);
    }

    private CompletableFuture<ByteBuffer> proposeValid() {
        return group.join().propose(ByteBuffer.allocate(1), List.of());
    }

    private void awaitCommit() {
        await().untilAsserted(() -> assertThat(proposeValid()).succeedsWithin(DEADLINE));
    }

    private RaftHost start() throws IOException {
        var host = RaftHost.start(
                HostConfigs.on(new LocalDisk(), folder, alone, Duration.ofMillis(500)), _ -> new Refusing());
        host.addGroup(GROUP, List.of(alone));
        awaitCommit();
        return host;
    }

    private final class Refusing extends PlainLogMachine {
        @Override
        public void opened(RaftGroupHandle handle) {
            group.complete(handle);
        }

        @Override
        public int maxCommandBytes() {
            return MAX_BYTES;
        }

        @Override
        public int maxDataBytes() {
            return MAX_BYTES;
        }

        @Override
        public boolean admits(long term, ByteBuffer command) {
            return command.get(0) != NOT_ADMITTED;
        }
    }
}
