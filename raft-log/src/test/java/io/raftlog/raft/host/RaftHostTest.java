package io.raftlog.raft.host;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.budget.HeapShare;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.FailStop;
import io.raftlog.raft.HostConfigs;
import io.raftlog.raft.LoopbackMembers;
import io.raftlog.raft.ProposalRejectedException;
import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.raft.RaftGroupStatus;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.RemoteGroupState;
import io.raftlog.raft.ReplicaPosition;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow("Raft servers for each test")
class RaftHostTest {
    private static final UUID GROUP = new UUID(17, 42);
    private static final Duration DEADLINE = Duration.ofSeconds(30);
    /** An election timeout that is long enough never to expire during a test. */
    private static final Duration NEVER = Duration.ofMinutes(10);

    private static final String APPEND = "RaftServerImpl.appendEntries";

    private static final FailStop FAIL = (reason, cause) -> {
        throw new AssertionError(reason, cause);
    };

    @TempDir
    private Path folder;

    @Test
    void aGroupThatStoppedBeforeItsFirstEntryIsOpenedAgainWithItsMembers() throws Exception {
        List<RaftMember> members = LoopbackMembers.of(3);
        for (RaftMember member : members) {
            // Without the other members there is no leader, and so no entry.
            try (RaftHost host = start(member)) {
                host.addGroup(GROUP, members);
                assertThat(host.groups()).containsExactly(GROUP);
            }
        }

        List<RaftHost> hosts = new ArrayList<>();
        try {
            for (RaftMember member : members) {
                RaftHost host = start(member);
                hosts.add(host);
                assertThat(host.groups()).isEmpty();
                host.addGroup(GROUP, members);
                assertThat(host.groups()).containsExactly(GROUP);
            }

            await().until(() -> hosts.stream()
                    .anyMatch(host -> host.status(GROUP)
                            .filter(RaftGroupStatus::leaderReady)
                            .isPresent()));
            ByteBuffer reply = hosts.get(0)
                    .submit(GROUP, members, ByteBuffer.wrap(new byte[] {1, 2, 3}), DEADLINE)
                    .get(DEADLINE.toSeconds(), TimeUnit.SECONDS);
            assertThat(reply.remaining()).isEqualTo(3);
        } finally {
            for (RaftHost host : hosts) {
                host.close();
            }
        }
    }

    @Test
    void aCommandSubmittedBeforeTheGroupIsOpenSucceedsOnceItIs() throws Exception {
        List<RaftMember> members = LoopbackMembers.of(3);
        List<RaftHost> hosts = new ArrayList<>();
        try {
            for (RaftMember member : members) {
                hosts.add(start(member));
            }
            ByteBuffer command = ByteBuffer.wrap(new byte[] {1, 2, 3});
            assertThat(hosts.get(0).submit(GROUP, members, command.duplicate(), Duration.ofMillis(200)))
                    .failsWithin(DEADLINE);

            CompletableFuture<Integer> early = propose(hosts.get(0), members);
            for (RaftHost host : hosts) {
                host.addGroup(GROUP, members);
            }

            assertThat(early).succeedsWithin(DEADLINE).isEqualTo(3);
        } finally {
            for (RaftHost host : hosts) {
                host.close();
            }
        }
    }

    @Test
    void aNodeThatHasMovedIsCalledAtItsNewAddress() throws Exception {
        List<RaftMember> members = LoopbackMembers.of(4);
        RaftMember here = members.get(0);
        RaftMember other = members.get(1);
        RaftMember first = members.get(2);
        RaftMember now = new RaftMember(first.nodeId(), members.get(3).address());
        try (RaftHost host = start(here);
                RaftHost second = start(other)) {
            try (RaftHost moved = start(now)) {
                assertThat(host.peers().unreachable(first, Optional.empty())).isPresent();
                assertThat(host.peers().unreachable(first, Optional.of(other.address())))
                        .as("another node is there")
                        .isPresent();

                assertThat(host.peers().unreachable(first, Optional.of(now.address())))
                        .isEmpty();
                assertThat(host.peers().probe(GROUP, first)).isEqualTo(RemoteGroupState.ABSENT);
            }
            try (RaftHost back = start(first)) {
                assertThat(host.peers().unreachable(first, Optional.empty())).isPresent();
                assertThat(host.peers().unreachable(first, Optional.empty()))
                        .as("the original address is used again")
                        .isEmpty();
            }
        }
    }

