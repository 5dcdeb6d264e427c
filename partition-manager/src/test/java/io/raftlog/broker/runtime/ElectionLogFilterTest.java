package io.raftlog.broker.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.spi.FilterReply;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRuntime;
import org.apache.kafka.coordinator.group.GroupMetadataManager;
import org.junit.jupiter.api.Test;

class ElectionLogFilterTest {
    private static final String EMPTY_METADATA = "Failed to write empty metadata for group {}: {}";

    @Test
    void theEventsOfAClosedCoordinatorAreDropped() {
        assertThat(decide(
                        CoordinatorRuntime.class,
                        "Execution of {} failed due to {}.",
                        "FlushBatch",
                        "EventProcessor is closed."))
                .isEqualTo(FilterReply.DENY);
        assertThat(decide(
                        GroupMetadataManager.class,
                        EMPTY_METADATA,
                        "g",
                        "Can't accept an event because the processor is closed"))
                .isEqualTo(FilterReply.DENY);
        assertThat(decide(GroupMetadataManager.class, EMPTY_METADATA, "g", Errors.NOT_COORDINATOR.message()))
                .isEqualTo(FilterReply.DENY);
    }

    @Test
    void otherFailuresAreKept() {
        assertThat(decide(GroupMetadataManager.class, EMPTY_METADATA, "g", Errors.MESSAGE_TOO_LARGE.message()))
                .isEqualTo(FilterReply.NEUTRAL);
        assertThat(decide(getClass(), "the processor is closed")).isEqualTo(FilterReply.NEUTRAL);
    }

    private static FilterReply decide(Class<?> logger, String format, Object... arguments) {
        var event = new LoggingEvent();
        event.setLoggerName(logger.getName());
        event.setMessage(format);
        event.setArgumentArray(arguments);
        return new ElectionLogFilter().decide(event);
    }
}
