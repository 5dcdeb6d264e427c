package io.raftlog.broker.group.hosted;

import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.broker.group.QueueCalls;
import io.raftlog.broker.runtime.KeyedExecutor;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.common.Futures;
import io.raftlog.model.PartitionId;
import io.raftlog.peer.v1.QueueCall;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.QueueStart;
import io.raftlog.protocol.v1.QueueStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;

/**
 * Creates, resets, describes and deletes queues in their partitions. A change is recorded in the group log, then made by the
 * leaders, and then recorded as done. The changes of one queue run one at a time, each with a higher version, so a call that
 * arrives late has no effect. A heartbeat resumes a creation that has failed.
 *
 * <p>Thread-safe. Futures fail like those of {@link HostedGroups#submit}.
 */
final class HostedQueues {
    /** A worker that waits for partitions sends its heartbeats at this interval. */
    static final int WAITING_HEARTBEAT_MS = 100;

    /** A heartbeat waits this long for a creation. The wait must stay below a client's timeout. */
    private static final long CREATION_WAIT_MS = 1_000;

    private static final int MAX_CALLS_IN_FLIGHT = 128;
    private static final int MAX_ATTEMPTS = 5;

    private final HostedGroups groups;
    private final KeyedExecutor turns;
    private final AtomicLong sequence = new AtomicLong();
    private final Map<String, CompletableFuture<Void>> creating = new ConcurrentHashMap<>();
    private final CompletableFuture<QueueCalls> calls = new CompletableFuture<>();

    HostedQueues(HostedGroups groups, Executor executor) {
        this.groups = groups;
        this.turns = new KeyedExecutor(executor);
    }

    void connect(QueueCalls leaders) {
        calls.complete(leaders);
    }

    CompletableFuture<Boolean> isQueue(String groupId) {
        return groups.submit(epoch ->
                epoch.read("is-queue", (operations, end) -> operations.queues().isQueue(groupId)));
    }

    /**
     * Creates the queue where a heartbeat has found it missing. Completes with whether the member should soon send another
     * heartbeat, and fails if a partition refuses the queue for good.
     *
     * @param mayCreate is asked about the names of the topics, if there are any. It may throw
     */
    CompletableFuture<Boolean> afterHeartbeat(
            String groupId, String memberId, QueueStart start, Predicate<Set<String>> mayCreate) {
        return groups.submit(epoch -> epoch.read("queue-heartbeat", (operations, end) -> {
                    if (operations.unsettled(groupId)) {
                        groups.settle(groupId);
                    }
                    Set<String> missing = operations.queues().missingTopics(groupId, memberId);
                    if (operations.queues().tryBeginRestore(groupId) && missing.isEmpty()) {
                        restore(groupId);
                    }
                    return missing;
                }))
                .thenCompose(missing -> !missing.isEmpty() && mayCreate.test(missing)
                        ? create(groupId, missing, start)
                                .thenApply(created -> true)
                                .completeOnTimeout(true, CREATION_WAIT_MS, TimeUnit.MILLISECONDS)
                        : CompletableFuture.completedFuture(!missing.isEmpty()));
    }

    private CompletableFuture<Void> create(String groupId, Set<String> topics, QueueStart start) {
        var created = new CompletableFuture<Void>();
        CompletableFuture<Void> running = creating.putIfAbsent(groupId, created);
        if (running != null) {
            return running;
        }
        inTurn(
                        groupId,
                        epoch -> epoch.readLatest(
                                        "create-queue",
                                        groupId,
                                        operations -> operations.queues().creations(groupId, topics, start))
                                .thenCompose(planned -> sendAndRecord(epoch, groupId, planned)))
                .whenComplete((failures, thrown) -> {
                    creating.remove(groupId);
                    // After any other failure, the next heartbeat tries again.
                    Stream.ofNullable(failures)
                            .flatMap(all -> all.values().stream())
                            .filter(refusal -> refusal.code() == ErrorCode.LIMIT_EXCEEDED)
                            .findAny()
                            .ifPresent(refusal -> created.completeExceptionally(new RequestException(refusal)));
                    created.complete(null);
                });
        return created;
    }