    @Test
    void aCommandThatIsTooLongIsRejectedAndTheLongestIsAccepted() throws Exception {
        List<RaftMember> members = LoopbackMembers.of(3).subList(0, 1);
        try (RaftHost host = start(members.get(0))) {
            host.addGroup(GROUP, members);

            assertThat(submit(host, members, RaftGroupHandle.MAX_COMMAND_BYTES)).succeedsWithin(DEADLINE);
            assertThat(submit(host, members, RaftGroupHandle.MAX_COMMAND_BYTES + 1))
                    .failsWithin(DEADLINE)
                    .withThrowableOfType(ExecutionException.class)
                    .withCauseInstanceOf(ProposalRejectedException.class);
            assertThat(submit(host, members, 3)).succeedsWithin(DEADLINE);
        }
    }

    @Test
    void aRejectionAfterATimedOutAttemptLeavesTheOutcomeUnknown() throws Exception {
        List<RaftMember> members = LoopbackMembers.of(2);
        RaftMember here = members.get(0);
        try (RaftHost host = start(here);
                var silent = new ServerSocket()) {
            silent.bind(new InetSocketAddress(
                    members.get(1).address().host(), members.get(1).address().port()));
            host.addGroup(GROUP, List.of(here));

            assertThat(host.submit(
                            GROUP,
                            List.of(members.get(1), here),
                            ByteBuffer.allocate(RaftGroupHandle.MAX_COMMAND_BYTES + 1),
                            DEADLINE))
                    .failsWithin(DEADLINE)
                    .withThrowableOfType(ExecutionException.class)
                    .withCauseInstanceOf(IOException.class)
                    .withMessageContaining("an earlier attempt may have been appended");
        }
    }

    @Test
    void forwardedProposalsWaitWithoutAThreadEachAndTheExcessIsNeverApplied() throws Exception {
        List<RaftMember> nodes = LoopbackMembers.of(2);
        List<RaftMember> alone = nodes.subList(0, 1);
        Set<Integer> applied = ConcurrentHashMap.newKeySet();
        ReplicatedStateMachine machine = (position, command) -> {
            applied.add(command.getInt(command.position()));
            return ByteBuffer.allocate(0);
        };
        try (RaftHost leader = start(nodes.get(0), NEVER, groupId -> machine);
                RaftHost sender = start(nodes.get(1))) {
            leader.addGroup(GROUP, alone);
            assertThat(sender.submit(GROUP, alone, ByteBuffer.allocate(4).putInt(0, -1), DEADLINE))
                    .succeedsWithin(DEADLINE);
            List<CompletableFuture<ByteBuffer>> results = new ArrayList<>();
            int small = 2_000;

            // Hold this lock to block Ratis' appends, so that proposals queue up. The large commands then exceed the
            // byte limit of the sender's queue.
            synchronized (leader.raftServer().getDivision(RaftGroupId.valueOf(GROUP))) {
                for (int i = 0; i < small + 20; i++) {
                    ByteBuffer command =
                            ByteBuffer.allocate(i < small ? 4 : 1 << 20).putInt(0, i);
                    results.add(sender.submit(GROUP, alone, command, DEADLINE.multipliedBy(2)));
                }
                await().until(() -> threadsAppending() > 0);
                // The probe is handled after the proposals that were sent before it.
                sender.peers().probe(GROUP, nodes.get(0));
                assertThat(threadsAppending()).isEqualTo(1);
                long share = HeapShare.PROPOSALS.bytes();
                assertThat(sender.proposalBytes()).isBetween(share - (2 << 20), share);
            }

            // A rejection at the sender's queue is immediate.
            int accepted = (int) results.stream()
                    .takeWhile(result -> !result.isCompletedExceptionally())
                    .count();
            assertThat(accepted).isBetween(small + 1, results.size() - 1);
            results.subList(0, accepted).forEach(result -> assertThat(result).succeedsWithin(DEADLINE));
            results.subList(accepted, results.size())
                    .forEach(result -> assertThat(result)
                            .failsWithin(DEADLINE)
                            .withThrowableThat()
                            .withCauseInstanceOf(ProposalRejectedException.class));
            assertThat(applied).hasSize(1 + accepted).allMatch(number -> number < accepted);
        }
    }

