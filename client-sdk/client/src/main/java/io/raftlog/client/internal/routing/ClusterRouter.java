package io.raftlog.client.internal.routing;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.raftlog.client.ClientConfig;
import io.raftlog.model.Acl;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.SecurityProtos;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.CheckAccessRequest;
import io.raftlog.protocol.v1.CheckAccessResponse;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.FetchRequest;
import io.raftlog.protocol.v1.FetchResponse;
import io.raftlog.protocol.v1.FetchedPartition;
import io.raftlog.protocol.v1.InitProducerRequest;
import io.raftlog.protocol.v1.ListedOffset;
import io.raftlog.protocol.v1.SecurityGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * Sends the client's calls to the right nodes, with deadlines and retries. Futures fail with
 * {@link CallFailedException}, both for transport errors and for errors in the response. Futures complete on transport
 * threads, which must not be blocked.
 *
 * <p>Thread-safe.
 */
public final class ClusterRouter implements AutoCloseable {
    /** The source of jitter. It is shared between threads, so it must be a thread-safe generator. */
    private static final RandomGenerator RANDOM = new Random();

    private static final Duration MAX_ATTEMPT_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration PORT_PROBE_TIMEOUT = Duration.ofSeconds(3);

    /** The last attempt to connect gets this long, so that it reports each node's own error rather than a timeout. */
    private static final Duration MIN_BOOTSTRAP_ATTEMPT = Duration.ofMillis(500);

    private static final int MAX_HANDSHAKE_RETRIES = 4;

    private final List<NodeAddress> bootstrapServers;
    private final String clientId;
    private final Duration requestTimeout;
    private final Duration attemptTimeout;
    private final Connections connections;
    private final ClientTimer timer;
    private final LeaderTable leaders = new LeaderTable();
    private final ClusterMetadata metadata;
    private final CoordinatorSearch coordinator;
    private final AtomicInteger rotation = new AtomicInteger(RANDOM.nextInt(1 << 16));

    private ClusterRouter(ClientConfig config, ClientClock clock) {
        ClientSecurity security = ClientSecurity.of(config);
        this.bootstrapServers = config.bootstrapServers();
        this.clientId = config.clientId();
        this.requestTimeout = config.requestTimeout();
        this.attemptTimeout = min(MAX_ATTEMPT_TIMEOUT, requestTimeout);
        this.timer = new ClientTimer("raftlog-client-timer", clock);
        ClusterBinding cluster = new ClusterBinding(config.clusterId());
        this.connections = new Connections(clientId, cluster, security);
        this.metadata = new ClusterMetadata(cluster, connections, leaders, timer, attemptTimeout, this::nodes);
        this.coordinator = new CoordinatorSearch(metadata::view, this::nodes);
    }

    /**
     * Connects to the cluster, and returns when a node has responded.
     *
     * @throws CallFailedException if no node responds
     */
    public static ClusterRouter connect(ClientConfig config, ClientClock clock) {
        ClusterRouter router = new ClusterRouter(config, clock);
        try {
            router.bootstrap(config.tls() == null ? 0 : MAX_HANDSHAKE_RETRIES).join();
            router.metadata.scheduleRefresh(router.rotation::incrementAndGet);
            return router;
        } catch (CompletionException e) {
            try (router) {
                throw new CallFailedException(router.explained(CallFailedException.failureOf(e)));
            }
        }
    }

    /**
     * Fetches the first metadata. A timeout of the transport is retried until the request timeout, because a JVM with
     * little CPU time exceeds those while it loads classes. A failed TLS handshake is retried a few times, because a node
     * under attack may evict a good one.
     */
    private CompletableFuture<CachedCluster> bootstrap(int handshakeRetries) {
        var retries = new AtomicInteger(handshakeRetries);
        long deadline = deadline(requestTimeout);
        return Retry.untilDeadline(
                ClusterGrpc.getGetMetadataMethod(),
                deadline,
                () -> metadata.bootstrap(min(requestTimeout, remaining(deadline + MIN_BOOTSTRAP_ATTEMPT.toNanos()))),
                failure -> failure.code() == ErrorCode.UNREACHABLE
                        && (anyBootstrapServer(NodeConnection::timedOut)
                                || (anyBootstrapServer(NodeConnection::handshakeFailed)
                                        && retries.getAndDecrement() > 0)),
                new Backoff(RANDOM)::nextNanos,
                timer);
    }

