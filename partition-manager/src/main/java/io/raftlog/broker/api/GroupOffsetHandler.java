package io.raftlog.broker.api;

import static io.raftlog.broker.access.Permission.Operation.READ;

import com.google.protobuf.ByteString;
import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.group.Assignments;
import io.raftlog.broker.group.GroupCoordinator;
import io.raftlog.broker.group.GroupOffsets;
import io.raftlog.broker.group.GroupOffsets.Commit;
import io.raftlog.broker.group.GroupOffsets.MemberEpoch;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.transaction.MemberOfGroup;
import io.raftlog.broker.transaction.TransactionCoordinator;
import io.raftlog.broker.transaction.TransactionalProducer;
import io.raftlog.common.Futures;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.TopicRules;
import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.metadata.transaction.Transaction.Phase;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.CommitOffsetsRequest;
import io.raftlog.protocol.v1.CommitOffsetsResponse;
import io.raftlog.protocol.v1.FetchOffsetsRequest;
import io.raftlog.protocol.v1.FetchOffsetsResponse;
import io.raftlog.protocol.v1.FetchedOffset;
import io.raftlog.protocol.v1.GroupMember;
import io.raftlog.protocol.v1.OffsetToCommit;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Commits and fetches the offsets of the SDK's consumers. This class checks that an offset lies within its partition.
 * The coordinator checks membership and ownership, and that the offset does not move back.
 *
 * <p>Thread-safe.
 */
