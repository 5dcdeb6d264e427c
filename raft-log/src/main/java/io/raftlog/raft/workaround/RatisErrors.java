package io.raftlog.raft.workaround;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.AppenderBase;
import io.raftlog.raft.FailStop;
import java.io.IOException;
import java.util.List;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.exceptions.RaftException;
import org.slf4j.LoggerFactory;

/**
 * Stops the node when Ratis logs a write failure instead of throwing it.
 *
 * <p>Defect: if the members or a candidate's vote cannot be written, Ratis swallows the exception and continues. Ratis 3.3.0 · Upstream: none found · Test: {@code RatisErrorsTest}
 */
public final class RatisErrors extends AppenderBase<ILoggingEvent> implements AutoCloseable {
    private static final org.slf4j.Logger LOG = LoggerFactory.getLogger(RatisErrors.class);
    /** The Ratis loggers whose error messages can mean that a write did not reach the disk. */
    private static final List<String> LOGGERS = List.of(
            // RaftStorage writes the membership file.
            "org.apache.ratis.server.storage.RaftStorage",
            // LeaderElection writes a candidate's term and vote. It also logs unrelated failures, which isLostWrite
            // filters out.
            "org.apache.ratis.server.impl.LeaderElection");

    private final String threads;
    private final FailStop failStop;
    private final ExpectedCloses closes;

    private RatisErrors(String threads, FailStop failStop, ExpectedCloses closes) {
        this.threads = threads;
        this.failStop = failStop;
        this.closes = closes;
        setName("raft-errors");
    }

    /**
     * Watches the errors that Ratis logs, and halts the node if one reports a failed write. Closing the returned handle
     * ends the watch.
     *
     * @param threads the prefix of this server's thread names, which distinguishes it from other servers in the process
     * @param closes the groups that are being closed deliberately, whose failed writes may be harmless
     */
    public static AutoCloseable haltOn(String threads, FailStop failStop, ExpectedCloses closes) {
        if (!(LoggerFactory.getILoggerFactory() instanceof LoggerContext context)) {
            LOG.warn("logging does not go through Logback: failures that Ratis only logs go unnoticed");
            return () -> {};
        }
        RatisErrors errors = new RatisErrors(threads, failStop, closes);
        errors.setContext(context);
        errors.start();
        LOGGERS.forEach(name -> context.getLogger(name).addAppender(errors));
        return errors;
    }

    @Override
    protected void append(ILoggingEvent event) {
        if (event.getLevel().isGreaterOrEqual(Level.ERROR)
                && event.getThreadName().startsWith(threads)
                && isLostWrite(event)
                && !closes.expectsAll()
                && !mentionsDeletedGroup(event.getFormattedMessage())) {
            failStop.halt("Ratis lost a write: " + event.getFormattedMessage(), causeOf(event));
        }
    }

    /**
     * Whether the message is about a group that is being deleted, where a lost write is harmless.
     * A message contains either the group's UUID or Ratis' short form of its id.
     */
    private boolean mentionsDeletedGroup(String message) {
        return closes.expectsDeletionOf(group -> message.contains(group.toString())
                || message.contains(RaftGroupId.valueOf(group).toString()));
    }

    /** The election logger also reports failures other than writes. Only an I/O error means a lost write. */
    private static boolean isLostWrite(ILoggingEvent event) {
        return !event.getLoggerName().endsWith("LeaderElection")
                || (causeOf(event) instanceof IOException failure && !(failure instanceof RaftException));
    }

    private static Throwable causeOf(ILoggingEvent event) {
        IThrowableProxy thrown = event.getThrowableProxy();
        return thrown instanceof ThrowableProxy proxy
                ? proxy.getThrowable()
                : new IOException(event.getFormattedMessage());
    }

    @Override
    public void close() {
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
            LOGGERS.forEach(name -> context.getLogger(name).detachAppender(this));
        }
        stop();
    }
}
