package io.raftlog.broker.group.hosted;

import io.raftlog.broker.group.ConsumerGroupInfo.Description;
import io.raftlog.broker.group.ConsumerGroupInfo.Listed;
import io.raftlog.broker.group.ConsumerGroupInfo.Rebalance;
import io.raftlog.broker.group.GroupCoordinator;
import io.raftlog.broker.group.GroupHeartbeats.Heartbeat;
import io.raftlog.broker.group.GroupHeartbeats.HeartbeatReply;
import io.raftlog.broker.group.GroupHeartbeats.MemberEpoch;
import io.raftlog.broker.group.GroupHeartbeats.Origin;
import io.raftlog.broker.group.GroupOffsets.AllOffsets;
import io.raftlog.broker.group.GroupOffsets.Commit;
import io.raftlog.broker.group.GroupOffsets.Committed;
import io.raftlog.broker.group.GroupOffsets.PastReset;
import io.raftlog.broker.group.GroupOffsets.Reset;
import io.raftlog.broker.group.hosted.GroupIndex.MemberKey;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.common.DaemonThreads;
import io.raftlog.common.Futures;
import io.raftlog.metadata.GroupLog;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.MetadataLeadership;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.net.InetAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.GroupMaxSizeReachedException;
import org.apache.kafka.common.errors.NotCoordinatorException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers requests to the coordinator of consumer groups on a node. There is one while the node leads the metadata group,
 * see {@link CoordinatorLifecycle}.
 *
 * <p>Thread-safe.
 */
