package io.raftlog.broker;

import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.protocol.ErrorCode;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs what a node reports in its status, for those who read logs. A node also prints this log to standard error. Only
 * the first notice with a code is logged until there is none with it, because their numbers change all the time.
 *
 * <p>Confined to one thread.
 */
final class NoticeLog {
    private static final Logger LOG = LoggerFactory.getLogger(NoticeLog.class);
    /** A notice is logged when it is seen for the second time. Nodes that start together miss each other for a moment. */
    private static final Duration PAUSE = Duration.ofSeconds(1);

    private final Supplier<List<StatusNotice>> notices;
    private Set<ErrorCode> seen = Set.of();
    private final Set<ErrorCode> logged = new HashSet<>();

    NoticeLog(Supplier<List<StatusNotice>> notices) {
        this.notices = notices;
    }

    /** Returns the delay before the next pass. */
    Duration pass() {
        List<StatusNotice> now =
                notices.get().stream().filter(notice -> !notice.over()).toList();
        for (StatusNotice notice : now) {
            if (seen.contains(notice.code()) && logged.add(notice.code())) {
                LOG.warn("{} {}\n  {}", notice.code().label(), notice.message(), notice.hint());
            }
        }
        seen = now.stream().map(StatusNotice::code).collect(Collectors.toSet());
        logged.retainAll(seen);
        return PAUSE;
    }
}