    private static long threadsAppending() {
        return Thread.getAllStackTraces().values().stream()
                .filter(stack -> Arrays.stream(stack)
                        .anyMatch(frame -> frame.getMethodName().equals("appendTransaction")))
                .count();
    }

    private static CompletableFuture<ByteBuffer> submit(RaftHost host, List<RaftMember> members, int bytes) {
        return host.submit(GROUP, members, ByteBuffer.allocate(bytes), DEADLINE);
    }

    /** Replies with the command itself. */
    private record Echo(int maxCommandBytes) implements ReplicatedStateMachine {
        @Override
        public ByteBuffer apply(EntryPosition position, ByteBuffer command) {
            return command.duplicate();
        }
    }

    @Test
    void aFailedLeadershipTransferDoesNotBlockProposals() throws Exception {
        List<RaftMember> members = LoopbackMembers.of(3);
        List<RaftHost> hosts = new ArrayList<>();
        try {
            for (RaftMember member : members) {
                hosts.add(start(member));
            }
            for (RaftHost host : hosts) {
                host.addGroup(GROUP, members);
            }
            RaftHost first = await().until(() -> leader(hosts), host -> host != null);
            int stopped = hosts.indexOf(first) == 2 ? 1 : 3;
            assertThat(propose(first, members)).succeedsWithin(DEADLINE);
            hosts.remove(stopped - 1).close();

            for (int transfer = 0; transfer < 50; transfer++) {
                RaftHost leader = await().until(() -> leader(hosts), host -> host != null);
                boolean transferred = leader.transferLeadership(GROUP, stopped, Duration.ofMillis(50))
                        .get(DEADLINE.toSeconds(), TimeUnit.SECONDS);
                assertThat(transferred).isFalse();
            }

            assertThat(propose(hosts.get(0), members)).succeedsWithin(DEADLINE);
        } finally {
            for (RaftHost host : hosts) {
                host.close();
            }
        }
    }

    @Test
    void aTriggeredElectionReplacesADeadLeaderLongBeforeTheElectionTimeout() throws Exception {
        List<RaftMember> members = LoopbackMembers.of(3);
        List<RaftHost> hosts = new ArrayList<>();
        try {
            for (RaftMember member : members) {
                hosts.add(start(member, NEVER));
            }
            for (RaftHost host : hosts) {
                host.addGroup(GROUP, members);
            }
            assertThat(propose(hosts.get(0), members)).succeedsWithin(DEADLINE);
            await().until(() -> sameEntries(hosts));
            RaftHost first = await().until(() -> leader(hosts), host -> host != null);
            hosts.remove(first);
            first.close();

            assertThat(hosts.get(0).position(GROUP).orElseThrow().voters()).containsExactlyInAnyOrder(1, 2, 3);
            assertThat(hosts.get(0).startElection(GROUP)).isTrue();

            await().until(() -> leader(hosts), host -> hosts.get(0).equals(host));
            assertThat(propose(hosts.get(1), members)).succeedsWithin(DEADLINE);
            assertThat(hosts.get(0).startElection(GROUP)).isFalse();
        } finally {
            for (RaftHost host : hosts) {
                host.close();
            }
        }
    }

