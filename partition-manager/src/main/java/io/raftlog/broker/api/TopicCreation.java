package io.raftlog.broker.api;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.common.Futures;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.TopicRules;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.protocol.v1.AlterTopicRequest;
import io.raftlog.protocol.v1.CreateTopicRequest;
import io.raftlog.protocol.v1.CreateTopicResponse;
import io.raftlog.protocol.v1.TopicInfo;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates topics and partitions with Kafka's semantics, on top of {@link TopicHandler}. Names must not collide,
 * and missing topics can be created automatically. Futures wait for the
 * {@linkplain LeaderHandler#awaitPreferredLeaders leaders} of the new partitions, and fail with {@code TIMED_OUT} if a
 * partition has none in time. The partitions exist nevertheless.
 *
 * <p>Thread-safe.
 */
public final class TopicCreation {
    private static final Logger LOG = LoggerFactory.getLogger(TopicCreation.class);

    /**
     * How long an automatic creation waits for leaders. Metadata requests carry no timeout, and the shortest default
     * timeout among clients is five seconds.
     */
    private static final Duration AUTO_CREATION_LEADER_WAIT = Duration.ofSeconds(3);

    /** A request creates at most this many topics automatically. The client asks again for those that are missing. */
    private static final int MAX_AUTO_CREATIONS = 100;

    /** @param assignments as for {@link TopicHandler#create} */
    public record NewTopic(CreateTopicRequest.Builder request, List<List<Integer>> assignments) {}

    private final boolean createsMissing;
    private final Api api;
    private final TopicHandler topics;
    private final MetadataHandler metadata;
    private final LeaderHandler leaders;

    /** Automatic creations by topic name. Concurrent requests share one proposal and one wait for leaders. */
    private final Map<String, CompletableFuture<Void>> inFlight = new ConcurrentHashMap<>();

    /** @param createsMissing whether {@link #createMissing} is enabled */
    public TopicCreation(Api api, Handlers handlers, LeaderHandler leaders, boolean createsMissing) {
        this.createsMissing = createsMissing;
        this.api = api;
        this.topics = handlers.topics();
        this.metadata = handlers.metadata();
        this.leaders = leaders;
    }

    /**
     * The number of partitions that {@link #addPartitions} would add; 0 if the topic is unknown or already has at least
     * {@code count} partitions.
     */
    public static long newPartitions(MetadataImage image, String name, int count) {
        return image.topic(name)
                .map(topic -> Math.max(0, (long) count - topic.partitions().size()))
                .orElse(0L);
    }

    /** Throws if the topics of one request together add too many partitions. */
    public static void requireWithinLimit(long newPartitions) {
        if (newPartitions > TopicRules.MAX_NEW_PARTITIONS) {
            throw new RequestException(
                    ErrorCode.LIMIT_EXCEEDED,
                    "the request has " + newPartitions + " new partitions, more than " + TopicRules.MAX_NEW_PARTITIONS,
                    "send several requests");
        }
    }

    /** Fails if the name is invalid, is in use, or collides with the name of an existing topic. */
    private CompletableFuture<Void> requireFreeName(Caller caller, String name) {
        MetadataImage image = metadata.image();
        // If the name collides, check again in a fresh image, because the local image may still contain a deleted
        // topic.
        return (collidingTopic(name, image).isPresent()
                        ? metadata.freshImage()
                        : CompletableFuture.completedFuture(image))
                .thenAccept(current -> RequestException.throwIfPresent(checkName(caller, name, current)));
    }

    private Optional<Refusal> checkName(Caller caller, String name, MetadataImage image) {
        return TopicRules.checkNewName(name, image)
                .or(() -> collidingTopic(name, image)
                        .map(other -> Refusal.of(
                                ErrorCode.INVALID_NAME,
                                "topic " + name + " collides with "
                                        + (api.view(caller).showsTopic(other)
                                                ? "the existing topic " + other
                                                : "an existing topic"))));
    }

    /**
     * Finds an existing topic whose name equals this name, or differs only in '.' and '_', which Kafka treats as a
     * collision.
     */
    private static Optional<String> collidingTopic(String name, MetadataImage image) {
        String unified = name.replace('.', '_');
        return unified.contains("_")
                ? image.topics().keySet().stream()
                        .filter(other -> other.replace('.', '_').equals(unified))
                        .findFirst()
                : image.topic(name).map(RegisteredTopic::name);
    }

    /**
     * Creates a topic for a caller that has been authorized. Fails unless the node is ready, because some requests
     * that need no ready node create topics as a side effect.
     *
     * @param topic called only if the name is valid and not in use, so that an error in the name is reported first, as
     *     in Kafka
     * @param leaderWait the time that is left to wait for leaders; empty if the client does not wait
     */
    public CompletableFuture<TopicInfo> create(
            Caller caller, String name, Supplier<NewTopic> topic, Supplier<Optional<Duration>> leaderWait) {
        RequestException.throwIfPresent(api.notReady(caller));
        return requireFreeName(caller, name)
                .thenApply(free -> topic.get())
                .thenCompose(valid -> create(caller, valid.request().setName(name), valid.assignments(), leaderWait));
    }

    private CompletableFuture<TopicInfo> create(
            Caller caller,
            CreateTopicRequest.Builder request,
            List<List<Integer>> assignments,
            Supplier<Optional<Duration>> leaderWait) {
        requireProposable(assignments, metadata.image());
        return topics.create(caller, request.build(), assignments)
                .thenApply(CreateTopicResponse::getTopic)
                .thenCompose(topic -> requireLeaders(
                                ByteStrings.uuid(topic.getTopicId()), topic.getName(), 0, leaderWait.get())
                        .thenApply(led -> topic));
    }

    private CompletableFuture<Void> requireLeaders(
            UUID topicId, String name, int firstPartition, Optional<Duration> timeout) {
        if (timeout.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return leaders.awaitPreferredLeaders(topicId, firstPartition, timeout.get())
                .thenAccept(leaderless -> {
                    if (leaderless > 0) {
                        throw new RequestException(
                                ErrorCode.TIMED_OUT,
                                "the new partitions of topic " + name + " exist, but " + leaderless
                                        + " of them have no leader yet",
                                "do not create them again; see their leaders: "
                                        + ShellCommand.of("topic describe", name));
                    }
                });
    }

    /**
     * Increases a topic's partition count to {@code count}. Most record keys then hash to a different partition.
     *
     * @param image a fresh image
     * @param assignments the nodes of each new partition; null to let the cluster choose
     */
    public CompletableFuture<?> addPartitions(
            Caller caller,
            MetadataImage image,
            String name,
            int count,
            @Nullable List<List<Integer>> assignments,
            boolean dryRun,
            Supplier<Optional<Duration>> leaderWait) {
        RegisteredTopic topic = metadata.requireTopic(name, image);
        int before = topic.partitions().size();
        if (count <= before) {
            throw new RequestException(
                    ErrorCode.INVALID_PARTITION_COUNT,
                    "the topic already has " + before + " partitions; " + count + " would be no increase",
                    "");
        } else if (assignments != null && assignments.size() != count - before) {
            throw new RequestException(
                    ErrorCode.INVALID_PLACEMENT, "each new partition needs one assignment", "or give null");
        }
        List<List<Integer>> nodes = Objects.requireNonNullElse(assignments, List.of());
        requireProposable(nodes, image);
        var change = AlterTopicRequest.newBuilder()
                .setName(name)
                .setPartitions(count)
                .setAcceptKeyOrderBreak(true)
                .setDryRun(dryRun);
        return topics.alter(caller, change.build(), nodes)
                .thenCompose(added -> requireLeaders(topic.id(), name, before, leaderWait.get()));
    }

    /** Bounds the size of the assignments, so that they fit into a command. The metadata group validates the rest. */
    private static void requireProposable(List<List<Integer>> assignments, MetadataImage image) {
        if (assignments.stream().anyMatch(nodes -> nodes.size() > image.nodes().size())) {
            throw new RequestException(
                    ErrorCode.INVALID_PLACEMENT, "an assignment has more nodes than the cluster", "");
        }
    }

    /**
     * If automatic creation is enabled, starts creating each of the given topics that is missing. The caller must have
     * been authorized to create them.
     */
    public void createMissing(Caller caller, Collection<String> names) {
        if (!createsMissing) {
            return;
        }
        MetadataImage image = metadata.image();
        List<String> missing = names.stream()
                .filter(name -> TopicRules.checkNewName(name, image).isEmpty())
                .limit(MAX_AUTO_CREATIONS)
                .toList();
        for (String name : missing) {
            CompletableFuture<Void> creation = new CompletableFuture<>();
            if (checkName(caller, name, metadata.image()).isEmpty() && inFlight.putIfAbsent(name, creation) == null) {
                createWithDefaults(caller, name).whenComplete((done, failure) -> {
                    inFlight.remove(name);
                    if (failure == null || RequestException.find(failure).isPresent()) {
                        creation.complete(null); // After a refusal, the client sees an unknown topic.
                    } else {
                        creation.completeExceptionally(failure);
                    }
                });
            }
        }
    }

    /** Whether {@link #createMissing} is enabled. */
    public boolean createsMissing() {
        return createsMissing;
    }

    /** Completes when all automatic creations of these topics have finished, successfully or not. */
    public CompletableFuture<?> awaitCreations(Collection<String> names) {
        return Futures.all(
                names.stream().map(inFlight::get).filter(Objects::nonNull).toList());
    }

    private CompletableFuture<?> createWithDefaults(Caller caller, String name) {
        return api.notReady(caller)
                .map(refusal -> new RequestException(refusal).<CreateTopicResponse>toFuture())
                .orElseGet(() -> topics.create(
                        caller, CreateTopicRequest.newBuilder().setName(name).build(), List.of()))
                .exceptionally(failure -> {
                    RequestException refused = RequestException.unwrap(failure);
                    if (refused.code() == ErrorCode.TOPIC_EXISTS) {
                        return null; // Another node has created it first.
                    }
                    LOG.info("cannot create topic {} for a client: {}", name, refused.refusal());
                    throw refused;
                })
                .thenCompose(exists -> metadata.topic(name))
                .thenCompose(topic -> leaders.awaitPreferredLeaders(topic.id(), 0, AUTO_CREATION_LEADER_WAIT));
    }
}
