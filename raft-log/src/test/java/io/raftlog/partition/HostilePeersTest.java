package io.raftlog.partition;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Empty;
import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.partition.PartitionLogCommand.Barrier;
import io.raftlog.raft.PeerPort;
import io.raftlog.raft.ProposalRejectedException;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.RemoteFailureException;
import io.raftlog.raft.RemoteGroupState;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.TransactionMarker;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.MetadataProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Sends forged messages to a real replica of a partition. */
@Slow("Raft servers for each test")
class HostilePeersTest extends ScriptedPeers {
    private static final int UNKNOWN_NODE = 4;
    private static final int OTHER_UNKNOWN_NODE = 5;
    private static final PeerPort.Method<Empty, Empty> METHOD =
            new PeerPort.Method<>("secret", Empty.parser(), Empty.parser());

    @Test
    void messagesThatWouldHaltTheReplicaAreRefusedAndLeaveNoTrace() throws Exception {
        followLeader();
        // Test with entry 1 first uncommitted, then applied. The replica takes its end offset from the Raft log in the
        // first case, and from its state in the second.
        assertAccepted(append(LEADER, 0, records(1, 0)).setLeaderCommit(0));
        assertRefused(append(LEADER, 1, records(2, 0)), "does not begin at the end");
        assertAccepted(append(LEADER, 1));
        await().until(() -> highWatermark() == 1);

        for (long term : List.of(Long.MAX_VALUE, 1L << 31, (long) Integer.MAX_VALUE, 1L << 30, -1L)) {
            assertRefused(append(LEADER, 1).setLeaderTerm(term), "the term is " + term);
            assertRefused(() -> rpc(LEADER).requestVote(vote(LEADER, term)), "the term is " + term);
            assertRefused(install(LEADER).setLeaderTerm(term), "the term is " + term);
        }
        assertRefused(append(LEADER, 1).setLeaderCommit(Long.MAX_VALUE), "the commit index");
        assertRefused(append(LEADER, 1).setServerRequest(envelope(1)), LEADER, "another sender");
        assertRefusedEntry(records(2, 0), "does not begin at the end");
        assertRefusedEntry(records(2, 2), "does not begin at the end");
        assertRefusedEntry(records(2, 1).setTerm(TERM - 1), "the term of an entry");
        assertRefusedEntry(records(3, 1), "the index of an entry");
        assertRefusedEntry(command(2, ByteBuffer.wrap(new byte[] {-1})), "version -1");
        assertRefusedEntry(command(2, ByteBuffer.wrap(new byte[] {99})), "upgrade this node");
        assertRefusedEntry(command(2, ByteBuffer.allocate(1 << 20)), "too large");
        assertRefusedEntry(command(2, appendOf(TERM, 1, batch(1))), "does not match its data");
        assertRefusedEntry(with(command(2, appendOf(TERM, 1, batch(1))), batch(2)), "does not match its data");
        assertRefusedEntry(with(command(2, appendOf(TERM - 1, 1, batch(1))), batch(1)), "another term");
        assertRefusedEntry(with(command(2, encode(new Barrier(TERM))), batch(1)), "not an append");
        assertRefusedEntry(with(command(2, encode(new Barrier(TERM))), ByteBuffer.allocate(0)), "lacks its data");
        assertRefusedEntry(abortWithoutProducer(), "invalid transaction");
        assertRefusedEntry(entry(2), "neither a command nor");
        assertRefusedEntry(entry(2).setMetadataEntry(MetadataProto.newBuilder().setCommitIndex(99)), "neither");
        assertRefusedEntry(
                entry(2).setStateMachineLogEntry(StateMachineLogEntryProto.getDefaultInstance()), "client id");
        assertRefusedEntry(configuration(2, List.of()), "no voters");
        assertRefusedEntry(configuration(2, List.of(peer("x", "127.0.0.1:1"))), "invalid id");
        assertRefusedEntry(configuration(2, List.of(peer("n2", "nowhere"))), "invalid address");
        assertRefusedEntry(configuration(2, Collections.nCopies(2, peer("n2", "127.0.0.1:1"))), "duplicate");
        // Ratis ignores a resent entry 2, so entry 3 must be checked against the stored entry 2, not against the resent
        // one.
        assertAccepted(append(LEADER, 1, command(2, encode(new Barrier(TERM)))).setLeaderCommit(1));
        assertRefused(append(LEADER, 1, records(2, 1), records(3, 2)), "does not begin at the end");
        assertRefused(
                append(LEADER, 2).addAllEntries(Collections.nCopies(200_000, LogEntryProto.getDefaultInstance())),
                "too many fields");
        assertRefused(install(LEADER).clearNotification(), "not in chunks");
        // This configuration omits the sender. That is legal: a leader sends it while being removed from the group.
        var withoutLeader = install(LEADER)
                .setNotification(InstallSnapshotRequestProto.NotificationProto.getDefaultInstance())
                .setLastRaftConfigurationLogEntryProto(configuration(9, List.of(peer("n1", "127.0.0.1:1"))));
        assertThat(rpc(LEADER).installSnapshot(withoutLeader.build()).getResult())
                .isIn(InstallSnapshotResult.SNAPSHOT_UNAVAILABLE, InstallSnapshotResult.ALREADY_INSTALLED);

        assertAccepted(append(LEADER, 2, records(3, 1)));
        await().until(() -> highWatermark() == 2);
        Objects.requireNonNull(hosts.remove(VICTIM)).close();
        assertThat(node(VICTIM).quarantined()).isEmpty();
        assertThat(node(VICTIM).status(GROUP).orElseThrow().term()).isLessThan(2 * TERM);
    }

