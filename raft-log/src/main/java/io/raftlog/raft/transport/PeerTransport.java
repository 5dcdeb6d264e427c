package io.raftlog.raft.transport;

import io.raftlog.budget.HeapShare;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.common.DaemonThreads;
import io.raftlog.common.ThrottledLog;
import io.raftlog.eventloop.EventLoops;
import io.raftlog.eventloop.Strand;
import io.raftlog.model.NodeAddress;
import io.raftlog.raft.GroupActivity;
import io.raftlog.raft.PeerPort;
import io.raftlog.raft.RemoteGroupState;
import io.raftlog.raft.owner.OwnedReplicas;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexReplyProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.protocol.RaftServerAsynchronousProtocol;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.Parser;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The RPC transport between Raft servers. All groups share one connection from each node to each other node.
 *
 * <p>Ratis' gRPC transport opens two streams for each group and follower, and a record passes through six threads. Each
 * thread switch costs as much as writing the record. Here the event loop that reads a frame also handles it.
 *
 * <p>Thread-safe.
 */
public final class PeerTransport implements RaftServerRpc, RaftServerAsynchronousProtocol {
    private static final Logger LOG = LoggerFactory.getLogger(PeerTransport.class);

    /**
     * The limit on the bytes of in-flight appends to each peer. It is at most 7/16 of the memory pool in which a
     * follower receives them. Two leader nodes together then use at most 7/8, and leave the pool's reserve of 1/8 free.
     */
    private static final long MAX_IN_FLIGHT_BYTES = Math.min(16 << 20, HeapShare.PEER_FRAMES.bytes() * 7 / 16);

    private static final long MAX_CATCH_UP_BYTES = 4 << 20;
    private static final Duration NO_SPACE_BACKOFF = Duration.ofSeconds(1);
    /** Size of the largest message to another node. */
    public static final int MAX_MESSAGE_BYTES = 18 << 20;

    private final RpcType type;
    private final RaftServer server;
    private final InetSocketAddress bind;
    private final NodeBudgets budgets;
    private final Duration timeout;
    private final Duration heartbeatInterval;
    private final PeerCalls calls;
    private final EventLoops loops;
    private final OwnedReplicas replicas;
    private final GroupActivity activity;
    private final PeerAdmission admission;
    private final Peers peers;
    private final PeerMethods methods;
    private final ThrottledLog invalidReplies = new ThrottledLog(LOG::warn, System::nanoTime);
    private final Map<RaftGroupId, HeartbeatRounds> rounds = new ConcurrentHashMap<>();

