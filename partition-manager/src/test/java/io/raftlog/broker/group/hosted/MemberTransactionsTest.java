package io.raftlog.broker.group.hosted;

import static io.raftlog.broker.group.hosted.SimulatedGroups.GROUP;
import static io.raftlog.broker.group.hosted.SimulatedGroups.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.group.GroupOffsets.Commit;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.transaction.TransactionalProducer;
import io.raftlog.budget.UserShare;
import io.raftlog.metadata.transaction.TransactionChanges;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.FetchOffsetsRequest;
import io.raftlog.protocol.v1.FetchOffsetsResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests group members that commit their offsets and their output in one transaction, in virtual time. */
class MemberTransactionsTest {
    private static final long PRODUCER = 7;

    private final SimulatedGroups groups = new SimulatedGroups(2);
    private final SimulatedMember member = new SimulatedMember(groups, 1);
    private final String transaction = GROUP + "/" + member.id;
    private final PartitionId output = groups.log.createTopic("output", 1);

    @Test
    void oneInvalidOffsetFailsTheWholeCommit() {
        heartbeat(member);
        groups.await(groups.commit(member.self(), 1, 500));
        begin();

        assertThat(groups.awaitError(commit(Map.of(0, 700L, 1, 400L)))).contains(ErrorCode.OFFSET_WOULD_GO_BACK);

        end();
        assertThat(groups.offsets().offsets()).containsOnlyKeys(groups.partition(1));
    }

    @Test
    void aMemberThatWasReplacedCommitsNothing() {
        heartbeat(member);
        begin();
        replace();

        assertThat(groups.awaitError(commit(Map.of(0, 500L)))).contains(ErrorCode.UNKNOWN_MEMBER);

        end();
        assertThat(groups.offsets().offsets()).isEmpty();
    }

    @Test
    void aRecreatedTopicDoesNotInheritOffsets() {
        heartbeat(member);
        begin();
        assertThat(groups.awaitError(commit(Map.of(0, 500L)))).isEmpty();
        end();

        groups.log.deleteTopic(TOPIC);
        groups.log.createTopic(TOPIC, 2);
        groups.settle();

        assertThat(groups.offsets().offsets()).isEmpty();
    }

    @Test
    void aMemberStartsOnceItsPredecessorsOutputIsVisible() {
        heartbeat(member);
        begin();
        assertThat(groups.awaitError(commit(Map.of(0, 500L)))).isEmpty();
        end();

        var start = start(member);
        assertThat(start).isNotDone();

        finished(Set.of(output), false);
        assertThat(groups.awaitError(start)).isEmpty();
    }

    /**
     * A busy group always has some open transaction, so a new member must wait only for those that began before its
     * request.
     */
    @Test
    void aMemberBeginsWhileALaterTransactionIsOpen() {
        heartbeat(member);
        begin();
        end();
        var start = start(member);
        finished(Set.of(output), false);
        begin();

        assertThat(groups.awaitError(start)).isEmpty();
    }

    /** If it were not aborted, the open transaction would hide all later records from read-committed consumers. */
    @Test
    void theOpenTransactionOfAFormerMemberIsAbortedBeforeItsSuccessorBegins() {
        heartbeat(member);
        begin();
        SimulatedMember next = replace();

        var start = start(next);

        assertThat(groups.log.images.transactions().ending()).hasSize(1);
        assertThat(start).isNotDone();
        finished(Set.of(output), true);
        assertThat(groups.awaitError(start)).isEmpty();
    }

    private SimulatedMember replace() {
        groups.advance(SimulatedGroups.SESSION_MS + 1);
        groups.settle();
        SimulatedMember next = new SimulatedMember(groups, 2);
        heartbeat(next);
        return next;
    }

    private void heartbeat(SimulatedMember sender) {
        var response = sender.heartbeat();
        groups.await(response);
        sender.apply(response);
    }

    private void begin() {
        if (groups.log.images.transactions().find(transaction).isEmpty()) {
            groups.log.apply(TransactionChanges.begin(transaction, 60_000, PRODUCER, -1, (short) -1, 0));
        }
        groups.log.apply(TransactionChanges.enlist(transaction, PRODUCER, (short) 0, Set.of(output), true, 0));
    }

    private CompletableFuture<?> commit(Map<Integer, Long> offsets) {
        List<Offset> all = new ArrayList<>();
        offsets.forEach((number, offset) -> all.add(groups.offset(number, offset)));
        return groups.coordinator()
                .commit(new Commit(
                        GROUP,
                        member.self(),
                        all,
                        false,
                        Optional.of(new TransactionalProducer(transaction, PRODUCER, (short) 0)),
                        UserShare.NO_OWNER));
    }

    /** Commits the transaction and applies its offsets, but writes no marker to the output partition. */
    private void end() {
        groups.log.apply(TransactionChanges.decide(transaction, PRODUCER, (short) 0, true, 0));
        groups.await(groups.coordinator().endTransaction(PRODUCER, (short) 0, true));
        finished(Set.of(), true);
    }

    private void finished(Set<PartitionId> partitions, boolean offsets) {
        long number =
                groups.log.images.transactions().find(transaction).orElseThrow().number();
        groups.log.apply(TransactionChanges.finished(transaction, number, partitions, offsets));
    }

    /** Fetches the offset at which the member starts to read. */
    private CompletableFuture<FetchOffsetsResponse> start(SimulatedMember reader) {
        var response = groups.handler(new FixedLogs())
                .fetchOffsets(FetchOffsetsRequest.newBuilder()
                        .setGroupId(GROUP)
                        .setMemberId(ByteStrings.of(reader.id))
                        .setMemberEpoch(reader.epoch)
                        .addPartitions(Protos.partitionId(groups.partition(0)))
                        .build());
        groups.settle();
        return response;
    }
}
