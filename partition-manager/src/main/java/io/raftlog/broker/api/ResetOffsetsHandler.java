package io.raftlog.broker.api;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.cluster.OffsetPosition;
import io.raftlog.broker.group.GroupCoordinator;
import io.raftlog.broker.group.GroupOffsets;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.broker.group.GroupOffsets.PastReset;
import io.raftlog.broker.group.LeaderQueries;
import io.raftlog.broker.group.OutdatedPlan;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.common.Futures;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.TopicRules;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.protocol.v1.OffsetMove;
import io.raftlog.protocol.v1.ResetOffsetsRequest;
import io.raftlog.protocol.v1.ResetOffsetsResponse;
import io.raftlog.protocol.v1.ResetPlan;
import io.raftlog.protocol.v1.TopicToReset;
import io.raftlog.protocol.v1.UndoResetRequest;
import io.raftlog.protocol.v1.UndoResetResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Resets the offsets of a group without members, and undoes the last reset. Both have a dry run.
 *
 * <p>Thread-safe.
 */
record ResetOffsetsHandler(GroupCoordinator coordinator, MetadataAccess metadata, LeaderQueries leaders) {
    private static final LogBounds UNKNOWN = new LogBounds(-1, -1);

    CompletableFuture<ResetOffsetsResponse> reset(
            ResetOffsetsRequest request, Caller caller, Consumer<UUID> authorize) {
        if (request.getTargetCase() == ResetOffsetsRequest.TargetCase.TARGET_NOT_SET) {
            throw RequestException.invalid("a target is needed: earliest, latest, offset, timestamp, shift_by or plan");
        }
        Map<PartitionId, OffsetMove> planned = byPartition(request.getPlan());
        return offsetsOfEmptyGroup(request.getGroupId())
                .thenCompose(offsets -> select(offsets, request.getTopicsList()))
                .thenCompose(selected -> plan(selected, authorize, from -> move(from, request, planned)))
                .thenCompose(moves -> request.getApply()
                        ? withErrors(
                                moves,
                                coordinator.reset(
                                        request.getGroupId(),
                                        targets(moves),
                                        request.hasPlan() ? origins(moves) : List.of(),
                                        caller))
                        : CompletableFuture.completedFuture(moves))
                .thenApply(moves -> ResetOffsetsResponse.newBuilder()
                        .addAllMoves(moves)
                        .setApplied(request.getApply())
                        .build());
    }

    CompletableFuture<UndoResetResponse> undo(UndoResetRequest request, Consumer<UUID> authorize) {
        return offsetsOfEmptyGroup(request.getGroupId())
                .thenCompose(offsets -> coordinator
                        .lastReset(request.getGroupId())
                        .thenCompose(reset -> undo(request, reset, offsets, authorize)));
    }

    private CompletableFuture<UndoResetResponse> undo(
            UndoResetRequest request, PastReset reset, GroupOffsets offsets, Consumer<UUID> authorize) {
        if (request.hasPlan() && request.getResetAtMs() != reset.atMs()) {
            throw OutdatedPlan.because("the group was reset again since the plan was made");
        }
        List<Offset> ofExistingTopics = reset.previous().stream()
                .filter(offset ->
                        metadata.image().topic(offset.partition().topicId()).isPresent())
                .toList();
        return plan(
                        ofExistingTopics,
                        authorize,
                        to -> LogBounds.query(leaders, to.partition())
                                .exceptionally(failure -> UNKNOWN)
                                .thenApply(log -> move(offsets.of(to.partition(), to.topic()), to.offset(), log)
                                        .build()))
                .thenApply(moves -> request.hasPlan() ? requirePlanned(moves, request.getPlan()) : moves)
                .thenCompose(moves -> request.getApply()
                        ? withErrors(
                                moves,
                                coordinator.undo(
                                        request.getGroupId(), reset, request.hasPlan() ? origins(moves) : List.of()))
                        : CompletableFuture.completedFuture(moves))
                .thenApply(moves -> UndoResetResponse.newBuilder()
                        .addAllMoves(moves)
                        .setApplied(request.getApply())
                        .setResetAtMs(reset.atMs())
                        .build());
    }

