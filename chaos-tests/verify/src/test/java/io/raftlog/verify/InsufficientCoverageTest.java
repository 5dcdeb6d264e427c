package io.raftlog.verify;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class InsufficientCoverageTest {
    private static final long ENOUGH = InsufficientCoverage.MIN_ACKNOWLEDGED;
    private static final Map<String, Long> READ = Map.of("a", 1L);

    @Test
    void sendsAnEffectiveFaultAndAFinalReadAreSufficient() {
        assertThat(InsufficientCoverage.reasons(ENOUGH, true, List.of(fault(false), fault(true)), READ))
                .isEmpty();
        assertThat(InsufficientCoverage.reasons(ENOUGH, false, List.of(), READ))
                .as("without faults")
                .isEmpty();
    }

    @Test
    void eachShortfallIsReported() {
        assertThat(InsufficientCoverage.reasons(ENOUGH - 1, false, List.of(), READ))
                .hasSize(1);
        assertThat(InsufficientCoverage.reasons(ENOUGH, true, List.of(), READ))
                .containsExactly("no fault was injected");
        assertThat(InsufficientCoverage.reasons(ENOUGH, true, List.of(fault(false)), READ))
                .containsExactly("no fault had any effect");
        assertThat(InsufficientCoverage.reasons(ENOUGH, false, List.of(), Map.of("a", 1L, "b", 0L)))
                .containsExactly("the final read found nothing in b");
    }

    private static InjectedFault fault(boolean effective) {
        return new InjectedFault("cut", "a cut", Set.of(1), effective, 0, 1, 2, "");
    }
}
