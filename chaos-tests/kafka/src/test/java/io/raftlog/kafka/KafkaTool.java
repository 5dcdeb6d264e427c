package io.raftlog.kafka;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.utils.internals.Exit;

/**
 * Runs Kafka's command line tools in this JVM, because starting a JVM for each command would dominate the test time.
 * Only one tool may run at a time, because this class redirects the standard streams.
 */
final class KafkaTool {
    private static final Class<?>[] MAIN = {String[].class};

    private final String servers;

    KafkaTool(String servers) {
        this.servers = servers;
    }

    /** The exit code of a tool, and its combined standard output and standard error. */
    record Result(int status, String printed) {}

    /** Thrown instead of exiting the JVM when a tool calls {@code Exit.exit}. */
    private static final class ExitError extends Error {
        ExitError() {
            super(null, null, false, false);
        }
    }

    /** Runs a tool with {@code --bootstrap-server} added, asserts that it succeeds, and returns its output. */
    String run(Class<?> tool, String... arguments) {
        return runWith("", tool, arguments);
    }

    /** @param input the standard input */
    String runWith(String input, Class<?> tool, String... arguments) {
        Result result = result(input, tool, arguments);
        if (result.status() != 0) {
            throw new AssertionError(tool.getSimpleName() + " " + String.join(" ", arguments) + " exited with status "
                    + result.status() + ":\n" + result.printed());
        }
        return result.printed();
    }

    Result result(String input, Class<?> tool, String... arguments) {
        String[] all = new String[arguments.length + 2];
        all[0] = "--bootstrap-server";
        all[1] = servers;
        System.arraycopy(arguments, 0, all, 2, arguments.length);
        PrintStream out = System.out;
        PrintStream err = System.err;
        InputStream in = System.in;
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream both = new PrintStream(printed, true, StandardCharsets.UTF_8);
        List<Result> exits = new ArrayList<>();
        Exit.setExitProcedure((status, message) -> {
            exits.add(new Result(status, printed.toString(StandardCharsets.UTF_8)));
            throw new ExitError();
        });
        Exit.setShutdownHookAdder((name, hook) -> {});
        System.setOut(both);
        System.setErr(both);
        System.setIn(new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)));
        try {
            tool.getMethod("main", MAIN).invoke(null, (Object) all);
        } catch (InvocationTargetException e) {
            if (!(e.getCause() instanceof ExitError)) {
                throw new AssertionError(tool + " failed; it printed " + printed, e);
            }
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(tool + " cannot be called", e);
        } finally {
            System.setOut(out);
            System.setErr(err);
            System.setIn(in);
        }
        // Use the first exit code, because some tools catch the error that replaces the exit, and exit again.
        return exits.isEmpty() ? new Result(0, printed.toString(StandardCharsets.UTF_8)) : exits.get(0);
    }
}
