package io.raftlog.verify;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Starts Java programs as child processes, each with its own log file.
 *
 * <p>Thread-safe, so that a shutdown hook can close it.
 */
public final class Programs implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final int QUOTED_LINES = 8;

    private final Path logs;
    private final List<Process> started = new ArrayList<>();
    private boolean closed;

    /** @param logs the directory for the programs' output. It is created when the first program starts */
    public Programs(Path logs) {
        this.logs = logs;
    }

    /**
     * Starts a program.
     *
     * @param maxHeap in the syntax of {@code -Xmx}
     * @param arguments the main class and its arguments
     */
    public synchronized Program start(String name, String maxHeap, String classPath, List<String> arguments)
            throws IOException {
        if (closed) {
            throw new IOException(name + " is not started, because the run has ended");
        }
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        List<String> command = new ArrayList<>(
                List.of(java, "-Xmx" + maxHeap, "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", classPath));
        command.addAll(arguments);
        Path log = Files.createDirectories(logs).resolve("%02d-%s.log".formatted(started.size() + 1, name));
        var builder = new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
        // These variables could select the profile of another cluster.
        builder.environment().keySet().removeIf(variable -> variable.startsWith("RAFTLOG_"));
        Process process = builder.start();
        started.add(process);
        return new Program(process, log);
    }

    /** Kills all programs, and refuses to start others. */
    @Override
    public synchronized void close() {
        closed = true;
        started.forEach(process -> process.destroyForcibly().onExit().join());
    }

    /** Tells whether a program is ready. */
    public interface Readiness {
        boolean isReached() throws IOException;
    }

    /** A started program. Its exceptions quote the end of its log. */
    public record Program(Process process, Path log) {
        /** Waits until the program is ready. Throws if it exits before, or takes too long. */
        public void await(Readiness readiness) throws IOException, InterruptedException {
            long deadline = System.nanoTime() + TIMEOUT.toNanos();
            while (!readiness.isReached()) {
                if (process.waitFor(100, TimeUnit.MILLISECONDS) || System.nanoTime() - deadline > 0) {
                    throw failure();
                }
            }
        }

        /** Waits until the program has exited. Throws if it fails, or takes too long. */
        public void awaitSuccess() throws IOException, InterruptedException {
            if (!process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS) || process.exitValue() != 0) {
                throw failure();
            }
        }

        /** Kills the program with {@code SIGKILL}. Throws if it has exited by itself. */
        public void kill() throws IOException {
            if (!process.isAlive()) {
                throw failure();
            }
            process.destroyForcibly().onExit().join();
        }

        String output() throws IOException {
            return new String(Files.readAllBytes(log), UTF_8);
        }

        private IOException failure() throws IOException {
            List<String> lines = output().lines().map(String::strip).toList();
            return new IOException((process.isAlive()
                            ? "not ready after " + TIMEOUT.toSeconds() + " s"
                            : "exit code " + process.exitValue())
                    + "; " + log + " ends with: "
                    + String.join(" | ", lines.subList(Math.max(0, lines.size() - QUOTED_LINES), lines.size())));
        }
    }
}
