package io.raftlog.verify;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class NemesisTest {
    private static final WorkloadPlan USUAL = WorkloadPlan.of("verify", 1);

    @Test
    void onlyRunsWithManyPartitionsHaveLongerToRecover() {
        assertThat(Nemesis.recoveryTimeout(USUAL)).hasSeconds(90);
        assertThat(Nemesis.recoveryTimeout(USUAL.withPartitions(22))).hasSeconds(90);
        assertThat(Nemesis.recoveryTimeout(USUAL.withPartitions(64))).hasSeconds(256);
    }
}