    @Test
    void aFailedAppendIsRetriedLongBeforeTheNextHeartbeat() throws Exception {
        List<RaftMember> members = LoopbackMembers.of(3);
        List<RaftHost> hosts = new ArrayList<>();
        Map<RaftHost, Opened> machines = new HashMap<>();
        try {
            for (RaftMember member : members) {
                Opened machine = new Opened();
                hosts.add(start(member, NEVER, groupId -> machine));
                machines.put(hosts.get(hosts.size() - 1), machine);
            }
            for (RaftHost host : hosts) {
                host.addGroup(GROUP, members);
            }
            assertThat(propose(hosts.get(0), members)).succeedsWithin(DEADLINE);
            await().until(() -> sameEntries(hosts));
            RaftHost leader = await().until(() -> leader(hosts), host -> host != null);
            Set<Object> failed = ConcurrentHashMap.newKeySet();
            CodeInjectionForTesting.put(APPEND, (follower, from, details) -> {
                boolean entries = ((AppendEntriesRequestProto) details[1]).getEntriesCount() > 0;
                if (entries && failed.add(follower)) {
                    throw new IllegalStateException("not this time");
                }
                return true;
            });

            // Propose through the group handle, which does not retry. The host would retry the proposal and wake the
            // appender, hiding an appender that fails to retry by itself.
            RaftGroupHandle group =
                    Objects.requireNonNull(machines.get(leader)).group.join();
            assertThat(group.propose(ByteBuffer.wrap(new byte[] {1, 2, 3}), List.of()))
                    .succeedsWithin(DEADLINE);
            // The commit needs only one follower, so the other follower's append may fail later.
            await().until(() -> failed.size() == 2);
        } finally {
            CodeInjectionForTesting.remove(APPEND);
            for (RaftHost host : hosts) {
                host.close();
            }
        }
    }

    /** Replies with the command itself, and keeps the handle of its group. */
    private static final class Opened implements ReplicatedStateMachine {
        private final CompletableFuture<RaftGroupHandle> group = new CompletableFuture<>();

        @Override
        public void opened(RaftGroupHandle opened) {
            group.complete(opened);
        }

        @Override
        public ByteBuffer apply(EntryPosition position, ByteBuffer command) {
            return command.duplicate();
        }
    }

    @Test
    void aGroupThatIsNotOpenHasNoPositionAndNoElection() throws Exception {
        try (RaftHost host = start(LoopbackMembers.of(3).get(0))) {
            assertThat(host.position(GROUP)).isEmpty();

            assertThatThrownBy(() -> host.startElection(GROUP)).isInstanceOf(IOException.class);
        }
    }

    private static boolean sameEntries(List<RaftHost> hosts) {
        return hosts.stream()
                        .map(host -> host.position(GROUP).map(ReplicaPosition::last))
                        .distinct()
                        .count()
                == 1;
    }

    private static CompletableFuture<Integer> propose(RaftHost host, List<RaftMember> members) {
        return host.submit(GROUP, members, ByteBuffer.wrap(new byte[] {1, 2, 3}), DEADLINE)
                .thenApply(ByteBuffer::remaining);
    }

    private static @Nullable RaftHost leader(List<RaftHost> hosts) {
        return hosts.stream()
                .filter(host ->
                        host.status(GROUP).filter(RaftGroupStatus::leaderReady).isPresent())
                .findFirst()
                .orElse(null);
    }

    private RaftHost start(RaftMember member) throws IOException {
        return start(member, Duration.ofMillis(500));
    }

    private RaftHost start(RaftMember member, Duration electionTimeout) throws IOException {
        return start(member, electionTimeout, groupId -> new Echo(RaftGroupHandle.MAX_COMMAND_BYTES));
    }

    private RaftHost start(RaftMember member, Duration electionTimeout, Function<UUID, ReplicatedStateMachine> machines)
            throws IOException {
        return RaftHost.start(
                HostConfigs.of(
                        member.nodeId(),
                        folder.resolve("node-" + member.nodeId()),
                        member.address(),
                        electionTimeout,
                        FAIL),
                machines);
    }
}
