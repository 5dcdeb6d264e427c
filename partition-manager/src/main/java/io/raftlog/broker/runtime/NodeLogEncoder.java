package io.raftlog.broker.runtime;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.encoder.JsonEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.encoder.EncoderBase;
import io.raftlog.protocol.Names;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Formats a node's log as text or JSON, and prevents clients from forging log lines or flooding the log. This is needed
 * because messages and exceptions quote ids that clients choose.
 *
 * <p>In text, only the first line of an event begins with a timestamp, and control characters are escaped. Each logger
 * that callers can trigger has a rate limit for each level, so that a flood does not roll other events out of the
 * files. Events below INFO share one rate limit across all loggers, because callers can lower the level of any logger.
 * The shared limit does not apply to a level that the operator enabled at startup.
 *
 * <p>Logback configures an instance before it uses it; it is thread-safe from then on.
 */
public final class NodeLogEncoder extends EncoderBase<ILoggingEvent> {
    static final int BURST_BYTES = 2 << 20;
    static final int VERBOSE_BURST_BYTES = 16 << 20;
    private static final int BYTES_PER_MS = 1;

    /**
     * A logger that has reached its rate limit is silent until its token bucket has refilled to this many bytes, which
     * takes about a minute.
     */
    private static final int RESUME_BYTES = 64 << 10;

    private static final List<String> LIMITED_LOGGERS = List.of(
            "org.apache.kafka.",
            "io.grpc.",
            "io.netty.",
            "io.raftlog.broker.api.",
            "io.raftlog.broker.group.",
            "io.raftlog.broker.listener.",
            "io.raftlog.raft.transport.",
            "org.apache.ratis.client.",
            "org.apache.ratis.server.RaftServer");

    /** The token bucket of one source of events. */
    private static final class Bucket {
        long bytes;
        long refilledMs;
        long dropped;

        Bucket(long bytes) {
            this.bytes = bytes;
        }
    }

    private final Map<String, Bucket> buckets = new HashMap<>();
    private final PatternLayout prefix = new PatternLayout();
    private @Nullable JsonEncoder json;
    private Level configuredLevel = Level.INFO;

    public NodeLogEncoder() {
        setPrefix("%d{\"yyyy-MM-dd'T'HH:mm:ss.SSS'Z'\",UTC} %-5level [%thread] %logger{30}:");
    }

    /** Sets the Logback pattern for the text before the message. */
    public void setPrefix(String pattern) {
        prefix.setPattern(pattern + " %nopex");
    }

    /** @param format {@code text} or {@code json} */
    public void setFormat(String format) {
        json = format.equals("json") ? new JsonEncoder() : null;
    }

    /** Sets the log level that the node was started with. DEBUG and TRACE events below this level are rate-limited. */
    public void setConfiguredLevel(String level) {
        configuredLevel = Level.toLevel(level);
    }

    @Override
    public void start() {
        prefix.setContext(context);
        prefix.start();
        if (json != null) {
            json.setWithFormattedMessage(true);
            json.setWithMessage(false);
            json.setWithArguments(false);
            json.setWithContext(false);
            json.setWithSequenceNumber(false);
            json.setWithNanoseconds(false);
            json.setContext(context);
            json.start();
        }
        super.start();
    }

    @Override
    public byte[] encode(ILoggingEvent event) {
        return GroupNames.LOG.replaceIn(limited(event)).getBytes(StandardCharsets.UTF_8);
    }

    private String limited(ILoggingEvent event) {
        Level level = event.getLevel();
        if (!level.isGreaterOrEqual(Level.INFO)) {
            return level.isGreaterOrEqual(configuredLevel)
                    ? format(event)
                    : withinLimit(event, "DEBUG and TRACE events", VERBOSE_BURST_BYTES);
        }
        return LIMITED_LOGGERS.stream().anyMatch(event.getLoggerName()::startsWith)
                ? withinLimit(event, level + " events of " + event.getLoggerName(), BURST_BYTES)
                : format(event);
    }

    private synchronized String withinLimit(ILoggingEvent event, String source, int burstBytes) {
        Bucket bucket = buckets.computeIfAbsent(source, none -> new Bucket(burstBytes));
        long elapsedMs = Math.max(0, event.getTimeStamp() - bucket.refilledMs);
        bucket.refilledMs = event.getTimeStamp();
        bucket.bytes = Math.min(burstBytes, bucket.bytes + elapsedMs * BYTES_PER_MS);
        if (bucket.bytes < (bucket.dropped > 0 ? RESUME_BYTES : 1)) {
            return bucket.dropped++ > 0 ? "" : note(event, "dropping " + source + ": their rate limit is reached");
        }
        String text =
                (bucket.dropped > 0 ? note(event, "dropped " + bucket.dropped + " " + source) : "") + format(event);
        bucket.dropped = 0;
        bucket.bytes = Math.max(-burstBytes, bucket.bytes - text.length());
        return text;
    }

    private String note(ILoggingEvent cause, String message) {
        var logger = ((LoggerContext) context).getLogger(NodeLogEncoder.class);
        var note = new LoggingEvent(logger.getName(), logger, Level.INFO, message, null, null);
        note.setInstant(cause.getInstant());
        note.setMDCPropertyMap(Map.of());
        return format(note);
    }

    private String format(ILoggingEvent event) {
        if (json != null) {
            return Names.escapedJson(new String(json.encode(event), StandardCharsets.UTF_8));
        }
        String text = Names.escaped(prefix.doLayout(event))
                + Names.escapedLines(String.valueOf(event.getFormattedMessage())) + "\n";
        return event.getThrowableProxy() == null
                ? text
                : text + Names.escapedLines(ThrowableProxyUtil.asString(event.getThrowableProxy()));
    }

    @Override
    public byte[] headerBytes() {
        return new byte[0];
    }

    @Override
    public byte[] footerBytes() {
        return new byte[0];
    }
}
