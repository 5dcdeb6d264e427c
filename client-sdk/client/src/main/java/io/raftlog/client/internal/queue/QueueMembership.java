package io.raftlog.client.internal.queue;

import io.raftlog.client.StartFrom;
import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.QueueHeartbeatRequest;
import io.raftlog.protocol.v1.QueueHeartbeatResponse;
import io.raftlog.protocol.v1.QueueStart;
import io.raftlog.protocol.v1.QueuesGrpc;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Keeps a worker in its queue's group. The worker keeps its records and its partitions while the coordinator is unavailable. */
public final class QueueMembership {
    private static final int JOIN_EPOCH = 0;
    private static final int LEAVE_EPOCH = -1;
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(200);
    private static final Duration LEAVE_TIMEOUT = Duration.ofSeconds(5);

    private final ClusterRouter router;
    private final Executor loop;
    private final QueueHeartbeatRequest template;
    private final Consumer<Map<PartitionId, TopicPartition>> onAssignment;
    private final Consumer<Failure> onRefusal;
    private int epoch = JOIN_EPOCH;
    private CompletableFuture<?> inFlight = CompletableFuture.completedFuture(null);
    private boolean awaitsResponse;
    private long dueNanos;

    /** @param onRefusal receives a failure that no retry mends */
    public QueueMembership(
            ClusterRouter router,
            Executor loop,
            WorkerSettings settings,
            Consumer<Map<PartitionId, TopicPartition>> onAssignment,
            Consumer<Failure> onRefusal) {
        this.router = router;
        this.loop = loop;
        this.onAssignment = onAssignment;
        this.onRefusal = onRefusal;
        this.dueNanos = router.clock().nanoTime();
        QueueStart.Builder start = QueueStart.newBuilder();
        if (settings.start() instanceof StartFrom.At at) {
            start.setTimestamp(at.time().toEpochMilli());
        } else if (settings.start() instanceof StartFrom.End) {
            start.setLatest(true);
        }
        this.template = QueueHeartbeatRequest.newBuilder()
                .setQueue(settings.queue())
                .setMemberId(ByteStrings.of(settings.memberId()))
                .setClientId(router.clientId())
                .addAllTopics(settings.topics())
                .setStart(start)
                .build();
    }

    /** Sends a heartbeat if one is due. */
    public void tick(long nowNanos) {
        if (!awaitsResponse && nowNanos - dueNanos >= 0) {
            awaitsResponse = true;
            CompletableFuture<QueueHeartbeatResponse> response = send(epoch, router.requestTimeout());
            inFlight = response;
            response.whenCompleteAsync(this::received, loop);
        }
    }

    private CompletableFuture<QueueHeartbeatResponse> send(int memberEpoch, Duration timeout) {
        return router.callCoordinator(
                QueuesGrpc.getQueueHeartbeatMethod(),
                template.toBuilder().setMemberEpoch(memberEpoch).build(),
                Function.identity(),
                timeout);
    }

    private void received(@Nullable QueueHeartbeatResponse response, @Nullable Throwable thrown) {
        awaitsResponse = false;
        if (response == null) {
            dueNanos = router.clock().nanoTime() + RETRY_BACKOFF.toNanos();
            Failure failure = CallFailedException.failureOf(Objects.requireNonNull(thrown));
            switch (failure.code()) {
                case UNKNOWN_MEMBER, STALE_MEMBER_EPOCH, UNKNOWN_GROUP -> epoch = JOIN_EPOCH;
                default -> {
                    if (isFinal(failure)) {
                        onRefusal.accept(failure);
                    }
                }
            }
            return;
        }
        epoch = response.getMemberEpoch();
        dueNanos = router.clock().nanoTime()
                + Duration.ofMillis(response.getHeartbeatIntervalMs()).toNanos();
        Map<PartitionId, TopicPartition> assigned = new HashMap<>();
        response.getAssignment()
                .getTopicsList()
                .forEach(topic -> topic.getPartitionsList()
                        .forEach(number -> assigned.put(
                                new PartitionId(ByteStrings.uuid(topic.getTopicId()), number),
                                new TopicPartition(topic.getName(), number))));
        onAssignment.accept(assigned);
    }

    /** Whether a failure is a refusal that would only be repeated, whatever became of earlier attempts. */
    static boolean isFinal(Failure failure) {
        return !failure.code().retriable() && failure.code().outcome() == ErrorCode.Outcome.DID_NOT_HAPPEN;
    }

    /** Leaves the group, after a heartbeat that may still join it. A failure is ignored, because the session then expires. */
    public CompletableFuture<?> leave() {
        return inFlight.handle((response, failure) -> true)
                .thenCompose(done -> send(LEAVE_EPOCH, LEAVE_TIMEOUT))
                .handle((response, failure) -> true)
                .completeOnTimeout(false, LEAVE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }
}
