package io.raftlog.fuzz;

import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Replays the corpus of earlier findings without Jazzer. */
class CorpusTest {
    @ParameterizedTest
    @EnumSource
    void noSeedAndNoEarlierFindingBreaksALaw(Surface surface, @TempDir Path directory) throws Exception {
        try (var harness = new Harness(surface, directory)) {
            // One seed shows that the target still works. Every search runs all of them.
            harness.run(harness.expand(harness.target().seeds().get(0)));
            harness.recover();
            for (byte[] input : Inputs.corpus(surface)) {
                harness.run(input);
                harness.recover();
            }
        }
    }
}