    @ParameterizedTest
    @ValueSource(ints = {LEADER, SUCCESSOR})
    void aDelayedSnapshotRequestDoesNotRestoreEarlierVoters(int changer) throws Exception {
        node(VICTIM).addGroup(GROUP, members);
        assertAccepted(firstAppend(LEADER));
        await().until(() -> node(VICTIM).status(GROUP).orElseThrow().commitIndex() == 0);
        long term = changer == LEADER ? TERM : TERM + 1;
        List<RaftPeerProto> more = new ArrayList<>(peers());
        more.add(peer("n9", "127.0.0.1:1"));
        assertAccepted(
                append(changer, 0, configuration(1, more).setTerm(term))
                        .setLeaderTerm(term)
                        .setLeaderCommit(0),
                changer);

        var delayed = install(LEADER)
                .setLastRaftConfigurationLogEntryProto(configuration(0, peers()).clearTerm());
        await().ignoreExceptions()
                .until(() -> rpc(LEADER).installSnapshot(delayed.build()).hasServerReply());

        assertThat(node(VICTIM).recovery().state(GROUP).orElseThrow().voters()).contains(9);
    }

    /** The group's first leader was deposed before its first entry reached a majority. */
    @Test
    void aHeartbeatWithoutAPreviousEntryCommitsNothing() throws Exception {
        node(VICTIM).addGroup(GROUP, members);
        assertAccepted(firstAppend(LEADER).setLeaderCommit(-1));

        assertAcceptedFromSuccessor(append(SUCCESSOR, 0).clearPreviousLog());

        assertAcceptedFromSuccessor(
                append(SUCCESSOR, 0, configuration(0, peers()).setTerm(TERM + 1))
                        .clearPreviousLog());
    }

    @Test
    void anAppendWithoutAPreviousEntryCommitsNothingBeyondItsEntries() throws Exception {
        node(VICTIM).addGroup(GROUP, members);
        assertAccepted(firstAppend(LEADER).addEntries(records(1, 0)).setLeaderCommit(-1));

        assertAcceptedFromSuccessor(firstAppend(SUCCESSOR).setLeaderCommit(1));

        assertAcceptedFromSuccessor(
                append(SUCCESSOR, 0, configuration(1, peers()).setTerm(TERM + 1)));
        assertThat(highWatermark()).isZero();
    }

