package io.raftlog.raft;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.raftlog.eventloop.Strand;
import io.raftlog.log.disk.ForwardingDisk;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.raft.host.RaftHost;
import io.raftlog.raft.journal.Vote;
import io.raftlog.raft.journal.VoteFile;
import io.raftlog.raft.transport.PeerIds;
import io.raftlog.raft.workaround.RatisCandidate;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Node 3 is asked for its vote by nodes 1 and 2, which only lend their transports. */
class DurableVotesTest {
    private static final UUID GROUP = new UUID(17, 42);
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final Duration NEVER = Duration.ofMinutes(10);
    private static final long TERM = 7;
    private static final int VOTER = 3;

    @TempDir
    private Path folder;

    private final List<RaftMember> members = LoopbackMembers.of(3);
    private final List<RaftHost> hosts = new ArrayList<>();
    private final List<String> halts = new CopyOnWriteArrayList<>();
    private volatile boolean diskFails;

    @BeforeEach
    void start() throws IOException {
        for (RaftMember member : members) {
            hosts.add(start(member));
        }
        voter().addGroup(GROUP, members);
    }

    @AfterEach
    void close() throws IOException {
        diskFails = false;
        for (RaftHost host : hosts) {
            host.close();
        }
    }

    @Test
    void aSecondVoteInATermIsRefusedAlsoAfterARestart() throws IOException {
        assertThat(grants(1, false)).isTrue();
        assertThat(grants(2, false)).isFalse();

        voter().close();
        hosts.set(VOTER - 1, start(members.get(VOTER - 1)));
        voter().addGroup(GROUP, members);

        assertThat(grants(2, false)).as("a second vote in the term").isFalse();
        assertThat(grants(1, false)).isTrue();
        assertThat(halts).isEmpty();
    }

    @Test
    void aPreVoteDoesNotCountAsAVote() throws IOException {
        assertThat(grants(1, true)).isTrue();

        assertThat(storedVote()).isEqualTo(Vote.NONE);
        assertThat(grants(2, false)).isTrue();
    }

    @Test
    void aVoteThatCannotBeMadeDurableIsNotSent() {
        diskFails = true;

        assertThatIOException().isThrownBy(() -> grants(1, false));

        assertThat(halts).anyMatch(halt -> halt.startsWith("making a vote durable failed"));
    }

    @Test
    void aCandidateHasVotedForItselfBeforeItAsksOthers() throws IOException {
        var stored = Steps.of(voter(), GROUP)
                .call(replica -> RatisCandidate.startElection(replica) ? storedVote() : Vote.NONE);

        assertThat(stored)
                .succeedsWithin(DEADLINE)
                .isEqualTo(new Vote(1, PeerIds.of(VOTER).toString()));
    }

    private Vote storedVote() throws IOException {
        return VoteFile.read(new LocalDisk(), folder.resolve("node-" + VOTER).resolve(GROUP.toString()))
                .orElseThrow();
    }

    private boolean grants(int candidate, boolean preVote) throws IOException {
        RaftHost host = hosts.get(candidate - 1);
        var rpc = host.raftServer().getServerRpc();
        rpc.addRaftPeers(PeerIds.peer(members.get(VOTER - 1)));
        var envelope = RaftRpcRequestProto.newBuilder()
                .setRequestorId(PeerIds.of(candidate).toByteString())
                .setReplyId(PeerIds.of(VOTER).toByteString())
                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(RaftGroupId.valueOf(GROUP)));
        var request = RequestVoteRequestProto.newBuilder()
                .setServerRequest(envelope)
                .setCandidateTerm(TERM)
                .setCandidateLastEntry(TermIndexProto.newBuilder().setTerm(1))
                .setPreVote(preVote);
        // After a restart, the first request may still find the old connection.
        await().ignoreExceptions()
                .untilAsserted(
                        () -> rpc.requestVote(request.clone().setPreVote(true).build()));
        return rpc.requestVote(request.build()).getServerReply().getSuccess();
    }

    private RaftHost voter() {
        return hosts.get(VOTER - 1);
    }

    private RaftHost start(RaftMember member) throws IOException {
        var disk = new ForwardingDisk() {
            @Override
            protected void onForce() throws IOException {
                if (diskFails && Strand.isForked()) {
                    throw new IOException("the disk is gone");
                }
            }
        };
        Path directory = folder.resolve("node-" + member.nodeId());
        return RaftHost.start(
                HostConfigs.on(disk, directory, member, NEVER, (reason, _) -> halts.add(reason)),
                _ -> new PlainLogMachine());
    }
}