    private final Map<RaftPeerId, Long> noSpaceNanos = new ConcurrentHashMap<>();
    private final CoalescedHeartbeats heartbeats = new CoalescedHeartbeats(this::sendHeartbeat);
    private final AppendBudget appends = new AppendBudget(MAX_IN_FLIGHT_BYTES, MAX_CATCH_UP_BYTES);
    /** Sends the coalesced heartbeats, and closes stuck connections. */
    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("raft-heartbeats"));

    /** Has at most one thread for each connection. */
    private final ExecutorService blockingCalls = Executors.newCachedThreadPool(DaemonThreads.numbered("raft-calls"));

    private volatile @Nullable PeerListener listener;

    PeerTransport(RpcType type, PeerRpcType.Settings settings, RaftServer server) {
        this.type = type;
        this.server = server;
        this.bind = settings.bind();
        this.budgets = settings.budgets();
        this.timeout = settings.timeout();
        this.heartbeatInterval = settings.heartbeatInterval();
        this.loops = settings.loops();
        this.replicas = settings.replicas();
        this.activity = settings.activity();
        this.admission = new PeerAdmission(settings.nodes(), server, replicas);

        this.peers = new Peers(settings.routes(), admission, loops);
        this.methods = new PeerMethods(peers, admission);

        this.calls = new PeerCalls(
                server,
                admission,
                settings.proposals(),
                activity,
                methods,
                replicas,
                settings.newReplicas(),
                settings.hasFiles(),
                blockingCalls);
    }

    @Override
    public synchronized void start() throws IOException {

        listener = PeerListener.open(bind, admission.tls(), calls, budgets, loops);
        long period = Math.max(1, timeout.toMillis() / 4);
        timer.scheduleWithFixedDelay(this::closeStuck, period, period, TimeUnit.MILLISECONDS);
        long interval = heartbeatInterval.toMillis();
        timer.scheduleWithFixedDelay(this::sendHeartbeats, interval, interval, TimeUnit.MILLISECONDS);
    }

    private void closeStuck() {
        peers.closeUnresponsive(timeout);
        admission.tls().closeForbidden();
        methods.closeStreamsOfRemovedNodes();
        PeerListener listening = listener;
        if (listening != null) {
            listening.closeStuckFor(timeout.toNanos());
        }
    }

    @Override
    public synchronized InetSocketAddress getInetSocketAddress() {
        return listener == null ? bind : listener.address();
    }

    @Override
    public synchronized void close() throws IOException {
        timer.shutdownNow();

        peers.close();

        blockingCalls.shutdown();
        if (listener != null) {
            listener.close();
        }
    }

    @Override
    public RpcType getRpcType() {
        return type;
    }

    @Override
    public void addRaftPeers(Collection<RaftPeer> all) {
        all.forEach(peers::add);
    }

    /** Does nothing: the next call opens a new connection if needed. */
    @Override
    public void handleException(RaftPeerId peer, Exception failure, boolean reconnect) {}

    @Override
    public RaftServerAsynchronousProtocol async() {
        return this;
    }

    @Override
    public CompletableFuture<AppendEntriesReplyProto> appendEntriesAsync(AppendEntriesRequestProto request) {
        return call(
                FrameKind.APPEND,
                request.getServerRequest(),
                request,
                AppendEntriesReplyProto.parser(),
                RaftMessages::checkReply);
    }

    @Override
    public CompletableFuture<ReadIndexReplyProto> readIndexAsync(ReadIndexRequestProto request) {
        return call(
                FrameKind.READ_INDEX,
                request.getServerRequest(),
                request,
                ReadIndexReplyProto.parser(),
                (sent, reply) -> {});
    }

    @Override
    public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request) throws IOException {
        return await(appendEntriesAsync(request));
    }

    @Override
    public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
        activity.leadershipChanged(groupOf(request).getUuid());
        admission.requireMayVote();
        return await(call(
                FrameKind.VOTE,
                request.getServerRequest(),
                request,
                RequestVoteReplyProto.parser(),
                RaftMessages::checkReply));
    }

    @Override
    public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request) throws IOException {
        return await(installSnapshotAsync(request));
    }

    CompletableFuture<InstallSnapshotReplyProto> installSnapshotAsync(InstallSnapshotRequestProto request) {
        return call(
                        FrameKind.INSTALL_SNAPSHOT,
                        request.getServerRequest(),
                        request,
                        InstallSnapshotReplyProto.parser(),
                        RaftMessages::checkReply)
                .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Override
    public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto request)
            throws IOException {
        return await(call(
                FrameKind.START_ELECTION,
                request.getServerRequest(),
                request,
                StartLeaderElectionReplyProto.parser(),
                (sent, reply) -> {}));
    }

    /**
     * Forwards a command to another node that may lead the group.
     *
     * @return the reply of the remote {@link ProposalHandler}; fails with an {@link IOException} if the outcome is
     *     unknown
     */
    public CompletableFuture<ByteString> propose(RaftPeer peer, ByteString proposal) {
        peers.add(peer);
        return peers.call(peer.getId(), FrameKind.PROPOSE, new Frame.Payload.Bytes(proposal));
    }

    public OwnedReplicas replicas() {
        return replicas;
    }

    public PeerPort port() {
        return methods;
    }

    /** See {@link Peers#redirect}. */
    public boolean redirect(RaftPeer peer, Optional<NodeAddress> to) {
        return peers.redirect(peer, to);
    }

    /** See {@link Peers#refusal}. */
    @Nullable
    IOException refusal(RaftPeerId peer) {
        return peers.refusal(peer);
    }

    private void sendHeartbeats() {
        try {
            heartbeats.send();
        } catch (RuntimeException | Error e) {
            // Do not rethrow, because the executor never reruns a periodic task that has thrown.
            LOG.warn("heartbeats could not be sent; each group sends its own", e);
            heartbeats.disable();
        }
    }

    private CompletableFuture<BitSet> sendHeartbeat(RaftPeerId to, List<CoalescedHeartbeat.Led> groups) {
        var heartbeat = new Frame.Payload.Bytes(new CoalescedHeartbeat(server.getId(), groups).toBytes());
        return peers.call(to, FrameKind.HEARTBEAT, heartbeat).thenApply(CoalescedHeartbeat::readResponse);
    }

    CoalescedHeartbeats heartbeats() {
        return heartbeats;
    }

    /** Pauses the groups that a node has refused for lack of disk space, because each retry would send megabytes. */
    void pauseCatchUp(RaftPeerId peer) {
        noSpaceNanos.put(peer, System.nanoTime());
    }

    /** The rest of that pause; not positive if there is none. */
    long catchUpPauseNanos(RaftPeerId peer) {
        Long refusedNanos = noSpaceNanos.get(peer);
        return refusedNanos == null ? 0 : refusedNanos + NO_SPACE_BACKOFF.toNanos() - System.nanoTime();
    }

    GroupActivity activity() {
        return activity;
    }

    /** See {@link io.raftlog.raft.RaftGroupHandle#inSyncFollowers}. */
    public Set<Integer> inSyncFollowers(RaftGroupId groupId) {
        HeartbeatRounds ofGroup = rounds.get(groupId);
        return ofGroup == null ? Set.of() : ofGroup.inSync();
    }

    AppendBudget appends() {
        return appends;
    }

    HeartbeatRounds rounds(RaftGroupId groupId) {
        return rounds.computeIfAbsent(groupId, first -> new HeartbeatRounds());
    }

    /** Drops the transport's state of a group that was closed on this node. */
    public void forget(UUID groupId) {
        rounds.remove(RaftGroupId.valueOf(groupId));
    }

    /**
     * Confirms that this node still leads the group. The future completes once a majority has accepted a message sent
     * after this call, and fails if leadership is lost or the confirmation times out. Call it in a step of the replica.
     */
    public CompletableFuture<Void> confirmLeadership(RaftServer.Division division) {
        if (!division.getInfo().isLeader()) {
            return CompletableFuture.failedFuture(new IOException(
                    "this node does not lead group " + division.getMemberId().getGroupId()));
        }
        return rounds(division.getMemberId().getGroupId()).begin(division);
    }

    /**
     * Tells the followers that the entries up to {@code index}, inclusive, are committed; see
     * {@link io.raftlog.raft.RaftGroupHandle#announceCommit}. Call it in a step of the replica.
     */
    public void announceCommit(RaftGroupId groupId, long index) {
        rounds(groupId).announceCommit(index);
    }

    static RaftGroupId groupOf(RequestVoteRequestProto request) {
        return ProtoUtils.toRaftGroupId(request.getServerRequest().getRaftGroupId());
    }

    /** Queries the state of another node's replica of a group. Blocks until the reply arrives or the call times out. */
    public RemoteGroupState probe(RaftPeer peer, UUID groupId) throws IOException {
        peers.add(peer);
        return GroupProbe.read(
                await(peers.call(peer.getId(), FrameKind.PROBE, new Frame.Payload.Bytes(GroupProbe.request(groupId)))));
    }

    @FunctionalInterface
    private interface ReplyCheck<Q, R> {
        void check(Q request, R reply) throws IOException;
    }

    /** Sends a request. An invalid reply fails the call, as if the reply was lost. */
    private <Q extends Message, R extends Message> CompletableFuture<R> call(
            FrameKind kind, RaftRpcRequestProto envelope, Q request, Parser<R> parser, ReplyCheck<Q, R> check) {
        RaftPeerId to = RaftPeerId.valueOf(envelope.getReplyId());
        return peers.call(to, kind, Frame.Payload.of(request)).thenApply(bytes -> {
            try {
                R reply = RaftMessages.parse(parser, bytes);
                check.check(request, reply);
                return reply;
            } catch (IOException e) {
                invalidReplies.log("ignoring an invalid reply of " + to + " to " + kind + ": " + e.getMessage());
                throw new CompletionException(e);
            }
        });
    }

    private <T> T await(CompletableFuture<T> reply) throws IOException {
        return await(reply, timeout.toMillis());
    }

    /** Blocks. A forked step lets its replica's other steps run meanwhile. */
    static <T> T await(CompletableFuture<T> reply, long timeoutMs) throws IOException {
        if (Strand.isForked()) {
            Strand.await(reply, TimeUnit.MILLISECONDS.toNanos(timeoutMs));
        }
        try {
            return reply.get(Strand.isForked() ? 0 : timeoutMs, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for another node");
        } catch (TimeoutException e) {
            throw new IOException("no response within " + timeoutMs + " ms", e);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException io ? io : new IOException(e.getCause());
        }
    }
}
