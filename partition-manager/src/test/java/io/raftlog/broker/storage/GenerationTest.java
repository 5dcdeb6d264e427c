package io.raftlog.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.raftlog.broker.config.NodeStartException;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.metadata.v1.NodeAt;
import io.raftlog.metadata.v1.RecoveryOrder;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.raft.RaftMember;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GenerationTest {

    @TempDir
    Path folder;

    private Generation open(boolean hasData) throws NodeStartException {
        return Generation.open(1, new LocalDisk(), folder, () -> hasData);
    }

    private static RecoveryOrder order(long generation, int metadataWinner) {
        return RecoveryOrder.newBuilder()
                .setGeneration(generation)
                .setMetadataWinner(metadataWinner)
                .build();
    }

    @Test
    void aNodeWithDataIsFencedForGoodWhenItReachesALaterGeneration() throws Exception {
        Generation generation = open(true);
        generation.prepare(order(6, 2));

        generation.reached(2, 7);

        assertThat(generation.fenced()).isCompletedExceptionally();
        assertThat(generation.refusal(0)).isPresent();
        assertThat(generation.refusal(7)).isPresent();
        assertThatExceptionOfType(NodeStartException.class)
                .isThrownBy(() -> open(true))
                .matches(refused -> refused.refusal().code() == ErrorCode.NODE_FENCED);
    }

    @Test
    void theGenerationSurvivesDamageToEitherOfItsFiles() throws Exception {
        open(false).reached(2, 7);

        for (String name : List.of("generation", "generation.copy", "generation")) {
            Files.writeString(folder.resolve(name), "damaged");
            assertThat(open(true).current()).isEqualTo(7);
            Files.delete(folder.resolve(name));
            assertThat(open(true).current()).isEqualTo(7);
        }
    }

    @Test
    void aCallersClaimIsRefusedButChangesNothing() throws Exception {
        Generation generation = open(true);

        assertThat(generation.refusal(7)).isPresent();

        assertThat(generation.fenced()).isNotDone();
        assertThat(generation.refusal(0)).isEmpty();
        assertThat(generation.takeSuspicion()).isTrue();
        assertThat(generation.takeSuspicion()).isFalse();
    }

    @Test
    void aNodeWithoutDataAdoptsTheLaterGenerationAndRefusesEarlierOnes() throws Exception {
        open(false).reached(2, 7);

        Generation restarted = open(true);
        restarted.reached(3, 0);

        assertThat(restarted.refusal(7)).isEmpty();
        assertThat(restarted.refusal(0)).isPresent();
        assertThat(restarted.fenced()).isNotDone();
    }

    @Test
    void aSurvivorThatWasReplacedIsNotCalledAtItsOldAddress() throws Exception {
        Generation generation = open(true);
        generation.prepare(order(7, 0).toBuilder()
                .addSurvivors(NodeAt.newBuilder().setNodeId(2).setRaftAddress("old:9402"))
                .build());
        generation.begin();
        var replaced = new RaftMember(2, new NodeAddress("new", 9402));

        assertThat(generation.contacts(List.of())).containsExactly(new RaftMember(2, new NodeAddress("old", 9402)));
        assertThat(generation.contacts(List.of(replaced))).containsExactly(replaced);
    }

    @Test
    void aPreparedNodeFollowsAtOnceIfTheMetadataHasItsMajority() throws Exception {
        open(true).prepare(order(7, 0));
        Generation restarted = open(true);

        assertThat(restarted.refusal(0)).isEmpty();
        restarted.reached(2, 7);
        assertThat(restarted.refusal(7)).isEmpty();
        assertThat(restarted.refusal(0)).isPresent();
    }

    @Test
    void aNodeRefusesEverybodyUntilItHasGivenUpItsMetadataAndRestarted() throws Exception {
        open(true).prepare(order(7, 2));
        open(true).reached(2, 7);

        Generation afterCrash = open(true);
        assertThat(afterCrash.unfinished()).contains(order(7, 2));
        assertThat(afterCrash.refusal(0)).isPresent();
        afterCrash.finish();
        assertThat(afterCrash.refusal(7)).isPresent();

        assertThat(open(true).refusal(7)).isEmpty();
    }
}
