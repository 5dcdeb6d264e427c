package io.raftlog.fault.system;

import java.util.ArrayList;
import java.util.List;

/** Runs a list of cleanup steps, so that a failing step does not prevent the others. */
public final class CleanupSteps {
    private CleanupSteps() {}

    /** Runs all steps, even after a failure; then throws the first failure. */
    public static void runAll(List<Runnable> steps) {
        List<RuntimeException> failures = new ArrayList<>();
        for (Runnable step : steps) {
            try {
                step.run();
            } catch (RuntimeException e) {
                failures.add(e);
            }
        }
        if (!failures.isEmpty()) {
            RuntimeException first = failures.get(0);
            failures.stream().skip(1).forEach(first::addSuppressed);
            throw first;
        }
    }
}
