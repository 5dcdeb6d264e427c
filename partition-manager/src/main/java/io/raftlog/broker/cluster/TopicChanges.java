package io.raftlog.broker.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.common.Futures;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.TopicProposal;
import io.raftlog.metadata.v1.Command;
import io.raftlog.protocol.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides and proposes this node's changes of topics, in rounds. A round takes all waiting requests, and decides each as
 * if the earlier ones had been applied. So a thousand topics that are created at once are spread like a thousand in a
 * row, and the retries of a client do not pile up in a slow metadata group.
 *
 * <p>Thread-safe.
 */
final class TopicChanges {
    private static final class Change {
        private final Command request;
        private final CompletableFuture<MetadataImage> result = new CompletableFuture<>();

        /** Why the metadata group has refused the last proposal; null if it has refused none. */
        private volatile @Nullable RequestException conflict;

        private volatile boolean timedOut;

        Change(Command request) {
            this.request = request;
        }
    }

    private final Supplier<CompletableFuture<MetadataImage>> barrier;
    private final Function<Command, CompletableFuture<MetadataImage>> propose;
    private final Consumer<Runnable> afterTimeout;
    private final Executor executor;

    @GuardedBy("this")
    private List<Change> waiting = new ArrayList<>();

    @GuardedBy("this")
    private boolean running;

    /**
     * @param barrier returns an image with every change that was committed before the call
     * @param propose completes when this node has applied the command
     * @param afterTimeout runs a task once a request has been retried for long enough
     */
    TopicChanges(
            Supplier<CompletableFuture<MetadataImage>> barrier,
            Function<Command, CompletableFuture<MetadataImage>> propose,
            Consumer<Runnable> afterTimeout,
            Executor executor) {
        this.barrier = barrier;
        this.propose = propose;
        this.afterTimeout = afterTimeout;
        this.executor = executor;
    }

    /** See {@link MetadataAccess#changeTopics}. */
    CompletableFuture<MetadataImage> submit(Command request) {
        var change = new Change(request);
        boolean idle;
        synchronized (this) {
            waiting.add(change);
            idle = !running;
            running = true;
        }
        if (idle) {
            nextRound();
        }
        return change.result;
    }

    private void nextRound() {
        List<Change> round;
        synchronized (this) {
            round = takeWaiting();
            running = !round.isEmpty();
        }
        if (round.isEmpty()) {
            return;
        }
        CompletableFuture.completedFuture(barrier)
                .thenCompose(Supplier::get)
                .thenComposeAsync(image -> proposeAll(round, image), executor)
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        // The requests that have come meanwhile share the timeout, so that none waits for two.
                        round.addAll(takeWaiting());
                        round.forEach(change -> change.result.completeExceptionally(failure));
                    }
                    round.removeIf(change -> change.result.isDone());
                    synchronized (this) {
                        waiting.addAll(0, round);
                    }
                    nextRound();
                });
    }

    private synchronized List<Change> takeWaiting() {
        List<Change> all = waiting;
        waiting = new ArrayList<>();
        return all;
    }

    /** The changes that have no result afterwards go into the next round. */
    private CompletableFuture<?> proposeAll(List<Change> round, MetadataImage committed) {
        List<CompletableFuture<?>> inFlight = new ArrayList<>();
        MetadataImage image = committed;
        for (Change change : round) {
            TopicProposal proposal = TopicProposal.decide(image, change.request);
            RequestException conflict = change.conflict;
            if (proposal.next().version() == image.version()) {
                // Such an outcome must not rest on a proposal of this round, which may still fail.
                if (inFlight.isEmpty()) {
                    proposal.refusal()
                            .ifPresentOrElse(
                                    refusal -> change.result.completeExceptionally(new RequestException(refusal)),
                                    () -> change.result.complete(committed));
                }
            } else if (conflict != null && change.timedOut) {
                change.result.completeExceptionally(conflict);
            } else {
                image = proposal.next();
                inFlight.add(propose.apply(proposal.command())
                        .thenAccept(change.result::complete)
                        .exceptionally(failure -> failed(change, RequestException.unwrap(failure))));
            }
        }
        return Futures.all(inFlight);
    }

    private @Nullable Void failed(Change change, RequestException failure) {
        if (failure.code() == ErrorCode.METADATA_UNAVAILABLE || failure.code() == ErrorCode.NOT_READY) {
            change.result.completeExceptionally(failure);
            return null;
        }
        // The proposal was valid when it was decided, so another command has come first.
        if (change.conflict == null) {
            afterTimeout.accept(() -> change.timedOut = true);
        }
        change.conflict = failure;
        return null;
    }
}
