package io.raftlog.broker.api;

import io.raftlog.broker.api.LeaderHandler.Election.Outcome;
import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.cluster.PartitionLeaders;
import io.raftlog.broker.cluster.liveness.LeaderAndEpoch;
import io.raftlog.broker.cluster.liveness.Liveness;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.common.Futures;
import io.raftlog.metadata.LeaderPreference;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Looks up partition leaders and live nodes for Kafka's clients. Unlike raftlog's own client, these clients rely on
 * metadata responses alone, so some responses must wait until a leader is elected.
 *
 * <p>Thread-safe.
 */
public final class LeaderHandler {
    private static final Duration LEADERLESS_POLL_INTERVAL = Duration.ofSeconds(10);

    /** The result of a requested election. The message is null if the outcome is {@code ELECTED}. */
    public record Election(Outcome outcome, @Nullable String message) {
        public enum Outcome {
            ELECTED,
            NOT_NEEDED,
            UNCLEAN_REFUSED,
            PREFERRED_UNAVAILABLE,
            TIMED_OUT
        }
    }

    /** @param leader 0 if there is none */
    private record NewPartition(int leader, int preferred) {}

    private final int nodeId;
    private final MetadataAccess metadata;
    private final PartitionLeaders leaders;
    private final Liveness liveness;
    private final RequestTimer timer;
    private final Executor executor;

    /**
     * For each topic, the future on which all requests wait for the topic's leaders. After a timeout, the completed
     * future is kept until the topic has leaders. Later requests then return immediately instead of delaying their
     * connections.
     */
    private final Map<UUID, CompletableFuture<Void>> waits = new ConcurrentHashMap<>();

    /** @param executor runs the rest of a request that had to wait */
    public LeaderHandler(
            int nodeId,
            MetadataAccess metadata,
            PartitionLeaders leaders,
            Liveness liveness,
            RequestTimer timer,
            Executor executor) {
        this.nodeId = nodeId;
        this.metadata = metadata;
        this.leaders = leaders;
        this.liveness = liveness;
        this.timer = timer;
        this.executor = executor;
    }

    /** See {@link PartitionLeaders#find}. */
    public Optional<LeaderAndEpoch> find(PartitionId id) {
        return leaders.find(id);
    }

    /** The ISR; see {@link PartitionLeaders#isInSync}. It is only reported, because any majority commits. */
    public List<Integer> inSyncReplicas(RegisteredTopic topic, int partition) {
        return topic.partitions().get(partition).replicas().stream()
                .filter(node -> leaders.isInSync(topic.partitionId(partition), node))
                .toList();
    }

    /** The replicas on nodes that the failure detector suspects. */
    public List<Integer> offlineReplicas(RegisteredTopic topic, int partition) {
        return topic.partitions().get(partition).replicas().stream()
                .filter(liveness::suspects)
                .toList();
    }

    /** The node that coordinates groups and Kafka's transactions; 0 if unknown. */
    public int coordinatorId() {
        int leader = metadata.leaderId();
        return leader == 0 ? liveness.metadataLeader() : leader;
    }

    /** See {@link Liveness#isIsolated}. */
    public boolean isIsolated() {
        return liveness.isIsolated();
    }

    /** See {@link Liveness#kafkaAddress}. */
    public Optional<NodeAddress> kafkaAddress(int node, String listener) {
        return liveness.kafkaAddress(node, listener);
    }

    /** See {@link Liveness#lastKafkaAddresses}. */
    public Optional<Map<String, NodeAddress>> lastKafkaAddresses(int node) {
        return liveness.lastKafkaAddresses(node);
    }

    /**
     * Handles a request for preferred leader elections. The current leader transfers leadership on its own once the
     * preferred replica has caught up, so this method only waits. Unclean elections could lose records and are always
     * refused.
     *
     * @return a result for each partition that exists
     */
    public CompletableFuture<Map<PartitionId, Election>> elect(
            Collection<PartitionId> ids, boolean unclean, Duration timeout) {
        MetadataImage image = metadata.image();
        Map<PartitionId, Election> results = new HashMap<>();
        Map<PartitionId, Integer> pending = new ConcurrentHashMap<>();
        ids.stream().filter(image::contains).distinct().forEach(id -> {
            RegisteredTopic topic = image.topic(id.topicId()).orElseThrow();
            int preferred = new LeaderPreference(image, topic).preferredLeader(id.partition());
            Election election = election(leaderId(id), preferred, unclean);
            results.put(id, election);
            if (election.outcome() == Outcome.ELECTED) {
                pending.put(id, preferred);
            }
        });
        var transferred = leaders.await(
                () -> {
                    pending.entrySet().removeIf(entry -> leaderId(entry.getKey()) == entry.getValue());
                    return CompletableFuture.completedFuture(pending.isEmpty());
                },
                timeout);
        return Futures.mapCancellable(transferred, inTime -> {
            pending.forEach((id, node) -> results.put(
                    id,
                    new Election(
                            Outcome.TIMED_OUT, "node " + node + " does not lead yet; it will once it has caught up")));
            return results;
        });
    }

