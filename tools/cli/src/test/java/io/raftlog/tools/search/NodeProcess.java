package io.raftlog.tools.search;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.raftlog.broker.Node;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.common.DaemonThreads;
import io.raftlog.common.Futures;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.GetNodeStatusRequest;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.ReplicaStatus;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * One run of a node, and a client of it. A kill takes its disk and its network away at once, and its threads end later.
 *
 * <p>Thread-safe.
 */
final class NodeProcess {
    private static final long CALL_TIMEOUT_SECONDS = 8;

    private final Volume volume;
    private final Network.Interface network;
    private final AtomicBoolean ended = new AtomicBoolean();
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private volatile @Nullable String failure;
    private @Nullable Node node;
    private @Nullable ManagedChannel channel;

    NodeProcess(Map<String, String> settings, Volume volume, Network.Interface network) throws IOException {
        this.volume = volume;
        this.network = network;
        Map<String, String> all = new HashMap<>(settings);
        all.putAll(network.settings());
        all.put("data.dir", volume.root().toString());
        try {
            node = Node.start(NodeConfig.of(all), volume.mount(), this::halt);
            channel = NettyChannelBuilder.forAddress("127.0.0.1", network.clientPort())
                    .usePlaintext()
                    .directExecutor()
                    .build();
        } catch (NodeStartException | RuntimeException e) {
            end(describe(e));
        }
    }

    private void halt(String reason, Throwable cause) {
        try {
            end("has halted: " + reason + ": " + cause);
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
        throw new IllegalStateException("halted: " + reason, cause);
    }

    private synchronized void end(@Nullable String reason) throws IOException {
        if (!ended.getAndSet(true)) {
            failure = reason;
            volume.crash();
            network.disconnect();
        }
    }

    boolean isRunning() {
        return !ended.get() && node != null && !node.stopped().isDone();
    }

    /** Why the node has halted, has not started, or was refused by the cluster. */
    synchronized Optional<String> failure() {
        if (failure == null && node != null && node.stopped().isCompletedExceptionally()) {
            failure = node.stopped()
                    .handle((done, refusal) -> describe(Futures.cause(refusal)))
                    .join();
        }
        return Optional.ofNullable(failure);
    }

    private static String describe(Throwable refusal) {
        return refusal instanceof NodeStartException start
                ? "was refused with " + start.refusal().code() + ": " + start.getMessage() + "; "
                        + start.refusal().hint()
                : "has failed: " + refusal;
    }

    void stop() throws IOException {
        if (isRunning()) {
            Objects.requireNonNull(node).close();
        }
        kill();
    }

    /** Must be called once, even if the node has ended by itself. */
    void kill() throws IOException {
        end(null);
        if (channel != null) {
            channel.shutdownNow();
        }
        DaemonThreads.start("killed-node", () -> {
            try (network) {
                if (node != null) {
                    node.close();
                }
            } finally {
                released.complete(null);
            }
        });
    }

    /** Completes when the threads of a killed node have ended. */
    CompletableFuture<Void> released() {
        return released;
    }

    /** The only partition of a topic; empty if the node does not know it, or does not respond. */
    Optional<PartitionId> partitionOf(String topic) {
        var request = GetMetadataRequest.newBuilder().addTopics(topic).build();
        return call(ClusterGrpc.getGetMetadataMethod(), request).stream()
                .flatMap(response -> response.getTopicsList().stream())
                .filter(known -> !known.hasError())
                .map(known ->
                        PartitionId.newBuilder().setTopicId(known.getTopicId()).build())
                .findFirst();
    }

    /** Empty if the node has no open replica of the partition, or does not respond. */
    Optional<ReplicaStatus> replica(PartitionId partition) {
        var request = GetNodeStatusRequest.newBuilder()
                .setTopicId(partition.getTopicId())
                .build();
        return call(ClusterGrpc.getGetNodeStatusMethod(), request)
                .flatMap(status -> status.getReplicasList().stream().findFirst());
    }

    /** Returns the response; empty if the node does not run or respond. */
    <Q, R> Optional<R> call(MethodDescriptor<Q, R> method, Q request) {
        return send(method, request).join();
    }

    /** Like {@link #call}, without waiting. Of a stream, it returns the first response. */
    <Q, R> CompletableFuture<Optional<R>> send(MethodDescriptor<Q, R> method, Q request) {
        if (!isRunning() || channel == null) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        var response = new CompletableFuture<Optional<R>>();
        ClientCall<Q, R> call =
                channel.newCall(method, CallOptions.DEFAULT.withDeadlineAfter(CALL_TIMEOUT_SECONDS, TimeUnit.SECONDS));
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(R message) {
                        response.complete(Optional.of(message));
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        response.complete(Optional.empty());
                    }
                },
                new Metadata());
        call.request(2);
        call.sendMessage(request);
        if (method.getType().clientSendsOneMessage()) {
            call.halfClose();
            return response;
        }
        return response.whenComplete((first, failure) -> call.cancel("done", null));
    }
}
