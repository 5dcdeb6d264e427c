package io.raftlog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class NoticeLogTest {
    @Test
    void eachLastingNoticeIsLoggedOnceAndSoIsItsEnd() {
        List<StatusNotice> current = new ArrayList<>();
        NoticeLog log = new NoticeLog(() -> current);
        var logger = (Logger) LoggerFactory.getLogger(NoticeLog.class);
        var lines = new ListAppender<ILoggingEvent>();
        lines.start();
        logger.addAppender(lines);
        logger.setLevel(Level.INFO);

        try {
            // Each string is one poll, and each letter is the subject of a notice.
            for (String poll : List.of("x", "a", "a", "ab", "b", "ab", "b", "b", "b")) {
                current.clear();
                Stream.of(poll.split(""))
                        .forEach(subject -> current.add(new StatusNotice(
                                ErrorCode.PORT_UNREACHABLE, subject, subject + " fails", "fix it", Severity.PROBLEM)));
                log.run();
            }
        } finally {
            logger.detachAppender(lines);
            logger.setLevel(null);
        }

        assertThat(lines.list)
                .filteredOn(line ->
                        line.getThreadName().equals(Thread.currentThread().getName()))
                .extracting(ILoggingEvent::getFormattedMessage)
                .containsExactly(
                        "RL-4020 a fails\n  fix it",
                        "RL-4020 b fails\n  fix it",
                        "RL-4020 is resolved; it was: a fails");
    }
}
