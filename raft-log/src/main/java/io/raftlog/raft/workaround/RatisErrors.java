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
 * Stops the node when Ratis logs a failed write that it does not report otherwise.
 *
 * <p>Defect: the exception of the last forced write of a log file is dropped when the file is closed, and the entries
 * count as on disk.
 * Ratis 3.3.0 · Upstream: none found · Test: {@code RatisErrorsTest}
 */
public final class RatisErrors extends AppenderBase<ILoggingEvent> implements AutoCloseable {
    private static final org.slf4j.Logger LOG = LoggerFactory.getLogger(RatisErrors.class);
    /** Loggers whose errors mean a lost write. */
    private static final List<String> LOGGERS = List.of(
            "org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream",
            "org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogWorker",
            // This class writes the file with the group's members.
            "org.apache.ratis.server.storage.RaftStorage",
            // This class writes a candidate's term and vote. It logs other failures too, see isLostWrite.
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
     * Listens until closed.
     *
     * @param threads prefix of this server's thread names: the process may have other servers
     * @param closes groups that are being closed: a failed write to them may lose nothing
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
     * A leader's call or an election may still be running when its group is deleted, and then find no directory.
     * Messages name a group by its directory, either by the name on disk or as Ratis prints it.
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
