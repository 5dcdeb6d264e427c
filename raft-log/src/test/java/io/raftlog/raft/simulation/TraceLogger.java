package io.raftlog.raft.simulation;

import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;
import org.slf4j.event.Level;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.MessageFormatter;

/** Puts the log lines of simulated hosts into the trace, if {@code -Draftlog.simulation.log=true}. They differ between runs. */
final class TraceLogger extends LegacyAbstractLogger {
    private static final long serialVersionUID = 1;
    private static final boolean WANTED = Boolean.getBoolean("raftlog.simulation.log");

    @Override
    protected void handleNormalizedLoggingCall(
            Level level, Marker marker, String pattern, Object[] arguments, @Nullable Throwable cause) {
        Scheduler.current()
                .scheduler
                .note(() -> level + " " + MessageFormatter.basicArrayFormat(pattern, arguments)
                        + (cause == null ? "" : ": " + cause));
    }

    @Override
    protected @Nullable String getFullyQualifiedCallerName() {
        return null;
    }

    @Override
    public boolean isTraceEnabled() {
        return false;
    }

    @Override
    public boolean isDebugEnabled() {
        return false;
    }

    @Override
    public boolean isInfoEnabled() {
        return WANTED;
    }

    @Override
    public boolean isWarnEnabled() {
        return WANTED;
    }

    @Override
    public boolean isErrorEnabled() {
        return WANTED;
    }
}
