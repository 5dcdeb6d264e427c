package io.raftlog.broker.runtime;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;

/** Drops Ratis' warning about a message from a deposed leader. Every election can cause one, and no operator is needed. */
public final class ElectionLogFilter extends Filter<ILoggingEvent> {
    @Override
    public FilterReply decide(ILoggingEvent event) {
        return String.valueOf(event.getMessage()).contains("as leader for {} since peerTerm = {} < currentTerm")
                ? FilterReply.DENY
                : FilterReply.NEUTRAL;
    }
}
