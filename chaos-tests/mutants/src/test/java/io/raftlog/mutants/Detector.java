package io.raftlog.mutants;

import java.time.Duration;
import java.util.regex.Pattern;

/**
 * A test that must fail with a mutant applied, and pass without it.
 *
 * <p>Immutable.
 *
 * @param method the name of the test method
 * @param timeout how long the test may take, including the start of its JVM
 * @param expectedFailure a regular expression that the failure must contain, because an unrelated failure proves
 *     nothing
 */
record Detector(TestModule module, String testClass, String method, Duration timeout, String expectedFailure) {
    boolean detects(String failure) {
        return Pattern.compile(expectedFailure, Pattern.DOTALL).matcher(failure).find();
    }

    /** Identifies the test, without the expected failure. */
    String test() {
        return testClass + "#" + method;
    }

    @Override
    public String toString() {
        return test();
    }
}
