package io.raftlog.broker.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.core.encoder.JsonEscapeUtil;
import io.raftlog.budget.TokenBuckets;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.ShellCommand;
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
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The audit log of a node: one JSON line for each login, refusal and change. An event is written at once, and its
 * repetitions within a minute become one more line with their count.
 *
 * <p>Callers must not be able to push evidence out of the log. So the refusals and logins of one source beyond {@link
 * #MAX_REFUSALS_PER_SOURCE} and {@link #MAX_LOGINS_PER_SOURCE} in a minute are only counted, and so is what does not fit
 * into the queue. A change is never omitted: a source that asks for too many is {@linkplain #admitChange throttled}.
 *
 * <p>Thread-safe. {@link #write} and {@link #close} block, and so does a change that fills the queue.
 */
public final class AuditLog implements Audit, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AuditLog.class);

    static final Duration WINDOW = Duration.ofMinutes(1);

    static final int MAX_REFUSALS_PER_SOURCE = 100;
    /** Any user can make its logins distinct, with client ids. */
    static final int MAX_LOGINS_PER_SOURCE = 400;

    /** The lines of about 30,000 changes. */
    static final int CHANGE_BURST_BYTES = 8 << 20;

    /** At this rate one source needs an hour to rotate a line out of the {@link AuditFile}. */
    static final int CHANGE_BYTES_PER_SECOND = 16 << 10;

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
        /** Users, ACLs, quotas, the mode or the defaults of topics have changed. */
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

    /**
     * @param isChange whether something has changed, or may change now
     * @param details the further fields, as alternating names and values
     */
    private record Event(Result result, boolean isChange, String principal, String address, List<String> details) {}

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

    private final RepeatedCommits commits = new RepeatedCommits();
    private final Map<Source, Integer> linesBySource = new HashMap<>();
    private final Map<Result, Long> totals = new EnumMap<>(Result.class);
    private final TokenBuckets<String> changeBytes;
    private List<Line> waiting = new ArrayList<>();
    private Instant windowStart = Instant.EPOCH;
    private int refusalsInWindow;
    private long lost;
    private long lostAndReported;

    public AuditLog(int nodeId, InstantSource clock, Sink sink) {
        this(nodeId, clock, System::nanoTime, sink);
    }

    AuditLog(int nodeId, InstantSource clock, LongSupplier nanoTime, Sink sink) {
        this.changeBytes = new TokenBuckets<>(CHANGE_BURST_BYTES, CHANGE_BYTES_PER_SECOND, nanoTime);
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
        Event event = event(caller, Result.CHANGED, true, "request", request, "change", what);
        synchronized (this) {
            // These lines are never merged, because their order matters.
            waiting.add(new Line(clock.instant(), event, 1));
            totals.merge(Result.CHANGED, 1L, Long::sum);
        }
        writeSoon();
    }

    /**
     * Records that a caller may create, alter or delete something. Dry runs and failing requests cost a caller nothing,
     * so each source has a rate.
     *
     * @param exempt whether the caller is never throttled
     * @return false if nothing was recorded, so that the change must not be made
     */
    boolean admitChange(Caller caller, boolean exempt, String request, Result result, Action action, String rule) {
        Event event = event(caller, result, true, details(request, action, rule));
        synchronized (this) {
            Instant now = clock.instant();
            Optional<UUID> committer = action.isChange()
                    ? Optional.empty()
                    : Optional.of(RepeatedCommits.key(format(new Line(Instant.EPOCH, event, 0))));
            OptionalLong due = committer.isPresent()
                    ? commits.repeat(committer.get(), now)
                    : countRepetition(event, 1) ? OptionalLong.of(0) : OptionalLong.empty();
            if (due.isEmpty()) {
                var line = new Line(now, event, 1);
                if (!exempt
                        && !changeBytes.tryAcquire(
                                sourceOf(caller), format(line).getBytes(UTF_8).length)) {
                    return false;
                }
                committer.ifPresent(key -> commits.add(key, caller.principal(), now));
                enqueue(line, committer.isEmpty() && repetitions.size() < MAX_EVENTS);
            } else if (due.getAsLong() > 0) {
                enqueue(new Line(now, event, due.getAsLong()), /* fitsWindow= */ false);
            }
            totals.merge(result, 1L, Long::sum);
        }
        writeSoon();
        return true;
    }

    /** A change cannot be dropped, so its own thread empties a queue that is filling up. */
    private void writeSoon() {
        boolean isFillingUp;
        synchronized (this) {
            isFillingUp = waiting.size() >= MAX_EVENTS / 4;
        }
        if (isFillingUp) {
            try {
                write(/* closing= */ false);
            } catch (UncheckedIOException e) {
                LOG.debug("the writer's next call reports the lost lines", e);
            }
        }
        wake.run();
    }

    /** Records a permission that the caller lacks. */
    void decided(Caller caller, String request, Result result, Action action, String rule) {
        add(caller, result, 1, details(request, action, rule));
    }

    private static String[] details(String request, Action action, String rule) {
        String operation = ShellCommand.word(action.operation());
        String resource = ShellCommand.word(action.type()) + ":" + action.name();
        return new String[] {"request", request, "operation", operation, "resource", resource, "rule", rule};
    }

    /** Counts the decisions of a request that get no line of their own. */
    void decidedMore(Caller caller, String request, Result result, int count) {
        add(caller, result, count, "request", request, "omitted", "further resources of the request");
    }

    private void add(Caller caller, Result result, int count, String... details) {
        if (add(event(caller, result, false, details), sourceOf(caller), count)) {
            wake.run();
        }
    }

    private static String sourceOf(Caller caller) {
        return caller.isAnonymous() ? caller.address().getHostAddress() : caller.principal();
    }

    private static Event event(Caller caller, Result result, boolean isChange, String... details) {
        List<String> fields = new ArrayList<>(List.of("listener", caller.listener(), "client_id", caller.clientId()));
        fields.addAll(List.of(details));
        fields.replaceAll(text -> truncated(text, result == Result.CHANGED ? MAX_CHANGE_LENGTH : MAX_FIELD_LENGTH));
        return new Event(result, isChange, caller.principal(), caller.address().getHostAddress(), fields);
    }

    private static String truncated(String text, int maxLength) {
        return text.length() <= maxLength ? text : text.substring(0, maxLength) + "...";
    }

    /** Returns whether the writer must be woken. */
    private synchronized boolean add(Event original, String sourceName, int count) {
        Result result = original.result();
        totals.merge(result, (long) count, Long::sum);
        boolean refusal = result.isRefusal();
        var source = new Source(sourceName, refusal ? Result.DENIED : result);
        boolean omitted = !repetitions.containsKey(original)
                && linesBySource.getOrDefault(source, 0) >= (refusal ? MAX_REFUSALS_PER_SOURCE : MAX_LOGINS_PER_SOURCE);
        Event event = omitted
                ? new Event(
                        result,
                        false,
                        original.principal(),
                        original.address(),
                        List.of("omitted", "too many in a minute"))
                : original;
        if (countRepetition(event, count)) {
            return false;
        }
        int limit = refusal ? MAX_EVENTS / 2 : MAX_EVENTS;
        boolean fitsWindow = (refusal ? refusalsInWindow : repetitions.size()) < limit;
        if (waiting.size() >= limit || (!fitsWindow && (refusal || omitted))) {
            lost += count;
            return false;
        }
        linesBySource.merge(source, 1, Integer::sum);
        refusalsInWindow += refusal ? 1 : 0;
        enqueue(new Line(clock.instant(), event, count), fitsWindow);
        return waiting.size() == 1;
    }

    /** Returns false if the window does not have the event. */
    private boolean countRepetition(Event event, int count) {
        return repetitions.computeIfPresent(event, (same, earlier) -> earlier + count) != null;
    }

    private void enqueue(Line line, boolean fitsWindow) {
        if (fitsWindow) {
            windowStart = repetitions.isEmpty() && commits.isEmpty() ? line.time() : windowStart;
            repetitions.put(line.event(), 0L);
        }
        waiting.add(line);
    }

    /**
     * Writes the lines that are due, and returns when to call it again. If the sink fails, it throws, and the lines count
     * as lost. Those of changes then go to the node's log.
     */
    public Duration write() {
        write(/* closing= */ false);
        synchronized (this) {
            return repetitions.isEmpty() && commits.isEmpty() && waiting.isEmpty() && lost == lostAndReported
                    ? IDLE
                    : WRITE_INTERVAL;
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
                lines.stream()
                        .filter(line -> line.event().isChange())
                        .forEach(line -> LOG.warn(
                                "not in the audit log: {}", format(line).strip()));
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
            commits.expire(closing ? Instant.MAX : now)
                    .forEach((principal, count) -> lines.add(new Line(
                            now,
                            new Event(Result.ALLOWED, false, principal, "", List.of("omitted", "repeated commits")),
                            count)));
            windowStart = now;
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
