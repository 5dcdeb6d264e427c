package io.raftlog.mutants;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.tier.LongRunning;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Each mutant makes its detectors fail for the expected reason, and the same tests pass without it.
 *
 * <p>{@code -Draftlog.mutants=M6,M12} selects mutants; {@code M5} selects all with that number. The results and their
 * durations are written to {@code target/mutants/report.txt}.
 */
@LongRunning("a process for each mutant, five minutes in all")
class MutantsTest {
    private static final Path FOLDER = Path.of("target/mutants");
    private static final List<String> REPORT = new ArrayList<>();
    /** Caches each test's outcome without a mutant, because one test may detect several mutants. */
    private static final Map<String, Outcome> BASELINES = new HashMap<>();

    private static Fork fork;

    @BeforeAll
    static void prepare() throws IOException {
        fork = new Fork(FOLDER);
    }

    @AfterAll
    static void report() throws IOException {
        Files.write(FOLDER.resolve("report.txt"), REPORT);
        REPORT.forEach(System.out::println);
    }

    static Stream<Arguments> mutants() {
        Set<String> wanted = Set.of(System.getProperty("raftlog.mutants", "").split(","));
        return Mutants.ALL.stream()
                .filter(mutant -> wanted.contains("")
                        || wanted.contains(mutant.id())
                        || wanted.contains(mutant.id().split("-")[0]))
                .flatMap(mutant -> mutant.detectors().stream().map(detector -> Arguments.of(mutant, detector)));
    }

    @ParameterizedTest(name = "{0}, by {1}")
    @MethodSource("mutants")
    void isDetected(Mutant mutant, Detector detector) throws Exception {
        Outcome without = BASELINES.get(detector.test());
        if (without == null) {
            without = fork.run(detector, Optional.empty());
            BASELINES.put(detector.test(), without);
        }
        assertThat(without).as("%s without the mutant", detector.test()).returns(true, Outcome::passed);

        Outcome with = fork.run(detector, Optional.of(mutant.id()));

        REPORT.add("%-18s %7s (%7s without)  %-12s %s"
                .formatted(
                        mutant.id(),
                        with.seconds(),
                        without.seconds(),
                        isDetected(detector, with) ? "detected by" : "NOT by",
                        detector.test()));
        assertThat(with.unapplied())
                .as("all changes of %s were applied", mutant)
                .isEmpty();
        assertThat(with.tests())
                .as("%s ran; its failure: %s", detector.test(), with.failure())
                .isPositive();
        assertThat(with.failure())
                .as(
                        "%s survives %s, which should fail with \"%s\"",
                        mutant, detector.test(), detector.expectedFailure())
                .matches(detector::detects);
    }

    private static boolean isDetected(Detector detector, Outcome with) {
        return with.unapplied().isEmpty() && detector.detects(with.failure());
    }

    @Test
    void aChangeWithoutATargetIsReported() throws Exception {
        Detector quick = new Detector(
                TestModule.RAFT_LOG,
                "io.raftlog.partition.ProducerSequenceTest",
                "sequencesWrapToZero",
                Duration.ofSeconds(30),
                "");

        Outcome outcome = fork.run(quick, Optional.of(Mutants.GONE.id()));

        assertThat(outcome.unapplied())
                .contains("found no target for io.raftlog.partition.ProducerSequence.admitted: whole body")
                .contains("there is no class io.raftlog.partition.NoSuchBugs");
    }
}
