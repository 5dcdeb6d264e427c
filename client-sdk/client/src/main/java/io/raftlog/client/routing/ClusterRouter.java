package io.raftlog.client.routing;

import io.grpc.MethodDescriptor;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.Error;
import io.raftlog.protocol.v1.FetchResponse;
import io.raftlog.protocol.v1.InitProducerRequest;
import io.raftlog.protocol.v1.InitProducerResponse;
import io.raftlog.protocol.v1.ListOffsetsResponse;
import io.raftlog.protocol.v1.ListedOffset;
import io.raftlog.protocol.v1.TrimPartitionRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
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
import org.jspecify.annotations.Nullable;

/**
 * Sends the client's calls to the right nodes, with deadlines and retries. Futures fail with {@link
 * CallFailedException}, and complete on transport threads, which must not be blocked.
 *
 * <p>Thread-safe.
 */
public final class ClusterRouter implements AutoCloseable {
    /** Thread-safe. */
    private static final RandomGenerator RANDOM = new Random();

    private static final Duration LONGEST_READ_ATTEMPT = Duration.ofSeconds(3);
    private static final Duration LONGEST_FIRST_ATTEMPT = Duration.ofSeconds(10);

    private final List<NodeAddress> bootstrapServers;
    private final String clientId;
    private final Duration requestTimeout;
    private final Connections connections;
    private final ClientTimer timer = new ClientTimer("raftlog-client-timer");
    private final LeaderTable leaders = new LeaderTable();
    private final ClusterMetadata metadata;
    private final CoordinatorSearch coordinator;
    private final AtomicInteger turn = new AtomicInteger(RANDOM.nextInt(1 << 16));

    private ClusterRouter(
            List<NodeAddress> bootstrapServers, String clientId, Duration requestTimeout, @Nullable String clusterId) {
        this.bootstrapServers = List.copyOf(bootstrapServers);
        this.clientId = clientId;
        this.requestTimeout = requestTimeout;
        ClusterBinding cluster = new ClusterBinding(clusterId);
        this.connections = new Connections(clientId, cluster);
        this.metadata = new ClusterMetadata(cluster, connections, leaders, timer, readAttempt(), this::nodes);
        this.coordinator = new CoordinatorSearch(metadata::view, this::nodes);
    }

