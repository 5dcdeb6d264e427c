package io.raftlog.kafka.oracle;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.kafka.oracle.Oracle.Mismatch;
import io.raftlog.tier.LongRunning;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Searches for new differences with random seeds. It continues after a difference, and saves the first run that shows
 * each kind of difference to {@code target/oracle-search}. See {@code docs/how-to/testing.md} for its settings.
 */
@LongRunning("a quarter of an hour of random seeds")
class KafkaSearchTest {
    private static final Path DIRECTORY = Path.of("target", "oracle-search").toAbsolutePath();
    private static final Duration DURATION = Duration.ofSeconds(Long.getLong("raftlog.oracle.seconds", 900));
    private static final String SCENARIOS = System.getProperty("raftlog.oracle.scenarios", ".*");
    private static final Long SEED = Long.getLong("raftlog.oracle.seed");

    @Test
    void randomSeedsFindNoNewDifference() throws IOException {
        List<Scenario> weighted = Arrays.stream(Scenario.values())
                .filter(scenario -> scenario.name().matches(SCENARIOS))
                .flatMap(scenario -> Collections.nCopies(scenario.weight, scenario).stream())
                .toList();
        var random = new Random();
        Map<String, Path> found = new TreeMap<>();
        int runs = 0;

        try (var oracle = new Oracle(DIRECTORY)) {
            long deadline = System.nanoTime() + DURATION.toNanos();
            do {
                runs++;
                Scenario scenario = weighted.get(random.nextInt(weighted.size()));
                Mismatch mismatch = oracle.compare(scenario, SEED == null ? random.nextLong() : SEED)
                        .orElse(null);
                if (mismatch != null && !found.containsKey(mismatch.summary())) {
                    Path report = DIRECTORY.resolve((found.size() + 1) + ".txt");
                    found.put(mismatch.summary(), Files.writeString(report, mismatch.report()));
                }
            } while (SEED == null && System.nanoTime() - deadline < 0);
            Files.writeString(
                    DIRECTORY.resolve("coverage"),
                    "runs: " + runs + "\nnot compared: " + oracle.notCompared() + "\nunused: " + oracle.unusedMatches()
                            + "\n");
        }

        assertThat(found).as("differences in %d runs", runs).isEmpty();
    }
}
