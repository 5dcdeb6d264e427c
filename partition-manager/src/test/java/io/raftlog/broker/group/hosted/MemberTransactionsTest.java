package io.raftlog.broker.group.hosted;

import static io.raftlog.broker.group.hosted.SimulatedGroups.GROUP;
import static io.raftlog.broker.group.hosted.SimulatedGroups.ORIGIN;
import static io.raftlog.broker.group.hosted.SimulatedGroups.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.api.InitProducerHandler;
import io.raftlog.broker.api.MemoryNode;
import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.cluster.MetadataGroup;
import io.raftlog.broker.config.TransactionLimits;
import io.raftlog.broker.group.CoordinatorAccess;
import io.raftlog.broker.group.FetchOffsetsHandler;
import io.raftlog.broker.group.FetchOffsetsHandler.Fetched;
import io.raftlog.broker.group.GroupOffsets.Commit;
import io.raftlog.broker.group.GroupOffsets.Committed;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.broker.transaction.TransactionCommands;
import io.raftlog.broker.transaction.TransactionGate;
import io.raftlog.broker.transaction.TransactionHandlers;
import io.raftlog.broker.transaction.TransactionRequestHandler;
import io.raftlog.broker.transaction.TransactionalProducer;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.transaction.TransactionChanges;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Members that commit their offsets together with output, in virtual time. */
class MemberTransactionsTest {
    private static final long PRODUCER = 7;

    private final SimulatedGroups groups = new SimulatedGroups(2);
    private final SimulatedMember member = new SimulatedMember(groups, 1);
    private final String transaction = GROUP + "/" + member.id;
    private final PartitionId output = groups.log.createTopic("output", 1);

    @Test
    void oneRefusedOffsetRefusesAll() {
        beat(member);
        groups.given(groups.commit(groups.coordinator(), member.self(), 1, 500, false));
        begin();

        assertThat(codeOf(commit(Map.of(0, 700L, 1, 400L)))).contains(ErrorCode.OFFSET_WOULD_GO_BACK);

        end();
        assertThat(groups.offsets().offsets()).containsOnlyKeys(groups.partition(1));
    }

    @Test
    void aMemberThatWasReplacedCommitsNothing() {
        beat(member);
        begin();
        replace();

        assertThat(codeOf(commit(Map.of(0, 500L)))).contains(ErrorCode.UNKNOWN_MEMBER);

        end();
        assertThat(groups.offsets().offsets()).isEmpty();
    }

    @Test
    void anOffsetOfADeletedTopicIsNotThatOfTheNextOneOfItsName() {
        beat(member);
        begin();
        assertThat(codeOf(commit(Map.of(0, 500L)))).isEmpty();
        end();

        groups.log.deleteTopic(TOPIC);
        groups.log.createTopic(TOPIC, 2);
        groups.settle();

        assertThat(groups.offsets().offsets()).isEmpty();
    }

    @Test
    void aMemberBeginsOnceTheOutputBeforeIsVisible() {
        beat(member);
        begin();
        assertThat(codeOf(commit(Map.of(0, 500L)))).isEmpty();
        end();

        var start = start(member);
        assertThat(start).isNotDone();

        finished(Set.of(output), false);
        assertThat(codeOf(settled(start))).isEmpty();
    }

    /** A group with many members always has one. */
    @Test
    void aMemberBeginsWhileALaterTransactionIsOpen() {
        beat(member);
        begin();
        end();
        var start = start(member);
        finished(Set.of(output), false);
        begin();

        assertThat(codeOf(settled(start))).isEmpty();
    }

    /** It would hide what is written after it. */
    @Test
    void whatAFormerMemberLeftOpenIsAbortedBeforeTheNextOneBegins() {
        beat(member);
        begin();
        SimulatedMember next = replace();

        var start = start(next);

        assertThat(groups.log.images.transactions().ending()).hasSize(1);
        assertThat(start).isNotDone();
        finished(Set.of(output), true);
        assertThat(codeOf(settled(start))).isEmpty();
    }

    private SimulatedMember replace() {
        groups.advance(SimulatedGroups.SESSION_MS + 1);
        groups.settle();
        SimulatedMember next = new SimulatedMember(groups, 2);
        beat(next);
        return next;
    }

    private void beat(SimulatedMember who) {
        var answer = who.beat();
        groups.given(answer);
        who.take(answer.join());
    }

    private void begin() {
        if (groups.log.images.transactions().find(transaction).isEmpty()) {
            groups.log.apply(TransactionChanges.begin(transaction, 60_000, PRODUCER, -1, (short) -1, 0));
        }
        groups.log.apply(TransactionChanges.enlist(transaction, PRODUCER, (short) 0, Set.of(output), true, 0));
    }

    private Answer<Committed> commit(Map<Integer, Long> offsets) {
        List<Offset> all = new ArrayList<>();
        offsets.forEach((number, offset) -> all.add(new Offset(groups.partition(number), TOPIC, offset, -1, "")));
        return settled(groups.coordinator()
                .commit(new Commit(
                        GROUP,
                        member.self(),
                        ORIGIN,
                        all,
                        false,
                        Optional.of(new TransactionalProducer(transaction, PRODUCER, (short) 0)))));
    }

    /** The transaction is committed, and the offsets in it count. Its output lacks the marker. */
    private void end() {
        groups.log.apply(TransactionChanges.decide(transaction, PRODUCER, (short) 0, true, 0));
        settled(groups.coordinator().endTransaction(PRODUCER, (short) 0, true));
        finished(Set.of(), true);
    }

    private void finished(Set<PartitionId> partitions, boolean offsets) {
        long number =
                groups.log.images.transactions().find(transaction).orElseThrow().number();
        groups.log.apply(TransactionChanges.finished(transaction, number, partitions, offsets));
    }

    /** Asks where to begin to read. */
    private CompletableFuture<Answer<List<Answer<Fetched>>>> start(SimulatedMember who) {
        MemoryNode timer = new MemoryNode();
        MetadataGroup log = new MetadataGroup() {
            @Override
            public CompletableFuture<MetadataReply> propose(Command command) {
                return CompletableFuture.completedFuture(groups.log.apply(command));
            }

            @Override
            public int leaderId() {
                return MemoryNode.NODE;
            }
        };
        MetadataAccess metadata = new MetadataAccess(log, groups.log.images, Duration.ZERO, timer, Runnable::run);
        TransactionCommands commands = new TransactionCommands(log);
        var gate = new TransactionGate(groups.log.images, commands, timer, Runnable::run, InstantSource.system());
        var handler = new FetchOffsetsHandler(
                new CoordinatorAccess(MemoryNode.NODE, groups.coordinator(), metadata, timer.gate),
                new TransactionRequestHandler(
                        new TransactionHandlers(
                                commands,
                                gate,
                                groups.log.images,
                                new TransactionLimits(Duration.ofHours(1), Duration.ofDays(7), 1 << 20)),
                        new InitProducerHandler(MemoryNode.NODE, metadata, timer.gate),
                        InstantSource.system()));
        var answer = handler.handle(GROUP, who.self(), List.of(groups.partition(0)));
        groups.settle();
        return answer;
    }

    private <T> T settled(CompletableFuture<T> answer) {
        groups.settle();
        assertThat(answer).isDone();
        return answer.join();
    }

    private static Optional<ErrorCode> codeOf(Answer<?> answer) {
        return answer instanceof Answer.Refused<?> refused
                ? Optional.of(refused.refusal().code())
                : Optional.empty();
    }
}