    /**
     * Connects to the cluster; returns when a node has answered.
     *
     * @param clusterId the expected cluster; null for that of the first answer
     * @throws CallFailedException if no node answers
     */
    public static ClusterRouter connect(
            List<NodeAddress> bootstrapServers, String clientId, Duration requestTimeout, @Nullable String clusterId) {
        ClusterRouter router = new ClusterRouter(bootstrapServers, clientId, requestTimeout, clusterId);
        try {
            router.metadata.first(min(LONGEST_FIRST_ATTEMPT, requestTimeout)).join();
            router.metadata.keepFresh(router.turn::incrementAndGet);
            return router;
        } catch (CompletionException e) {
            router.close();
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

    /** For short tasks only. */
    public ClientTimer timer() {
        return timer;
    }

    public LeaderSearch searchLeader(PartitionId partition) {
        return new LeaderSearch(partition, leaders, metadata::view, RANDOM);
    }

    public ProduceStream openProduce(NodeAddress node, ProduceListener listener) {
        return connections.to(node).openProduce(listener);
    }

    /** One attempt, at one node. */
    public CompletableFuture<List<Fetched>> fetch(NodeAddress node, FetchCall ask, Duration deadline) {
        CompletableFuture<FetchResponse> call =
                connections.to(node).call(BrokerGrpc.getFetchMethod(), ClientWire.encode(ask), deadline);
        CompletableFuture<List<Fetched>> fetched = call.thenApply(answer ->
                answer.getPartitionsList().stream().map(ClientWire::decode).toList());
        fetched.whenComplete((answer, thrown) -> {
            if (fetched.isCancelled()) {
                call.cancel(false);
            }
        });
        return fetched;
    }

    /** Asks the partition's leader, with retries until the request timeout is over. */
    public CompletableFuture<OffsetQuery.Answer> offset(PartitionId partition, OffsetQuery query) {
        return askLeader(partition, BrokerGrpc.getListOffsetsMethod(), ClientWire.encode(partition, query), answer -> {
            ListedOffset listed = only(answer);
            throwIf(listed.hasError() ? listed.getError() : null);
            return new OffsetQuery.Answer(listed.getOffset(), listed.getTimestamp());
        });
    }

    /** Makes the partition's leader delete records below an offset. Completes with the first offset kept. */
    public CompletableFuture<Long> trim(PartitionId partition, long beforeOffset) {
        TrimPartitionRequest request = TrimPartitionRequest.newBuilder()
                .setPartition(ClientWire.encode(partition))
                .setBeforeOffset(beforeOffset)
                .build();
        // Retrying is safe: the start offset only grows.
        return askLeader(partition, BrokerGrpc.getTrimPartitionMethod(), request, answer -> {
            throwIf(answer.hasError() ? answer.getError() : null);
            return answer.getLogStartOffset();
        });
    }

    /** A new producer identity, never used before. */
    public CompletableFuture<ProducerIdentity> initProducer() {
        Backoff backoff = new Backoff(RANDOM);
        return Retry.untilDeadline(
                BrokerGrpc.getInitProducerMethod(),
                deadline(),
                () -> ask(
                        nextNode(),
                        BrokerGrpc.getInitProducerMethod(),
                        InitProducerRequest.getDefaultInstance(),
                        readAttempt(),
                        ClusterRouter::identity),
                // A retry is safe: if the answer was lost, an identity stays unused.
                failure -> !failure.definite() || failure.code().retriable(),
                backoff::nextNanos,
                timer);
    }

    /**
     * Sends a change to any node. It is retried at other nodes after a temporary refusal, but not if it may have been
     * made. So it is sent only to a node that has just answered: the connection to a machine that has lost power looks
     * sound for seconds.
     */
    public <Q, A> CompletableFuture<A> change(
            MethodDescriptor<Q, A> method, Q request, Function<A, @Nullable Error> error) {
        Backoff backoff = new Backoff(RANDOM);
        long deadline = deadline();
        return Retry.untilDeadline(
                method,
                deadline,
                () -> metadata.answering(nextNodes())
                        .thenCompose(node -> ask(node, method, request, until(deadline), answer -> {
                            throwIf(error.apply(answer));
                            return answer;
                        })),
                failure -> failure.definite() && failure.code().retriable(),
                backoff::nextNanos,
                timer);
    }

    /** One attempt of a read at one node. */
    public <Q, A> CompletableFuture<A> read(NodeAddress node, MethodDescriptor<Q, A> method, Q request) {
        return ask(node, method, request, readAttempt(), Function.identity());
    }

    /** Like {@link #read}, for reads that can be refused. */
    public <Q, A> CompletableFuture<A> read(
            NodeAddress node, MethodDescriptor<Q, A> method, Q request, Function<A, @Nullable Error> error) {
        return ask(node, method, request, readAttempt(), answer -> {
            throwIf(error.apply(answer));
            return answer;
        });
    }

    /**
     * Asks the group coordinator, with retries until {@code patience} is over. Only for requests that may be repeated.
     */
    public <Q, A> CompletableFuture<A> askCoordinator(
            MethodDescriptor<Q, A> method, Q request, Function<A, @Nullable Error> error, Duration patience) {
        return askCoordinator(method, request, error, Function.identity(), patience);
    }

    /** Like the above. If {@code decode} throws, the answer counts as a failure and the request is retried. */
    public <Q, A, R> CompletableFuture<R> askCoordinator(
            MethodDescriptor<Q, A> method,
            Q request,
            Function<A, @Nullable Error> error,
            Function<A, R> decode,
            Duration patience) {
        return atCoordinator(
                method,
                request,
                error,
                decode,
                patience,
                CompletableFuture::completedFuture,
                failure -> !failure.definite() || failure.code().retriable());
    }

    /**
     * Like the above, for a request whose parts are refused one by one. A refusal is not definite if an earlier attempt may
     * have had an effect.
     *
     * @param refusals returns the refused parts of a response
     */
    public <Q, A, K> CompletableFuture<Map<K, Failure>> askCoordinatorForEach(
            MethodDescriptor<Q, A> method,
            Q request,
            Function<A, @Nullable Error> error,
            Function<A, Map<K, Failure>> refusals) {
        AtomicBoolean inDoubt = new AtomicBoolean();
        return atCoordinator(
                        method,
                        request,
                        error,
                        refusals,
                        requestTimeout,
                        CompletableFuture::completedFuture,
                        failure -> {
                            inDoubt.compareAndSet(false, !failure.definite());
                            return !failure.definite() || failure.code().retriable();
                        })
                .thenApply(refused -> {
                    Map<K, Failure> failures = new HashMap<>(refused);
                    failures.replaceAll((part, failure) -> inDoubt.get() ? failure.unknown() : failure);
                    return failures;
                });
    }

    /**
     * One attempt at the last known coordinator. The caller finds out by other requests that the coordinator has moved.
     */
    public <Q, A> CompletableFuture<A> waitAtCoordinator(MethodDescriptor<Q, A> method, Q request, Duration patience) {
        return ask(coordinator.target(), method, request, patience, Function.identity());
    }

    /** Sends a change to the group coordinator, once it has answered. It is not retried if it may have been made. */
    public <Q, A> CompletableFuture<A> changeAtCoordinator(
            MethodDescriptor<Q, A> method, Q request, Function<A, @Nullable Error> error) {
        return atCoordinator(
                method,
                request,
                error,
                Function.identity(),
                requestTimeout,
                node -> metadata.answering(List.of(node)),
                failure -> failure.definite() && failure.code().retriable());
    }

    /** @param contact completes with the node once the request may be sent to it */
    private <Q, A, R> CompletableFuture<R> atCoordinator(
            MethodDescriptor<Q, A> method,
            Q request,
            Function<A, @Nullable Error> error,
            Function<A, R> decode,
            Duration patience,
            Function<NodeAddress, CompletableFuture<NodeAddress>> contact,
            Predicate<Failure> mayRetry) {
        Backoff backoff = new Backoff(RANDOM);
        long deadline = System.nanoTime() + patience.toNanos();
        // If the coordinator hangs, there must be time left to find its successor.
        Duration attempt = min(readAttempt(), patience.dividedBy(2));
        return Retry.untilDeadline(
                method,
                deadline,
                () -> {
                    NodeAddress node = coordinator.target();
                    return contact.apply(node)
                            .thenCompose(ready -> ask(ready, method, request, min(attempt, until(deadline)), answer -> {
                                throwIf(error.apply(answer));
                                return decode.apply(answer);
                            }))
                            .whenComplete((answer, thrown) -> {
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

    /** The nodes of the cluster, then the bootstrap servers; never empty. */
    List<NodeAddress> nodes() {
        Set<NodeAddress> all = new LinkedHashSet<>(metadata.view().nodes().values());
        all.addAll(bootstrapServers);
        List<NodeAddress> rotated = new ArrayList<>(all);
        Collections.rotate(rotated, turn.get());
        return rotated;
    }

    @Override
    public void close() {
        timer.close();
        connections.close();
    }

    /**
     * Asks the partition's leader, with retries until the request timeout is over. Only for requests that may be repeated.
     *
     * @param decode throws {@link CallFailedException} if the answer is a refusal
     */
    public <Q, A, R> CompletableFuture<R> askLeader(
            PartitionId partition, MethodDescriptor<Q, A> method, Q request, Function<A, R> decode) {
        LeaderSearch search = searchLeader(partition);
        long deadline = deadline();
        long[] pause = new long[1];
        return Retry.untilDeadline(
                method,
                deadline,
                () -> {
                    Optional<NodeAddress> target = search.target();
                    if (target.isEmpty()) {
                        pause[0] = search.failed(bootstrapServers.get(0), Optional.empty());
                        metadata.refreshSoon();
                        return CompletableFuture.failedFuture(new CallFailedException(Failure.of(
                                ErrorCode.NOT_LEADER, "no replica of partition " + partition + " is known")));
                    }
                    NodeAddress node = target.get();
                    Duration patience = min(readAttempt(), until(deadline));
                    return ask(node, method, request, patience, decode).whenComplete((answer, thrown) -> {
                        if (thrown == null) {
                            search.succeeded(node);
                        } else {
                            pause[0] = search.failed(
                                    node, CallFailedException.failureOf(thrown).leader());
                            metadata.refreshSoon();
                        }
                    });
                },
                failure -> !failure.definite() || failure.code().retriable(),
                () -> pause[0],
                timer);
    }

    private <Q, A, R> CompletableFuture<R> ask(
            NodeAddress node, MethodDescriptor<Q, A> method, Q request, Duration patience, Function<A, R> decode) {
        return connections.to(node).call(method, request, patience).thenApply(decode);
    }

    private NodeAddress nextNode() {
        return nextNodes().get(0);
    }

    /** All nodes, with another one first each time. */
    private List<NodeAddress> nextNodes() {
        List<NodeAddress> nodes = nodes();
        turn.incrementAndGet();
        return nodes;
    }

    private long deadline() {
        return System.nanoTime() + requestTimeout.toNanos();
    }

    private static Duration until(long deadlineNanos) {
        return Duration.ofNanos(Math.max(1, deadlineNanos - System.nanoTime()));
    }

    private Duration readAttempt() {
        return min(LONGEST_READ_ATTEMPT, requestTimeout);
    }

    private static Duration min(Duration a, Duration b) {
        return a.compareTo(b) < 0 ? a : b;
    }

    static void throwIf(@Nullable Error error) {
        if (error != null) {
            throw new CallFailedException(Failure.of(error));
        }
    }

    private static ListedOffset only(ListOffsetsResponse answer) {
        if (answer.getPartitionsCount() != 1) {
            throw new CallFailedException(Failure.of(
                    ErrorCode.INTERNAL, "asked for one partition's offset, got " + answer.getPartitionsCount()));
        }
        return answer.getPartitions(0);
    }

    private static ProducerIdentity identity(InitProducerResponse answer) {
        throwIf(answer.hasError() ? answer.getError() : null);
        return new ProducerIdentity(answer.getProducerId(), (short) answer.getProducerEpoch());
    }
}
