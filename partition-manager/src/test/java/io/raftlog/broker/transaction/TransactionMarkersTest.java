package io.raftlog.broker.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.api.MemoryNode;
import io.raftlog.broker.api.MemoryPartition;
import io.raftlog.broker.cluster.MetadataGroup;
import io.raftlog.metadata.MemoryGroupLog;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.transaction.Transaction.Phase;
import io.raftlog.metadata.transaction.TransactionChanges;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.TransactionEnd;
import java.time.InstantSource;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class TransactionMarkersTest {
    private static final int OTHER_NODE = 2;

    private final MemoryGroupLog log = new MemoryGroupLog();
    private final MemoryNode node = new MemoryNode();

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
        var markers = new TransactionMarkers(
                log.images,
                node,
                (producer, epoch, committed) -> CompletableFuture.completedFuture(null),
                new TransactionCommands(new AppliedAtOnce()),
                InstantSource.system());

        markers.pass();
        assertThat(led.ended).singleElement().returns(true, TransactionEnd::committed);
        assertThat(phase()).isEqualTo(Phase.PREPARE_COMMIT);

        follower.leaderId = MemoryNode.NODE;
        markers.pass();
        assertThat(follower.ended).hasSize(1);
        assertThat(led.ended).hasSize(1);
        assertThat(phase()).isEqualTo(Phase.COMPLETE_COMMIT);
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