    @Test
    void aChangeOfMembersThatReplacesAnEntryTakesEffect() throws Exception {
        node(VICTIM).addGroup(GROUP, members);
        assertAccepted(firstAppend(LEADER).addEntries(records(1, 0)).setLeaderCommit(0));
        List<RaftPeerProto> withoutOldLeader = List.of(peers().get(SUCCESSOR - 1), peers().get(VICTIM - 1));

        assertAcceptedFromSuccessor(
                append(SUCCESSOR, 0, configuration(1, withoutOldLeader).setTerm(TERM + 1)));

        assertThat(node(VICTIM).position(GROUP).orElseThrow().voters()).containsExactlyInAnyOrder(SUCCESSOR, VICTIM);
    }

    @Test
    void anUnknownNodeCanOnlyProbe() throws Exception {
        followLeader();
        PeerPort served = node(VICTIM).peers().port();
        served.serveCalls(METHOD, CompletableFuture::completedFuture);
        served.serveStreams(METHOD, stream -> stream.send(Empty.getDefaultInstance()));
        RaftServerRpc stranger = rpc(UNKNOWN_NODE);
        PeerPort port = node(UNKNOWN_NODE).peers().port();
        String unknown = "not a node of the cluster";

        assertRefused(append(UNKNOWN_NODE, 0).setLeaderTerm(TERM + 1), UNKNOWN_NODE, unknown);
        assertRefused(() -> stranger.requestVote(vote(UNKNOWN_NODE, TERM + 1)), unknown);
        assertRefused(() -> stranger.installSnapshot(install(UNKNOWN_NODE).build()), unknown);
        assertRefused(
                () -> stranger.startLeaderElection(StartLeaderElectionRequestProto.newBuilder()
                        .setServerRequest(envelope(UNKNOWN_NODE))
                        .build()),
                unknown);
        assertRefused(() -> port.open(VICTIM, METHOD, DEADLINE), unknown);
        assertThat(call(UNKNOWN_NODE)).failsWithin(DEADLINE).withThrowableThat().withMessageContaining(unknown);
        assertRefused(append(VICTIM, 0).setLeaderTerm(TERM + 1), VICTIM, "the same id");

        assertThat(call(LEADER)).succeedsWithin(DEADLINE);
        assertThat(node(UNKNOWN_NODE).peers().probe(GROUP, member(VICTIM))).isEqualTo(RemoteGroupState.WRITTEN);
        assertThat(node(VICTIM).status(GROUP).orElseThrow().term()).isEqualTo(TERM);

        fenced.add(LEADER);
        assertThat(call(LEADER)).failsWithin(DEADLINE);
        assertThatThrownBy(() -> rpc(LEADER).appendEntries(append(LEADER, 0).build()))
                .isInstanceOf(IOException.class);
    }

    /**
     * The replica has missed the entry that registered the leader's node, and only that leader can send it the entry.
     */
    @Test
    void aMetadataReplicaWithoutALeaderFollowsOneUnknownNode() throws Exception {
        node(VICTIM).addGroup(GROUP, members);
        assertRefused(firstAppend(UNKNOWN_NODE), UNKNOWN_NODE, "not a node of the cluster");

        metadataGroup = Optional.of(GROUP);

        assertAccepted(firstAppend(UNKNOWN_NODE), UNKNOWN_NODE);
        assertAccepted(append(UNKNOWN_NODE, 0, records(1, 0)), UNKNOWN_NODE);
        assertRefused(
                append(OTHER_UNKNOWN_NODE, 1).setLeaderTerm(TERM + 1), OTHER_UNKNOWN_NODE, "not a node of the cluster");
    }

