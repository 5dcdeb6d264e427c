package io.raftlog.tools.backup;

import static io.raftlog.tools.backup.TieredModel.choicesIn;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.raftlog.log.remote.RemoteSegments;
import io.raftlog.metadata.RecoveryPlan;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.backup.TieredModel.Step;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which history {@code restore --tiered} takes, and when it asks. */
class TieredHistoryTest {
    private final MemoryBucket bucket = new MemoryBucket();
    private final TieredModel original = new TieredModel(bucket, new ModelCluster()).upload(10);
    private final List<String> notes = new ArrayList<>();

    TieredHistoryTest() throws IOException {}

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void afterADrillBothHistoriesAreShown(boolean cloneDeletesManifests) throws IOException {
        TieredModel clone = original.snapshot().elect();
        original.upload(10, 10, 10, 10);
        if (cloneDeletesManifests) {
            clone.deleteOlderManifests();
        }

        List<String> shown = shown();

        assertThat(shown.get(0)).matches("orders/0  --history \\w{8}  offsets 0 to 9, .* in term 2");
        assertThat(shown.get(1)).matches("orders/0  --history \\w{8}  offsets 0 to 49, .*");
        assertThat(restore(choicesIn(shown).get(0))).isEqualTo(clone.uploaded());
        assertThat(restore(choicesIn(shown).get(1))).isEqualTo(original.uploaded());
        assertThat(restore("longest")).isEqualTo(original.uploaded());
    }

    @Test
    void anIdStillNamesItsHistoryAfterFurtherUploads() throws IOException {
        original.writesLineage = true;
        TieredModel clone = original.snapshot().elect();
        original.upload(10, 10);
        List<String> ids = choicesIn(shown());

        original.upload(10, 10);

        assertThat(restore(ids.get(0))).isEqualTo(clone.uploaded());
        assertThat(restore(ids.get(1))).isEqualTo(original.uploaded());
    }

    @Test
    void theIdOfAStateThatTwoHistoriesHavePassedChoosesNeither() throws IOException {
        original.writesLineage = true;
        TieredModel clone = original.snapshot().elect();
        original.upload(10, 10);
        String shared = choicesIn(shown()).getFirst();

        clone.upload(7);

        assertThatThrownBy(() -> restore(shared)).hasMessageContaining("has several histories");
    }

    @Test
    void afterARollbackTheLatestHistoryIsTheLiveOne() throws IOException {
        TieredModel rolledBack = original.snapshot();
        original.elect().elect().upload(10, 10);
        rolledBack.elect().upload(10);

        assertThat(choicesIn(shown())).hasSize(2);
        assertThat(restore("latest")).isEqualTo(rolledBack.uploaded());
    }

    @Test
    void oneSegmentIsAnotherHistoryIfItsEntryIsKnownToBeCommitted() throws IOException {
        original.writesLineage = true;
        TieredModel rolledBack = original.snapshot();
        original.upload(10).elect();
        rolledBack.elect().elect();

        assertThat(choicesIn(shown())).hasSize(2);
    }

    @Test
    void aTrimInACloneIsNotTakenForOneOfARunningOriginal() throws IOException {
        original.snapshot().elect().trim(5);
        original.upload(10);

        assertThat(choicesIn(shown())).hasSize(2);
        assertThat(restore("longest")).isEqualTo(original.uploaded());
    }

    @Test
    void recordsThatARecoveryHasGivenUpAreAnotherHistory() throws IOException {
        TieredModel recovered = original.snapshot();
        original.upload(10);
        recovered.term = RecoveryPlan.TERM_GAP;
        recovered.elect();

        assertThat(choicesIn(shown())).hasSize(2);
        try (var history = new TieredHistory(bucket)) {
            StoredBackup before =
                    history.load(new TieredHistory.Selection(Set.of(), Set.of(), 0, Set.of()), notes::add);
            assertThat(before.manifest().topics().getFirst().records()).isEqualTo(20);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRecoveryThatUploadsItsDiskAgainIsAnotherHistoryOnlyIfItHasLostRecords(boolean loses) throws IOException {
        original.writesLineage = true;
        TieredModel behind = original.snapshot();
        original.upload(10).elect();
        TieredModel recovered = loses ? behind : original.snapshot();
        recovered.remote = RemoteSegments.NONE;
        recovered.term = RecoveryPlan.TERM_GAP;
        recovered.elect().upload(25);

        if (loses) {
            assertThat(choicesIn(shown())).hasSize(2);
        } else {
            assertThat(restore()).hasSize(25);
        }
    }

    @Test
    void aTrimAfterAnElectionHoldsAndTheEarlierStateCanBeChosen() throws IOException {
        original.elect().trim(5);

        assertThat(restore()).hasSize(5);
        assertThat(restore(choicesIn(notes).getFirst())).hasSize(10);
    }

    @Test
    void aDamagedUploadThatWasNeverListedIsLeftOutWithANote() throws IOException {
        bucket.garbles = key -> key.endsWith(".log");
        original.upload(10, Step.OBJECTS);

        assertThat(restore()).hasSize(10);
        assertThat(notes).singleElement().asString().contains("is left out", "has a wrong CRC");
    }

    @Test
    void aTopicWhoseCatalogEntryIsLostIsRestored() throws IOException {
        bucket.objects.keySet().removeIf(key -> key.startsWith("catalog/"));

        assertThat(restore()).isEqualTo(original.uploaded());
    }

    @Test
    void anUnknownHistoryIsRefused() {
        assertThatThrownBy(() -> restore("0badc0de")).hasMessageEndingWith("has the history 0badc0de");
    }

    private Map<Long, ByteBuffer> restore(String... choices) throws IOException {
        return TieredModel.restore(bucket, notes::add, choices);
    }

    private List<String> shown() {
        CommandFailure failure = catchThrowableOfType(CommandFailure.class, this::restore);
        assertThat(failure).extracting(CommandFailure::label).isEqualTo(ErrorCode.SEVERAL_HISTORIES.label());
        return failure.advice();
    }
}
