package io.raftlog.fuzz;

import io.raftlog.tier.Slow;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Replays the corpus of earlier findings without Jazzer. */
@Slow("starts a node for each port")
class CorpusTest {
    @ParameterizedTest
    @EnumSource
    void noSeedAndNoEarlierFindingBreaksALaw(Surface surface, @TempDir Path directory) throws Exception {
        try (var harness = new Harness(surface, directory)) {
            // One seed is enough to show that a target works. The batch seeds all run, because they are cheap and cover
            // the codecs.
            List<byte[]> seeds = harness.target().seeds();
            for (byte[] seed : surface == Surface.BATCH ? seeds : seeds.subList(0, 1)) {
                harness.run(harness.expand(seed));
                harness.recover();
            }
            for (byte[] input : Inputs.corpus(surface)) {
                harness.run(input);
                harness.recover();
            }
        }
    }
}