    private boolean anyBootstrapServer(Predicate<NodeConnection> condition) {
        return bootstrapServers.stream().map(connections::to).anyMatch(condition);
    }

    /**
     * Adds a diagnosis to a bootstrap failure if a bootstrap address speaks a protocol other than gRPC. Blocks while it
     * probes that address.
     */
    private Failure explained(Failure bootstrap) {
        if (bootstrap.code() != ErrorCode.UNREACHABLE) {
            return bootstrap;
        }
        Duration timeout = min(PORT_PROBE_TIMEOUT, requestTimeout);
        return bootstrapServers.stream()
                .filter(node -> connections.to(node).handshakeFailed())
                .findFirst()
                .flatMap(node -> WrongPort.diagnose(node, timeout, other -> metadata.clusterAt(other, timeout)))
                .map(wrong -> bootstrapServers.size() == 1
                        ? wrong
                        : Failure.of(
                                wrong.code(),
                                wrong.refusal().message() + "; "
                                        + bootstrap.refusal().message(),
                                wrong.refusal().hint()))
                .orElse(bootstrap);
    }

    /**
     * Sends a non-idempotent request to the bootstrap servers in turn, and waits for the response. Unlike
     * {@link #connect}, this works while no node is ready.
     *
     * @throws CallFailedException if the request is refused, or no node responds
     */
    public static <Q, A extends Message> A callWithoutMetadata(
            ClientConfig config, MethodDescriptor<Q, A> method, Q request) {
        try (var router = new ClusterRouter(config, ClientClock.SYSTEM)) {
            long deadline = router.deadline(config.requestTimeout());
            return Retry.untilDeadline(
                            method,
                            deadline,
                            () -> router.call(router.nextNodes().get(0), method, request, router.remaining(deadline)),
                            Failure::allowsAnyRetry,
                            new Backoff(RANDOM)::nextNanos,
                            router.timer)
                    .join();
        } catch (CompletionException e) {
            throw new CallFailedException(CallFailedException.failureOf(e));
        }
    }

    public String clientId() {
        return clientId;
    }

    public Duration requestTimeout() {
        return requestTimeout;
    }

    public ClusterMetadata metadata() {
        return metadata;
    }

    /** The client's shared timer, which must run only short tasks. */
    public ClientTimer timer() {
        return timer;
    }

    public ClientClock clock() {
        return timer.clock();
    }

    public LeaderSearch searchLeader(PartitionId partition) {
        return new LeaderSearch(partition, leaders, metadata::view, RANDOM);
    }

    public ProduceStream openProduce(NodeAddress node, ProduceListener listener) {
        return connections.to(node).openProduce(listener);
    }

    /** Fetches from one node, without retries. Cancelling the future cancels the call. */
    public CompletableFuture<Map<PartitionId, FetchedPartition>> fetch(
            NodeAddress node, FetchRequest request, Duration timeout) {
        CompletableFuture<FetchResponse> call =
                connections.to(node).call(FetchResponseMarshaller.METHOD, request, timeout);
        CompletableFuture<Map<PartitionId, FetchedPartition>> result = call.thenApply(response -> {
            Map<PartitionId, FetchedPartition> partitions = new LinkedHashMap<>();
            response.getPartitionsList().forEach(each -> partitions.put(ClientWire.decode(each.getPartition()), each));
            return partitions;
        });
        result.whenComplete((partitions, thrown) -> {
            if (result.isCancelled()) {
                call.cancel(false);
            }
        });
        return result;
    }

    /** Looks up an offset at the partition's leader. */
    public CompletableFuture<ListedOffset> offset(PartitionId partition, OffsetQuery query) {
        return callLeader(
                partition, BrokerGrpc.getListOffsetsMethod(), ClientWire.encode(partition, query), response -> {
                    if (response.getPartitionsCount() != 1) {
                        throw new CallFailedException(Failure.of(
                                ErrorCode.INTERNAL,
                                "requested the offset of one partition, got " + response.getPartitionsCount()));
                    }
                    ClientWire.checkError(response.getPartitions(0));
                    return response.getPartitions(0);
                });
    }