    /**
     * Fails if the group has members. The coordinator checks for members too, but a dry run does not reach that check.
     */
    private CompletableFuture<GroupOffsets> offsetsOfEmptyGroup(String groupId) {
        return coordinator.describe(groupId).thenCompose(group -> {
            if (group.getMembersCount() > 0) {
                throw new RequestException(
                        ErrorCode.GROUP_NOT_EMPTY,
                        "group \"" + groupId + "\" has " + group.getMembersCount() + " running members",
                        "stop them; to see which: " + ShellCommand.of("group members", groupId));
            }
            return coordinator.offsets(groupId, Optional.empty());
        });
    }

    private CompletableFuture<List<Offset>> select(GroupOffsets offsets, List<TopicToReset> topics) {
        if (topics.isEmpty()) {
            return CompletableFuture.completedFuture(
                    List.copyOf(offsets.offsets().values()));
        }
        // Repeated entries are dropped, because each may select all partitions of its topic.
        List<TopicToReset> distinct = topics.stream().distinct().toList();
        return Futures.inBatches(
                        distinct,
                        1,
                        selected -> metadata.topic(selected.getTopic())
                                .thenApply(topic -> select(offsets, topic, selected.getPartitionsList())))
                .thenApply(byTopic ->
                        byTopic.stream().flatMap(List::stream).distinct().toList());
    }

    private static List<Offset> select(GroupOffsets offsets, RegisteredTopic topic, List<Integer> partitions) {
        int count = topic.partitions().size();
        List<Offset> selected = new ArrayList<>();
        for (int partition :
                partitions.isEmpty() ? IntStream.range(0, count).boxed().toList() : partitions) {
            RequestException.throwIfPresent(TopicRules.checkPartition(topic, partition));
            selected.add(offsets.of(topic.partitionId(partition), topic.name()));
        }
        return selected;
    }

    /** One topic that the caller may not read refuses the whole plan, because a partial reset is worse than none. */
    private static CompletableFuture<List<OffsetMove>> plan(
            List<Offset> offsets, Consumer<UUID> authorize, Function<Offset, CompletableFuture<OffsetMove>> move) {
        offsets.stream().map(offset -> offset.partition().topicId()).distinct().forEach(authorize);
        return Futures.all(
                offsets.stream().sorted(Offset.BY_PARTITION).map(move).toList());
    }

    private CompletableFuture<OffsetMove> move(
            Offset from, ResetOffsetsRequest request, Map<PartitionId, OffsetMove> planned) {
        return LogBounds.query(leaders, from.partition())
                .thenCompose(log -> target(from, request, planned, log)
                        .thenApply(to -> move(from, Math.max(log.start(), Math.min(log.end(), to)), log)))
                .exceptionally(failure -> move(from, from.offset(), UNKNOWN)
                        .setError(Protos.error(RequestException.unwrap(failure).refusal())))
                .thenApply(OffsetMove.Builder::build);
    }

    private CompletableFuture<Long> target(
            Offset from, ResetOffsetsRequest request, Map<PartitionId, OffsetMove> planned, LogBounds log) {
        long position = from.offset() < 0 ? log.start() : from.offset();
        return switch (request.getTargetCase()) {
            case EARLIEST -> CompletableFuture.completedFuture(log.start());
            case LATEST -> CompletableFuture.completedFuture(log.end());
            case OFFSET -> CompletableFuture.completedFuture(request.getOffset());
            case SHIFT_BY ->
                CompletableFuture.completedFuture(position + Math.min(request.getShiftBy(), Long.MAX_VALUE - position));
            case TIMESTAMP ->
                leaders.offset(from.partition(), new OffsetPosition.AtTime(request.getTimestamp()))
                        .thenApply(found -> found.offset() < 0 ? log.end() : found.offset());
            case PLAN -> CompletableFuture.completedFuture(plannedTarget(from, planned, log));
            case TARGET_NOT_SET -> throw new AssertionError(request);
        };
    }

