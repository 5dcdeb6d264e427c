package io.raftlog.tools.backup;

import io.raftlog.client.error.RefusedException;
import io.raftlog.protocol.Names;
import io.raftlog.tools.admin.output.CommandFailure;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;

/**
 * Collects the errors for the parts of a backup that a cluster refuses. The restore continues with the other parts, and
 * reports all errors at the end.
 *
 * <p>Thread-safe.
 */
final class Refusals {
    /** A step without a result. */
    interface Step {
        void run() throws Exception;
    }

    private static final int MAX_REPORTED = 20;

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
            add(part + ": " + e.code().label() + " " + Names.escaped(e.reason()), Names.escaped(e.hint()));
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

    /**
     * Records an invalid batch.
     *
     * @param description the result of {@link RecordFile#invalid}
     */
    void addInvalidBatch(String description) {
        add(description, "restore --skip-invalid-batches leaves the offsets of invalid batches empty");
    }

    private synchronized void add(String line, String hint) {
        if (++count <= MAX_REPORTED) {
            reported.add(line);
            hints.add(hint);
        }
    }

    /** Adds a hint to the final error report. */
    synchronized void advise(String hint) {
        hints.add(hint);
    }

    /** Throws a failure that lists the refused parts, followed by the advice. Does nothing if no part was refused. */
    synchronized void throwIfAny(String message, String... advice) {
        if (count == 0) {
            return;
        }
        List<String> lines = new ArrayList<>(reported);
        if (count > MAX_REPORTED) {
            lines.add("and " + (count - MAX_REPORTED) + " more");
        }
        hints.stream().filter(hint -> !hint.isEmpty()).forEach(lines::add);
        lines.addAll(List.of(advice));
        throw CommandFailure.failed(message, lines.toArray(String[]::new));
    }
}
