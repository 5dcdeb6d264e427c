package io.raftlog.broker.cluster;

import io.raftlog.broker.runtime.KeyedExecutor;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.common.Futures;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.MetadataState;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.TopicProposal;
import io.raftlog.metadata.TopicRules;
import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.SecurityMode;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.raft.ProposalRejectedException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Reads and changes the metadata for request handlers. Futures fail with a {@link RequestException} whose code says
 * whether a change may have taken effect.
 *
 * <p>Thread-safe.
 */
public final class MetadataAccess {
    private static final Duration BARRIER_INTERVAL = Duration.ofMillis(200);
    private static final String NOTHING_CHANGED = "nothing was changed, and";
    private static final String HEALTH_HINT = "see which nodes run: raftlog cluster health";

    /**
     * Limits how often an error suggests similar topic names. Each search takes up to a millisecond, and one request
     * may have thousands of unknown names.
     */
    private static final int MAX_SUGGESTIONS_PER_SECOND = 32;

    private final Semaphore suggestions = new Semaphore(MAX_SUGGESTIONS_PER_SECOND);
    private final RequestTimer timer;
    private final MetadataGroup group;
    private final LatestMetadata images;
    private final Duration timeout;
    private final Executor executor;
    private final KeyedExecutor dryRuns;
    private final CoalescedCalls catchUp;
    private final TopicChanges topicChanges;

    /** @param timeout how long this node may take to apply a committed change */
    public MetadataAccess(
            MetadataGroup group, LatestMetadata images, Duration timeout, RequestTimer timer, Executor executor) {
        this.group = group;
        this.timer = timer;
        this.images = images;
        this.timeout = timeout;
        this.executor = executor;
        this.dryRuns = new KeyedExecutor(executor);
        this.catchUp = new CoalescedCalls(() -> barrier().thenApply(image -> null), timer, BARRIER_INTERVAL);
        this.topicChanges = new TopicChanges(
                () -> barrier().exceptionally(failure -> {
                    throw unavailable(NOTHING_CHANGED, failure);
                }),
                this::change,
                task -> timer.after(timeout, task),
                executor);
    }

    private CompletableFuture<MetadataImage> barrier() {
        return group.propose(Commands.barrier()).thenCompose(this::applied);
    }

    /** This node's metadata image, which may be stale. */
    public MetadataImage image() {
        return images.latest();
    }

    /** The transactional id that owns a producer id in this node's copy; empty for a producer without transactions. */
    public Optional<String> transactionalIdOf(long producerId) {
        return images.transactions().ofProducer(producerId).map(Transaction::id);
    }

    /** The leader of the metadata group; 0 if unknown. */
    public int leaderId() {
        return group.leaderId();
    }

    /** The voters of the metadata group; empty if unknown. */
    public Set<Integer> voters() {
        return group.voters();
    }

    /**
     * Returns an image that includes every change committed before this call. Concurrent callers share one barrier
     * entry in the Raft log.
     */
    public CompletableFuture<MetadataImage> freshImage() {
        return freshImage(NOTHING_CHANGED);
    }

    private CompletableFuture<MetadataImage> freshImage(String errorPrefix) {
        return catchUp.next()
                .handleAsync(
                        (done, failure) -> {
                            if (failure != null) {
                                throw unavailable(errorPrefix, failure);
                            }
                            return image();
                        },
                        executor);
    }

    /**
     * Returns the local image if it contains all the given topics, and otherwise a fresh image; see
     * {@link #imageWhere}.
     */
    public CompletableFuture<MetadataImage> imageWith(Collection<String> topics) {
        return imageWhere(image -> image.topics().keySet().containsAll(topics));
    }

    /**
     * Returns this node's current image if it passes the test {@code sufficient}, and otherwise the result of
     * {@link #freshImage}. Falls back to the local image if the metadata group is unavailable.
     */
    public CompletableFuture<MetadataImage> imageWhere(Predicate<MetadataImage> sufficient) {
        MetadataImage image = image();
        return sufficient.test(image)
                ? CompletableFuture.completedFuture(image)
                : freshImage().exceptionally(failure -> image());
    }

    /**
     * Finds a topic by name. If the local image does not contain the topic, a fresh image is checked before the topic
     * is reported as unknown.
     */
    public CompletableFuture<RegisteredTopic> topic(String name) {
        return topic("topic \"" + name + "\"", image -> image.topic(name), image -> unknownTopic(name, image));
    }

    /** Finds a topic in an image, or throws UNKNOWN_TOPIC. */
    public RegisteredTopic requireTopic(String name, MetadataImage image) {
        return image.topic(name).orElseThrow(() -> new RequestException(unknownTopic(name, image)));
    }

    /** Returns the refusal for an unknown topic, for any caller. So it suggests no names if permissions are enforced. */
    public Refusal unknownTopic(String name, MetadataImage image) {
        return image.access().mode() == SecurityMode.ENFORCE
                ? TopicRules.unknownTopic(name, Set.of())
                : unknownTopic(name, image, topic -> true);
    }

