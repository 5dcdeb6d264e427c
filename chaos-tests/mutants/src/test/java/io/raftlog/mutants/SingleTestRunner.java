package io.raftlog.mutants;

import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** The main class of a JVM that runs one test method and writes its outcome to a file. */
final class SingleTestRunner {
    static final String TESTS = "tests";
    static final String FAILURE = "failure";
    static final String UNAPPLIED = "unapplied";

    private SingleTestRunner() {}

    /** @param args the result file, the test class and the test method */
    public static void main(String[] args) throws IOException {
        LauncherDiscoveryRequest request = LauncherDiscoveryRequestBuilder.request()
                .selectors(selectClass(args[1]))
                .filters(only(args[2]))
                // Disable shrinking, because any failure is enough. Disable jqwik's failure database, so that runs are
                // independent.
                .configurationParameter("jqwik.shrinking.default", "OFF")
                .configurationParameter("jqwik.database", "")
                .build();
        Results results = new Results();
        LauncherFactory.create().execute(request, results);
        Properties outcome = new Properties();
        outcome.setProperty(TESTS, String.valueOf(results.tests));
        outcome.setProperty(FAILURE, results.failures.toString());
        outcome.setProperty(UNAPPLIED, String.join("; ", MutationAgent.unapplied()));
        try (Writer file = Files.newBufferedWriter(Path.of(args[0]))) {
            outcome.store(file, null);
        }
        // Threads of a test that failed half-way must not keep the JVM alive.
        System.exit(0);
    }

    private static PostDiscoveryFilter only(String method) {
        return test -> FilterResult.includedIf(
                methodOf(test).isEmpty() || methodOf(test).equals(method));
    }

    private static String methodOf(TestDescriptor test) {
        return test.getSource()
                .filter(MethodSource.class::isInstance)
                .map(source -> ((MethodSource) source).getMethodName())
                .orElse("");
    }

    /** Counts the tests and collects their failures. */
    private static final class Results implements TestExecutionListener {
        int tests;
        final StringWriter failures = new StringWriter();

        @Override
        public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
            tests += test.isTest() ? 1 : 0;
            if (result.getStatus() != TestExecutionResult.Status.SUCCESSFUL) {
                failures.append(test.getDisplayName()).append(": ");
                result.getThrowable().ifPresent(thrown -> thrown.printStackTrace(new PrintWriter(failures, true)));
            }
        }
    }
}
