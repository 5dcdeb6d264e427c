package io.raftlog.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.HostConfigs;
import io.raftlog.raft.LoopbackMembers;
import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.host.RaftHost;
import io.raftlog.raft.workaround.RatisCandidate;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests election steps that Ratis may execute late, because it does not hold the replica's lock. The race cannot be
 * provoked reliably, so the tests invoke the steps directly.
 */
class OvertakenElectionTest {
    private static final UUID GROUP = new UUID(19, 45);
    private static final Duration DEADLINE = Duration.ofSeconds(30);
    private static final String RATIS = "org.apache.ratis.server.impl.";

    @TempDir
    private Path folder;

    private final List<String> halts = new CopyOnWriteArrayList<>();

    /** The sizes of the applied commands. */
    private final List<Integer> appliedSizes = new CopyOnWriteArrayList<>();

    private final CompletableFuture<RatisGroup> opened = new CompletableFuture<>();
    private volatile Runnable onLeaderLost = () -> {};

    @Test
    void aLeaderWithoutVotesStepsDownBeforeItAppendsAnEntry() throws Exception {
        List<RaftMember> members = LoopbackMembers.of(3);
        try (RaftHost host = start(members.get(0))) {
            host.addGroup(GROUP, members);
            RaftServer.Division division = opened.join().division();
            await().atMost(DEADLINE).until(() -> {
                // The lock keeps the replica a candidate between the two calls. Its election would otherwise fail at
                // once, because no other member responds.
                synchronized (division) {
                    return RatisCandidate.startElection(division) && failsToBecomeLeader(division);
                }
            });

            assertThat(halts).singleElement().asString().contains("no majority has voted for this replica in term");
            assertThat(opened.join().lastIndex()).isNegative();
        }
    }

    @Test
    void aLeaderWhoseTermWasRaisedAppendsNothingAndStepsDown() throws Exception {
        RaftMember alone = LoopbackMembers.alone();
        try (RaftHost host = start(alone)) {
            host.addGroup(GROUP, List.of(alone));
            assertThat(propose(host, alone)).succeedsWithin(DEADLINE);

            beginElection(opened.join().division());

            assertThatThrownBy(() -> opened.join()
                            .propose(ByteBuffer.wrap(new byte[] {4, 5}), List.of())
                            .get(DEADLINE.toSeconds(), TimeUnit.SECONDS))
                    .rootCause()
                    .hasMessageContaining("elected in term");

            // The leader must step down, and rejects proposals until it has.
            await().atMost(DEADLINE)
                    .untilAsserted(() -> assertThat(propose(host, alone)).succeedsWithin(DEADLINE));
            // In a single-member group every appended entry is committed, so the rejected command was never appended.
            assertThat(appliedSizes).contains(3).doesNotContain(2);
            assertThat(halts).isEmpty();
        }
    }

    @Test
    void aReplicaThatClosesDuringItsElectionDoesNotLead() throws Exception {
        RaftMember alone = LoopbackMembers.alone();
        try (RaftHost host = start(alone)) {
            host.addGroup(GROUP, List.of(alone));
            assertThat(propose(host, alone)).succeedsWithin(DEADLINE);
            RaftServer.Division division = opened.join().division();
            var closing = new CompletableFuture<Boolean>();
            var resume = new CompletableFuture<Boolean>();
            // Close the replica directly, as Ratis itself does. RaftHost.removeGroup would first wait for the replica's
            // lock.
            var close = new FutureTask<>(division::close, GROUP);
            try {
                Thread election;
                long lastIndex;
                // Hold the replica's lock, so that the election thread wins but then blocks before it starts the
                // leader.
                synchronized (division) {
                    stepDown(division);
                    lastIndex = opened.join().lastIndex();
                    assertThat(RatisCandidate.startElection(division)).isTrue();
                    election = await().atMost(DEADLINE)
                            .until(OvertakenElectionTest::threadStartingALeader, Optional::isPresent)
                            .orElseThrow();
                    // Pause the closing thread after it has found no leader to stop, and before it closes the Raft log.
                    onLeaderLost = () -> {
                        closing.complete(true);
                        resume.join();
                    };
                    new Thread(close).start();
                    assertThat(closing).succeedsWithin(DEADLINE);
                }
                await().atMost(DEADLINE).until(() -> !election.isAlive());

                assertThat(opened.join().lastIndex()).isEqualTo(lastIndex);
            } finally {
                resume.complete(true);
            }
            assertThat(close).succeedsWithin(DEADLINE);
            assertThat(halts).isEmpty();
        }
    }

    private static Optional<Thread> threadStartingALeader() {
        return Thread.getAllStackTraces().entrySet().stream()
                .filter(stack -> stack.getValue().length > 0
                        && stack.getValue()[0].getMethodName().equals("changeToLeader"))
                .map(Map.Entry::getKey)
                .findAny();
    }

    private static void stepDown(RaftServer.Division division) throws ReflectiveOperationException {
        Method changeToFollower = division.getClass()
                .getDeclaredMethod("changeToFollowerAndPersistMetadata", long.class, boolean.class, Object.class);
        changeToFollower.setAccessible(true);
        changeToFollower.invoke(division, division.getInfo().getCurrentTerm(), false, "test");
    }

    /** Raises the term and votes for itself, like a candidate whose thread was delayed. */
    @SuppressWarnings({"unchecked", "rawtypes"})
    private static void beginElection(RaftServer.Division division) throws Exception {
        Class phase = Class.forName(RATIS + "LeaderElection$Phase");
        Method getState = division.getClass().getDeclaredMethod("getState");
        getState.setAccessible(true);
        Object state = getState.invoke(division);
        Method initElection = state.getClass().getDeclaredMethod("initElection", phase);
        initElection.setAccessible(true);
        initElection.invoke(state, Enum.valueOf(phase, "ELECTION"));
    }

    /** Makes the replica leader as if it had won its election. Returns true if the attempt failed. */
    private static boolean failsToBecomeLeader(RaftServer.Division division) throws ReflectiveOperationException {
        Method changeToLeader = division.getClass().getDeclaredMethod("changeToLeader");
        changeToLeader.setAccessible(true);
        try {
            changeToLeader.invoke(division);
            return false;
        } catch (InvocationTargetException e) {
            assertThat(e).cause().hasMessage("election failed");
            return true;
        }
    }

    private static CompletableFuture<Integer> propose(RaftHost host, RaftMember alone) {
        return host.submit(GROUP, List.of(alone), ByteBuffer.wrap(new byte[] {1, 2, 3}), DEADLINE)
                .thenApply(ByteBuffer::remaining);
    }

    private RaftHost start(RaftMember member) throws IOException {
        return RaftHost.start(
                HostConfigs.of(
                        member.nodeId(),
                        folder,
                        member.address(),
                        Duration.ofMillis(500),
                        (reason, cause) -> halts.add(reason + ": " + cause)),
                groupId -> new Echo());
    }

    private final class Echo implements ReplicatedStateMachine {
        @Override
        public void opened(RaftGroupHandle handle) {
            opened.complete((RatisGroup) handle);
        }

        @Override
        public void leaderLost() {
            onLeaderLost.run();
        }

        @Override
        public ByteBuffer apply(EntryPosition position, ByteBuffer command) {
            appliedSizes.add(command.remaining());
            return command.duplicate();
        }
    }
}
