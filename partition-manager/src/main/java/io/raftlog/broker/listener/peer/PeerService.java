package io.raftlog.broker.listener.peer;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.raftlog.broker.api.MetadataQuorum;
import io.raftlog.broker.cluster.liveness.PeerLinks;
import io.raftlog.broker.cluster.liveness.PreVoteRequest;
import io.raftlog.broker.cluster.liveness.PreVoteResponse;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.common.DaemonThreads;
import io.raftlog.common.Futures;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.v1.DescribeQuorumRequest;
import io.raftlog.protocol.v1.DescribeQuorumResponse;
import io.raftlog.protocol.v1.Heartbeat;
import io.raftlog.protocol.v1.PeerGrpc;
import io.raftlog.protocol.v1.RequestPreVotesRequest;
import io.raftlog.protocol.v1.RequestPreVotesResponse;
import io.raftlog.protocol.v1.WatchRequest;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends heartbeats to the other nodes and handles their pre-vote requests. The heartbeats have their own thread, so
 * that nothing slow on this node delays them.
 *
 * <p>Thread-safe.
 */
public final class PeerService extends PeerGrpc.PeerImplBase implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PeerService.class);

    /** The sender of the heartbeats. */
    public record Identity(String clusterId, int nodeId) {}

    private final Identity identity;
    private final Supplier<PeerLinks.Beat> state;
    private final Function<PreVoteRequest, CompletableFuture<PreVoteResponse>> preVotes;
    private final Supplier<Optional<MetadataQuorum>> quorum;
    private final Set<Watcher> watchers = ConcurrentHashMap.newKeySet();
    private final ScheduledThreadPoolExecutor scheduler =
            new ScheduledThreadPoolExecutor(1, DaemonThreads.named("raftlog-heartbeats"));

    /**
     * @param state the content of a heartbeat, with all partitions that this node leads; called for each heartbeat, and
     *     must not block
     * @param quorum the state of the metadata quorum; empty unless this node leads the metadata group
     */
    public PeerService(
            Identity identity,
            Duration interval,
            Supplier<PeerLinks.Beat> state,
            Function<PreVoteRequest, CompletableFuture<PreVoteResponse>> preVotes,
            Supplier<Optional<MetadataQuorum>> quorum) {
        this.identity = identity;
        this.state = state;
        this.preVotes = preVotes;
        this.quorum = quorum;
        scheduler.scheduleAtFixedRate(this::sendHeartbeats, 0, interval.toNanos(), TimeUnit.NANOSECONDS);
    }

    @Override
    public void watch(WatchRequest request, StreamObserver<Heartbeat> out) {
        if (!request.getClusterId().equals(identity.clusterId()) || request.getWatchedId() != identity.nodeId()) {
            out.onError(Status.FAILED_PRECONDITION
                    .withDescription("this is node " + identity.nodeId() + " of cluster " + identity.clusterId()
                            + ", not node " + request.getWatchedId() + " of cluster " + request.getClusterId())
                    .asRuntimeException());
            return;
        }
        Watcher watcher = new Watcher((ServerCallStreamObserver<Heartbeat>) out);
        watcher.out.setOnCancelHandler(() -> watchers.remove(watcher));
        try {
            scheduler.execute(() -> {
                watchers.add(watcher);
                watcher.beat(state.get());
            });
        } catch (RejectedExecutionException closed) {
            out.onError(
                    Status.UNAVAILABLE.withDescription("the node is stopping").asRuntimeException());
        }
    }

    private void sendHeartbeats() {
        try {
            PeerLinks.Beat now = state.get();
            watchers.forEach(watcher -> watcher.beat(now));
        } catch (RuntimeException e) {
            // An uncaught exception would cancel the periodic task, and the other nodes would suspect this one.
            LOG.error("a heartbeat could not be sent", e);
        }
    }

    /**
     * A node that receives the heartbeats.
     *
     * <p>Confined to the heartbeat thread: a stream takes messages from one thread at a time.
     */
    private final class Watcher {
        private final ServerCallStreamObserver<Heartbeat> out;
        /** The partitions in the last heartbeat on this stream; null before the first one. */
        private @Nullable Map<PartitionId, Integer> lastReported;

        Watcher(ServerCallStreamObserver<Heartbeat> out) {
            this.out = out;
        }

        void beat(PeerLinks.Beat now) {
            try {
                if (out.isCancelled()) {
                    watchers.remove(this);
                } else if (out.isReady()) {
                    // Send only if the stream is ready, or heartbeats would pile up for a node that does not read.
                    out.onNext(PeerWire.encode(now, identity.nodeId(), lastReported));
                    lastReported = now.leads().epochs();
                }
            } catch (RuntimeException e) {
                watchers.remove(this);
                LOG.debug("a heartbeat stream ended", e);
            }
        }
    }

    @Override
    public void requestPreVotes(RequestPreVotesRequest request, StreamObserver<RequestPreVotesResponse> out) {
        CompletableFuture.completedFuture(request.getClusterId())
                .thenCompose(clusterId -> {
                    if (!clusterId.equals(identity.clusterId())) {
                        throw RequestException.invalid("this is cluster " + identity.clusterId());
                    }
                    return preVotes.apply(PeerWire.decode(request)).thenApply(PeerWire::encode);
                })
                .whenComplete((response, failure) -> {
                    if (response != null) {
                        out.onNext(response);
                        out.onCompleted();
                    } else {
                        if (RequestException.find(failure).isEmpty()) {
                            LOG.error("a pre-vote request failed", failure);
                        }
                        out.onError(Status.FAILED_PRECONDITION
                                .withDescription(Futures.cause(failure).getMessage())
                                .asRuntimeException());
                    }
                });
    }

    @Override
    public void describeQuorum(DescribeQuorumRequest request, StreamObserver<DescribeQuorumResponse> out) {
        out.onNext(quorum.get().map(PeerWire::encode).orElse(DescribeQuorumResponse.getDefaultInstance()));
        out.onCompleted();
    }

    /** Sends no more heartbeats. */
    @Override
    public void close() {
        scheduler.shutdownNow();
    }
}