    /**
     * A replica that restarts while it joins is not in its own Raft configuration, and starts without an election
     * timer.
     */
    @Test
    void aMetadataReplicaOutsideItsConfigurationFollowsUnknownNodes() throws Exception {
        metadataGroup = Optional.of(GROUP);
        node(VICTIM).addGroup(GROUP, List.of(member(LEADER)));

        assertAccepted(append(UNKNOWN_NODE, 0).clearPreviousLog().setInitializing(true), UNKNOWN_NODE);
        assertAccepted(
                append(OTHER_UNKNOWN_NODE, 0)
                        .clearPreviousLog()
                        .setInitializing(true)
                        .setLeaderTerm(TERM + 1),
                OTHER_UNKNOWN_NODE);
    }

    @Test
    void aPartitionTakesNoForwardedCommand() throws Exception {
        List<RaftMember> alone = List.of(member(VICTIM));
        node(VICTIM).addGroup(GROUP, alone);
        await().until(() -> replica().leadingEpoch() > 0);

        for (ByteBuffer command :
                List.of(ByteBuffer.wrap(new byte[] {-1}), appendOf(replica().leadingEpoch(), 0, batch(0)))) {
            assertThat(node(LEADER).submit(GROUP, alone, command, DEADLINE))
                    .failsWithin(DEADLINE)
                    .withThrowableThat()
                    .withCauseInstanceOf(ProposalRejectedException.class)
                    .withMessageContaining("only the leader");
        }
    }

    private static RequestVoteRequestProto vote(int from, long term) {
        return RequestVoteRequestProto.newBuilder()
                .setServerRequest(envelope(from))
                .setPreVote(true)
                .setCandidateTerm(term)
                .build();
    }

    private static InstallSnapshotRequestProto.Builder install(int from) {
        return InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(envelope(from))
                .setLeaderTerm(TERM)
                .setNotification(InstallSnapshotRequestProto.NotificationProto.newBuilder()
                        .setFirstAvailableTermIndex(
                                TermIndexProto.newBuilder().setTerm(TERM).setIndex(99)));
    }

    private static RaftPeerProto peer(String id, String address) {
        return RaftPeerProto.newBuilder()
                .setId(ByteString.copyFromUtf8(id))
                .setAddress(address)
                .build();
    }

    private static LogEntryProto.Builder abortWithoutProducer() {
        BatchMeta marker =
                BatchMeta.of(RecordBatch.of(batch(1))).in(new TransactionPart(1, new TransactionMarker(false, 0, 2)));
        return with(command(2, encode(new AppendBatches(TERM, 1, List.of(marker)))), batch(1));
    }

    private void assertAcceptedFromSuccessor(AppendEntriesRequestProto.Builder append) throws IOException {
        assertAccepted(append.setLeaderTerm(TERM + 1), SUCCESSOR);
    }

    private void assertRefusedEntry(LogEntryProto.Builder entry, String reason) {
        assertRefused(append(LEADER, 1, entry), reason);
    }

    private void assertRefused(AppendEntriesRequestProto.Builder append, String reason) {
        assertRefused(append, LEADER, reason);
    }

    private void assertRefused(AppendEntriesRequestProto.Builder append, int from, String reason) {
        assertRefused(() -> rpc(from).appendEntries(append.build()), reason);
    }

    private void assertRefused(InstallSnapshotRequestProto.Builder install, String reason) {
        assertRefused(() -> rpc(LEADER).installSnapshot(install.build()), reason);
    }

    private static void assertRefused(ThrowingCallable call, String reason) {
        assertThatThrownBy(call).isInstanceOf(RemoteFailureException.class).hasMessageContaining(reason);
    }

    private CompletableFuture<Empty> call(int from) throws IOException {
        return node(from).peers().port().call(VICTIM, METHOD, Empty.getDefaultInstance(), DEADLINE);
    }

    private long highWatermark() {
        return replica().status().orElseThrow().highWatermark();
    }

    private PartitionReplica replica() {
        return Objects.requireNonNull(replicas.get(VICTIM));
    }
}
