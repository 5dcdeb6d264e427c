package io.raftlog.broker.group.hosted;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.metadata.GroupLogImage;
import io.raftlog.metadata.GroupRecord;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import java.nio.ByteBuffer;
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
                throw new NoClassDefFoundError("org/apache/kafka/common/utils/internals/LogContext");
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

    @Test
    void aLogThatCannotBeLoadedIsReportedUntilItCan() {
        ByteBuffer unknownType = ByteBuffer.wrap(new byte[] {0x70, 0});
        append(new GroupRecord(unknownType, unknownType));
        groups.settle();
        List<StatusNotice> reported = new ArrayList<>();
        // The simulation retries without a delay, so the record is deleted from within the first retry.
        groups.world.onOpen = () -> {
            reported.addAll(groups.coordinator().notices());
            assertThat(reported).hasSizeLessThan(5);
            if (reported.size() == 1) {
                append(new GroupRecord(unknownType, null));
            }
        };

        groups.failOver(0, true);
        groups.settle();

        assertThat(reported).isNotEmpty().allSatisfy(notice -> {
            assertThat(notice.code()).isEqualTo(ErrorCode.COORDINATOR_FAILED);
            assertThat(notice.message()).contains("offset 0 of the log of consumer groups cannot be read");
        });
        assertThat(groups.coordinator().notices()).isEmpty();
        assertThat(groups.await(groups.coordinator().list())).isEmpty();
    }

    @Test
    void aFailureAfterTheLogIsLoadedIsReportedAndRetried() {
        groups.settle();
        List<StatusNotice> reported = new ArrayList<>();
        groups.world.onOpen = () -> reported.addAll(groups.coordinator().notices());
        // A coordinator schedules its first timer task when its log is loaded.
        groups.world.onSchedule = () -> {
            if (reported.isEmpty()) {
                throw new IllegalStateException("the timer is broken");
            }
        };

        groups.failOver(0, true);
        groups.settle();

        assertThat(reported).singleElement().satisfies(notice -> {
            assertThat(notice.code()).isEqualTo(ErrorCode.COORDINATOR_FAILED);
            assertThat(notice.message()).contains("the timer is broken");
        });
        assertThat(groups.coordinator().notices()).isEmpty();
        assertThat(groups.await(groups.coordinator().list())).isEmpty();
    }

    private void append(GroupRecord record) {
        GroupLogImage image = groups.log.image();
        var _ = groups.log.leader().append(image.epoch(), image.endOffset(), List.of(record));
    }
}
