package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.metadata.MetadataCommand.ChangeTransactions;
import io.raftlog.metadata.transaction.Transaction.Phase;
import io.raftlog.metadata.transaction.TransactionCommand;
import io.raftlog.metadata.transaction.TransactionCommand.Begin;
import io.raftlog.metadata.transaction.TransactionCommand.Decide;
import io.raftlog.metadata.transaction.TransactionCommand.Enlist;
import io.raftlog.metadata.transaction.TransactionCommand.Finished;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.raft.EntryPosition;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class TransactionSendersTest {
    private static final long PRODUCER = 17;
    private static final int REMEMBERED = 50;

    private MetadataFixture metadata = new MetadataFixture();
    private long number;

    /** The node that proposed it got no answer, and its producer went on through another node. */
    @Test
    void aLateCopyOfACommitDoesNotEndTheNextTransaction() {
        var offsets = new Enlist("tx", PRODUCER, (short) 0, Set.of(), true, 0);
        ChangeTransactions commit = from(1, new Decide("tx", PRODUCER, (short) 0, true, 0));
        metadata.accept(from(2, new Begin("tx", 60_000, PRODUCER, -1, (short) -1, 0)));
        metadata.accept(from(2, offsets));
        metadata.accept(commit);
        metadata.accept(from(2, new Finished("tx", 1, Set.of(), true)));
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

    /** Its node stood still before it read the request, and the producer repeated it at the next coordinator. */
    @Test
    void aCommitOfAnEarlierCoordinatorDoesNotEndTheNextTransaction() {
        var offsets = new Enlist("tx", PRODUCER, (short) 0, Set.of(), true, 0);
        var commit = new Decide("tx", PRODUCER, (short) 0, true, 0);
        metadata.accept(new MetadataCommand.OpenGroupLog(1));
        metadata.accept(from(1, new Begin("tx", 60_000, PRODUCER, -1, (short) -1, 0)));
        metadata.accept(from(1, offsets));
        metadata.accept(new MetadataCommand.OpenGroupLog(2));
        metadata.accept(new ChangeTransactions(2, ++number, 2, List.of(commit)));
        metadata.accept(from(2, new Finished("tx", 1, Set.of(), true)));
        metadata.accept(from(2, offsets));

        assertThat(metadata.refuse(new ChangeTransactions(1, ++number, 1, List.of(commit)))
                        .code())
                .isEqualTo(ErrorCode.NOT_COORDINATOR);
        assertThat(phase(metadata.state)).isEqualTo(Phase.ONGOING);
    }

    @Test
    void onlySoManySendersAreRemembered() {
        for (int sender = 0; sender < 2 * REMEMBERED; sender++) {
            metadata.accept(from(sender, new TransactionCommand.TimeOut("t", 0, 0)));
        }

        assertThat(metadata.state.transactionSenders()).hasSize(REMEMBERED).containsKey(2L * REMEMBERED - 1);
    }

    private ChangeTransactions from(long sender, TransactionCommand command) {
        return new ChangeTransactions(sender, ++number, 0, List.of(command));
    }

    private static Phase phase(MetadataState state) {
        return state.transactions().find("tx").orElseThrow().phase();
    }
}
