package io.raftlog.tools.cli;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.pattern.CompositeConverter;
import io.raftlog.protocol.Names;

/** The word {@code %escaped(..)} of the commands' log pattern. Messages quote ids that other clients choose. */
public final class EscapedConverter extends CompositeConverter<ILoggingEvent> {
    @Override
    protected String transform(ILoggingEvent event, String text) {
        return Names.escapedLines(text);
    }
}