    private void restore(String groupId) {
        if (turns.isIdle(groupId)) {
            inTurn(
                    groupId,
                    epoch -> epoch.readLatest(
                                    "restore-queue",
                                    groupId,
                                    operations -> operations.queues().restorations(groupId))
                            .thenCompose(planned -> send(epoch, planned)));
        }
    }

    /**
     * Sets start offsets, and completes with the partitions that have failed.
     *
     * @param notes further records to write; it may throw to refuse the reset
     */
    CompletableFuture<Map<PartitionId, Refusal>> reset(
            String groupId,
            List<Offset> offsets,
            boolean copied,
            String owner,
            Function<GroupOperations, List<CoordinatorRecord>> notes) {
        return inTurn(
                groupId,
                epoch -> epoch.write("reset-queue", groupId, operations -> {
                            operations.capacity().claim(groupId, owner);
                            var result = operations.queues().reset(groupId, offsets, copied);
                            List<CoordinatorRecord> records = new ArrayList<>(result.records());
                            records.addAll(notes.apply(operations));
                            return CoordinatorResults.withRecords(result, records);
                        })
                        .thenCompose(planned -> sendAndRecord(epoch, groupId, planned)));
    }

    private CompletableFuture<Map<PartitionId, Refusal>> sendAndRecord(
            CoordinatorEpoch epoch, String groupId, Map<PartitionId, QueueCall> planned) {
        return send(epoch, planned).thenCompose(failures -> {
            Set<PartitionId> created = new HashSet<>(planned.keySet());
            created.removeAll(failures.keySet());
            return epoch.write(
                            "queue-created", operations -> operations.queues().created(groupId, created))
                    .thenApply(recorded -> failures);
        });
    }

    /** Deletes the queue in these topics. Completes with the ids of those that it was in. */
    CompletableFuture<Set<UUID>> deleteTopics(String groupId, Set<String> topics) {
        return inTurn(groupId, epoch -> deleteTopics(epoch, groupId, topics::contains));
    }

    /** Deletes the queue and its group. */
    CompletableFuture<Void> delete(String groupId) {
        return inTurn(
                groupId,
                epoch -> deleteTopics(epoch, groupId, topic -> true)
                        .thenCompose(deleted -> epoch.write("delete", operations -> {
                            operations.queues().requireDeleted(groupId);
                            return operations.delete(groupId);
                        })));
    }

    private CompletableFuture<Set<UUID>> deleteTopics(
            CoordinatorEpoch epoch, String groupId, Predicate<String> selected) {
        return epoch.write("delete-queue", operations -> operations.queues().delete(groupId, selected))
                .thenCompose(planned -> send(epoch, planned).thenCompose(failures -> {
                    failures.values().stream()
                            .filter(refusal -> refusal.code() != ErrorCode.UNKNOWN_TOPIC)
                            .findAny()
                            .ifPresent(refusal -> {
                                throw new RequestException(refusal);
                            });
                    Set<UUID> topicIds =
                            planned.keySet().stream().map(PartitionId::topicId).collect(Collectors.toSet());
                    return epoch.write(
                                    "queue-deleted",
                                    operations -> operations.queues().deleted(groupId, topicIds))
                            .thenApply(recorded -> topicIds);
                }));
    }

    /** See {@link GroupCoordinator#queue}. */
    CompletableFuture<Map<PartitionId, QueueStatus>> describe(String groupId, Predicate<PartitionId> selected) {
        QueueCall call = QueueCall.newBuilder().setQueue(groupId).build();
        return extend(groupId)
                .thenCompose(added -> groups.submit(epoch -> epoch.read(
                                "describe-queue",
                                (operations, end) -> operations.queues().partitions(groupId)))
                        .thenApply(known -> Stream.concat(known.stream(), added.stream())
                                .distinct()
                                .toList()))
                .thenCompose(partitions -> call(partitions.stream()
                        .filter(selected)
                        .collect(Collectors.toMap(partition -> partition, partition -> call))));
    }

