package io.raftlog.kafka.oracle;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import net.jqwik.api.AfterFailureMode;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tuple;
import net.jqwik.api.lifecycle.AfterContainer;
import net.jqwik.api.lifecycle.BeforeContainer;

/**
 * Checks that raftlog responds as Kafka does, except for the differences in {@code differences.yaml}. All seeds are
 * fixed.
 */
@Slow("a real Kafka, and thousands of requests")
class KafkaComparisonProperties {
    private static final int MAX_COVERAGE_ROUNDS = 200;

    private static Oracle oracle;

    @BeforeContainer
    static void start() throws IOException {
        oracle = new Oracle(Path.of("target", "oracle"));
    }

    @AfterContainer
    static void stop() {
        if (oracle != null) {
            oracle.close();
        }
    }

    /**
     * Shrinking is off, because a smaller seed does not give a simpler run. The tries are few, because the next test
     * compares every version of every request, and {@link KafkaSearchTest} tries further seeds.
     */
    @Property(
            tries = 100,
            seed = "30",
            shrinking = ShrinkingMode.OFF,
            edgeCases = EdgeCasesMode.NONE,
            afterFailure = AfterFailureMode.RANDOM_SEED)
    void theSameRequestsGetTheSameResponses(@ForAll("scenarios") Scenario scenario, @ForAll("seeds") long seed) {
        compare(scenario, seed);
    }

    /** Runs each scenario once, then repeats scenarios with new seeds until every request version has been compared. */
    @Example
    void everyAdvertisedVersionOfEveryRequestIsCompared() {
        List<Scenario> next = List.of(Scenario.values());
        for (int seed = 0; seed < MAX_COVERAGE_ROUNDS && !next.isEmpty(); seed++) {
            for (Scenario scenario : next) {
                compare(scenario, seed);
            }
            Set<String> missing = apis(oracle.notCompared());
            next = Arrays.stream(Scenario.values())
                    .filter(scenario -> scenario.weight > 1)
                    .filter(scenario ->
                            apis(oracle.comparedBy(scenario)).stream().anyMatch(missing::contains))
                    .toList();
        }

        assertThat(oracle.notCompared()).isEmpty();
    }

    private static Set<String> apis(Set<String> kinds) {
        return kinds.stream().map(kind -> kind.split(" ")[0]).collect(Collectors.toSet());
    }

    private static void compare(Scenario scenario, long seed) {
        oracle.compare(scenario, seed).ifPresent(mismatch -> {
            throw new AssertionError(mismatch.report());
        });
    }

    @Provide
    Arbitrary<Scenario> scenarios() {
        return Arbitraries.frequency(Arrays.stream(Scenario.values())
                .map(scenario -> Tuple.of(scenario.weight, scenario))
                .toList());
    }

    @Provide
    Arbitrary<Long> seeds() {
        return Arbitraries.randomValue(random -> random.nextLong());
    }
}
