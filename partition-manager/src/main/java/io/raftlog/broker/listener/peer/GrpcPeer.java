package io.raftlog.broker.listener.peer;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.netty.channel.ConnectTimeoutException;
import io.raftlog.broker.api.MetadataQuorum;
import io.raftlog.broker.cluster.liveness.PeerLinks.Listener;
import io.raftlog.broker.cluster.liveness.PreVoteRequest;
import io.raftlog.broker.cluster.liveness.PreVoteResponse;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.common.Futures;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.v1.DescribeQuorumRequest;
import io.raftlog.protocol.v1.DescribeQuorumResponse;
import io.raftlog.protocol.v1.Heartbeat;
import io.raftlog.protocol.v1.PeerGrpc;
import io.raftlog.protocol.v1.RequestPreVotesResponse;
import io.raftlog.protocol.v1.WatchRequest;
import java.net.ConnectException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The connection to one node. When its heartbeat stream ends, it reconnects at once, because a refused connection
 * proves that the process has ended. Later attempts back off.
 *
 * <p>Thread-safe.
 */
final class GrpcPeer {
    private static final Duration RECONNECT_BACKOFF = Duration.ofMillis(200);
    private static final Duration DESCRIBE_TIMEOUT = Duration.ofSeconds(5);

    private final int node;
    private final NodeAddress address;
    private final WatchRequest request;
    private final String clusterId;
    private final RequestTimer timer;
    private final Listener listener;
    private final NodeChannel channel;
    private volatile boolean closed;

    GrpcPeer(String clusterId, int self, int node, NodeAddress address, RequestTimer timer, Listener listener) {
        this.node = node;
        this.address = address;
        this.clusterId = clusterId;
        this.timer = timer;
        this.listener = listener;
        this.request = WatchRequest.newBuilder()
                .setClusterId(clusterId)
                .setNodeId(self)
                .setWatchedId(node)
                .build();
        this.channel = new NodeChannel(address);
    }

    NodeAddress address() {
        return address;
    }

    void watch() {
        PeerGrpc.newStub(channel.connecting()).watch(request, new HeartbeatObserver());
    }

    CompletableFuture<PreVoteResponse> requestPreVotes(PreVoteRequest request, Duration timeout) {
        var call = new UnaryCall<RequestPreVotesResponse>();
        PeerGrpc.newStub(channel.connecting())
                .withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .requestPreVotes(PeerWire.encode(request, clusterId), call);
        return call.result().thenApply(PeerWire::decode);
    }

    CompletableFuture<Optional<MetadataQuorum>> describeQuorum() {
        var call = new UnaryCall<DescribeQuorumResponse>();
        PeerGrpc.newStub(channel.connecting())
                .withDeadlineAfter(DESCRIBE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .describeQuorum(DescribeQuorumRequest.getDefaultInstance(), call);
        return call.result().thenApply(PeerWire::decode);
    }

    void close() {
        closed = true;
        channel.close();
    }

    private final class HeartbeatObserver implements StreamObserver<Heartbeat> {
        private boolean received;

        @Override
        public void onNext(Heartbeat beat) {
            received = true;
            if (!closed && beat.getNodeId() == node) {
                listener.beat(node, PeerWire.decode(beat));
            }
        }

        @Override
        public void onError(Throwable failure) {
            ended(Status.fromThrowable(failure));
        }

        @Override
        public void onCompleted() {
            ended(Status.UNAVAILABLE.withDescription("the node ended the stream"));
        }

        private void ended(Status status) {
            if (closed) {
                return;
            }
            if (isRefused(status.getCause())) {
                listener.refused(node, "nothing listens at " + address);
            } else {
                listener.broken(node, "lost the connection to " + address + ": " + describe(status));
            }
            timer.after(received ? Duration.ZERO : RECONNECT_BACKOFF, () -> {
                if (!closed) {
                    watch();
                }
            });
        }
    }

    /**
     * Whether the node's machine refused the connection. A timeout does not count, because it does not prove that the
     * process has ended.
     */
    private static boolean isRefused(@Nullable Throwable cause) {
        for (Throwable link = cause; link != null; link = link.getCause()) {
            if (link instanceof ConnectTimeoutException) {
                return false;
            } else if (link instanceof ConnectException) {
                return true;
            }
        }
        return false;
    }

    private static String describe(Status status) {
        String cause = status.getCause() == null
                ? null
                : Futures.rootCause(status.getCause()).getMessage();
        String known = cause == null ? status.getDescription() : cause;
        return known == null ? status.getCode().name() : known;
    }
}