    /** Creates the queue in added partitions, and returns those. Otherwise its lag and its backups would miss their records. */
    private CompletableFuture<Set<PartitionId>> extend(String groupId) {
        return groups.submit(epoch -> epoch.read(
                        "added-partitions",
                        (operations, end) ->
                                operations.queues().additions(groupId).isEmpty()))
                .thenCompose(none -> none
                        ? CompletableFuture.completedFuture(Set.of())
                        : inTurn(
                                groupId,
                                epoch -> epoch.readLatest(
                                                "extend-queue",
                                                groupId,
                                                operations ->
                                                        operations.queues().additions(groupId))
                                        .thenCompose(planned ->
                                                send(epoch, planned).thenApply(failures -> planned.keySet()))));
    }

    private <T> CompletableFuture<T> inTurn(String groupId, Function<CoordinatorEpoch, CompletableFuture<T>> change) {
        return turns.submit(groupId, () -> groups.submit(change));
    }

    /** Makes calls that change a queue, and completes with the partitions that have failed. */
    private CompletableFuture<Map<PartitionId, Refusal>> send(
            CoordinatorEpoch epoch, Map<PartitionId, QueueCall> planned) {
        return send(epoch, planned, MAX_ATTEMPTS);
    }

    private CompletableFuture<Map<PartitionId, Refusal>> send(
            CoordinatorEpoch epoch, Map<PartitionId, QueueCall> planned, int attempts) {
        long version = epoch.term() << Integer.SIZE | sequence.incrementAndGet();
        Map<PartitionId, QueueCall> versioned = new HashMap<>(planned);
        versioned.replaceAll(
                (partition, call) -> call.toBuilder().setVersion(version).build());
        return call(versioned).thenCompose(statuses -> {
            Map<PartitionId, QueueCall> overtaken = new HashMap<>();
            Map<PartitionId, Refusal> failures = new HashMap<>();
            statuses.forEach((partition, status) -> {
                if (status.getError().getCode() == ErrorCode.PLAN_OUTDATED.id() && attempts > 1) {
                    overtaken.put(partition, planned.get(partition));
                } else if (status.hasError()) {
                    failures.put(
                            partition,
                            inDoubt(Protos.exception(status.getError()).refusal()));
                }
            });
            // The deletion of another queue has raised the version, or a newer coordinator has. Ours stays below the
            // latter's.
            return overtaken.isEmpty()
                    ? CompletableFuture.completedFuture(failures)
                    : send(epoch, overtaken, attempts - 1).thenApply(more -> {
                        failures.putAll(more);
                        return failures;
                    });
        });
    }

    /** An earlier attempt may have taken effect, and a redirect to the partition's leader would mislead the client. */
    private static Refusal inDoubt(Refusal refusal) {
        return refusal.code().retriable() || refusal.code() == ErrorCode.PLAN_OUTDATED
                ? new Refusal(ErrorCode.TIMED_OUT, refusal.message(), "see which nodes run: raftlog cluster health")
                : refusal;
    }

    private CompletableFuture<Map<PartitionId, QueueStatus>> call(Map<PartitionId, QueueCall> all) {
        if (all.isEmpty()) {
            return CompletableFuture.completedFuture(Map.of());
        }
        return calls.thenComposeAsync(
                        leaders -> Futures.inBatches(
                                List.copyOf(all.entrySet()),
                                MAX_CALLS_IN_FLIGHT,
                                each -> leaders.call(each.getKey(), each.getValue())
                                        .exceptionally(failure -> QueueStatus.newBuilder()
                                                .setError(Protos.error(RequestException.unwrap(failure)
                                                        .refusal()))
                                                .build())
                                        .thenApply(status -> Map.entry(each.getKey(), status))),
                        turns.executor())
                .thenApply(statuses ->
                        statuses.stream().collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue)));
    }
}
