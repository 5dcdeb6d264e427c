package io.raftlog.raft.transport;

import io.raftlog.budget.HeapShare;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.common.DaemonThreads;
import io.raftlog.common.ThrottledLog;
import io.raftlog.model.NodeAddress;
import io.raftlog.raft.GroupActivity;
import io.raftlog.raft.PeerPort;
import io.raftlog.raft.RemoteGroupState;
import io.raftlog.raft.workaround.GrantedVotes;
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
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor.DiscardPolicy;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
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
 * thread switch costs as much as writing the record. In this transport, one thread creates and writes the appends of
 * all groups to a peer, and the thread that reads an append also handles it.
 *
 * <p>Thread-safe.
 */
public final class PeerTransport implements RaftServerRpc, RaftServerAsynchronousProtocol {
    private static final Logger LOG = LoggerFactory.getLogger(PeerTransport.class);

    /**
     * The maximum number of threads that handle calls from other nodes. It must exceed the number of concurrent
     * elections, because a call can block until an election ends (see {@link GroupCallQueues}).
     */
    private static final int MAX_CALL_THREADS = 1_024;

    /**
     * The number of call threads that are started in advance and never exit. When a node fails, all groups that it led
     * start elections at once. The JVM starts threads serially, so starting them on demand would stall the reader
     * threads, and with them all groups.
     */
    private static final int CORE_CALL_THREADS = 32;

