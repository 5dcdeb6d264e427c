package io.raftlog.checker;

import static io.raftlog.checker.Anomaly.SERVER_ASSERT;
import static io.raftlog.checker.Anomaly.UNCLASSIFIED_ERROR;
import static io.raftlog.checker.Anomaly.ZOMBIE_REPLICA;

import io.raftlog.checker.facts.Facts;
import io.raftlog.history.Details;
import io.raftlog.history.Event;
import io.raftlog.history.EventPayload;
import io.raftlog.history.EventType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds errors that clients got, and defects that nodes logged. Runs in linear time.
 *
 * <ul>
 *   <li>{@code unclassified-error}: an operation ended with an error (the event field {@code x.err}) that the setting
 *       {@code known_errors} does not list
 *   <li>{@code server-assert}: a node's log reports a broken invariant, or has a line at level {@code ERROR}. The lines
 *       are recorded as a nemesis event {@code log} ({@code x}: node, file, line, level). The recorder must omit lines
 *       that an injected fault explains
 *   <li>{@code zombie-replica}: a node reports itself healthy, but one of its replicas is not {@code RUNNING}, or has
 *       applied no entry for {@code stall_bound} while its Raft group committed entries. The state is recorded as a
 *       nemesis event {@code status} ({@code x}: node, replica, healthy, state, applied, committed)
 * </ul>
 */
final class UnexpectedErrors implements Detector {

    private static final int MAX_LINE_LENGTH = 400;

    /** The number of log lines that a finding quotes: the message and the exception. */
    private static final int MAX_LINES = 2;

    @Override
    public Stream<Finding> find(Facts facts, Settings settings) {
        var findings = new ArrayList<Finding>();
        Map<String, Event> stalledSince = new HashMap<>();
        for (Event event : facts.history().events()) {
            if (event.type().isCompletion()) {
                unclassified(event, settings).ifPresent(findings::add);
            } else if (event.type() == EventType.NEMESIS && event.function().equals("log")) {
                serverAssertion(event).ifPresent(findings::add);
            } else if (event.type() == EventType.NEMESIS && event.function().equals("status")) {
                zombie(event, stalledSince, settings).ifPresent(findings::add);
            }
        }
        return findings.stream();
    }

    private static Optional<Finding> unclassified(Event event, Settings settings) {
        return event.details()
                .text("err")
                .filter(error -> !settings.knownErrors().contains(error))
                .map(error -> Finding.of(
                        UNCLASSIFIED_ERROR,
                        event.details().text("node").orElse("client"),
                        event.function() + " ended with " + error,
                        event));
    }

    private static Optional<Finding> serverAssertion(Event log) {
        List<?> lines = log.payload() instanceof EventPayload.Other other
                ? other.json() instanceof List<?> list ? list : List.of(other.json())
                : List.of();
        Optional<String> marker = InvariantViolations.in(lines.toString());
        if (marker.isEmpty()) {
            marker = log.details().text("level").filter("ERROR"::equals);
        }
        return marker.map(found -> Finding.of(
                SERVER_ASSERT,
                log.details().text("node").orElse("a node"),
                location(log.details()) + " says " + found + ": " + excerpt(lines),
                log));
    }

    private static String location(Details log) {
        return log.text("file")
                .map(file -> file + log.text("line").map(line -> ":" + line).orElse(""))
                .orElse("its log");
    }

    private static String excerpt(List<?> lines) {
        return lines.stream()
                .limit(MAX_LINES)
                .map(Object::toString)
                .map(line -> line.length() <= MAX_LINE_LENGTH ? line : line.substring(0, MAX_LINE_LENGTH) + "...")
                .collect(Collectors.joining(" | "));
    }

    /**
     * Detects a zombie replica: one that is not running, or applies nothing while its group commits, although its node
     * reports good health. {@code stalledSince} maps each replica to the first status event that reported its current
     * applied index.
     */
    private static Optional<Finding> zombie(Event status, Map<String, Event> stalledSince, Settings settings) {
        Details now = status.details();
        String replica =
                now.text("node").orElse("a node") + " " + now.text("replica").orElse("");
        if (!now.flag("healthy").orElse(false)) {
            stalledSince.remove(replica);
            return Optional.empty();
        }
        if (!now.text("state").orElse("RUNNING").equals("RUNNING")) {
            String what = "healthy, and the replica is " + now.text("state").orElseThrow();
            return Optional.of(Finding.of(ZOMBIE_REPLICA, replica.strip(), what, status));
        }
        OptionalLong applied = now.number("applied");
        Event since = stalledSince.get(replica);
        if (since == null || !applied.equals(since.details().number("applied"))) {
            stalledSince.put(replica, status);
            return Optional.empty();
        }
        boolean groupAdvanced = now.number("committed").orElse(0)
                > since.details().number("committed").orElse(0);
        if (groupAdvanced && status.time() - since.time() >= settings.stallBound()) {
            stalledSince.put(replica, status);
            String what = "healthy, and has applied nothing for " + settings.duration(status.time() - since.time())
                    + " while its group committed";
            return Optional.of(Finding.of(ZOMBIE_REPLICA, replica.strip(), what, since, status));
        }
        return Optional.empty();
    }
}
