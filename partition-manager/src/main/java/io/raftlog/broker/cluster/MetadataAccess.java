package io.raftlog.broker.cluster;

import io.raftlog.broker.runtime.Answer;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.common.Futures;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.MetadataState;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.TopicRules;
import io.raftlog.metadata.v1.Command;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.raft.ProposalRejectedException;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Reads and changes the metadata for request handlers. A change is answered with its real outcome, and a read can be
 * linearizable.
 *
 * <p>Thread-safe.
 */
public final class MetadataAccess {
    private static final Duration BETWEEN_BARRIERS = Duration.ofMillis(200);
    private static final String SEE_NODES = "see which nodes run: raftlog cluster health";

    private final MetadataGroup group;
    private final LatestMetadata images;
    private final Duration timeout;
    private final Executor executor;
    private final CoalescedCalls catchUp;

    /** @param timeout how long this node's copy may take to show a committed change */
    public MetadataAccess(
            MetadataGroup group, LatestMetadata images, Duration timeout, RequestTimer timer, Executor executor) {
        this.group = group;
        this.images = images;
        this.timeout = timeout;
        this.executor = executor;
        this.catchUp = new CoalescedCalls(
                () -> group.propose(Commands.barrier())
                        .thenCompose(this::applied)
                        .thenApply(image -> null),
                timer,
                BETWEEN_BARRIERS);
    }

    public MetadataImage image() {
        return images.latest();
    }

    public int leaderId() {
        return group.leaderId();
    }

    /** An image with everything that was committed when this was called. Concurrent callers share one barrier entry. */
    public CompletableFuture<MetadataImage> caughtUp() {
        return catchUp.next().thenApplyAsync(done -> images.latest(), executor);
    }

    /** {@link #caughtUp()}, or the reason why it failed. */
    public CompletableFuture<Answer<MetadataImage>> freshImage() {
        return caughtUp()
                .handle((image, failure) -> image == null
                        ? Answer.refused(unavailable("nothing was changed, and", failure))
                        : Answer.of(image));
    }

    /** Finds a topic by name. Before it counts as unknown, it is looked up again in an up-to-date image. */
    public CompletableFuture<Answer<RegisteredTopic>> topic(String name) {
        return topic(
                "topic \"" + name + "\"",
                image -> image.topic(name),
                image -> TopicRules.unknownTopic(name, image.topics().keySet()));
    }

    /** As {@link #topic(String)}. */
    public CompletableFuture<Answer<RegisteredTopic>> topic(UUID id) {
        return topic("the topic with id " + id, image -> image.topic(id), image -> TopicRules.unknownTopicId(id));
    }

    private CompletableFuture<Answer<RegisteredTopic>> topic(
            String what,
            Function<MetadataImage, Optional<RegisteredTopic>> find,
            Function<MetadataImage, Refusal> unknown) {
        Optional<RegisteredTopic> known = find.apply(image());
        if (known.isPresent()) {
            return CompletableFuture.completedFuture(Answer.of(known.get()));
        }
        return caughtUp()
                .handle((image, failure) -> image == null
                        ? Answer.refused(unavailable(what + " is not known to this node, and", failure))
                        : find.apply(image).map(Answer::of).orElseGet(() -> Answer.refused(unknown.apply(image))));
    }

    /** The answer of the metadata group, without waiting for this node's image. */
    public CompletableFuture<Answer<MetadataReply>> propose(Command command) {
        return group.propose(command)
                .handleAsync(
                        (reply, failure) -> {
                            if (reply == null) {
                                return Answer.refused(unavailable("the change was proposed, but", failure));
                            }
                            if (reply instanceof MetadataReply.Refused refused) {
                                return Answer.refused(refused.refusal());
                            }
                            return Answer.of(reply);
                        },
                        executor);
    }

    /** Proposes a change and answers once this node's own image shows it. */
    public CompletableFuture<Answer<MetadataImage>> change(Command command) {
        return propose(command).thenCompose(answer -> {
            if (answer instanceof Answer.Refused<MetadataReply> refused) {
                return CompletableFuture.completedFuture(refused.as());
            }
            return applied(((Answer.Given<MetadataReply>) answer).value())
                    .handleAsync(
                            (image, failure) -> failure == null
                                    ? Answer.of(image)
                                    : Answer.refused(
                                            ErrorCode.METADATA_UNAVAILABLE,
                                            "the change is made, but this node's copy of the metadata does not show it yet",
                                            SEE_NODES),
                            executor);
        });
    }

    /** Completes once this node's image shows what was answered. */
    private CompletableFuture<MetadataImage> applied(MetadataReply reply) {
        return reply instanceof MetadataReply.Done done
                ? images.atLeast(done.version()).orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                : CompletableFuture.failedFuture(new IllegalStateException("a command was answered with " + reply));
    }

    /** What a change would result in, computed on a copy of the up-to-date state. */
    public CompletableFuture<Answer<MetadataImage>> dryRun(Command command) {
        return freshImage()
                .thenApply(fresh -> fresh instanceof Answer.Given<MetadataImage> image
                        ? tryOn(new MetadataState(image.value()), command)
                        : fresh);
    }

    private static Answer<MetadataImage> tryOn(MetadataState state, Command command) {
        return state.apply(command) instanceof MetadataReply.Refused refused
                ? Answer.refused(refused.refusal())
                : Answer.of(state.image());
    }

    private static Refusal unavailable(String what, Throwable failure) {
        Throwable cause = Futures.cause(failure);
        if (cause instanceof ProposalRejectedException) {
            return new Refusal(
                    ErrorCode.NOT_READY,
                    "the metadata group takes no proposals at the moment: " + cause.getMessage(),
                    "try again shortly");
        }
        return unanswered(what, cause);
    }

    /** The change may be made, so clients must not repeat it. */
    private static Refusal unanswered(String what, Throwable failure) {
        return new Refusal(
                ErrorCode.METADATA_UNAVAILABLE,
                what + " the metadata group did not answer in time: " + Futures.cause(failure),
                SEE_NODES);
    }
}