    /**
     * Returns the refusal for an unknown topic. It suggests similar names, unless the rate limit for suggestions is
     * reached.
     *
     * @param shown whether the caller may see a topic's name
     */
    public Refusal unknownTopic(String name, MetadataImage image, Predicate<String> shown) {
        if (!suggestions.tryAcquire()) {
            return TopicRules.unknownTopic(name, Set.of());
        }
        timer.after(Duration.ofSeconds(1), suggestions::release);
        return TopicRules.unknownTopic(
                name, image.topics().keySet().stream().filter(shown).toList());
    }

    /** Finds a topic by id, in the same way as {@link #topic(String)}. */
    public CompletableFuture<RegisteredTopic> topic(UUID id) {
        return topic("the topic with id " + id, image -> image.topic(id), image -> TopicRules.unknownTopicId(id));
    }

    private CompletableFuture<RegisteredTopic> topic(
            String description,
            Function<MetadataImage, Optional<RegisteredTopic>> find,
            Function<MetadataImage, Refusal> unknown) {
        return find.apply(image())
                .map(CompletableFuture::completedFuture)
                .orElseGet(() -> freshImage(description + " is not known to this node, and")
                        .thenApply(image ->
                                find.apply(image).orElseThrow(() -> new RequestException(unknown.apply(image)))));
    }

    /** Proposes a change, without waiting until this node has applied it. */
    CompletableFuture<MetadataReply> propose(Command command) {
        return group.propose(command)
                .handleAsync(
                        (reply, failure) -> {
                            if (failure != null) {
                                throw unavailable("the change was proposed, but", failure);
                            }
                            return accepted(reply);
                        },
                        executor);
    }

    /** Proposes a change. Completes with this node's metadata image once the change is applied here. */
    public CompletableFuture<MetadataImage> change(Command command) {
        return propose(command)
                .thenCompose(reply -> applied(reply)
                        .handleAsync(
                                (image, failure) -> {
                                    if (failure != null) {
                                        throw new RequestException(
                                                ErrorCode.METADATA_UNAVAILABLE,
                                                "the change is made, but this node's copy of the metadata does not show it yet",
                                                HEALTH_HINT);
                                    }
                                    return image;
                                },
                                executor));
    }

    /**
     * @param dryRun whether to skip the proposal, and only apply the command to a private copy of the latest metadata
     */
    public CompletableFuture<MetadataImage> change(Command command, boolean dryRun) {
        if (!dryRun) {
            return change(command);
        }
        return freshImage().thenCompose(image -> compute(() -> dryRun(image, List.of(command))));
    }

    /**
     * Like {@link #change(Command, boolean)}, for a request that creates or alters a topic, or alters the defaults. This node
     * validates it and places its partitions; see {@link TopicProposal}.
     */
    public CompletableFuture<MetadataImage> changeTopics(Command request, boolean dryRun) {
        if (!dryRun) {
            return topicChanges.submit(request);
        }
        return freshImage()
                .thenCompose(image -> compute(() -> {
                    TopicProposal proposal = TopicProposal.decide(image, request);
                    RequestException.throwIfPresent(proposal.refusal());
                    return proposal.next();
                }));
    }

    /**
     * Runs a plan or a dry run. These are submitted to the executor one at a time, so that thousands of them do not
     * delay the fetches that share it.
     */
    public <T> CompletableFuture<T> compute(Supplier<T> expensive) {
        return dryRuns.supply(this, expensive);
    }

    /** Returns the image that the commands would lead to. Throws {@link RequestException} if one is refused. */
    public static MetadataImage dryRun(MetadataImage image, List<Command> commands) {
        var state = new MetadataState(image);
        commands.forEach(command -> accepted(state.apply(command)));
        return state.image();
    }

    private static MetadataReply accepted(MetadataReply reply) {
        if (reply instanceof MetadataReply.Refused refused) {
            throw new RequestException(refused.refusal());
        }
        return reply;
    }

    private CompletableFuture<MetadataImage> applied(MetadataReply reply) {
        return reply instanceof MetadataReply.Done done
                ? images.atLeast(done.version()).orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                : CompletableFuture.failedFuture(new IllegalStateException("unexpected reply to a command: " + reply));
    }

    /**
     * Maps a failed proposal to an error. The error is retriable only if the proposal was rejected, because the outcome
     * of any other failure is unknown.
     */
    private static RequestException unavailable(String prefix, Throwable failure) {
        Throwable cause = Futures.cause(failure);
        return cause instanceof ProposalRejectedException
                ? new RequestException(
                        ErrorCode.NOT_READY,
                        "the metadata group is not accepting proposals: " + cause.getMessage(),
                        "try again shortly")
                : new RequestException(
                        ErrorCode.METADATA_UNAVAILABLE,
                        prefix + " the metadata group did not respond in time: " + cause,
                        HEALTH_HINT);
    }
}
