package io.raftlog.client.internal.routing;

import io.raftlog.model.NodeAddress;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.TopicInfo;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The client's metadata cache. It loads all topics at the start, then periodically refreshes the nodes and the topics in use.
 *
 * <p>Each node responds from its own copy of the metadata, which may be stale. A topic therefore counts as deleted only
 * if all responding nodes agree. A response that is older than the cache is used only if no node has a newer one.
 *
 * <p>Thread-safe.
 */
public final class ClusterMetadata {
    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(10);
    private static final Duration REFRESH_BACKOFF = Duration.ofMillis(20);

    private final ClusterBinding cluster;
    private final Connections connections;
    private final LeaderTable leaders;
    private final ClientTimer timer;
    private final Duration attemptTimeout;
    private final Supplier<List<NodeAddress>> nodes;
    private final Set<String> topicsInUse = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean refreshing = new AtomicBoolean();
    private volatile CachedCluster view = CachedCluster.NOTHING;

    ClusterMetadata(
            ClusterBinding cluster,
            Connections connections,
            LeaderTable leaders,
            ClientTimer timer,
            Duration attemptTimeout,
            Supplier<List<NodeAddress>> nodes) {
        this.cluster = cluster;
        this.connections = connections;
        this.leaders = leaders;
        this.timer = timer;
        this.attemptTimeout = attemptTimeout;
        this.nodes = nodes;
    }

    public CachedCluster view() {
        return view;
    }

    /** The topic if it is cached. */
    public Optional<CachedTopic> known(String topic) {
        return view.topic(topic);
    }

    /**
     * Returns the topic from the cache, or looks it up at all nodes on a cache miss. Fails if no node knows the topic.
     */
    public CompletableFuture<CachedTopic> topic(String name) {
        Optional<CachedTopic> known = known(name);
        CompletableFuture<CachedTopic> topic =
                known.isPresent() ? CompletableFuture.completedFuture(known.get()) : lookUp(name);
        return topic.thenApply(found -> {
            // Topics in use are refreshed periodically. Mark a topic as in use only if it exists, or the client would
            // ask for an unknown topic forever.
            topicsInUse.add(name);
            return found;
        });
    }

    /** The topic of a partition; refused if the topic has no such partition. */
    public CompletableFuture<CachedTopic> topicOf(TopicPartition partition) {
        return topic(partition.topic()).thenApply(topic -> {
            if (partition.partition() >= topic.partitionCount()) {
                throw new CallFailedException(Failure.of(
                        ErrorCode.UNKNOWN_PARTITION,
                        "partition " + partition + " is not in 0.." + (topic.partitionCount() - 1),
                        ShellCommand.of("topic describe", topic.name()).toString()));
            }
            return topic;
        });
    }

    /** Looks up the topic at the nodes, bypassing the cache. */
    public CompletableFuture<CachedTopic> lookUp(String name) {
        return new TopicLookup(this, name, null).start(nodes.get());
    }

    /**
     * Checks whether a topic was deleted, after a node has reported an unknown partition. The result is empty if the
     * topic exists or the check fails.
     */
    public CompletableFuture<Optional<TopicEnd>> endOf(CachedTopic topic) {
        return new TopicLookup(this, topic.name(), topic.id())
                .start(nodes.get())
                .handle((now, thrown) -> {
                    if (thrown == null) {
                        return now.id().equals(topic.id()) ? Optional.empty() : Optional.of(TopicEnd.CREATED_AGAIN);
                    }
                    return CallFailedException.failureOf(thrown).code() == ErrorCode.UNKNOWN_TOPIC
                            ? Optional.of(TopicEnd.DELETED)
                            : Optional.empty();
                });
    }

    /** Fetches the metadata of all topics from any node. */
    public CompletableFuture<CachedCluster> all() {
        return refresh(Set.of(), attemptTimeout);
    }

    /**
     * Fetches the initial metadata. It has a separate timeout, because the first call of a JVM can take seconds on a
     * busy machine.
     */
    CompletableFuture<CachedCluster> bootstrap(Duration timeout) {
        return refresh(Set.of(), timeout);
    }

    CompletableFuture<CachedCluster> refresh() {
        return refresh(topicsInUse.isEmpty() ? anyTopic() : Set.copyOf(topicsInUse), attemptTimeout);
    }

    private CompletableFuture<CachedCluster> refresh(Set<String> topics, Duration timeout) {
        AtomicReference<CachedCluster> older = new AtomicReference<>();
        long known = view.version();
        return HedgedCall.firstResponse(
                        nodes.get(),
                        node -> request(node, topics, timeout)
                                .thenApply(response -> requireNotBehind(node, response.view(), older)),
                        timer)
                .handle((received, thrown) ->
                        received != null ? adopt(received) : acceptOlder(orElse(older.get(), thrown), known));
    }