public final class HostedGroups implements GroupCoordinator, MetadataLeadership, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HostedGroups.class);
    private static final int MOST_PENDING = 20_000;

    private final GroupSettings settings;
    private final LatestMetadata images;
    private final CoordinatorLifecycle coordinator;
    private final Executor answers;
    private final Runnable closing;
    private final AtomicInteger pending = new AtomicInteger();

    HostedGroups(
            GroupSettings settings,
            LatestMetadata images,
            Supplier<CoordinatorThreads> environments,
            Executor lifecycle,
            RequestTimer timer,
            Executor answers,
            Runnable closing) {
        this.settings = settings;
        this.images = images;
        this.coordinator = new CoordinatorLifecycle(settings, images, environments, lifecycle, timer);
        this.answers = answers;
        this.closing = closing;
    }

    /**
     * @param clock for the expiry of unused groups
     * @param answers runs the callbacks of answers
     */
    public static HostedGroups create(
            GroupSettings settings, LatestMetadata images, InstantSource clock, RequestTimer timer, Executor answers) {
        ExecutorService lifecycle = Executors.newSingleThreadExecutor(DaemonThreads.named("raftlog-groups-lifecycle"));
        // Its first use registers a shutdown hook, which fails if a node becomes coordinator while it stops.
        lifecycle.execute(KafkaYammerMetrics::defaultRegistry);
        return new HostedGroups(
                settings, images, () -> CoordinatorThreads.real(clock), lifecycle, timer, answers, lifecycle::shutdown);
    }

    @Override
    public void began(GroupLog groups) {
        coordinator.began(groups);
    }

    @Override
    public void ended() {
        coordinator.ended();
    }

    GroupSettings settings() {
        return settings;
    }

    /** What an operator should know about the coordinator. */
    public List<StatusNotice> notices() {
        return coordinator.notices();
    }

    @Override
    public CompletableFuture<Answer<HeartbeatReply>> heartbeat(Heartbeat heartbeat) {
        AtomicBoolean changed = new AtomicBoolean();
        AtomicInteger sessionTimeoutMs = new AtomicInteger();
        return write(
                heartbeat.groupId(),
                "heartbeat",
                operations -> {
                    var result = operations.heartbeat(heartbeat);
                    sessionTimeoutMs.set(operations.overrides().sdkSessionTimeoutMs(heartbeat.groupId()));
                    changed.set(!result.records().isEmpty() || operations.unsettled(heartbeat.groupId()));
                    return result;
                },
                answer -> {
                    if (changed.get()) {
                        settle(heartbeat.groupId());
                    }
                    return KafkaMessages.reply(answer, sessionTimeoutMs.get());
                });
    }

    /** This note is only for displays. If it fails, the next heartbeat writes it. */
    void settle(String groupId) {
        CoordinatorEpoch now = coordinator.epoch();
        if (now != null) {
            now.write("settle", operations -> operations.settle(groupId)).exceptionally(failure -> {
                LOG.debug("cannot record that group {} has settled: {}", groupId, failure.toString());
                return null;
            });
        }
    }

    @Override
    public CompletableFuture<Answer<Boolean>> news(String groupId, UUID memberId, Duration longest) {
        var member = new MemberKey(groupId, memberId.toString());
        // A waiting member does not count as a pending request: each member waits at most once.
        return read(groupId, "news", (operations, end) -> operations.news(member))
                .thenCompose(answer -> answer instanceof Answer.Given<CompletableFuture<Boolean>> waiting
                        ? waiting.value()
                                .completeOnTimeout(false, longest.toMillis(), TimeUnit.MILLISECONDS)
                                .thenApplyAsync(Answer::of, answers)
                        : CompletableFuture.completedFuture(
                                ((Answer.Refused<CompletableFuture<Boolean>>) answer).as()));
    }

    @Override
    public CompletableFuture<Answer<Committed>> commit(Commit commit) {
        return commit.transaction()
                .map(producer -> run(
                        commit.groupId(),
                        // Not known; and nothing counts before the transaction is committed.
                        () -> true,
                        now -> now.write(
                                "commit-in-transaction",
                                producer,
                                operations -> operations.commitInTransaction(commit, producer)),
                        Function.<Committed>identity()))
                .orElseGet(() -> write(
                        commit.groupId(), "commit", operations -> operations.commit(commit), Function.identity()));
    }

    @Override
    public CompletableFuture<Answer<AllOffsets>> offsets(String groupId, Optional<MemberEpoch> member) {
        return confirmed(() -> read(groupId, "offsets", (operations, end) -> operations.offsets(groupId, member, end)));
    }

    @Override
    public CompletableFuture<Answer<AllOffsets>> stableOffsets(
            String groupId, Optional<MemberEpoch> member, Collection<PartitionId> partitions) {
        // As a write: a read would not see offsets that are on their way to a majority.
        return confirmed(() -> write(
                groupId,
                "stable-offsets",
                operations -> new CoordinatorResult<>(List.of(), operations.stableOffsets(groupId, member, partitions)),
                Function.identity()));
    }

    private <T> CompletableFuture<Answer<T>> confirmed(Supplier<CompletableFuture<Answer<T>>> question) {
        CoordinatorEpoch now = coordinator.epoch();
        if (now == null) {
            return CompletableFuture.completedFuture(Answer.refused(notHere()));
        }
        // Another coordinator may have accepted commits since, without this node knowing that it no longer leads.
        return now.confirmed()
                .handle((confirmed, failure) -> failure == null)
                .thenCompose(leads -> leads
                        ? question.get()
                        : CompletableFuture.completedFuture(Answer.refused(
                                ErrorCode.NOT_COORDINATOR,
                                "this node could not confirm that it still coordinates consumer groups",
                                "")));
    }

    @Override
    public CompletableFuture<Answer<List<Listed>>> list() {
        return read("", "list", (operations, end) -> operations.views().list(end));
    }

    @Override
    public CompletableFuture<Answer<Description>> describe(String groupId) {
        return read(groupId, "describe", (operations, end) -> {
            ConsumerGroupInfoReader.Seen seen = operations.views().describe(groupId, end);
            return new Description(
                    groupId,
                    seen.state(),
                    seen.epoch(),
                    seen.assignor(),
                    seen.members(),
                    operations.overrides().sdkHeartbeatIntervalMs(groupId),
                    operations.overrides().sdkSessionTimeoutMs(groupId));
        });
    }

    @Override
    public CompletableFuture<Answer<List<Rebalance>>> history(String groupId) {
        return read(groupId, "history", (operations, end) -> operations.history(groupId, end));
    }

    @Override
    public CompletableFuture<Answer<Committed>> reset(Reset reset) {
        return write(reset.groupId(), "reset", operations -> operations.reset(reset), Function.identity());
    }

    @Override
    public CompletableFuture<Answer<PastReset>> lastReset(String groupId) {
        return read(groupId, "last-reset", (operations, end) -> operations.lastReset(groupId));
    }

    @Override
    public CompletableFuture<Answer<Committed>> undo(String groupId, PastReset reset) {
        return write(groupId, "undo", operations -> operations.undo(groupId, reset, ownOrigin()), Function.identity());
    }

    @Override
    public CompletableFuture<Answer<String>> delete(String groupId) {
        return write(groupId, "delete", operations -> operations.delete(groupId, ownOrigin()), Function.identity());
    }

    /** Calls the library with Kafka's own messages. Fails with Kafka's exceptions. */
    <T> CompletableFuture<T> ask(
            String name, Function<GroupOperations, CoordinatorResult<T, CoordinatorRecord>> operation) {
        return ask(now -> now.write(name, operation));
    }

    /** Completes once this node has confirmed that it still coordinates groups. */
    CompletableFuture<Void> confirmLeadership() {
        return ask(now -> now.confirmed().exceptionally(failure -> {
            throw Errors.NOT_COORDINATOR.exception();
        }));
    }

    /** The epoch in which this node coordinates groups and transactions; refused while it does not. */
    public Answer<Long> epoch() {
        CoordinatorEpoch now = coordinator.epoch();
        return now == null ? Answer.refused(notHere()) : Answer.of(now.number());
    }

    /** Settles the offsets that a producer committed in a transaction. Fails unless this node coordinates groups. */
    public CompletableFuture<Void> endTransaction(long producerId, short producerEpoch, boolean committed) {
        return ask(now -> now.end(producerId, producerEpoch, committed));
    }

    <T> CompletableFuture<T> ask(Function<CoordinatorEpoch, CompletableFuture<T>> work) {
        CoordinatorEpoch now = coordinator.epoch();
        if (now == null) {
            Errors error = coordinator.isLeading() ? Errors.COORDINATOR_LOAD_IN_PROGRESS : Errors.NOT_COORDINATOR;
            return CompletableFuture.failedFuture(error.exception());
        }
        if (pending.incrementAndGet() > MOST_PENDING) {
            pending.decrementAndGet();
            return CompletableFuture.failedFuture(Errors.COORDINATOR_NOT_AVAILABLE.exception());
        }
        CompletableFuture<T> done;
        try {
            // A client that has changed a topic or a setting finds the change in effect.
            now.update(images.latest());
            done = work.apply(now);
        } catch (RejectedExecutionException | NotCoordinatorException closed) {
            done = CompletableFuture.failedFuture(Errors.NOT_COORDINATOR.exception());
        }
        return done.whenComplete((result, failure) -> pending.decrementAndGet());
    }

    private static Origin ownOrigin() {
        return new Origin("raftlog", InetAddress.getLoopbackAddress());
    }

    private <T, R> CompletableFuture<Answer<R>> write(
            String groupId,
            String name,
            Function<GroupOperations, CoordinatorResult<T, CoordinatorRecord>> operation,
            Function<T, R> answer) {
        AtomicBoolean begun = new AtomicBoolean();
        return run(
                groupId,
                begun::get,
                now -> now.write(name, operations -> {
                    var result = operation.apply(operations);
                    begun.set(!result.records().isEmpty());
                    return result;
                }),
                answer);
    }

    private <R> CompletableFuture<Answer<R>> read(
            String groupId, String name, BiFunction<GroupOperations, Long, R> operation) {
        return run(groupId, () -> false, now -> now.read(name, operation), Function.identity());
    }

    private <T, R> CompletableFuture<Answer<R>> run(
            String groupId,
            Supplier<Boolean> begun,
            Function<CoordinatorEpoch, CompletableFuture<T>> work,
            Function<T, R> answer) {
        CoordinatorEpoch now = coordinator.epoch();
        if (now == null) {
            return CompletableFuture.completedFuture(Answer.refused(notHere()));
        }
        if (pending.incrementAndGet() > MOST_PENDING) {
            pending.decrementAndGet();
            return CompletableFuture.completedFuture(Answer.refused(
                    ErrorCode.BUSY,
                    MOST_PENDING + " requests wait for the coordinator of consumer groups",
                    "try again shortly"));
        }
        CompletableFuture<T> done;
        try {
            done = work.apply(now);
        } catch (RuntimeException e) {
            done = CompletableFuture.failedFuture(e);
        }
        return done.whenComplete((result, failure) -> pending.decrementAndGet())
                .handleAsync(
                        (result, failure) -> failure == null
                                ? Answer.of(answer.apply(result))
                                : Answer.refused(refusal(groupId, failure, begun.get())),
                        answers);
    }

    private Refusal refusal(String groupId, Throwable failure, boolean begun) {
        Throwable cause = Futures.cause(failure);
        if (cause instanceof GroupRefusedException refused) {
            return refused.refusal();
        }
        if (cause instanceof GroupMaxSizeReachedException) {
            return settings.limits().noMoreMembers(groupId);
        }
        return CoordinatorRefusals.of(groupId, cause, begun).orElseThrow(() -> new CompletionException(cause));
    }

    private Refusal notHere() {
        return coordinator.isLeading()
                ? Refusal.of(ErrorCode.COORDINATOR_LOADING, "this node is loading the state of consumer groups")
                : Refusal.of(ErrorCode.NOT_COORDINATOR, "this node does not coordinate consumer groups");
    }

    @Override
    public void close() {
        ended();
        closing.run();
    }
}
