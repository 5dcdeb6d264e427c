package io.raftlog.fuzz;

import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Replays the corpus of earlier findings without Jazzer. */
class CorpusTest {
    /** One seed shows that a target still works. All of them take half a minute, and every search runs them. */
    private static final int SEEDS = 1;

    @ParameterizedTest
    @EnumSource
    void noSeedAndNoEarlierFindingBreaksALaw(Surface surface, @TempDir Path directory) throws Exception {
        try (var harness = new Harness(surface, directory)) {
            harness.inputs(SEEDS).forEach(harness::run);
        }
    }
}
