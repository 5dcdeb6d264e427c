package io.raftlog.broker.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.api.MemoryNode;
import io.raftlog.broker.api.MemoryPartition;
import io.raftlog.broker.cluster.MetadataGroup;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.metadata.MemoryGroupLog;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.transaction.Transaction.Phase;
import io.raftlog.metadata.transaction.TransactionChanges;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.ActiveProducer;
import io.raftlog.partition.LatestTransaction;
import io.raftlog.partition.RecentBatch;
import io.raftlog.partition.TransactionEnd;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class TransactionMarkersTest {
    private static final int OTHER_NODE = 2;

    private final MemoryGroupLog log = new MemoryGroupLog();
    private final MemoryNode node = new MemoryNode();
    private final OrphanedTransactions orphans = new OrphanedTransactions(log.images, node, () -> true, () -> node.now);
    private final TransactionMarkers markers = new TransactionMarkers(
            log.images,
            node,
            orphans,
            (producer, epoch, committed) -> CompletableFuture.completedFuture(null),
            new TransactionCommands(new AppliedAtOnce()),
            InstantSource.system());

    @Test
    void aTransactionCompletesOnceEachPartitionHasItsMarker() {
        PartitionId first = log.createTopic("payments", 2);
        PartitionId second = new PartitionId(first.topicId(), 1);
        MemoryPartition led = node.host(first);
        MemoryPartition follower = node.host(second);
        follower.leaderId = OTHER_NODE;
        log.apply(TransactionChanges.begin("tx", 1_000, 7, -1, (short) -1, 0));
        log.apply(TransactionChanges.enlist("tx", 7, (short) 0, Set.of(first, second), false, 0));
        log.apply(TransactionChanges.decide("tx", 7, (short) 0, true, 0));

        markers.pass();
        assertThat(led.ended).singleElement().returns(true, TransactionEnd::committed);
        assertThat(phase()).isEqualTo(Phase.PREPARE_COMMIT);

        follower.leaderId = MemoryNode.NODE;
        markers.pass();
        assertThat(follower.ended).hasSize(1);
        assertThat(led.ended).hasSize(1);
        assertThat(phase()).isEqualTo(Phase.COMPLETE_COMMIT);
    }

    @Test
    void aTransactionWhoseMarkerARecoveryHasLostIsNotEndedByTheNextOne() {
        MemoryPartition partition = recoveredAfter(true);
        transact(partition.id(), false);

        markers.pass();
        assertThat(partition.ended).isEmpty();

        orphans.run();
        partition.inTransaction.clear();
        markers.pass();
        assertThat(partition.ended).extracting(TransactionEnd::number).containsExactly(1L, 2L);
    }

    @Test
    void aLostMarkerIsWrittenAgainAlthoughItsProducerHasCommittedMoreTransactions() {
        MemoryPartition partition = recoveredAfter(true, true, true);

        orphans.run();

        assertThat(partition.ended).singleElement().returns(true, TransactionEnd::committed);
        assertThat(orphans.notices()).isEmpty();
    }

    @Test
    void aTransactionWhoseOutcomeIsUnknownIsAbortedAndReportedForADay() {
        MemoryPartition partition = recoveredAfter(true, false);
        List<StatusNotice> before = orphans.notices();

        orphans.run();
        partition.inTransaction.clear();

        assertThat(partition.ended).singleElement().returns(false, TransactionEnd::committed);
        assertThat(orphans.notices()).isEqualTo(before).hasSize(1);
        assertThat(before.get(0).message()).contains("producer 7", "tx", "offsets 0 to 2 of payments/0");
        node.now = node.now.plus(Duration.ofHours(25));
        orphans.run();
        assertThat(orphans.notices()).isEmpty();
    }

    /**
     * Completes transactions with these outcomes, and returns a recovered partition in which the first transaction is
     * still open.
     */
    private MemoryPartition recoveredAfter(boolean... committed) {
        PartitionId id = log.createTopic("payments", 1);
        log.apply(TransactionChanges.begin("tx", 1_000, 7, -1, (short) -1, 0));
        for (int i = 0; i < committed.length; i++) {
            transact(id, committed[i]);
            log.apply(TransactionChanges.finished("tx", i + 1, Set.of(id), false));
        }
        MemoryPartition partition = node.host(id);
        partition.leaderEpoch = 2_000_000;
        partition.highWatermark = 3;
        partition.inTransaction.add(new ActiveProducer(
                7, (short) 0, List.of(new RecentBatch(0, 3, 0)), new LatestTransaction(1, 0, -1), -1));
        return partition;
    }

    private void transact(PartitionId id, boolean commit) {
        log.apply(TransactionChanges.enlist("tx", 7, (short) 0, Set.of(id), false, 0));
        log.apply(TransactionChanges.decide("tx", 7, (short) 0, commit, 0));
    }

    private Phase phase() {
        return log.images.transactions().find("tx").orElseThrow().phase();
    }

    private final class AppliedAtOnce implements MetadataGroup {
        @Override
        public CompletableFuture<MetadataReply> propose(Command command) {
            return CompletableFuture.completedFuture(
                    command.hasChangeTransactions()
                            ? new MetadataReply.Transactions(command.getChangeTransactions().getChangesList().stream()
                                    .map(log::apply)
                                    .toList())
                            : new MetadataReply.Done(0));
        }

        @Override
        public int leaderId() {
            return MemoryNode.NODE;
        }
    }
}