    private CachedCluster requireNotBehind(
            NodeAddress node, CachedCluster received, AtomicReference<CachedCluster> older) {
        if (received.isBehind(view)) {
            older.set(received);
            throw new CallFailedException(Failure.of(
                    ErrorCode.NOT_READY, "node at " + node + " has metadata older than that of other nodes"));
        }
        return received;
    }

    /**
     * Returns the stale metadata {@code older}, as a fallback when no node had current metadata. If there is none
     * either, throws the failure.
     */
    private static CachedCluster orElse(@Nullable CachedCluster older, Throwable thrown) {
        if (older == null) {
            throw new CallFailedException(CallFailedException.failureOf(thrown));
        }
        return older;
    }

    /**
     * Accepts a response that is older than the cache, as a last resort when no node had a current one. The response
     * replaces the cached metadata only if the cache has not changed since the request was sent.
     *
     * @param known the version that was cached when the request was sent
     */
    private synchronized CachedCluster acceptOlder(CachedCluster older, long known) {
        return view.version() == known ? replace(older) : adopt(older);
    }

    /** Refreshes in the background after leaders have changed, unless a refresh is in progress. */
    public void refreshSoon() {
        if (!refreshing.compareAndSet(false, true)) {
            return;
        }
        refresh().whenComplete((newer, thrown) -> timer.later(REFRESH_BACKOFF, () -> refreshing.set(false)));
    }

    /**
     * Schedules the periodic metadata refresh. A client without topics needs it too, because all the nodes that it knows may
     * be replaced.
     *
     * @param rotateNodes makes the next refresh start at another node, so that a node with a stale copy is not used
     *     forever
     */
    void scheduleRefresh(Runnable rotateNodes) {
        timer.later(REFRESH_INTERVAL, () -> {
            rotateNodes.run();
            refreshSoon();
            scheduleRefresh(rotateNodes);
        });
    }

    /**
     * Caches the topic description that an admin change or an up-to-date read has returned, so that later calls see it
     * at once.
     */
    public CachedTopic changed(TopicInfo topic) {
        CachedTopic changed = CachedTopic.of(topic);
        synchronized (this) {
            view = view.with(changed, topic.getMetadataVersion());
            leaders.adopt(view);
        }
        return changed;
    }

    public synchronized void deleted(String topic) {
        view = view.without(topic);
    }

    synchronized CachedCluster adopt(CachedCluster received) {
        if (received.isBehind(view)) {
            leaders.adopt(received);
            return received;
        }
        return replace(received);
    }

    private synchronized CachedCluster replace(CachedCluster received) {
        view = view.updated(received);
        leaders.adopt(received);
        return received;
    }

    /**
     * Probes the candidates and completes with the first node that responds. Fails with {@code UNREACHABLE} or
     * {@code WRONG_CLUSTER} if no node responds.
     */
    CompletableFuture<NodeAddress> probe(List<NodeAddress> candidates) {
        Set<String> one = anyTopic();
        return HedgedCall.firstResponse(candidates, node -> request(node, one).thenApply(response -> node), timer);
    }

    /** Selects one topic for a request that needs none, to keep the response small. Requesting none would return all. */
    private Set<String> anyTopic() {
        return view.topics().keySet().stream().limit(1).collect(Collectors.toSet());
    }

    /**
     * Asks the node at the address for its cluster id, and blocks for the response. Returns empty if no node responds,
     * or if this client is bound to a different cluster.
     */
    Optional<String> clusterAt(NodeAddress node, Duration timeout) {
        return request(node, Set.of(), timeout)
                .thenApply(response -> Optional.of(response.view().clusterId()))
                .exceptionally(noResponse -> Optional.empty())
                .join();
    }

    CompletableFuture<MetadataResponse> request(NodeAddress node, Collection<String> topics) {
        return request(node, topics, attemptTimeout);
    }

    private CompletableFuture<MetadataResponse> request(NodeAddress node, Collection<String> topics, Duration timeout) {
        GetMetadataRequest request =
                GetMetadataRequest.newBuilder().addAllTopics(topics).build();
        return connections
                .to(node)
                .call(ClusterGrpc.getGetMetadataMethod(), request, timeout)
                .thenApply(response -> {
                    ClientWire.checkError(response);
                    MetadataResponse received = MetadataResponse.of(node, response);
                    cluster.require(node, received.view().clusterId());
                    return received;
                });
    }
}
