package io.raftlog.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.eventloop.Strand;
import io.raftlog.raft.HostConfigs;
import io.raftlog.raft.LoopbackMembers;
import io.raftlog.raft.PlainLogMachine;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.Steps;
import io.raftlog.raft.host.RaftHost;
import io.raftlog.raft.workaround.RatisCandidate;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.RaftServerImpl;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Queues other steps around the election of a sole voter, which needs no reply to win. */
class OvertakenElectionTest {
    private static final UUID GROUP = new UUID(19, 45);
    private static final Duration DEADLINE = Duration.ofSeconds(30);

    @TempDir
    private Path folder;

    private final List<String> halts = new CopyOnWriteArrayList<>();

    private final RaftMember alone = LoopbackMembers.alone();
    private RaftHost host;
    private Steps steps;

    @BeforeEach
    void start() throws IOException {
        host = RaftHost.start(
                HostConfigs.of(
                        alone.nodeId(),
                        folder,
                        alone.address(),
                        Duration.ofMinutes(10),
                        (reason, cause) -> halts.add(reason + ": " + cause)),
                _ -> new PlainLogMachine());
        host.addGroup(GROUP, List.of(alone));
        assertThat(host.submit(GROUP, List.of(alone), ByteBuffer.allocate(1), DEADLINE))
                .succeedsWithin(DEADLINE);
        steps = Steps.of(host, GROUP);
    }

    @AfterEach
    void close() throws IOException {
        host.close();
        assertThat(halts).isEmpty();
    }

    /** A step in between could begin a later term, which the replica would then lead without votes. */
    @Test
    void noStepRunsBetweenTheLastCheckOfAnElectionAndItsChangeOfRole() {
        var next = steps.call(replica -> {
                    standAgain(replica);
                    return steps.call(elected -> elected.getInfo().getCurrentRole());
                })
                .thenCompose(role -> role);

        assertThat(next)
                .succeedsWithin(DEADLINE)
                .as("the role in the step after the election")
                .isEqualTo(RaftPeerRole.LEADER);
    }

    @Test
    void aCandidateThatLearnsOfALaterTermDoesNotLeadIt() {
        var next = steps.call(replica -> {
            standAgain(replica);
            follow(replica, replica.getInfo().getCurrentTerm() + 1);
            return steps.call(later -> later.getInfo().getCurrentRole());
        });

        assertThat(next.thenCompose(role -> role)).succeedsWithin(DEADLINE).isEqualTo(RaftPeerRole.FOLLOWER);
    }

    @Test
    void aReplicaThatClosesDuringItsElectionDoesNotLead() {
        var closed = steps.call(replica -> {
            var close = steps.replica().close();
            standAgain(replica);
            return close;
        });
        assertThat(closed.thenCompose(close -> close)).succeedsWithin(DEADLINE);

        DivisionInfo info = steps.replica().division().getInfo();
        assertThat(CompletableFuture.supplyAsync(info::isLeader, steps.replica()))
                .succeedsWithin(DEADLINE)
                .isEqualTo(false);
    }

    /** Such a task waits for the reply of the successor, whose vote request often deposes the leader first. */
    @Test
    void theRequestOfALeadershipTransferStaysOffTheLoopAlthoughItsLeaderIsDeposedFirst() {
        var forked = steps.call(replica -> {
            var request = CompletableFuture.supplyAsync(Strand::isForked, ((RaftServerImpl) replica).serverExecutor);
            follow(replica, replica.getInfo().getCurrentTerm());
            return request;
        });

        assertThat(forked.thenCompose(request -> request))
                .succeedsWithin(DEADLINE)
                .isEqualTo(true);
    }

    /** Deposes the leader, and queues its election. */
    private static void standAgain(RaftServer.Division replica) {
        follow(replica, replica.getInfo().getCurrentTerm());
        assertThat(RatisCandidate.startElection(replica)).isTrue();
    }

    private static void follow(RaftServer.Division replica, long term) {
        var _ = ((RaftServerImpl) replica).changeToFollower(term, false, false, "test", new AtomicBoolean());
    }
}