    private static final Duration CALL_THREAD_KEEP_ALIVE = Duration.ofSeconds(10);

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
    private final DurableVotes votes;
    private final GroupActivity activity;
    private final PeerAdmission admission;
    private final Peers peers;
    private final PeerMethods methods;
    private final ThrottledLog invalidReplies = new ThrottledLog(LOG::warn, System::nanoTime);
    private final Map<RaftGroupId, HeartbeatRounds> rounds = new ConcurrentHashMap<>();
    private final Map<RaftGroupId, GrantedVotes> granted = new ConcurrentHashMap<>();
    private final Map<RaftPeerId, Executor> replies = new ConcurrentHashMap<>();
    private final Map<RaftPeerId, Long> noSpaceNanos = new ConcurrentHashMap<>();
    private final CoalescedHeartbeats heartbeats = new CoalescedHeartbeats(this::sendHeartbeat);
    private final AppendBudget appends = new AppendBudget(MAX_IN_FLIGHT_BYTES, MAX_CATCH_UP_BYTES);
    private final ScheduledExecutorService timeoutExecutor =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("raft-peers-watch"));
    private final ScheduledThreadPoolExecutor heartbeatExecutor =
            new ScheduledThreadPoolExecutor(1, DaemonThreads.named("raft-heartbeats"), new DiscardPolicy());
    private final Map<RaftPeerId, Executor> senders = new ConcurrentHashMap<>();
    /** Has a thread for each peer that has appends, and for each appender that waits for a lock or a reply. */
    private final ThreadPoolExecutor senderThreads = new ThreadPoolExecutor(
            0,
            Integer.MAX_VALUE,
            1,
            TimeUnit.MINUTES,
            new SynchronousQueue<>(),
            DaemonThreads.named("raft-appends"),
            new DiscardPolicy());

    private final ThreadPoolExecutor blockingCalls;
    private volatile @Nullable PeerListener listener;

    PeerTransport(RpcType type, PeerRpcType.Settings settings, RaftServer server) {
        this.type = type;
        this.server = server;
        this.bind = settings.bind();
        this.budgets = settings.budgets();
        this.timeout = settings.timeout();
        this.heartbeatInterval = settings.heartbeatInterval();
        this.votes = settings.votes();
        this.activity = settings.activity();
        this.admission = new PeerAdmission(settings.nodes(), server);

        this.peers = new Peers(settings.routes(), admission);
        this.methods = new PeerMethods(peers, admission);
        var number = new AtomicInteger();
        // The threads are named like Ratis' own.
        // The server's id is read lazily, because Ratis assigns it only after creating the transport.
        this.blockingCalls = new ThreadPoolExecutor(
                CORE_CALL_THREADS,
                MAX_CALL_THREADS,
                CALL_THREAD_KEEP_ALIVE.toMillis(),
                TimeUnit.MILLISECONDS,
                new SynchronousQueue<>(),
                task -> DaemonThreads.create(server.getId() + "@peer-calls-" + number.incrementAndGet(), task));
        this.calls = new PeerCalls(
                server,
                admission,
                settings.proposals(),
                votes,
                activity,
                methods,
                settings.paused(),
                settings.newReplicas(),
                settings.hasFiles(),
                blockingCalls);
    }

    @Override
    public synchronized void start() throws IOException {
        heartbeatExecutor.setRemoveOnCancelPolicy(true);
        blockingCalls.prestartAllCoreThreads();
        listener = PeerListener.open(bind, admission.tls(), calls, budgets);
        long period = Math.max(1, timeout.toMillis() / 4);
        timeoutExecutor.scheduleWithFixedDelay(this::closeStuck, period, period, TimeUnit.MILLISECONDS);
        long interval = heartbeatInterval.toMillis();
        heartbeatExecutor.scheduleWithFixedDelay(this::sendHeartbeats, interval, interval, TimeUnit.MILLISECONDS);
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
        timeoutExecutor.shutdownNow();
        heartbeatExecutor.shutdownNow();
        peers.close();
        senderThreads.shutdown();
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
        RaftGroupId group = groupOf(request);
        activity.leadershipChanged(group.getUuid());
        admission.requireMayVote();
        if (request.getPreVote()) {
            return sendVoteRequest(request);
        }
        long term = request.getCandidateTerm();
        // A candidate votes for itself, so validate and persist that vote before requesting other votes.
        if (!votes.confirms(group, term, server.getId())) {
            throw new IOException("this replica of group " + group + " is not a candidate in term " + term
                    + ": it has voted for another candidate or reached a later term");
        }
        RequestVoteReplyProto reply = sendVoteRequest(request);
        if (reply.getServerReply().getSuccess()) {
            granted(group).add(term, RaftPeerId.valueOf(reply.getServerReply().getReplyId()));
        }
        return reply;
    }

    private RequestVoteReplyProto sendVoteRequest(RequestVoteRequestProto request) throws IOException {
        return await(call(
                FrameKind.VOTE,
                request.getServerRequest(),
                request,
                RequestVoteReplyProto.parser(),
                RaftMessages::checkReply));
    }

    @Override
    public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request) throws IOException {
        return await(call(
                FrameKind.INSTALL_SNAPSHOT,
                request.getServerRequest(),
                request,
                InstallSnapshotReplyProto.parser(),
                RaftMessages::checkReply));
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

    /**
     * Returns the executor that completes a leader's appends once they are durable. It is sequential, so one force of the
     * journal wakes one thread for each leader, and a leader that does not read delays only its own replies.
     */
    public Executor repliesTo(@Nullable RaftPeerId leader) {
        // On a leader, Ratis uses the same executor for the blocking call of a leadership transfer.
        return leader == null || leader.equals(server.getId())
                ? blockingCalls
                : replies.computeIfAbsent(leader, first -> new RoundExecutor(blockingCalls));
    }

    /** Returns the executor on which all appenders to a follower take turns. A task may block only on that follower. */
    Executor senderTo(RaftPeerId follower) {
        return senders.computeIfAbsent(follower, first -> new RoundExecutor(senderThreads));
    }

    void runBlockingStep(Runnable step) {
        senderThreads.execute(step);
    }

    ScheduledFuture<?> schedule(Runnable wake, long delayNanos) {
        return heartbeatExecutor.schedule(wake, delayNanos, TimeUnit.NANOSECONDS);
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

    /** Sends on another thread, because connecting or writing to an unresponsive node may block for a long time. */
    private CompletableFuture<BitSet> sendHeartbeat(RaftPeerId to, List<CoalescedHeartbeat.Led> groups) {
        var heartbeat = new Frame.Payload.Bytes(new CoalescedHeartbeat(server.getId(), groups).toBytes());
        try {
            return CompletableFuture.supplyAsync(() -> peers.call(to, FrameKind.HEARTBEAT, heartbeat), blockingCalls)
                    .thenCompose(reply -> reply)
                    .thenApply(CoalescedHeartbeat::readResponse);
        } catch (RejectedExecutionException e) {
            return CompletableFuture.failedFuture(e);
        }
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

    private GrantedVotes granted(RaftGroupId groupId) {
        return granted.computeIfAbsent(groupId, first -> new GrantedVotes());
    }

    /** Returns whether this node has received votes from a majority of the group in the given term. */
    public boolean isElected(RaftServer.Division division, long term) {
        return granted(division.getMemberId().getGroupId()).elect(division, term);
    }

    /** Drops the transport's state of a group that was closed on this node. */
    public void forget(UUID groupId) {
        rounds.remove(RaftGroupId.valueOf(groupId));
        granted.remove(RaftGroupId.valueOf(groupId));
    }

    /**
     * Confirms that this node still leads the group. The future completes once a majority has accepted a message sent
     * after this call, and fails if leadership is lost or the confirmation times out.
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
     * {@link io.raftlog.raft.RaftGroupHandle#announceCommit}.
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

    static <T> T await(CompletableFuture<T> reply, long timeoutMs) throws IOException {
        try {
            return reply.get(timeoutMs, TimeUnit.MILLISECONDS);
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