record GroupOffsetHandler(
        GroupCoordinator coordinator,
        TransactionCoordinator transactions,
        MetadataAccess metadata,
        EndOffsets endOffsets) {
    private static final int MAX_OFFSETS = 10_000;
    private static final int MAX_METADATA_CHARACTERS = 4096;

    CompletableFuture<CommitOffsetsResponse> commit(CommitOffsetsRequest request, CallerView view) {
        if (request.getOffsetsCount() > MAX_OFFSETS) {
            throw new RequestException(
                    ErrorCode.LIMIT_EXCEEDED,
                    request.getOffsetsCount() + " offsets in one commit exceed the limit of " + MAX_OFFSETS,
                    "commit fewer at a time");
        }
        Optional<MemberEpoch> member = member(request.getMemberId(), request.getMemberEpoch());
        Optional<TransactionalProducer> transaction = request.hasTransaction()
                ? Optional.of(TransactionalProducer.of(request.getTransaction()))
                : Optional.empty();
        if (request.getQueue() && (!request.getCopies() || member.isPresent() || transaction.isPresent())) {
            throw RequestException.invalid("only copies set the start offsets of a queue");
        }
        List<PartitionId> partitions = request.getOffsetsList().stream()
                .map(offset -> Protos.partitionId(offset.getPartition()))
                .toList();
        Map<PartitionId, Refusal> refused = new ConcurrentHashMap<>();
        return imageWith(partitions)
                .thenCompose(image -> Futures.all(request.getOffsetsList().stream()
                        .map(offset -> CompletableFuture.completedFuture(offset)
                                .thenCompose(one -> validate(one, request.getCopies(), image, view))
                                .thenApply(Optional::of)
                                .exceptionally(failure -> {
                                    refused.put(
                                            Protos.partitionId(offset.getPartition()),
                                            RequestException.unwrap(failure).refusal());
                                    return Optional.empty();
                                }))
                        .toList()))
                .thenCompose(validated -> {
                    if (transaction.isPresent()) {
                        RequestException.throwIfPresent(
                                refused.values().stream().findFirst());
                    }
                    List<Offset> valid =
                            validated.stream().flatMap(Optional::stream).toList();
                    if (request.getQueue()) {
                        return coordinator.copyQueue(request.getGroupId(), valid, view.owner());
                    }
                    return coordinator
                            .commit(new Commit(
                                    request.getGroupId(),
                                    member,
                                    valid,
                                    request.getRewind(),
                                    transaction,
                                    view.owner()))
                            .exceptionallyCompose(failure -> nameNewOwners(
                                    request.getGroupId(),
                                    member,
                                    new HashSet<>(partitions),
                                    RequestException.unwrap(failure)));
                })
                .thenAccept(refused::putAll)
                // If the offsets belong to a transaction, commit the transaction so that they take effect.
                .thenCompose(stored -> transaction
                        .map(producer -> transactions.end(producer, true))
                        .orElse(CompletableFuture.completedFuture(null)))
                .thenApply(committed -> commitResponse(partitions, refused));
    }

    private static CommitOffsetsResponse commitResponse(
            List<PartitionId> partitions, Map<PartitionId, Refusal> refused) {
        var response = CommitOffsetsResponse.newBuilder();
        for (PartitionId partition : partitions) {
            var result = response.addPartitionsBuilder().setPartition(Protos.partitionId(partition));
            Optional.ofNullable(refused.get(partition)).map(Protos::error).ifPresent(result::setError);
        }
        return response.build();
    }

    /**
     * Returns the metadata image. Fetches a fresh image if a partition is unknown, because the partition may have just
     * been created.
     */
    private CompletableFuture<MetadataImage> imageWith(List<PartitionId> partitions) {
        MetadataImage image = metadata.image();
        return partitions.stream().allMatch(image::contains)
                ? CompletableFuture.completedFuture(image)
                : metadata.freshImage().exceptionally(failure -> metadata.image());
    }

    /**
     * @param restored whether the offset is restored from a backup; it is then validated only as strictly as a Kafka
     *     client's commit
     */
    private CompletableFuture<Offset> validate(
            OffsetToCommit requested, boolean restored, MetadataImage image, CallerView view) {
        PartitionId partition = Protos.partitionId(requested.getPartition());
        RegisteredTopic topic = image.topic(partition.topicId()).orElseThrow(() -> unknownTopic(partition));
        RequestException.throwIfPresent(view.refusal(READ.topic(topic.id())));
        RequestException.throwIfPresent(TopicRules.checkPartition(topic, partition.partition()));
        var offset = new Offset(
                partition,
                topic.name(),
                requested.getOffset(),
                restored ? Offset.COPIED : requested.getLeaderEpoch(),
                requested.getMetadata());
        String name = topic.name() + "/" + partition.partition();
        if (offset.offset() < 0) {
            throw RequestException.invalid("offset " + offset.offset() + " of " + name + " is below 0");
        }
        if (restored && Names.checkId("metadata", offset.metadata()).isEmpty()) {
            return CompletableFuture.completedFuture(offset);
        }
        if (offset.metadata().length() > MAX_METADATA_CHARACTERS) {
            throw new RequestException(
                    ErrorCode.LIMIT_EXCEEDED,
                    "metadata of " + offset.metadata().length() + " characters with the offset of " + name
                            + ", more than " + MAX_METADATA_CHARACTERS,
                    "");
        }
        return endOffsets.atLeast(partition, offset.offset(), image.version()).handle((end, failure) -> {
            if (failure != null) {
                String reason = RequestException.find(failure)
                        .map(error -> error.refusal().toString())
                        .orElse(failure.toString());
                throw new RequestException(
                        ErrorCode.READ_UNAVAILABLE,
                        "the end offset of " + name + " is not known: " + reason,
                        "try again shortly");
            }
            if (end < offset.offset()) {
                throw new RequestException(
                        ErrorCode.OFFSET_BEYOND_END,
                        "offset " + offset.offset() + " lies beyond the end of " + name + ", which is " + end,
                        "commit the offset after the last processed record");
            }
            return offset;
        });
    }

    /**
     * Returns a future that fails with the given error. If the error means that the member is fenced, its message also
     * names the new owners of the partitions.
     */
    private <T> CompletableFuture<T> nameNewOwners(
            String groupId, Optional<MemberEpoch> fenced, Set<PartitionId> partitions, RequestException error) {
        if (error.code() != ErrorCode.STALE_MEMBER_EPOCH && error.code() != ErrorCode.UNKNOWN_MEMBER) {
            return error.toFuture();
        }
        String fencedId = fenced.map(member -> member.memberId().toString()).orElse("");
        return coordinator.describe(groupId).handle((group, failure) -> {
            if (failure != null) {
                throw error;
            }
            String owners = group.getMembersList().stream()
                    .filter(member -> !member.getMemberId().equals(fencedId))
                    .filter(member ->
                            !Collections.disjoint(Assignments.partitions(member.getAssignedList()), partitions))
                    .map(member -> "member " + member.getMemberId() + " (client \"" + member.getClientId() + "\")")
                    .collect(Collectors.joining(", "));
            throw new RequestException(
                    error.code(),
                    error.refusal().message() + "; the group is at generation " + group.getGroupEpoch() + ", "
                            + (owners.isEmpty() ? "no member has its partitions yet" : owners + " took over"),
                    error.refusal().hint());
        });
    }

    CompletableFuture<FetchOffsetsResponse> fetch(FetchOffsetsRequest request) {
        Optional<MemberEpoch> member = member(request.getMemberId(), request.getMemberEpoch());
        List<PartitionId> requested = request.getPartitionsList().stream()
                .map(Protos::partitionId)
                .distinct()
                .toList();
        CompletableFuture<GroupOffsets> committed = member.isPresent() && !requested.isEmpty()
                ? startOffsets(request.getGroupId(), member, requested)
                : coordinator.offsets(request.getGroupId(), member);
        return committed.thenApply(offsets -> {
            List<PartitionId> partitions = requested.isEmpty()
                    ? offsets.offsets().values().stream()
                            .sorted(Offset.BY_PARTITION)
                            .map(Offset::partition)
                            .toList()
                    : requested;
            MetadataImage image = metadata.image();
            return FetchOffsetsResponse.newBuilder()
                    .addAllPartitions(partitions.stream()
                            .map(partition -> fetched(partition, offsets, image))
                            .toList())
                    .build();
        });
    }

    /**
     * Returns the offsets at which a member starts to read, after waiting for the group's unfinished transactions. The
     * member may restore its state from the output of those transactions, which must therefore be visible first.
     * Transactions that begin later are ignored, because a busy group always has one open.
     */
    private CompletableFuture<GroupOffsets> startOffsets(
            String groupId, Optional<MemberEpoch> member, List<PartitionId> partitions) {
        CompletableFuture<GroupOffsets> offsets = coordinator.stableOffsets(groupId, member, partitions);
        return offsets.handle((stable, failure) ->
                        failure == null || RequestException.unwrap(failure).code() == ErrorCode.TRANSACTION_ENDING
                                ? transactions.unfinished(groupId)
                                : List.<Transaction>of())
                .thenCompose(unfinished -> unfinished.isEmpty()
                        ? offsets
                        : abortOrphans(groupId, unfinished)
                                .thenCompose(aborting -> transactions.awaitEnd(unfinished))
                                .thenCompose(ended -> ended
                                        ? offsets
                                        : transactionEnding(groupId).toFuture()));
    }

    private static RequestException transactionEnding(String groupId) {
        return new RequestException(
                ErrorCode.TRANSACTION_ENDING,
                "a transaction of group \"" + groupId + "\" has not ended in all its partitions",
                "retry; see the transaction: raftlog transaction list");
    }

    /**
     * Aborts the open transactions of former members. A former member cannot commit, so its transaction would otherwise
     * stay open until the timeout.
     */
    private CompletableFuture<Void> abortOrphans(String groupId, List<Transaction> unfinished) {
        return coordinator
                .describe(groupId)
                .thenAccept(group -> {
                    Set<String> members = group.getMembersList().stream()
                            .map(GroupMember::getMemberId)
                            .collect(Collectors.toSet());
                    unfinished.stream()
                            .filter(one -> one.phase() == Phase.ONGOING)
                            .filter(one -> MemberOfGroup.of(one.id())
                                    .filter(owner ->
                                            members.contains(owner.memberId().toString()))
                                    .isEmpty())
                            .forEach(one -> transactions.fence(one.id()));
                })
                // If the group cannot be described, nothing is aborted, and the member's next request for its offsets
                // tries again.
                .exceptionally(failure -> null);
    }

    private static FetchedOffset fetched(PartitionId partition, GroupOffsets offsets, MetadataImage image) {
        Optional<RegisteredTopic> topic = image.topic(partition.topicId());
        var result = FetchedOffset.newBuilder().setPartition(Protos.partitionId(partition));
        if (topic.isEmpty()) {
            return result.setOffset(-1)
                    .setLeaderEpoch(-1)
                    .setError(Protos.error(unknownTopic(partition)))
                    .build();
        }
        Offset offset = offsets.of(partition, topic.get().name());
        int initialCount = offsets.initialPartitionCounts().getOrDefault(partition.topicId(), Integer.MAX_VALUE);
        return result.setTopic(offset.topic())
                .setOffset(offset.offset())
                .setLeaderEpoch(Math.max(-1, offset.leaderEpoch()))
                .setCopied(offset.leaderEpoch() == Offset.COPIED)
                .setMetadata(offset.metadata())
                .setAddedSince(partition.partition() >= initialCount)
                .build();
    }

    /** Parses the member id and epoch of a request; empty if the caller is not a group member. */
    private static Optional<MemberEpoch> member(ByteString memberId, int epoch) {
        return memberId.isEmpty()
                ? Optional.empty()
                : Optional.of(new MemberEpoch(Protos.uuid("member_id", memberId), epoch));
    }

    private static RequestException unknownTopic(PartitionId partition) {
        return new RequestException(
                ErrorCode.UNKNOWN_TOPIC,
                "there is no topic with id " + partition.topicId(),
                "see the topics: raftlog topic list");
    }
}
