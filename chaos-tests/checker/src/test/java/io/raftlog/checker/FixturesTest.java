package io.raftlog.checker;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.history.Histories;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

class FixturesTest {
    private static final List<Fixture> FIXTURES = Fixture.all().toList();

    static List<Fixture> fixtures() {
        return FIXTURES;
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("fixtures")
    void aFixtureHasExactlyItsExpectedAnomalies(Fixture fixture) {
        Verdict verdict = Checker.check(fixture.history(), fixture.settings());

        assertThat(Fixture.names(verdict)).as("%s", verdict.cases()).isEqualTo(fixture.expected());
        assertThat(verdict.cases())
                .isSortedAccordingTo((a, b) -> a.anomaly().compareTo(b.anomaly()))
                .allSatisfy(found -> assertThat(found.examples())
                        .allSatisfy(example -> assertThat(example.events())
                                .isNotEmpty()
                                .isSubsetOf(fixture.history().events())));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("fixtures")
    void theVerdictIsTheSameInTheRecordedForm(Fixture fixture) {
        var recorded = Histories.read(Histories.recorded(fixture.history()));

        assertThat(Checker.check(recorded, fixture.settings()))
                .isEqualTo(Checker.check(fixture.history(), fixture.settings()));
    }

    /** Every anomaly needs a fixture, so that the build fails if a detector stops finding its anomaly. */
    @ParameterizedTest
    @EnumSource
    void everyAnomalyIsExpectedByAFixture(Anomaly anomaly) {
        assertThat(FIXTURES).anyMatch(fixture -> fixture.expected().contains(anomaly.label()));
    }
}
