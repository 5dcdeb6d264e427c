package io.raftlog.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MirrorLagTest {
    private static final String SOURCE = "cluster/topic";
    private static final MirrorReport FOLLOWING = new MirrorReport(SOURCE, 50, 45, 10_000, 9_700, false, "");
    private static final MirrorReport STOPPED =
            new MirrorReport(SOURCE, 30, 10, 10_000, 4_000, true, "stopped at offset 10: why");

    @Test
    void aReportSurvivesItsCommitAndOtherMetadataIsNone() {
        for (MirrorReport report : List.of(FOLLOWING, STOPPED)) {
            assertThat(MirrorReport.parse(report.sourceEnd(), report.metadata()))
                    .contains(report);
        }
        assertThat(MirrorReport.parse(1, "")).isEmpty();
        assertThat(MirrorReport.parse(1, "an application has committed this offset"))
                .isEmpty();
    }

    @Test
    void aTopicIsAsFarBehindAsItsSlowestPartition() {
        assertThat(lagAt(11_000, FOLLOWING, STOPPED))
                .isEqualTo(new MirrorLag("t", SOURCE, 25, 6_000, true, 1, List.of("t/1 stopped at offset 10: why")));
    }

    @Test
    void theLagGrowsWhileNoMirrorReports() {
        assertThat(lagAt(11_000, FOLLOWING))
                .extracting(MirrorLag::state, MirrorLag::lagMs)
                .containsExactly("following", 300L);
        assertThat(lagAt(99_700, FOLLOWING))
                .extracting(MirrorLag::state, MirrorLag::lagMs)
                .containsExactly("no mirror", 90_000L);
    }

    private static MirrorLag lagAt(long nowMs, MirrorReport... reports) {
        return MirrorLag.of("t", SOURCE, Stream.of(reports).map(Optional::of).toList(), 1_000, nowMs);
    }
}
