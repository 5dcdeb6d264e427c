package io.raftlog.broker.runtime;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.regex.Pattern;

/** Drops the warnings and errors of libraries that any change of leader can cause. They need no operator. */
public final class ElectionLogFilter extends Filter<ILoggingEvent> {
    /** Ratis has received a message from a deposed leader. */
    private static final String STALE_LEADER = "as leader for {} since peerTerm = {} < currentTerm";

    /** The group coordinator has closed with pending events. Their callers retry on the next coordinator. */
    private static final Pattern COORDINATOR_CLOSED =
            Pattern.compile("[Pp]rocessor is closed|This is not the correct coordinator");

    @Override
    public FilterReply decide(ILoggingEvent event) {
        boolean expected = event.getLoggerName().startsWith("org.apache.kafka.coordinator.")
                ? COORDINATOR_CLOSED.matcher(event.getFormattedMessage()).find()
                : String.valueOf(event.getMessage()).contains(STALE_LEADER);
        return expected ? FilterReply.DENY : FilterReply.NEUTRAL;
    }
}
