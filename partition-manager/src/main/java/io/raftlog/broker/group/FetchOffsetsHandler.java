package io.raftlog.broker.group;

import io.raftlog.broker.group.ConsumerGroupInfo.Description;
import io.raftlog.broker.group.ConsumerGroupInfo.Member;
import io.raftlog.broker.group.GroupHeartbeats.MemberEpoch;
import io.raftlog.broker.group.GroupOffsets.AllOffsets;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.broker.transaction.MemberOfGroup;
import io.raftlog.broker.transaction.TransactionRequestHandler;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.metadata.transaction.Transaction.Phase;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Returns the committed offsets of a group.
 *
 * <p>Thread-safe.
 */
public final class FetchOffsetsHandler {
    /**
     * @param offset empty: none
     * @param addedSince the partition was added to its topic after the group began to read that topic
     */
    public record Fetched(PartitionId partition, String topic, Optional<Offset> offset, boolean addedSince) {}

    private final CoordinatorAccess access;
    private final TransactionRequestHandler transactions;

    public FetchOffsetsHandler(CoordinatorAccess access, TransactionRequestHandler transactions) {
        this.access = access;
        this.transactions = transactions;
    }

    /** @param partitions empty: all that the group has offsets for */
    public CompletableFuture<Answer<List<Answer<Fetched>>>> handle(
            String groupId, Optional<MemberEpoch> member, List<PartitionId> partitions) {
        boolean begins = member.isPresent() && !partitions.isEmpty();
        return (begins
                        ? access.ask(groupId, coordinator -> coordinator.stableOffsets(groupId, member, partitions))
                                .thenCompose(offsets -> onceVisible(groupId, offsets))
                        : access.ask(groupId, coordinator -> coordinator.offsets(groupId, member)))
                .thenApply(answer -> {
                    if (answer instanceof Answer.Given<AllOffsets> given) {
                        return Answer.of(select(given.value(), partitions));
                    }
                    return ((Answer.Refused<AllOffsets>) answer).as();
                });
    }

    /**
     * Where a member begins, the output for all records before must be visible: it may continue from that. So it waits for
     * the group's transactions that have not ended yet. Later ones do not count: a busy group always has some.
     */
    private CompletableFuture<Answer<AllOffsets>> onceVisible(String groupId, Answer<AllOffsets> offsets) {
        boolean refused = offsets instanceof Answer.Refused<AllOffsets> refusal
                && refusal.refusal().code() != ErrorCode.TRANSACTION_ENDING;
        List<Transaction> unfinished = refused ? List.of() : transactions.unfinished(groupId);
        return unfinished.isEmpty()
                ? CompletableFuture.completedFuture(offsets)
                : abortThoseOfFormerMembers(groupId, unfinished)
                        .thenCompose(asked -> transactions.ended(unfinished))
                        .thenApply(ended -> ended
                                ? offsets
                                : Answer.refused(
                                        ErrorCode.TRANSACTION_ENDING,
                                        "a transaction of group \"" + groupId
                                                + "\" has not ended in all its partitions",
                                        "ask again; see the transaction: raftlog transaction list"));
    }

    /** Nobody would end them before their timeout: the group takes no offsets of former members. */
    private CompletableFuture<Void> abortThoseOfFormerMembers(String groupId, List<Transaction> unfinished) {
        return access.ask(groupId, coordinator -> coordinator.describe(groupId)).thenAccept(answer -> {
            if (answer instanceof Answer.Given<Description> group) {
                Set<String> members =
                        group.value().members().stream().map(Member::memberId).collect(Collectors.toSet());
                unfinished.stream()
                        .filter(one -> one.phase() == Phase.ONGOING)
                        .filter(one -> MemberOfGroup.of(one.id())
                                .filter(member ->
                                        members.contains(member.memberId().toString()))
                                .isEmpty())
                        .forEach(one -> transactions.abort(one.id()));
            }
        });
    }

    private List<Answer<Fetched>> select(AllOffsets all, List<PartitionId> partitions) {
        MetadataImage image = access.metadata().image();
        Collection<PartitionId> asked = partitions.isEmpty()
                ? all.offsets().values().stream()
                        .sorted(Comparator.comparing(Offset::topic)
                                .thenComparing(offset -> offset.partition().partition()))
                        .map(Offset::partition)
                        .toList()
                : partitions;
        return asked.stream().map(partition -> fetched(partition, all, image)).toList();
    }

    private static Answer<Fetched> fetched(PartitionId partition, AllOffsets all, MetadataImage image) {
        RegisteredTopic topic = image.topic(partition.topicId()).orElse(null);
        if (topic == null) {
            return Answer.refused(new Refusal(
                    ErrorCode.UNKNOWN_TOPIC,
                    "there is no topic with id " + partition.topicId(),
                    "see the topics: raftlog topic list"));
        }
        int sizeAtFirst = all.topicSizes().getOrDefault(partition.topicId(), Integer.MAX_VALUE);
        return Answer.of(new Fetched(
                partition,
                topic.name(),
                Optional.ofNullable(all.offsets().get(partition)),
                partition.partition() >= sizeAtFirst));
    }
}