    private Election election(int leader, int preferred, boolean unclean) {
        if (leader == preferred || (unclean && leader != 0)) {
            return new Election(Outcome.NOT_NEEDED, "node " + leader + " leads");
        } else if (unclean) {
            return new Election(
                    Outcome.UNCLEAN_REFUSED,
                    "a replica that lacks acknowledged records never leads: start a majority of its replicas");
        }
        return liveness.suspects(preferred)
                ? new Election(Outcome.PREFERRED_UNAVAILABLE, "node " + preferred + " is unreachable: start it")
                : new Election(Outcome.ELECTED, null);
    }

    /** The node id of the partition's leader; 0 if there is no leader. */
    private int leaderId(PartitionId id) {
        return find(id).map(LeaderAndEpoch::nodeId).orElse(0);
    }

    /**
     * Waits until new partitions have their final leaders, the topic is deleted, or the timeout expires. The final
     * leader is the preferred leader, or any elected leader if the preferred node may not lead.
     *
     * <p>Kafka assigns the preferred leaders when it creates partitions, and its clients rely on that. They cache a
     * response without a leader for minutes, and with {@code acks=0} they do not notice that a leader has moved.
     *
     * @param firstPartition the first of the new partitions
     * @return how many of the new partitions have no leader at all at the end of the wait
     */
    public CompletableFuture<Long> awaitPreferredLeaders(UUID topicId, int firstPartition, Duration timeout) {
        Supplier<Stream<NewPartition>> partitions = () -> metadata.image().topic(topicId).stream()
                .flatMap(topic -> IntStream.range(
                                firstPartition, topic.partitions().size())
                        .mapToObj(partition -> new NewPartition(
                                leaderId(topic.partitionId(partition)),
                                new LeaderPreference(metadata.image(), topic).preferredLeader(partition))));
        return leaders.await(
                        () -> CompletableFuture.completedFuture(partitions.get().allMatch(this::isSettled)), timeout)
                .thenApply(settled -> settled
                        ? 0
                        : partitions
                                .get()
                                .filter(partition -> partition.leader() == 0)
                                .count());
    }

    /**
     * Returns whether the partition has its final leader. The final leader is the preferred leader or, if that node may
     * not lead, whichever node was elected.
     */
    private boolean isSettled(NewPartition partition) {
        return partition.leader() == partition.preferred()
                || (partition.leader() != 0 && !liveness.mayLead(partition.preferred()));
    }

    /**
     * Waits until every partition of these topics has a leader whose node responds, or the timeout expires.
     *
     * <p>A client may notice that a leader has died before this node does. If Kafka's Java client is then given the
     * dead leader again, it backs off for up to a second.
     *
     * @param timeout the maximum wait. If another request is already waiting for a topic, this call shares that wait
     *     and its timeout
     */
    public CompletableFuture<Void> awaitLiveLeaders(Collection<RegisteredTopic> topics, Duration timeout) {
        CompletableFuture<Void> all = CompletableFuture.allOf(topics.stream()
                .map(topic -> hasLiveLeaders(topic)
                        .thenCompose(
                                live -> live ? CompletableFuture.completedFuture(null) : sharedWait(topic, timeout)))
                .toArray(CompletableFuture[]::new));
        return all.isDone() ? all : all.thenRunAsync(() -> {}, executor);
    }

    private CompletableFuture<Void> sharedWait(RegisteredTopic topic, Duration timeout) {
        CompletableFuture<Void> wait = new CompletableFuture<>();
        CompletableFuture<Void> earlier = waits.putIfAbsent(topic.id(), wait);
        if (earlier != null) {
            return earlier;
        }
        leaders.await(() -> hasLiveLeaders(topic), timeout).whenComplete((live, failure) -> {
            removeWaitOnceLive(topic, failure == null && live);
            wait.complete(null);
        });
        return wait;
    }

    private void removeWaitOnceLive(RegisteredTopic topic, boolean live) {
        if (live || metadata.image().topic(topic.id()).isEmpty()) {
            waits.remove(topic.id());
        } else {
            timer.after(
                    LEADERLESS_POLL_INTERVAL,
                    () -> hasLiveLeaders(topic)
                            .whenComplete((now, failure) -> removeWaitOnceLive(topic, failure != null || now)));
        }
    }

    private CompletableFuture<Boolean> hasLiveLeaders(RegisteredTopic topic) {
        Set<Integer> nodes = new HashSet<>();
        for (int partition = 0; partition < topic.partitions().size(); partition++) {
            nodes.add(leaderId(topic.partitionId(partition)));
        }
        if (nodes.contains(0)) {
            return CompletableFuture.completedFuture(false);
        }
        nodes.remove(nodeId);
        CompletableFuture<Boolean> all = CompletableFuture.completedFuture(true);
        for (int node : nodes) {
            all = all.thenCombine(liveness.isResponsive(node), Boolean::logicalAnd);
        }
        return all;
    }
}
