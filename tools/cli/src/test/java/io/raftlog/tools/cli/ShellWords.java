package io.raftlog.tools.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Splits a printed command as the shell of a user who pastes it does. */
public final class ShellWords {
    private static final Set<String> PARSED = ConcurrentHashMap.newKeySet();

    private ShellWords() {}

    /** Asserts that {@code raftlog} accepts a command line. The command is not run. */
    public static void assertParses(String command) throws IOException, InterruptedException {
        if (!PARSED.contains(command)) {
            String[] arguments = argumentsOf(command).toArray(String[]::new);
            assertThatCode(() -> Main.commandLine(TestStdio.create().stdio()).parseArgs(arguments))
                    .as(command)
                    .doesNotThrowAnyException();
            PARSED.add(command);
        }
    }

    /** Returns the arguments that {@code raftlog} gets from a command line that begins with it. */
    public static List<String> argumentsOf(String command) throws IOException, InterruptedException {
        Process shell = new ProcessBuilder("bash").redirectErrorStream(true).start();
        try (OutputStream script = shell.getOutputStream()) {
            script.write(("raftlog() { printf '%s\\0' \"$@\"; }\n" + command + "\n").getBytes(UTF_8));
        }
        String printed = new String(shell.getInputStream().readAllBytes(), UTF_8);
        assertThat(shell.waitFor()).as("%s printed %s", command, printed).isZero();
        return List.of(printed.substring(0, printed.length() - 1).split("\0", -1));
    }
}
