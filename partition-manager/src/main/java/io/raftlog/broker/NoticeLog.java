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
 * Logs the notices in a node's status; this logger also writes to standard error. Notices are deduplicated by error
 * code, not by message, because messages contain numbers that keep changing.
 *
 * <p>Confined to one thread.
 */
final class NoticeLog {
    private static final Logger LOG = LoggerFactory.getLogger(NoticeLog.class);
    /**
     * A notice is logged only if two consecutive polls see it, because nodes that start together are briefly unable to
     * reach each other.
     */
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    private final Supplier<List<StatusNotice>> notices;
    private Set<ErrorCode> seen = Set.of();
    private final Set<ErrorCode> logged = new HashSet<>();

    NoticeLog(Supplier<List<StatusNotice>> notices) {
        this.notices = notices;
    }

    /** Returns the delay before the next pass. */
    Duration run() {
        List<StatusNotice> now =
                notices.get().stream().filter(notice -> !notice.over()).toList();
        for (StatusNotice notice : now) {
            if (seen.contains(notice.code()) && logged.add(notice.code())) {
                LOG.warn("{} {}\n  {}", notice.code().label(), notice.message(), notice.hint());
            }
        }
        seen = now.stream().map(StatusNotice::code).collect(Collectors.toSet());
        logged.retainAll(seen);
        return POLL_INTERVAL;
    }
}
