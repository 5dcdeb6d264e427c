package io.raftlog.fault.system;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.common.DaemonThreads;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Runs external commands, such as {@code mount} and {@code ip}. */
public final class SystemTool {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private SystemTool() {}

    public static boolean isInstalled(String program) {
        return Arrays.stream(System.getenv().getOrDefault("PATH", "").split(":"))
                .anyMatch(folder -> Files.isExecutable(Path.of(folder, program)));
    }

    /**
     * Checks that the user is root and that the programs are installed. Returns a message that says what is missing for
     * the action {@code what}, or empty if nothing is missing.
     */
    public static Optional<String> missingFor(String what, List<String> programs) {
        String user = System.getProperty("user.name");
        return "root".equals(user)
                ? programs.stream()
                        .filter(program -> !isInstalled(program))
                        .findFirst()
                        .map(program -> program + " is not installed")
                : Optional.of(what + " needs root, but the user is " + user);
    }

    /** Returns the program's output; throws if it failed. */
    public static String run(String... command) {
        return run(List.of(command));
    }

    public static String run(List<String> command) {
        return run(Map.of(), command);
    }

    /** @param environment variables to add to those of this process */
    public static String run(Map<String, String> environment, List<String> command) {
        return run(TIMEOUT, environment, command);
    }

    /** @param timeout how long the program may run before it is killed and this method throws */
    static String run(Duration timeout, Map<String, String> environment, List<String> command) {
        var builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().putAll(environment);
        try {
            Process process = builder.start();
            try {
                return outputOf(process, timeout, String.join(" ", command));
            } finally {
                process.destroyForcibly();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    private static String outputOf(Process process, Duration timeout, String command)
            throws IOException, InterruptedException {
        long until = System.nanoTime() + timeout.toNanos();
        process.getOutputStream().close();
        // Read the output on another thread, because the read would block forever if the program hangs.
        var output = new FutureTask<>(() -> new String(process.getInputStream().readAllBytes(), UTF_8).strip());
        DaemonThreads.start("output of " + command, output);
        try {
            String text = output.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
            if (!process.waitFor(until - System.nanoTime(), TimeUnit.NANOSECONDS)) {
                throw new TimeoutException();
            }
            if (process.exitValue() != 0) {
                throw new IOException(command + ": " + text);
            }
            return text;
        } catch (TimeoutException e) {
            throw new IOException(command + " did not finish within " + timeout.toSeconds() + " s", e);
        } catch (ExecutionException e) {
            throw new IOException(command + ": " + e.getCause(), e);
        }
    }
}
