package io.raftlog.tools.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.common.JavaProgram;
import io.raftlog.tier.LongRunning;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Types passwords on a pseudo-terminal, which Python provides. No command gets as far as needing a cluster. */
@LongRunning("a process for each case, and Python")
class PasswordPromptTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final String CTRL_C = "\u0003";
    private static final String CTRL_D = "\u0004";
    /** Restores SIGINT, which a build that runs in the background inherits as ignored. */
    private static final String ON_TERMINAL =
            "import pty, signal, sys; signal.signal(signal.SIGINT, signal.SIG_DFL); pty.spawn(sys.argv[1:])";

    private static final String THEN_SHOW_SETTINGS = "trap : INT; \"$@\" > stdout; echo \"exit $?\"; stty -a";

    static Stream<Arguments> sessions() {
        return Stream.of(
                Arguments.of("--ask-password", List.of("sesame\n", "sesame2\n"), "the passwords differ"),
                Arguments.of("--ask-password", List.of("\n"), "the password is empty"),
                Arguments.of("--ask-password", List.of("sesame\n", CTRL_D), "the password is empty"),
                Arguments.of("--ask-password", List.of("sesame" + CTRL_C), "\nexit 130"),
                Arguments.of("--password-from=-", List.of("sesame\n"), "exit "));
    }

    @ParameterizedTest
    @MethodSource("sessions")
    void aTerminalNeverShowsAPasswordAndEchoesAgainAfterwards(
            String option, List<String> answers, String outcome, @TempDir Path folder) throws Exception {
        List<String> java = new ArrayList<>(
                JavaProgram.of(Main.class, "user", "create", "shop", option).command());
        java.add(1, "-Draftlog.terminals=in,err");
        List<String> command =
                new ArrayList<>(List.of("python3", "-c", ON_TERMINAL, "sh", "-c", THEN_SHOW_SETTINGS, "sh"));
        command.addAll(java);
        Path screen = folder.resolve("screen");
        Process terminal = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(screen.toFile())
                .start();
        try {
            for (int i = 0; i < answers.size(); i++) {
                String prompt = i == 0 ? "password" : "again";
                await().atMost(TIMEOUT).until(() -> Files.readString(screen).matches("(?s).*" + prompt + "[^\n]*: "));
                terminal.getOutputStream().write(answers.get(i).getBytes(UTF_8));
                terminal.getOutputStream().flush();
            }
            assertThat(terminal.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
        } finally {
            terminal.destroyForcibly();
        }

        assertThat(Files.readString(screen)).contains(outcome, " echo ").doesNotContain("sesame");
        assertThat(folder.resolve("stdout")).isEmptyFile();
    }
}