    /** Allocates a producer id. Retries are safe: a lost response only leaves an id unused. */
    public CompletableFuture<ProducerIdentity> initProducer() {
        Backoff backoff = new Backoff(RANDOM);
        return Retry.untilDeadline(
                BrokerGrpc.getInitProducerMethod(),
                deadline(requestTimeout),
                () -> call(
                                nextNodes().get(0),
                                BrokerGrpc.getInitProducerMethod(),
                                InitProducerRequest.getDefaultInstance())
                        .thenApply(response ->
                                new ProducerIdentity(response.getProducerId(), (short) response.getProducerEpoch())),
                Failure::allowsIdempotentRetry,
                backoff::nextNanos,
                timer);
    }

    /**
     * Fails unless this client has a permission.
     *
     * @param name empty for all resources of the type
     */
    public CompletableFuture<CheckAccessResponse> checkAccess(
            Acl.Operation operation, Acl.ResourceType type, Optional<String> name) {
        var request = CheckAccessRequest.newBuilder()
                .setOperation(SecurityProtos.convert(operation, io.raftlog.protocol.v1.Acl.Operation.class))
                .setResourceType(SecurityProtos.convert(type, io.raftlog.protocol.v1.Acl.ResourceType.class));
        name.ifPresent(request::setResourceName);
        return change(SecurityGrpc.getCheckAccessMethod(), request.build());
    }

    /** Like {@link ClusterMetadata#topic}, for a caller that is about to do {@code operation} with the topic. */
    public CompletableFuture<CachedTopic> topicFor(Acl.Operation operation, String name) {
        return beforeOperation(operation, name, metadata.topic(name));
    }

    /**
     * Makes a denied lookup of a topic fail with the refusal of the operation that was to follow. The lookup's own
     * refusal tells how to grant Describe, which is not enough. Read, Write, Delete and Alter include Describe.
     */
    public CompletableFuture<CachedTopic> beforeOperation(
            Acl.Operation operation, String topic, CompletableFuture<CachedTopic> lookup) {
        return lookup.exceptionallyCompose(thrown -> CallFailedException.isDenial(thrown)
                ? checkAccess(operation, Acl.ResourceType.TOPIC, Optional.of(topic))
                        .handle((allowed, other) ->
                                other != null && CallFailedException.isDenial(other) ? other : thrown)
                        .thenCompose(CompletableFuture::failedFuture)
                : lookup);
    }

    /** Like {@link #call}, for a caller that will not retry: a node that has restarted is not reported as unreachable. */
    public <Q, A extends Message> CompletableFuture<A> callOnce(
            NodeAddress node, MethodDescriptor<Q, A> method, Q request) {
        connections.to(node).clearFailure();
        return call(node, method, request);
    }

    /** Sends a request to one node, without retries. */
    public <Q, A extends Message> CompletableFuture<A> call(
            NodeAddress node, MethodDescriptor<Q, A> method, Q request) {
        return call(node, method, request, attemptTimeout);
    }

    /** Sends a request that may wait at the node, without retries. */
    public <Q, A extends Message> CompletableFuture<A> call(
            NodeAddress node, MethodDescriptor<Q, A> method, Q request, Duration timeout) {
        return connections.to(node).call(method, request, timeout).thenApply(response -> {
            ClientWire.checkError(response);
            return response;
        });
    }

    /**
     * Sends a non-idempotent request to any node. The request is retried after a retriable error, but not if its
     * outcome is unknown. The node is probed first, because a connection to a dead machine looks healthy for several
     * seconds, and a request sent on it would have an unknown outcome.
     */
    public <Q, A extends Message> CompletableFuture<A> change(MethodDescriptor<Q, A> method, Q request) {
        Backoff backoff = new Backoff(RANDOM);
        long deadline = deadline(requestTimeout);
        return Retry.untilDeadline(
                method,
                deadline,
                () -> metadata.probe(nextNodes()).thenCompose(node -> call(node, method, request, remaining(deadline))),
                Failure::allowsAnyRetry,
                backoff::nextNanos,
                timer);
    }

