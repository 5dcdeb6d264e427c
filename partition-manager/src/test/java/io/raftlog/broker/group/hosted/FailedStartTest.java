package io.raftlog.broker.group.hosted;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class FailedStartTest {
    private final SimulatedGroups groups = new SimulatedGroups(1);

    @Test
    void aFailedStartIsReportedAndRetried() {
        List<StatusNotice> reported = new ArrayList<>();
        groups.world.onOpen = () -> {
            reported.addAll(groups.coordinator().notices());
            if (reported.isEmpty()) {
                throw new NoClassDefFoundError("org/apache/kafka/common/utils/LogContext");
            }
        };

        groups.failOver(0, true);
        groups.settle();

        assertThat(reported).singleElement().satisfies(notice -> {
            assertThat(notice.code()).isEqualTo(ErrorCode.COORDINATOR_FAILED);
            assertThat(notice.message()).contains("consumer groups do not work", "LogContext");
            assertThat(notice.severity()).isEqualTo(Severity.PROBLEM);
        });
        assertThat(groups.coordinator().notices()).isEmpty();
        assertThat(groups.await(groups.coordinator().list())).isEmpty();
    }
}
