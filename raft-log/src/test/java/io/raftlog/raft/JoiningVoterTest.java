package io.raftlog.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.raft.host.RaftHost;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A group elects a leader although a member has missed a configuration entry, or the leader is not in it. */
@Slow("elections in real time")
class JoiningVoterTest {
    private static final UUID GROUP = new UUID(17, 46);
    private static final Duration DEADLINE = Duration.ofSeconds(20);
    private static final Duration ELECTION_TIMEOUT = Duration.ofMillis(400);
    private static final String APPEND = "RaftServerImpl.appendEntries";

    @TempDir
    private Path folder;

    private final List<RaftMember> members = LoopbackMembers.of(4);
    private final List<RaftMember> both = members.subList(0, 2);
    private final RaftMember leader = both.get(0);
    private final RaftMember joining = both.get(1);
    private final Map<RaftMember, RaftHost> hosts = new HashMap<>();
    private final List<String> halts = new CopyOnWriteArrayList<>();

    @AfterEach
    void stop() throws IOException {
        CodeInjectionForTesting.remove(APPEND);
        for (RaftHost host : hosts.values()) {
            host.close();
        }
        assertThat(halts).isEmpty();
    }

    /** The group grows from one voter to two, and its leader restarts before the new voter has the final configuration. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReplicaVotesOnceItHasTheJointConfiguration(boolean restartsToo) throws Exception {
        var lost = new AtomicBoolean();
        CodeInjectionForTesting.put(APPEND, (local, remote, arguments) -> {
            if (((AppendEntriesRequestProto) arguments[1])
                    .getEntriesList().stream().anyMatch(JoiningVoterTest::isFinalConfiguration)) {
                lost.set(true);
                throw new IllegalStateException("the test loses this request");
            }
            return true;
        });
        RaftHost first = start(leader);
        first.addGroup(GROUP, List.of(leader));
        assertThat(first.submit(GROUP, List.of(leader), ByteBuffer.allocate(3), DEADLINE))
                .succeedsWithin(DEADLINE);
        RaftHost second = start(joining);
        second.joinGroup(GROUP, List.of(leader), joining.address());
        await().atMost(DEADLINE).until(() -> {
            first.setMembers(GROUP, both);
            return lost.get();
        });

        first.close();
        CodeInjectionForTesting.remove(APPEND);
        if (restartsToo) {
            second.close();
            start(joining);
        }

        assertThat(start(leader).submit(GROUP, both, ByteBuffer.allocate(3), DEADLINE))
                .succeedsWithin(DEADLINE);
    }

    @Test
    void aReplicaThatHasMissedAMoveVotesForTheNewMember() throws Exception {
        List<RaftMember> before = members.subList(0, 3);
        RaftMember absent = before.get(2);
        RaftMember incoming = members.get(3);
        for (RaftMember member : before) {
            start(member).addGroup(GROUP, before);
        }
        assertThat(host(leader).submit(GROUP, before, ByteBuffer.allocate(3), DEADLINE))
                .succeedsWithin(DEADLINE);
        await().atMost(DEADLINE).until(() -> host(absent).position(GROUP).isPresent());
        host(absent).close();
        start(incoming).joinGroup(GROUP, before, incoming.address());
        // The leader must stay a member, and either of the two may lead.
        await().atMost(DEADLINE)
                .until(() -> both.stream()
                        .anyMatch(staying -> host(staying)
                                .setMembers(GROUP, List.of(staying, absent, incoming))
                                .handle((done, failure) -> failure == null)
                                .join()));

        for (RaftMember member : both) {
            host(member).close();
        }

        assertThat(start(absent).submit(GROUP, List.of(absent, incoming), ByteBuffer.allocate(3), DEADLINE))
                .succeedsWithin(DEADLINE);
    }

    /** A member that is leaving can be elected in the joint configuration. It then commits a configuration without itself (Raft §6). */
    @Test
    void aLeaderThatCommitsItsOwnRemovalClosesOnlyThatReplica() throws Exception {
        for (RaftMember member : both) {
            start(member).addGroup(GROUP, both);
        }
        assertThat(host(leader).submit(GROUP, both, ByteBuffer.allocate(3), DEADLINE))
                .succeedsWithin(DEADLINE);

        // Either of the two may lead.
        List<RaftMember> staying = await().atMost(DEADLINE)
                .until(
                        () -> {
                            host(leader).setMembers(GROUP, List.of(joining));
                            host(joining).setMembers(GROUP, List.of(leader));
                            return both.stream()
                                    .filter(member -> host(member).groups().contains(GROUP))
                                    .toList();
                        },
                        open -> open.size() == 1);

        assertThat(host(staying.get(0)).submit(GROUP, staying, ByteBuffer.allocate(3), DEADLINE))
                .succeedsWithin(DEADLINE);
        for (RaftMember member : both) {
            assertThat(host(member).status(GROUP).isPresent()).isEqualTo(staying.contains(member));
            host(member).removeGroup(GROUP);
        }
    }

    private RaftHost host(RaftMember member) {
        return Objects.requireNonNull(hosts.get(member));
    }

    private static boolean isFinalConfiguration(LogEntryProto entry) {
        return entry.getConfigurationEntry().getPeersCount() == 2
                && entry.getConfigurationEntry().getOldPeersCount() == 0;
    }

    private RaftHost start(RaftMember member) throws IOException {
        RaftHost host = RaftHost.start(
                HostConfigs.of(
                        member.nodeId(),
                        folder.resolve("node-" + member.nodeId()),
                        member.address(),
                        ELECTION_TIMEOUT,
                        (reason, cause) -> halts.add(reason)),
                groupId -> (position, command) -> command);
        hosts.put(member, host);
        return host;
    }
}