    /**
     * Sends an idempotent request to the partition's leader, with retries until the request timeout.
     *
     * @param decode throws {@link CallFailedException} if a part of the response carries an error
     */
    public <Q, A extends Message, R> CompletableFuture<R> callLeader(
            PartitionId partition, MethodDescriptor<Q, A> method, Q request, Function<A, R> decode) {
        return retryAtLeader(partition, method, request, decode, attemptTimeout);
    }

    /** Like {@link #callLeader}, for a request or a response of megabytes. An attempt may take half the timeout. */
    public <Q, A extends Message, R> CompletableFuture<R> callLeaderInBulk(
            PartitionId partition, MethodDescriptor<Q, A> method, Q request, Function<A, R> decode) {
        return retryAtLeader(partition, method, request, decode, requestTimeout.dividedBy(2));
    }

    private <Q, A extends Message, R> CompletableFuture<R> retryAtLeader(
            PartitionId partition,
            MethodDescriptor<Q, A> method,
            Q request,
            Function<A, R> decode,
            Duration maxAttempt) {
        LeaderSearch search = searchLeader(partition);
        long deadline = deadline(requestTimeout);
        long[] backoffNanos = new long[1];
        return Retry.untilDeadline(
                method,
                deadline,
                () -> {
                    Optional<NodeAddress> target = search.target();
                    if (target.isEmpty()) {
                        backoffNanos[0] = search.failed(bootstrapServers.get(0), Optional.empty());
                        metadata.refreshSoon();
                        return CompletableFuture.failedFuture(new CallFailedException(Failure.of(
                                ErrorCode.NOT_LEADER, "no replica of partition " + partition + " is known")));
                    }
                    NodeAddress node = target.get();
                    return call(node, method, request, min(maxAttempt, remaining(deadline)))
                            .thenApply(decode)
                            .whenComplete((result, thrown) -> {
                                if (thrown == null) {
                                    search.succeeded(node);
                                } else {
                                    backoffNanos[0] = search.failed(
                                            node,
                                            CallFailedException.failureOf(thrown)
                                                    .leader());
                                    metadata.refreshSoon();
                                }
                            });
                },
                Failure::allowsIdempotentRetry,
                () -> backoffNanos[0],
                timer);
    }

    /** Sends an idempotent request to the group coordinator, with retries until the request timeout. */
    public <Q, A extends Message> CompletableFuture<A> callCoordinator(MethodDescriptor<Q, A> method, Q request) {
        return callCoordinator(method, request, Function.identity(), requestTimeout);
    }

    /**
     * Sends an idempotent request to the group coordinator, with retries until the timeout.
     *
     * @param decode converts the response; if it throws, the attempt counts as failed
     */
    public <Q, A extends Message, R> CompletableFuture<R> callCoordinator(
            MethodDescriptor<Q, A> method, Q request, Function<A, R> decode, Duration timeout) {
        return retryAtCoordinator(
                method,
                request,
                decode,
                timeout,
                attemptTimeout,
                CompletableFuture::completedFuture,
                Failure::allowsIdempotentRetry);
    }

    /** Like {@link #callCoordinator}, for a request that visits all groups. An attempt may take half the timeout. */
    public <Q, A extends Message, R> CompletableFuture<R> callCoordinatorInBulk(
            MethodDescriptor<Q, A> method, Q request, Function<A, R> decode) {
        return retryAtCoordinator(
                method,
                request,
                decode,
                requestTimeout,
                requestTimeout,
                CompletableFuture::completedFuture,
                Failure::allowsIdempotentRetry);
    }

