package io.raftlog.tools.cli;

import static org.assertj.core.api.Assertions.assertThatCode;

import io.raftlog.protocol.OddNames;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Splits a printed command as the shell of a user who pastes it does. */
public final class ShellWords {
    private static final Set<String> PARSED = ConcurrentHashMap.newKeySet();

    private ShellWords() {}

    /** Asserts that {@code raftlog} accepts a command line. The command is not run. */
    public static void assertParses(String command) throws IOException {
        if (!PARSED.contains(command)) {
            String[] arguments = argumentsOf(command).toArray(String[]::new);
            assertThatCode(() -> Main.commandLine(TestStdio.create().stdio()).parseArgs(arguments))
                    .as(command)
                    .doesNotThrowAnyException();
            PARSED.add(command);
        }
    }

    /** Returns the arguments that {@code raftlog} gets from a command line that begins with it. */
    public static List<String> argumentsOf(String command) throws IOException {
        return OddNames.argumentsOf("bash", List.of(command)).getFirst();
    }
}
