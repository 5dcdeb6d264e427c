package io.raftlog.raft.watchdog;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.HostConfigs;
import io.raftlog.raft.LoopbackMembers;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.Steps;
import io.raftlog.raft.host.RaftHost;
import io.raftlog.raft.transport.PeerTransport;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.protocol.RaftGroupId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a Raft host halts the process only if a group closes unexpectedly. */
@Slow("Raft servers for each test")
class UnexpectedCloseTest {
    private static final UUID GROUP = new UUID(17, 42);
    private static final Duration DEADLINE = Duration.ofSeconds(30);

    @TempDir
    private Path folder;

    private final List<String> halts = new CopyOnWriteArrayList<>();

    @Test
    void aFailedApplyHaltsTheProcess() throws Exception {
        RaftMember alone = LoopbackMembers.alone();
        try (RaftHost host = start(alone, (position, command) -> {
            throw new IllegalStateException("a hole");
        })) {
            host.addGroup(GROUP, List.of(alone));

            propose(host, alone);

            await().untilAsserted(() -> assertThat(halts)
                    .anySatisfy(halt ->
                            assertThat(halt).startsWith("apply of entry").contains("in group", "a hole"))
                    .anySatisfy(halt -> assertThat(halt).contains("closed a group unexpectedly"))
                    .anySatisfy(halt -> assertThat(halt).contains("found by the watchdog")));
        }
    }

    @Test
    void anApplyThatFailsWhileItsGroupClosesHaltsTheProcess() throws Exception {
        RaftMember alone = LoopbackMembers.alone();
        var applying = new CompletableFuture<Void>();
        var release = new CompletableFuture<Void>();
        try (RaftHost host = start(alone, (position, command) -> {
            applying.complete(null);
            release.join();
            throw new IllegalStateException("a hole");
        })) {
            host.addGroup(GROUP, List.of(alone));
            propose(host, alone);
            assertThat(applying).succeedsWithin(DEADLINE);
            var close = new FutureTask<>(() -> {
                host.close();
                return GROUP;
            });

            try {
                new Thread(close).start();
                await().until(Steps::aCloseWaits);
                release.complete(null);

                await().untilAsserted(() -> assertThat(halts)
                        .anySatisfy(halt ->
                                assertThat(halt).startsWith("apply of entry").contains("a hole")));
            } finally {
                release.complete(null);
            }
            assertThat(close).succeedsWithin(DEADLINE);
        }
    }

    @Test
    void removingAGroupOrClosingTheHostDoesNotHalt() throws Exception {
        RaftMember alone = LoopbackMembers.alone();
        RaftHost host = start(alone, (position, command) -> command.duplicate());
        host.addGroup(GROUP, List.of(alone));
        assertThat(propose(host, alone)).succeedsWithin(DEADLINE);

        host.removeGroup(GROUP);
        assertThat(host.groups()).isEmpty();
        host.addGroup(GROUP, List.of(alone));
        assertThat(propose(host, alone)).succeedsWithin(DEADLINE);
        host.close();

        assertThat(halts).isEmpty();
    }

    @Test
    void aCheckpointThatOutlastsItsReplicaDoesNotHaltTheNextOne() throws Exception {
        RaftMember alone = LoopbackMembers.alone();
        var reopened = new CompletableFuture<Void>();
        var checks = new AtomicInteger();
        try (RaftHost host = start(alone, new ReplicatedStateMachine() {
            @Override
            public ByteBuffer apply(EntryPosition position, ByteBuffer command) {
                return command;
            }

            @Override
            public void purged(Iterator<ByteBuffer> commands) {
                if (checks.incrementAndGet() == 1) {
                    reopened.join();
                    throw new IllegalStateException("the Raft log is closed");
                }
            }
        })) {
            host.addGroup(GROUP, List.of(alone));
            await().until(() -> checks.get() == 1);

            host.removeGroup(GROUP);
            host.addGroup(GROUP, List.of(alone));
            reopened.complete(null);

            // One thread runs the checks of all replicas.
            await().until(() -> checks.get() > 1);
        }
        assertThat(halts).isEmpty();
    }

    @Test
    void aRemovedLeaderKeepsItsLogOpenDuringAStep() throws Exception {
        RaftMember alone = LoopbackMembers.alone();
        try (RaftHost host = start(alone, (position, command) -> command.duplicate())) {
            host.addGroup(GROUP, List.of(alone));
            assertThat(propose(host, alone)).succeedsWithin(DEADLINE);
            var division = host.raftServer().getDivision(RaftGroupId.valueOf(GROUP));
            var removal = new FutureTask<>(() -> {
                host.removeGroup(GROUP);
                return GROUP;
            });

            try (var _ = Steps.of(host, GROUP).hold()) {
                new Thread(removal).start();
                await().until(() -> removal.isDone() || Steps.aCloseWaits());
                assertThat(division.getRaftLog().getEntries(0, 1)).hasSize(1);
            }

            assertThat(removal).succeedsWithin(DEADLINE);
        }
    }

    @Test
    void aStepThatNeverEndsHaltsTheProcess() throws Exception {
        RaftMember alone = LoopbackMembers.alone();
        try (RaftHost host = start(alone, (position, command) -> command.duplicate())) {
            host.addGroup(GROUP, List.of(alone));
            assertThat(propose(host, alone)).succeedsWithin(DEADLINE);
            var replicas = ((PeerTransport) host.raftServer().getServerRpc()).replicas();
            var groups = new GroupProgressReader(host.raftServer(), replicas, host.activity(), group -> false);

            try (Watchdog watchdog = new Watchdog(groups::read, this::halt, 1, Watchdog::spendCpuSlice)) {
                try (var _ = Steps.of(host, GROUP).hold()) {
                    watchdog.start();
                    await().untilAsserted(() -> assertThat(halts)
                            .anySatisfy(halt ->
                                    assertThat(halt).contains("steps to run, and none ends", GROUP.toString())));
                }
            }
        }
    }

    @Test
    void aStepThatThrowsHaltsTheProcess() throws Exception {
        RaftMember alone = LoopbackMembers.alone();
        try (RaftHost host = start(alone, (position, command) -> command.duplicate())) {
            host.addGroup(GROUP, List.of(alone));

            Steps.of(host, GROUP).replica().execute(() -> {
                throw new IllegalStateException("a broken invariant");
            });

            await().untilAsserted(() -> assertThat(halts)
                    .anySatisfy(
                            halt -> assertThat(halt).contains("a step of the replica failed", "a broken invariant")));
        }
    }

    private static CompletableFuture<Integer> propose(RaftHost host, RaftMember alone) {
        return host.submit(GROUP, List.of(alone), ByteBuffer.wrap(new byte[] {1, 2, 3}), DEADLINE)
                .thenApply(ByteBuffer::remaining);
    }

    private RaftHost start(RaftMember member, ReplicatedStateMachine machine) throws IOException {
        return RaftHost.start(
                HostConfigs.of(member.nodeId(), folder, member.address(), Duration.ofMillis(500), this::halt),
                groupId -> machine);
    }

    private void halt(String reason, Throwable cause) {
        halts.add(reason + ": " + cause);
    }
}