    /**
     * Sends an idempotent request to the group coordinator, and completes with the failure of each refused partition.
     * If an earlier attempt may have taken effect, a refused partition is reported with an unknown outcome.
     *
     * @param refusals returns the partitions that a response refuses
     */
    public <Q, A extends Message> CompletableFuture<Map<PartitionId, Failure>> callCoordinatorPerPartition(
            MethodDescriptor<Q, A> method, Q request, Function<A, Map<PartitionId, Failure>> refusals) {
        AtomicBoolean inDoubt = new AtomicBoolean();
        Predicate<Failure> mayRetry = failure -> {
            inDoubt.compareAndSet(false, !failure.definite());
            return failure.allowsIdempotentRetry();
        };
        return retryAtCoordinator(
                        method,
                        request,
                        refusals,
                        requestTimeout,
                        attemptTimeout,
                        CompletableFuture::completedFuture,
                        mayRetry)
                .thenApply(refused -> {
                    Map<PartitionId, Failure> failures = new HashMap<>(refused);
                    failures.replaceAll((partition, failure) -> inDoubt.get() ? failure.unknown() : failure);
                    return failures;
                });
    }

    /**
     * Sends a long poll to the last known coordinator, without retries. An error in the response is ignored: other
     * requests detect that the coordinator has moved.
     */
    public <Q, A> CompletableFuture<A> pollCoordinator(MethodDescriptor<Q, A> method, Q request, Duration timeout) {
        return connections.to(coordinator.target()).call(method, request, timeout);
    }

    /**
     * Sends a non-idempotent request to the group coordinator. As with {@link #change}, the request is not retried if
     * its outcome is unknown.
     */
    public <Q, A extends Message> CompletableFuture<A> changeAtCoordinator(MethodDescriptor<Q, A> method, Q request) {
        return retryAtCoordinator(
                method,
                request,
                Function.identity(),
                requestTimeout,
                attemptTimeout,
                node -> metadata.probe(List.of(node)),
                Failure::allowsAnyRetry);
    }

    /**
     * Sends a request to the group coordinator, with retries until the timeout.
     *
     * @param probe runs before each attempt, and may check that the node is reachable; the request is sent when its
     *     future completes
     */
    private <Q, A extends Message, R> CompletableFuture<R> retryAtCoordinator(
            MethodDescriptor<Q, A> method,
            Q request,
            Function<A, R> decode,
            Duration timeout,
            Duration maxAttempt,
            Function<NodeAddress, CompletableFuture<NodeAddress>> probe,
            Predicate<Failure> mayRetry) {
        Backoff backoff = new Backoff(RANDOM);
        long deadline = deadline(timeout);
        // Limit each attempt to half the timeout, so that there is time to find the new coordinator if the old one
        // hangs.
        Duration perAttempt = min(maxAttempt, timeout.dividedBy(2));
        return Retry.untilDeadline(
                method,
                deadline,
                () -> {
                    NodeAddress node = coordinator.target();
                    return probe.apply(node)
                            .thenCompose(ready -> call(ready, method, request, min(perAttempt, remaining(deadline))))
                            .thenApply(decode)
                            .whenComplete((result, thrown) -> {
                                if (thrown == null) {
                                    coordinator.succeeded(node);
                                } else {
                                    coordinator.failed(node, CallFailedException.failureOf(thrown));
                                }
                            });
                },
                mayRetry,
                backoff::nextNanos,
                timer);
    }

    /** The nodes of the cluster and the bootstrap servers; never empty. */
    List<NodeAddress> nodes() {
        Set<NodeAddress> all = new LinkedHashSet<>(metadata.view().nodes().values());
        all.addAll(bootstrapServers);
        List<NodeAddress> rotated = new ArrayList<>(all);
        Collections.rotate(rotated, rotation.get());
        return rotated;
    }

    /** Returns all nodes, starting with a different node on each call. */
    private List<NodeAddress> nextNodes() {
        List<NodeAddress> nodes = nodes();
        rotation.incrementAndGet();
        return nodes;
    }

    private long deadline(Duration timeout) {
        return clock().nanoTime() + timeout.toNanos();
    }

    private Duration remaining(long deadlineNanos) {
        return Duration.ofNanos(Math.max(1, deadlineNanos - clock().nanoTime()));
    }

    private static Duration min(Duration a, Duration b) {
        return a.compareTo(b) < 0 ? a : b;
    }

    @Override
    public void close() {
        timer.close();
        connections.close();
    }
}
