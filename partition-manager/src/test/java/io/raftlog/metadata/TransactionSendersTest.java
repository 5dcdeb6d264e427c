package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.metadata.transaction.Transaction.Phase;
import io.raftlog.metadata.transaction.TransactionChanges;
import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.TransactionChange;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.raft.EntryPosition;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class TransactionSendersTest {
    private static final long PRODUCER = 17;
    private static final int MAX_SENDERS = 1_000;

    private MetadataFixture metadata = new MetadataFixture();
    private long number;

    /**
     * A commit is duplicated because the proposing node got no reply, while the producer continues through another
     * node.
     */
    @Test
    void aDuplicateCommitDoesNotEndTheNextTransaction() {
        var offsets = TransactionChanges.enlist("tx", PRODUCER, (short) 0, Set.of(), true, 0);
        Command commit = from(1, TransactionChanges.decide("tx", PRODUCER, (short) 0, true, 0));
        metadata.accept(from(2, TransactionChanges.begin("tx", 60_000, PRODUCER, -1, (short) -1, 0)));
        metadata.accept(from(2, offsets));
        metadata.accept(commit);
        metadata.accept(from(2, TransactionChanges.finished("tx", 1, Set.of(), true)));
        metadata.accept(from(2, offsets));

        assertThat(metadata.refuse(commit).code()).isEqualTo(ErrorCode.METADATA_UNAVAILABLE);
        assertThat(phase(metadata.state)).isEqualTo(Phase.ONGOING);

        var snapshot = new MetadataSnapshot(
                new EntryPosition(1, 1),
                metadata.state.image(),
                metadata.state.groupLog(),
                metadata.state.transactions().all(),
                metadata.state.transactionSenders());
        MetadataState resumed = new MetadataState(MetadataSnapshotCodec.decode(MetadataSnapshotCodec.encode(snapshot)));
        assertThat(resumed.apply(commit)).isInstanceOf(MetadataReply.Refused.class);
        assertThat(phase(resumed)).isEqualTo(Phase.ONGOING);
    }

    /** A paused node handles a commit late, after the producer has already retried it on the next coordinator. */
    @Test
    void aCommitOfAnEarlierCoordinatorDoesNotEndTheNextTransaction() {
        var offsets = TransactionChanges.enlist("tx", PRODUCER, (short) 0, Set.of(), true, 0);
        var commit = TransactionChanges.decide("tx", PRODUCER, (short) 0, true, 0);
        metadata.accept(Commands.openGroupLog(1));
        metadata.accept(from(1, TransactionChanges.begin("tx", 60_000, PRODUCER, -1, (short) -1, 0)));
        metadata.accept(from(1, offsets));
        metadata.accept(Commands.openGroupLog(2));
        metadata.accept(Commands.changeTransactions(2, ++number, 2, List.of(commit)));
        metadata.accept(from(2, TransactionChanges.finished("tx", 1, Set.of(), true)));
        metadata.accept(from(2, offsets));

        assertThat(metadata.refuse(Commands.changeTransactions(1, ++number, 1, List.of(commit)))
                        .code())
                .isEqualTo(ErrorCode.NOT_COORDINATOR);
        assertThat(phase(metadata.state)).isEqualTo(Phase.ONGOING);
    }

    @Test
    void theNumberOfSendersIsBounded() {
        for (int sender = 0; sender < 2 * MAX_SENDERS; sender++) {
            metadata.accept(from(sender, TransactionChanges.timeOut("t", 0, 0)));
        }

        assertThat(metadata.state.transactionSenders()).hasSize(MAX_SENDERS).containsKey(2L * MAX_SENDERS - 1);
    }

    private Command from(long sender, TransactionChange command) {
        return Commands.changeTransactions(sender, ++number, 0, List.of(command));
    }

    private static Phase phase(MetadataState state) {
        return state.transactions().find("tx").orElseThrow().phase();
    }
}
