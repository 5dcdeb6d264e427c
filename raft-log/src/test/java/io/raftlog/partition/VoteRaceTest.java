package io.raftlog.partition;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.Steps;
import io.raftlog.raft.transport.PeerIds;
import io.raftlog.raft.workaround.RatisCandidate;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.util.AutoCloseableLock;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Suspends an append after its term was checked and before its entry is in the log, and lets an election meet it. */
@ParameterizedClass
@EnumSource(VoteRaceTest.Group.class)
class VoteRaceTest extends ScriptedPeers {
    enum Group {
        /** Its entries have data, which the state machine stores. */
        PARTITION,
        /** Its entries are plain commands. */
        METADATA
    }

    private static final Duration HEAD_START = Duration.ofMillis(200);

    private record Race<T>(Future<AppendEntriesReplyProto> append, Future<T> rival) {}

    @Parameter
    private Group group = Group.PARTITION;

    @BeforeEach
    void follow() throws IOException {
        followLeader();
        await().until(() -> division().getInfo().getLastAppliedIndex() == 0);
    }

    @Test
    void aFollowerDoesNotVoteForALogWithoutAnEntryThatItAcknowledges() throws Exception {
        var request = RequestVoteRequestProto.newBuilder()
                .setServerRequest(envelope(SUCCESSOR))
                .setCandidateTerm(TERM + 2)
                .setCandidateLastEntry(TermIndexProto.newBuilder().setTerm(TERM).setIndex(0))
                .build();

        var candidate = rpc(SUCCESSOR);
        var race = race(() -> candidate.requestVote(request));

        assertThat(race.append().get().getResult()).isEqualTo(AppendResult.SUCCESS);
        assertThat(race.rival().get().getTerm()).isEqualTo(TERM + 2);
        assertThat(race.rival().get().getServerReply().getSuccess())
                .as("voted for a log without the acknowledged entry")
                .isFalse();
    }

    /** A replica that won with the shorter log would later replace its own first entry with the old leader's. */
    @Test
    void aFollowerBeginsItsOwnElectionWithTheEntryInItsLog() throws Exception {
        var race = race(() -> Steps.of(node(VICTIM), GROUP)
                .call(replica -> RatisCandidate.startElection(replica)
                        ? replica.getRaftLog().getNextIndex()
                        : -1)
                .join());

        assertThat(race.append().get().getResult()).isEqualTo(AppendResult.SUCCESS);
        assertThat(race.rival().get()).isEqualTo(2);
    }

    @Test
    void aCandidateRefusesTheEntryOfAnEarlierTermAndAcceptsThatOfItsOwn() throws Exception {
        assertThat(node(VICTIM).startElection(GROUP)).isTrue();

        var refused = rpc(LEADER).appendEntries(append(LEADER, 0, nextEntry()).build());
        var first = configuration(1, peers()).setTerm(TERM + 1);
        assertAccepted(append(SUCCESSOR, 0, first).setLeaderTerm(TERM + 1), SUCCESSOR);

        assertThat(refused.getResult()).isEqualTo(AppendResult.NOT_LEADER);
        assertThat(division().getInfo().isFollower()).isTrue();
        assertThat(division().getRaftLog().get(1)).isEqualTo(first.build());
    }

    /** Holds the append at the log's lock, and gives the rival time to overtake it. The append's new term keeps it off the loop. */
    private <T> Race<T> race(Callable<T> rival) throws IOException, InterruptedException {
        var append = append(LEADER, 0, nextEntry())
                .setLeaderTerm(TERM + 1)
                .setLeaderCommit(0)
                .build();
        var leader = rpc(LEADER);
        RaftServer.Division replica = division();
        try (AutoCloseableLock _ = ((RaftLogBase) replica.getRaftLog()).readLock()) {
            var appended = leader.async().appendEntriesAsync(append);
            await().until(() -> PeerIds.of(LEADER).equals(replica.getInfo().getLeaderId())
                    && replica.getInfo().getCurrentTerm() == TERM + 1);
            var result = new FutureTask<>(rival);
            Thread.ofPlatform().start(result).join(HEAD_START);
            return new Race<>(appended, result);
        }
    }

    private LogEntryProto.Builder nextEntry() {
        return group == Group.PARTITION ? records(1, 0) : command(1, ByteBuffer.wrap(new byte[] {1}));
    }

    private RaftServer.Division division() throws IOException {
        return node(VICTIM).raftServer().getDivision(RaftGroupId.valueOf(GROUP));
    }

    @Override
    ReplicatedStateMachine machine(int nodeId) {
        return group == Group.PARTITION ? super.machine(nodeId) : new Commands();
    }

    private static final class Commands implements ReplicatedStateMachine {
        @Override
        public ByteBuffer apply(EntryPosition position, ByteBuffer command) {
            return command;
        }
    }
}
