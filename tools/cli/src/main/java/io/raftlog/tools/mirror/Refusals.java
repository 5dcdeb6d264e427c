package io.raftlog.tools.mirror;

import io.raftlog.client.error.RefusedException;
import io.raftlog.tools.admin.output.CommandFailure;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Collects the parts of a source that cannot be copied. The copy continues with the other parts, and reports these at the end.
 *
 * <p>Thread-safe.
 */
public final class Refusals {
    /** A step without a result. */
    interface Step {
        void run() throws Exception;
    }

    private static final int MAX_REPORTED = 20;
    private static final int MAX_IN_FLIGHT = 64;

    private final List<String> reported = new ArrayList<>();
    private final Set<String> hints = new LinkedHashSet<>();
    private long count;

    /**
     * Runs a step and returns its result. If the cluster refuses the step, records the error and returns empty. Other
     * failures are thrown.
     */
    <T> Optional<T> attempt(String part, Callable<T> step) throws Exception {
        try {
            return Optional.of(step.call());
        } catch (RefusedException e) {
            if (e.code().retriable()) {
                throw e; // The cluster is unavailable, so every further step would time out too.
            }
            add(part + ": " + e.code().label() + " " + e.reason(), e.hint());
            return Optional.empty();
        }
    }

    /** Runs a step that has no result. If the cluster refuses the step, records the error. */
    void run(String part, Step step) throws Exception {
        attempt(part, () -> {
            step.run();
            return true;
        });
    }

    /** Like {@link #attempt}, for many parts at once. Returns the results of those that are not refused, in their order. */
    <K, V> Map<K, V> attemptAll(List<K> parts, Function<K, String> label, Function<K, CompletableFuture<V>> step)
            throws Exception {
        Map<K, V> results = new LinkedHashMap<>();
        for (int from = 0; from < parts.size(); from += MAX_IN_FLIGHT) {
            Map<K, CompletableFuture<V>> inFlight = new LinkedHashMap<>();
            parts.subList(from, Math.min(parts.size(), from + MAX_IN_FLIGHT))
                    .forEach(part -> inFlight.put(part, step.apply(part)));
            for (Map.Entry<K, CompletableFuture<V>> each : inFlight.entrySet()) {
                attempt(label.apply(each.getKey()), () -> Workers.await(each.getValue()))
                        .ifPresent(result -> results.put(each.getKey(), result));
            }
        }
        return results;
    }

    public synchronized boolean isEmpty() {
        return count == 0;
    }

    /** The refused parts, followed by the hints. */
    public synchronized List<String> lines() {
        List<String> lines = new ArrayList<>(reported);
        if (count > MAX_REPORTED) {
            lines.add("and " + (count - MAX_REPORTED) + " more");
        }
        hints.stream().filter(hint -> !hint.isEmpty()).forEach(lines::add);
        return lines;
    }

    synchronized void addAll(Refusals other) {
        other.reported.forEach(line -> add(line, ""));
        count += other.count - other.reported.size();
        hints.addAll(other.hints);
    }

    /** @param hint how to remove the cause; may be empty */
    public synchronized void add(String line, String hint) {
        if (++count <= MAX_REPORTED) {
            reported.add(line);
            hints.add(hint);
        }
    }

    /** Adds a hint to the final error report. */
    public synchronized void advise(String hint) {
        hints.add(hint);
    }

    /** Throws a failure that lists the refused parts, followed by the advice. Does nothing if no part was refused. */
    public synchronized void throwIfAny(String message, String... advice) {
        if (count == 0) {
            return;
        }
        List<String> lines = lines();
        lines.addAll(List.of(advice));
        throw CommandFailure.failed(message, lines.toArray(String[]::new));
    }
}