    private static Map<PartitionId, OffsetMove> byPartition(ResetPlan plan) {
        Map<PartitionId, OffsetMove> planned = new HashMap<>();
        plan.getMovesList().forEach(move -> planned.put(Protos.partitionId(move.getPartition()), move));
        return planned;
    }

    /** Returns the offset that the plan sets for a partition. Throws unless the plan starts from this offset. */
    private static long plannedOffset(Offset from, Map<PartitionId, OffsetMove> planned) {
        OffsetMove move = planned.get(from.partition());
        if (move == null) {
            throw OutdatedPlan.because("the plan does not cover " + from.partitionName()
                    + ", or was made for an earlier topic of that name");
        } else if (move.getFromOffset() != from.offset()) {
            throw OutdatedPlan.offsetChanged(from);
        }
        return move.getToOffset();
    }

    private static long plannedTarget(Offset from, Map<PartitionId, OffsetMove> planned, LogBounds log) {
        long to = plannedOffset(from, planned);
        if (to < log.start() || to > log.end()) {
            throw OutdatedPlan.because("the planned offset " + to + " is not in " + from.partitionName()
                    + ", which has the offsets from " + log.start() + " to " + log.end());
        }
        return to;
    }

    /** Returns the moves of an undo. Throws unless they are exactly those of the plan. */
    private static List<OffsetMove> requirePlanned(List<OffsetMove> moves, ResetPlan plan) {
        Map<PartitionId, OffsetMove> planned = byPartition(plan);
        for (OffsetMove move : moves) {
            Offset from = origin(move);
            if (plannedOffset(from, planned) != move.getToOffset()) {
                throw OutdatedPlan.because(
                        "the undo would set another offset for " + from.partitionName() + " than its plan");
            }
            planned.remove(from.partition());
        }
        if (!planned.isEmpty()) {
            throw OutdatedPlan.topicDeleted(planned.values().iterator().next().getTopic());
        }
        return moves;
    }

    /** The committed offsets from which the moves start. The coordinator checks them again as it applies a plan. */
    private static List<Offset> origins(List<OffsetMove> moves) {
        return moves.stream().map(ResetOffsetsHandler::origin).toList();
    }

    private static Offset origin(OffsetMove move) {
        return new Offset(Protos.partitionId(move.getPartition()), move.getTopic(), move.getFromOffset(), -1, "");
    }

    private static OffsetMove.Builder move(Offset from, long to, LogBounds log) {
        return OffsetMove.newBuilder()
                .setTopic(from.topic())
                .setPartition(Protos.partitionId(from.partition()))
                .setFromOffset(from.offset())
                .setToOffset(to)
                .setLogStartOffset(log.start())
                .setEndOffset(log.end());
    }

    /**
     * Returns the offsets to set. Throws if any planned move has an error, because a partial reset would be worse than
     * none.
     */
    private static List<Offset> targets(List<OffsetMove> moves) {
        List<Offset> targets = new ArrayList<>();
        for (OffsetMove move : moves) {
            if (move.hasError()) {
                throw Protos.exception(move.getError());
            }
            targets.add(
                    new Offset(Protos.partitionId(move.getPartition()), move.getTopic(), move.getToOffset(), -1, ""));
        }
        return targets;
    }

    private static CompletableFuture<List<OffsetMove>> withErrors(
            List<OffsetMove> moves, CompletableFuture<Map<PartitionId, Refusal>> applied) {
        return applied.thenApply(refused -> moves.stream()
                .map(move -> Optional.ofNullable(refused.get(Protos.partitionId(move.getPartition())))
                        .map(refusal ->
                                move.toBuilder().setError(Protos.error(refusal)).build())
                        .orElse(move))
                .toList());
    }
}
