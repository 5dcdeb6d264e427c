package io.raftlog.broker;

import io.raftlog.broker.api.LogLevels;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs when a notice appears in a node's status, and when it disappears. These lines also go to standard error. Notices
 * are deduplicated by error code and subject, not by message, because messages contain numbers that keep changing.
 *
 * <p>Confined to one thread.
 */
final class NoticeLog {
    private static final Logger LOG = LoggerFactory.getLogger(LogLevels.NOTICE_LOGGER);

    /**
     * How often the notices are polled. A change is logged only if two consecutive polls see it, so that a short-lived
     * notice is not logged.
     */
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    private record Key(ErrorCode code, String subject) {}

    private final Supplier<List<StatusNotice>> notices;
    private Set<Key> seen = Set.of();
    private final Map<Key, StatusNotice> logged = new LinkedHashMap<>();

    NoticeLog(Supplier<List<StatusNotice>> notices) {
        this.notices = notices;
    }

    /** Returns the delay before the next pass. */
    Duration run() {
        Map<Key, StatusNotice> now = new LinkedHashMap<>();
        notices.get().stream()
                .filter(notice -> notice.severity() != Severity.RESOLVED)
                .forEach(notice -> now.putIfAbsent(new Key(notice.code(), notice.subject()), notice));
        Map.copyOf(logged).forEach((key, notice) -> {
            if (!now.containsKey(key) && !seen.contains(key)) {
                logged.remove(key);
                LOG.info("{} is resolved; it was: {}", notice.code().label(), notice.message());
            }
        });
        now.forEach((key, notice) -> {
            if (seen.contains(key) && logged.putIfAbsent(key, notice) == null) {
                LOG.warn("{} {}\n  {}", notice.code().label(), notice.message(), notice.hint());
            }
        });
        seen = now.keySet();
        return POLL_INTERVAL;
    }
}
