package io.raftlog.mutants;

import java.time.Duration;

/**
 * The outcome of a test in its own JVM.
 *
 * <p>Immutable.
 *
 * @param ended false if the process timed out, or exited without a result
 * @param tests how many tests ran
 * @param failure the failure messages with stack traces; empty if the test passed
 * @param unapplied the changes of the mutant that could not be applied; empty if all were
 */
record Outcome(boolean ended, int tests, String failure, String unapplied, Duration took) {
    boolean passed() {
        return ended && tests > 0 && failure.isEmpty();
    }

    String seconds() {
        return "%.1f s".formatted(took.toMillis() / 1_000.0);
    }
}
