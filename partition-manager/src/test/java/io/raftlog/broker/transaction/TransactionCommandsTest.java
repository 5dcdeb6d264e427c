package io.raftlog.broker.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.cluster.MetadataGroup;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.transaction.TransactionChanges;
import io.raftlog.metadata.transaction.TransactionReply;
import io.raftlog.metadata.transaction.TransactionReply.Begun;
import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.TransactionChange;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TransactionCommandsTest {
    private static final int MAX_QUEUED = 10_000;
    private static final int MAX_COMMANDS_PER_ENTRY = 1_000;

    /** A metadata group whose proposals complete only when the test completes them. */
    private static final class SlowGroup implements MetadataGroup {
        private record Proposal(List<TransactionChange> changes, CompletableFuture<MetadataReply> reply) {}

        private final Deque<Proposal> proposals = new ArrayDeque<>();

        @Override
        public CompletableFuture<MetadataReply> propose(Command command) {
            var reply = new CompletableFuture<MetadataReply>();
            if (command.hasChangeTransactions()) {
                proposals.add(new Proposal(command.getChangeTransactions().getChangesList(), reply));
            }
            return reply;
        }

        @Override
        public int leaderId() {
            return 1;
        }

        /**
         * Completes the oldest proposal, giving each producer its proposed id. Returns the number of commands in the
         * entry.
         */
        int completeNext() {
            Proposal next = proposals.remove();
            next.reply()
                    .complete(new MetadataReply.Transactions(next.changes().stream()
                            .map(change -> (TransactionReply)
                                    new Begun(change.getBegin().getNewProducerId(), (short) 0))
                            .toList()));
            return next.changes().size();
        }

        void fail() {
            proposals.remove().reply().completeExceptionally(new IllegalStateException("no majority"));
        }
    }

    private final SlowGroup group = new SlowGroup();
    private final TransactionCommands commands = new TransactionCommands(group);

    @Test
    void commandsQueueBehindTheInFlightEntryUpToALimit() {
        List<CompletableFuture<TransactionReply>> sent =
                IntStream.rangeClosed(0, MAX_QUEUED).mapToObj(this::begin).toList();

        assertThat(begin(-1)).isCompletedWithValueMatching(TransactionCommandsTest::isUnavailable);

        List<Integer> entries = new ArrayList<>();
        while (!group.proposals.isEmpty()) {
            entries.add(group.completeNext());
        }
        assertThat(entries).hasSize(1 + MAX_QUEUED / MAX_COMMANDS_PER_ENTRY).startsWith(1, MAX_COMMANDS_PER_ENTRY);
        for (int i = 0; i < sent.size(); i++) {
            assertThat(sent.get(i)).isCompletedWithValue(new Begun(i, (short) 0));
        }
        assertThat(begin(-1)).isNotDone();
    }

    @Test
    void whileOpenTransactionsAreAtTheirLimitTheyCanStillEnd() {
        var full = new TransactionCommands(
                group,
                enlist -> Optional.of(Refusal.of(ErrorCode.METADATA_UNAVAILABLE, "full")),
                TransactionCommands.PartitionLimits.NONE);
        var partitions = Set.of(new PartitionId(PartitionId.toTopicId(new UUID(5, 0)), 0));

        assertThat(full.send(TransactionChanges.enlist("t", 1, (short) 0, partitions, false, 0)))
                .isCompletedWithValueMatching(TransactionCommandsTest::isUnavailable);
        assertThat(full.send(TransactionChanges.decide("t", 1, (short) 0, true, 0)))
                .isNotDone();
    }

    @Test
    void aFullPartitionIsNotAddedToATransactionBecauseItsMarkerCouldNotBeRefused() {
        UUID topic = PartitionId.toTopicId(new UUID(5, 0));
        Set<PartitionId> both = Set.of(new PartitionId(topic, 0), new PartitionId(topic, 1));
        Refusal refusal = Refusal.of(ErrorCode.LIMIT_EXCEEDED, "full");
        var limited = new TransactionCommands(
                group,
                enlist -> Optional.empty(),
                (partition, producerId) ->
                        Optional.of(refusal).filter(full -> partition.partition() == 1 && producerId == 2));

        assertThat(limited.send(TransactionChanges.enlist("new", 2, (short) 0, both, false, 0)))
                .isCompletedWithValue(new TransactionReply.Refused(refusal));
        assertThat(group.proposals).isEmpty();
        assertThat(limited.send(TransactionChanges.enlist("known", 1, (short) 0, both, false, 0)))
                .isNotDone();
    }

    @Test
    void aHoldDelaysDecisionsButNotTheMarkersOfEarlierOnes() {
        TransactionChange decision = TransactionChanges.decide("next", 1, (short) 0, true, 0);
        TransactionChange markers = TransactionChanges.finished("earlier", 1, Set.of(), true);
        commands.hold();

        commands.send(decision);
        commands.send(markers);

        assertThat(group.proposals.element().changes()).containsExactly(markers);
        group.completeNext();
        assertThat(group.proposals).isEmpty();
        commands.release();
        assertThat(group.proposals.element().changes()).containsExactly(decision);
    }

    @Test
    void aFailedEntryIsRefusedAndTheNextOneIsSent() {
        CompletableFuture<TransactionReply> first = begin(1);
        CompletableFuture<TransactionReply> second = begin(2);

        group.fail();
        assertThat(first).isCompletedWithValueMatching(TransactionCommandsTest::isUnavailable);

        group.completeNext();
        assertThat(second).isCompletedWithValue(new Begun(2, (short) 0));
    }

    @Test
    void interleavedCommandsAreBatchedByCoordinatorEpoch() {
        begin(0);
        for (int i = 1; i <= 6; i++) {
            commands.send(command(i), i % 2);
        }

        assertThat(List.of(group.completeNext(), group.completeNext(), group.completeNext()))
                .containsExactly(1, 3, 3);
    }

    @Test
    void theQueuedReportsOfATransactionBecomeOneCommand() {
        UUID topic = PartitionId.toTopicId(new UUID(5, 0));
        Set<PartitionId> first = Set.of(new PartitionId(topic, 0));
        Set<PartitionId> second = Set.of(new PartitionId(topic, 1));
        TransactionChange inFlight = TransactionChanges.finished("tx", 1, Set.of(new PartitionId(topic, 2)), false);
        TransactionChange otherId = TransactionChanges.finished("other", 1, first, false);
        TransactionChange next = TransactionChanges.finished("tx", 2, first, false);

        List<CompletableFuture<TransactionReply>> sent = Stream.of(
                        inFlight,
                        TransactionChanges.finished("tx", 1, first, false),
                        otherId,
                        TransactionChanges.finished("tx", 1, Set.of(), true),
                        TransactionChanges.finished("tx", 1, second, false),
                        next)
                .map(commands::send)
                .toList();
        group.completeNext();

        List<TransactionChange> changes = group.proposals.element().changes();
        assertThat(changes).hasSize(3).endsWith(otherId, next);
        assertThat(changes.get(0).getFinished().getPartitionsCount()).isEqualTo(2);
        assertThat(changes.get(0).getFinished().getOffsets()).isTrue();
        group.completeNext();
        assertThat(sent).allMatch(CompletableFuture::isDone);
    }

    private CompletableFuture<TransactionReply> begin(int producerId) {
        return commands.send(command(producerId));
    }

    private static TransactionChange command(int producerId) {
        return TransactionChanges.begin("tx" + producerId, 1_000, producerId, -1, (short) -1, 0);
    }

    private static boolean isUnavailable(TransactionReply reply) {
        return reply instanceof TransactionReply.Refused refused
                && refused.refusal().code() == ErrorCode.METADATA_UNAVAILABLE;
    }
}
