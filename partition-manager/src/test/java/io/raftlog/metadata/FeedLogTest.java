package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.google.protobuf.ByteString;
import io.raftlog.format.Format;
import io.raftlog.metadata.transaction.TransactionChanges;
import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.FeedChanges;
import io.raftlog.metadata.v1.FeedEntry;
import io.raftlog.raft.EntryPosition;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class FeedLogTest {
    private final MetadataStateMachine voter = new MetadataStateMachine(new LatestMetadata());
    private final LatestMetadata images = new LatestMetadata();
    private final MetadataCopy copy = new MetadataCopy(images);
    private long index;

    FeedLogTest() {
        for (int nodeId = 1; nodeId <= 4; nodeId++) {
            apply(MetadataFixture.registration(nodeId, 9400 + nodeId));
        }
        copy.install(voter.observerState().orElseThrow());
    }

    @Test
    void theLogAndItsResponsesAreBounded() {
        var log = new FeedLog();
        ByteString command = ByteString.copyFrom(new byte[FeedLog.RESPONSE_BYTES / 2]);
        int count = 2 * FeedLog.MAX_BYTES / command.size();
        for (int i = 1; i <= count; i++) {
            log.add(FeedEntry.newBuilder().setIndex(i).setCommand(command).build());
        }

        assertThat(log.after(count / 2 - 1)).isEmpty();
        FeedChanges changes = log.after(count - 5).orElseThrow();
        assertThat(changes.getEntriesList()).extracting(FeedEntry::getIndex).containsExactly(count - 4L, count - 3L);
        assertThat(changes.getIndex()).isEqualTo(count - 3);
    }

    @Test
    void aCopyThatDiffersFromTheVoterAsksForTheWholeState() {
        apply(Commands.allocateProducerIds(1, 10));
        FeedChanges.Builder changes = voter.feed().after(copy.index()).orElseThrow().toBuilder();
        changes.getEntriesBuilder(0).setVersion(99);

        assertThatIllegalStateException().isThrownBy(() -> copy.apply(changes.build()));

        assertThat(voter.feed().after(copy.index())).isEmpty();
    }

    @Test
    void aBarrierMakesAnObserverWaitForTransactions() {
        apply(Commands.changeTransactions(
                1, 1, 0, List.of(TransactionChanges.begin("tx", 60_000, 17, -1, (short) -1, 0))));

        CompletableFuture<Void> caughtUp = images.atIndex(MetadataCodec.changedIndexOf(apply(Commands.barrier())));
        assertThat(caughtUp).isNotDone();

        copy.apply(voter.feed().after(copy.index()).orElseThrow());
        assertThat(caughtUp).isCompleted();
        assertThat(images.transactions().find("tx")).isPresent();
    }

    private ByteBuffer apply(Command command) {
        return voter.apply(new EntryPosition(1, ++index), MetadataCodec.encodeCommand(command, Format.NEWEST_LEVEL));
    }
}
