package io.raftlog.kafka;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.utils.Exit;

/**
 * Runs Kafka's command line tools as its scripts do, but in this JVM: starting a JVM for each command would take most
 * of the time of these tests. Only one tool may run at a time, because they print to standard output.
 */
final class KafkaTool {
    private static final Class<?>[] MAIN = {String[].class};

    private final String servers;

    KafkaTool(String servers) {
        this.servers = servers;
    }

    /** What a tool printed on both outputs, and its exit code. */
    record Result(int status, String printed) {}

    /** Thrown where a tool would exit the JVM. */
    private static final class Ended extends Error {
        Ended() {
            super(null, null, false, false);
        }
    }

    /** Runs a tool that must succeed; the servers' addresses are added. */
    String run(Class<?> tool, String... arguments) {
        return runWith("", tool, arguments);
    }

    /** @param input the standard input */
    String runWith(String input, Class<?> tool, String... arguments) {
        Result result = result(input, tool, arguments);
        if (result.status() != 0) {
            throw new AssertionError(tool.getSimpleName() + " " + String.join(" ", arguments) + " ended with "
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
        List<Result> ends = new ArrayList<>();
        Exit.setExitProcedure((status, message) -> {
            ends.add(new Result(status, printed.toString(StandardCharsets.UTF_8)));
            throw new Ended();
        });
        Exit.setShutdownHookAdder((name, hook) -> {});
        System.setOut(both);
        System.setErr(both);
        System.setIn(new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)));
        try {
            tool.getMethod("main", MAIN).invoke(null, (Object) all);
        } catch (InvocationTargetException e) {
            if (!(e.getCause() instanceof Ended)) {
                throw new AssertionError(tool + " failed; it printed " + printed, e);
            }
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(tool + " cannot be called", e);
        } finally {
            System.setOut(out);
            System.setErr(err);
            System.setIn(in);
        }
        // The first exit counts: some tools catch the error that it throws, and exit again.
        return ends.isEmpty() ? new Result(0, printed.toString(StandardCharsets.UTF_8)) : ends.get(0);
    }
}
