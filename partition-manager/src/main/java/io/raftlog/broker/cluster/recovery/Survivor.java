package io.raftlog.broker.cluster.recovery;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.raftlog.broker.cluster.placement.HostedMetadataGroup;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.broker.storage.DataDirectory;
import io.raftlog.broker.storage.Generation;
import io.raftlog.common.DaemonThreads;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataCodec;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.MetadataReplay;
import io.raftlog.metadata.MetadataSnapshotFile;
import io.raftlog.metadata.RecoveryPlan;
import io.raftlog.metadata.transaction.PartitionIds;
import io.raftlog.metadata.v1.NodeAt;
import io.raftlog.metadata.v1.NodeSurvey;
import io.raftlog.metadata.v1.RecoveryOrder;
import io.raftlog.metadata.v1.ReplicaOfNode;
import io.raftlog.metadata.v1.SurveyRequest;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.PeerPort;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.ReplicaState;
import io.raftlog.raft.host.GroupRecovery;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's part in a recovery: it reports its replicas, and carries out the instructions of the
 * {@link RecoveryCoordinator}. It needs no quorum, and the node need not be ready.
 *
 * <p>Thread-safe.
 */
public final class Survivor implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Survivor.class);

    static final PeerPort.Method<SurveyRequest, NodeSurvey> SURVEY =
            new PeerPort.Method<>("recovery-survey", SurveyRequest.parser(), NodeSurvey.parser());

    private static final PeerPort.Method<RecoveryOrder, Empty> ORDER =
            new PeerPort.Method<>("recovery-order", RecoveryOrder.parser(), Empty.parser());

    /**
     * Asks a node to confirm that it is currently sending the given recovery order. The call has no effect, so any node
     * may make it.
     */
    private static final PeerPort.Method<RecoveryOrder, Empty> CONFIRM =
            PeerPort.Method.forAnyNode("recovery-confirm", RecoveryOrder.parser(), Empty.parser());

    /** The highest term in which a recovery may continue, because a new replica accepts no higher term. */
    private static final long MAX_TERM = 1L << 30;

    private static final int MAX_QUEUED_CALLS = 4;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    private static final Duration FAILURE_BACKOFF = Duration.ofSeconds(5);

    private final RaftMember self;
    private final HostedMetadataGroup metadata;
    private final DataDirectory directory;
    private final LocalCopies copies;
    private final Generation generation;
    private final GroupRecovery groups;
    private final PeerPort port;
    private final List<PeerPort.Registration> served;
    private final CompletableFuture<Void> restart = new CompletableFuture<>();

    /** The recovery orders that this node is sending to other nodes. */
    private final Set<RecoveryOrder> issuing = ConcurrentHashMap.newKeySet();

    private final ExecutorService calls = new ThreadPoolExecutor(
            0,
            1,
            1,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(MAX_QUEUED_CALLS),
            DaemonThreads.named("raftlog-recovery-calls"));

    private record Replayed(EntryPosition last, ByteString image) {}

    /**
     * Caches the image from the latest replay of the metadata log, so that a flood of calls does not repeat the replay.
     * The reference is soft, because no memory budget covers the cached bytes.
     */
    private volatile SoftReference<@Nullable Replayed> latestReplay = new SoftReference<>(null);

    private volatile List<StatusNotice> notices = List.of();

    /** Starts serving the calls of recovery coordinators. */
    public Survivor(
            RaftMember self,
            HostedMetadataGroup metadata,
            DataDirectory directory,
            LocalCopies copies,
            Generation generation) {
        this.self = self;
        this.metadata = metadata;
        this.directory = directory;
        this.copies = copies;
        this.generation = generation;
        this.groups = metadata.host().recovery();
        this.port = metadata.host().peers().port();
        this.served = List.of(
                port.serveCalls(SURVEY, request -> submit(() -> survey(request))),
                port.serveCalls(ORDER, order -> submit(() -> accept(confirmed(order)))),
                port.serveCalls(
                        CONFIRM,
                        order -> issuing.contains(order)
                                ? CompletableFuture.completedFuture(Empty.getDefaultInstance())
                                : CompletableFuture.failedFuture(
                                        new IOException("this node has issued no such order"))));
    }

    private <T> CompletableFuture<T> submit(Callable<T> call) {
        var result = new CompletableFuture<T>();
        try {
            calls.execute(() -> {
                try {
                    result.complete(call.call());
                } catch (Exception e) {
                    result.completeExceptionally(e);
                }
            });
        } catch (RejectedExecutionException e) {
            result.completeExceptionally(new IOException("too many recoveries are being planned", e));
        }
        return result;
    }

    NodeSurvey survey(SurveyRequest request) throws IOException {
        NodeSurvey.Builder survey = NodeSurvey.newBuilder()
                .setDirectoryId(ByteStrings.of(directory.directoryId()))
                .setGeneration(generation.current())
                .setPreparedGeneration(generation.prepared().getGeneration());

        UUID metadataGroup = metadata.groupId();
        Optional<ReplicaState> own = groups.state(metadataGroup);
        survey.setMetadata(own.map(LocalCopies::describe).orElseGet(() -> copies.describeNotOpen(metadataGroup)));
        if (own.isPresent()) {
            survey.setImage(replay(own.get().last()));
        } else {
            QuarantinedMetadata.read(metadata.host(), metadataGroup, directory)
                    .ifPresent(found -> survey.setImage(found.image())
                            .getMetadataBuilder()
                            .setCopy(LocalCopies.describe(found.copy())));
        }

        if (request.getUnreachableCount() > 0) {
            survey.addAllReached(reached(request, MetadataReplay.imageOf(survey.build())));
        }

        return survey.addAllReplicas(copies.survey()).build();
    }

    /**
     * Replays the metadata group's Raft log. Returns the cached result if the log's last entry has not changed since
     * the previous replay.
     */
    private ByteString replay(EntryPosition last) throws IOException {
        Replayed known = latestReplay.get();
        if (known != null && known.last().equals(last)) {
            return known.image();
        }
        UUID group = metadata.groupId();
        ByteString image = MetadataReplay.replay(
                new MetadataSnapshotFile(directory.disk(), directory.metadata()),
                index -> groups.commandsAfter(group, index));
        if (groups.state(group).map(ReplicaState::last).equals(Optional.of(last))) {
            latestReplay = new SoftReference<>(new Replayed(last, image));
        }
        return image;
    }

    /** Calls the nodes that the coordinator could not reach, and returns those that respond. */
    private Set<Integer> reached(SurveyRequest request, MetadataImage replayed) {
        List<Integer> unreachable =
                request.getUnreachableList().stream().map(NodeAt::getNodeId).toList();
        return responding(unreachable, replayed, LostMajorityCheck.PRESENCE, Empty.getDefaultInstance());
    }

    /**
     * Calls nodes that a caller has named, and returns those that respond. Only known nodes are called, and only at
     * their known addresses. Arbitrary addresses would be unsafe: the peer port remembers each address that it calls,
     * and a response can fence this node.
     */
    private <Q extends Message, R extends Message> Set<Integer> responding(
            List<Integer> nodeIds, MetadataImage replayed, PeerPort.Method<Q, R> method, Q request) {
        Map<Integer, RaftMember> known = new HashMap<>();
        metadata.members().forEach(node -> known.put(node.nodeId(), node));
        replayed.nodes().forEach((id, node) -> known.put(id, new RaftMember(id, node.raftAddress())));
        known.keySet().retainAll(nodeIds);
        return PeerResponses.of(port, known.values(), method, request, LostMajorityCheck.TIMEOUT)
                .keySet();
    }

    /**
     * Sends a recovery order to a surviving node, which may be this node. Returns when the survivor has recorded it.
     */
    void issue(int nodeId, RecoveryOrder order, Duration timeout) throws IOException {
        if (nodeId == self.nodeId()) {
            accept(order);
            return;
        }
        issuing.add(order);
        try {
            port.call(nodeId, ORDER, order, timeout).join();
        } finally {
            issuing.remove(order);
        }
    }

    /**
     * Returns the recovery order if the node that it names as coordinator confirms having sent it, and throws
     * otherwise. The check is needed because any caller can claim a node's id, and one forged order would fence the
     * other nodes of a healthy cluster.
     */
    private RecoveryOrder confirmed(RecoveryOrder order) throws IOException {
        MetadataImage replayed = MetadataReplay.imageOf(survey(SurveyRequest.getDefaultInstance()));
        if (responding(List.of(order.getCoordinator()), replayed, CONFIRM, order)
                .isEmpty()) {
            throw new IOException("node " + order.getCoordinator() + " does not confirm the order");
        }
        return order;
    }

    /**
     * Records a recovery order. The last node to get the order is the one whose metadata is kept. On that node,
     * {@link #run} then begins the recovery.
     */
    private Empty accept(RecoveryOrder order) throws IOException {
        long term = RecoveryPlan.termOf(order.getGeneration());
        if (term < RecoveryPlan.TERM_GAP || term > MAX_TERM) {
            throw new IOException("a recovery cannot continue in term " + term);
        }
        if (order.getMetadataWinner() == self.nodeId()) {
            // Check the command first, because the Raft log must never contain an entry that the state machine cannot
            // apply.
            if (!MetadataCodec.decodeCommand(command(order)).getMembership().hasRecover()) {
                throw new IOException("the order has no command for the recovery");
            }
        }
        for (ReplicaOfNode replica : order.getAbandonedList()) {
            if (replica.getNodeId() == self.nodeId()) {
                directory.keep(PartitionIds.fromProto(replica.getPartition()), term);
            }
        }
        generation.prepare(order);
        return Empty.getDefaultInstance();
    }

    private static ByteBuffer command(RecoveryOrder order) {
        return MetadataCodec.encodeCommand(order.getCommand(), Commands.minLevel(order.getCommand()));
    }

    /**
     * Executes a recovery order that is due, or resumes one that a crash interrupted. Returns the delay before the next
     * run.
     */
    public Duration run() {
        try {
            if (generation.prepared().getMetadataWinner() == self.nodeId()) {
                generation.begin();
            }
            Optional<RecoveryOrder> order = generation.unfinished();
            if (order.isPresent()) {
                execute(order.get());
            }
            notices = List.of();
            return POLL_INTERVAL;
        } catch (IOException e) {
            LOG.error("cannot recover the metadata group; it will be retried", e);
            notices = List.of(new StatusNotice(
                    ErrorCode.STORAGE_FAILED,
                    "node " + self.nodeId() + " cannot complete the recovery from a lost majority: " + e,
                    "free space on the disk of data.dir, or repair it; the node then continues by itself",
                    Severity.PROBLEM));
            return FAILURE_BACKOFF;
        }
    }

    /** Returns a notice while this node fails to execute a recovery order, for example because its disk is full. */
    public List<StatusNotice> notices() {
        return notices;
    }

    private void execute(RecoveryOrder order) throws IOException {
        int winner = order.getMetadataWinner();
        LOG.warn("recovering from a lost majority with the metadata of node {}; this node restarts", winner);
        if (winner == self.nodeId()) {
            long term = RecoveryPlan.termOf(order.getGeneration());
            groups.takeOver(metadata.groupId(), self, term, List.of(command(order)));
        } else {
            groups.quarantine(metadata.groupId(), "the cluster was recovered with the metadata of node " + winner);
        }
        generation.finish();
        restart.complete(null);
    }

    /**
     * Completes when the node must restart, because the recovery has invalidated all state derived from the old
     * metadata.
     */
    public CompletableFuture<Void> restart() {
        return restart;
    }

    @Override
    public void close() {
        served.forEach(PeerPort.Registration::close);
        calls.shutdown();
    }
}
