package io.raftlog.broker.access;

import ch.qos.logback.core.encoder.JsonEscapeUtil;
import io.raftlog.protocol.Names;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The audit log of a node: one JSON line for each login, refusal and change. An event is written at once, and its
 * repetitions within a minute become one more line with their count.
 *
 * <p>Callers must not be able to push evidence out of the log. So the events of one source beyond {@link
 * #MAX_REFUSALS_PER_SOURCE} and {@link #MAX_SUCCESSES_PER_SOURCE} in a minute are only counted, and refusals cannot take
 * the room of logins and changes. What does not fit is counted in a line of its own.
 *
 * <p>Thread-safe. Only {@link #write} and {@link #close} block.
 */
public final class AuditLog implements Audit, AutoCloseable {
    static final Duration WINDOW = Duration.ofMinutes(1);
    static final int MAX_REFUSALS_PER_SOURCE = 100;
    /** The limit of logins, and of allowed requests. Any user can make them distinct, with client ids or dry runs. */
    static final int MAX_SUCCESSES_PER_SOURCE = 400;

    /** The limit of distinct events in a window, and of lines that wait. Refusals have half of it as their limit. */
    static final int MAX_EVENTS = 2_000;

    private static final int MAX_FIELD_LENGTH = 300;
    private static final int MAX_CHANGE_LENGTH = 2_000;
    private static final Duration WRITE_INTERVAL = Duration.ofSeconds(1);
    private static final Duration IDLE = Duration.ofDays(1);

    /** The field {@code result} of a line, in lower case. */
    public enum Result {
        LOGGED_IN,
        LOGIN_FAILED,
        /** A request may create, alter or delete something. It can still fail, or be a dry run. */
        ALLOWED,
        DENIED,
        /** The mode {@code observe} has let pass what {@code enforce} would deny. */
        WOULD_DENY,
        /** Users, ACLs, quotas or the mode have changed. */
        CHANGED;

        private boolean isRefusal() {
            return this == LOGIN_FAILED || this == DENIED || this == WOULD_DENY;
        }
    }

    /** Where the lines go. */
    @FunctionalInterface
    public interface Sink {
        /** @param lines complete lines, each with its line break */
        void append(String lines) throws IOException;
    }

    /** @param details the further fields, as alternating names and values */
    private record Event(Result result, String principal, String address, List<String> details) {}

    /** @param kind the result, or {@code DENIED} for all refusals */
    private record Source(String name, Result kind) {}

    private record Line(Instant time, Event event, long count) {}

    private final int nodeId;
    private final InstantSource clock;
    private final Sink sink;
    private final Object writing = new Object();
    private volatile Runnable wake = () -> {};

    /** The events of this window, with the number of repetitions that no line has yet. */
    private final Map<Event, Long> repetitions = new LinkedHashMap<>();

    private final Map<Source, Integer> linesBySource = new HashMap<>();
    private final Map<Result, Long> totals = new EnumMap<>(Result.class);
    private List<Line> waiting = new ArrayList<>();
    private Instant windowStart = Instant.EPOCH;
    private int refusalsInWindow;
    private long lost;
    private long lostAndReported;

    public AuditLog(int nodeId, InstantSource clock, Sink sink) {
        this.nodeId = nodeId;
        this.clock = clock;
        this.sink = sink;
    }

    /** Sets what makes another thread call {@link #write} soon. It must not block. */
    public void onPending(Runnable wake) {
        this.wake = wake;
    }

    @Override
    public void loggedIn(Caller caller, String mechanism) {
        add(caller, Result.LOGGED_IN, 1, "mechanism", mechanism);
    }

    @Override
    public void loginFailed(Caller caller, String claimedUser, String mechanism, String cause) {
        add(caller, Result.LOGIN_FAILED, 1, "user", claimedUser, "mechanism", mechanism, "cause", cause);
    }

    @Override
    public void changed(Caller caller, String request, String what) {
        add(caller, Result.CHANGED, 1, "request", request, "change", what);
    }

    void decided(Caller caller, String request, Result result, Action action, String rule) {
        String operation = AclTexts.word(action.operation());
        String resource = AclTexts.word(action.type()) + ":" + action.name();
        add(caller, result, 1, "request", request, "operation", operation, "resource", resource, "rule", rule);
    }

    /** Counts the decisions of a request that get no line of their own. */
    void decidedMore(Caller caller, String request, Result result, int count) {
        add(caller, result, count, "request", request, "omitted", "further resources of the request");
    }

    private void add(Caller caller, Result result, int count, String... details) {
        List<String> fields = new ArrayList<>(List.of("listener", caller.listener(), "client_id", caller.clientId()));
        fields.addAll(List.of(details));
        fields.replaceAll(text -> truncated(text, result == Result.CHANGED ? MAX_CHANGE_LENGTH : MAX_FIELD_LENGTH));
        var event = new Event(result, caller.principal(), caller.address().getHostAddress(), fields);
        if (add(event, caller.isAnonymous() ? event.address() : event.principal(), count)) {
            wake.run();
        }
    }

    private static String truncated(String text, int maxLength) {
        return text.length() <= maxLength ? text : text.substring(0, maxLength) + "...";
    }

    /** Returns whether the writer must be woken. */
    private synchronized boolean add(Event original, String sourceName, int count) {
        Result result = original.result();
        totals.merge(result, (long) count, Long::sum);
        boolean refusal = result.isRefusal();
        // Changes are never merged, because their order matters. So only the waiting lines limit them.
        boolean merged = result != Result.CHANGED;
        var source = new Source(sourceName, refusal ? Result.DENIED : result);
        boolean omitted = merged
                && !repetitions.containsKey(original)
                && linesBySource.getOrDefault(source, 0)
                        >= (refusal ? MAX_REFUSALS_PER_SOURCE : MAX_SUCCESSES_PER_SOURCE);
        Event event = omitted
                ? new Event(
                        result, original.principal(), original.address(), List.of("omitted", "too many in a minute"))
                : original;
        if (repetitions.computeIfPresent(event, (same, earlier) -> earlier + count) != null) {
            return false;
        }
        int limit = refusal ? MAX_EVENTS / 2 : MAX_EVENTS;
        boolean fitsWindow = (refusal ? refusalsInWindow : repetitions.size()) < limit;
        if (waiting.size() >= limit || (!fitsWindow && (refusal || omitted))) {
            lost += count;
            return false;
        }
        if (merged && fitsWindow) {
            windowStart = repetitions.isEmpty() ? clock.instant() : windowStart;
            repetitions.put(event, 0L);
        }
        if (merged) {
            linesBySource.merge(source, 1, Integer::sum);
        }
        refusalsInWindow += refusal ? 1 : 0;
        waiting.add(new Line(clock.instant(), event, count));
        return waiting.size() == 1;
    }

    /**
     * Writes the lines that are due, and returns when to call it again. If the sink fails, it throws, and the lines count
     * as lost.
     */
    public Duration write() {
        write(/* closing= */ false);
        synchronized (this) {
            return repetitions.isEmpty() && waiting.isEmpty() && lost == lostAndReported ? IDLE : WRITE_INTERVAL;
        }
    }

    /** Writes all lines, including the repetitions of the unfinished minute. */
    @Override
    public void close() {
        write(/* closing= */ true);
    }

    private void write(boolean closing) {
        synchronized (writing) {
            List<Line> lines = takeLines(closing);
            long lostNow = lost();
            var text = new StringBuilder();
            lines.forEach(line -> text.append(format(line)));
            if (lostNow > lostAndReported) {
                text.append(start(clock.instant(), "lost")).append(end(lostNow - lostAndReported));
            }
            try {
                if (!text.isEmpty()) {
                    sink.append(text.toString());
                }
                synchronized (this) {
                    lostAndReported = lostNow;
                }
            } catch (IOException e) {
                synchronized (this) {
                    lost += lines.stream().mapToLong(Line::count).sum();
                }
                throw new UncheckedIOException("cannot write the audit log: " + e, e);
            }
        }
    }

    private synchronized List<Line> takeLines(boolean closing) {
        List<Line> lines = waiting;
        waiting = new ArrayList<>();
        Instant now = clock.instant();
        if (closing || Duration.between(windowStart, now).abs().compareTo(WINDOW) >= 0) {
            repetitions.forEach((event, count) -> {
                if (count > 0) {
                    lines.add(new Line(now, event, count));
                }
            });
            repetitions.clear();
            linesBySource.clear();
            refusalsInWindow = 0;
        }
        return lines;
    }

    private String format(Line line) {
        Event event = line.event();
        var json = new StringBuilder(start(line.time(), event.result().name().toLowerCase(Locale.ROOT)))
                .append(field("principal", event.principal()))
                .append(field("address", event.address()));
        for (int i = 0; i < event.details().size(); i += 2) {
            json.append(field(event.details().get(i), event.details().get(i + 1)));
        }
        return json.append(end(line.count())).toString();
    }

    private String start(Instant time, String result) {
        return "{\"time\":\"" + Instant.ofEpochMilli(time.toEpochMilli()) + "\",\"node\":" + nodeId
                + field("result", result);
    }

    private static String field(String name, String value) {
        return ",\"" + name + "\":\"" + Names.escapedJson(JsonEscapeUtil.jsonEscapeString(value)) + "\"";
    }

    private static String end(long count) {
        return ",\"count\":" + count + "}\n";
    }

    /** The number of events with this result since the node started, including those that got no line. */
    public synchronized long total(Result result) {
        return totals.getOrDefault(result, 0L);
    }

    /** The number of events that are in no line, because too many waited or the sink failed. */
    public synchronized long lost() {
        return lost;
    }
}
