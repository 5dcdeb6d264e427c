package io.raftlog.tools.cli.debug;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.tools.admin.output.CommandFailure;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Inspects a node's process from outside, which works even if the node hangs. Most methods need Linux. */
final class Processes {
    private static final Path PROC = Path.of("/proc");

    private Processes() {}

    /** Returns the JVM that has the file open; empty if there is none that this user may inspect. */
    static Optional<Long> holding(Path file) throws IOException {
        Path real = file.toRealPath();
        return ProcessHandle.allProcesses()
                .map(ProcessHandle::pid)
                .filter(pid -> isJava(pid) && openFiles(pid).contains(real))
                .findFirst();
    }

    /** The files that the process has open; empty if it has exited or may not be inspected. */
    static List<Path> openFiles(long pid) {
        List<Path> files = new ArrayList<>();
        try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(PROC.resolve(pid + "/fd"))) {
            for (Path descriptor : descriptors) {
                try {
                    files.add(Files.readSymbolicLink(descriptor));
                } catch (IOException e) {
                    // The descriptor was closed after it was listed.
                }
            }
            return files;
        } catch (IOException | DirectoryIteratorException exitedOrDenied) {
            return files;
        }
    }

    /**
     * Returns what the kernel reports about the process: memory, limits, and where each thread waits. This works even
     * if the JVM hangs.
     */
    static String kernelState(long pid) throws IOException {
        Path process = PROC.resolve(Long.toString(pid));
        StringBuilder text = new StringBuilder();
        for (String file : List.of("status", "limits")) {
            text.append(Files.readString(process.resolve(file))).append('\n');
        }
        text.append("open files: ").append(openFiles(pid).size()).append("\n\nthread, name, state, wait channel\n");
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(process.resolve("task"))) {
            for (Path thread : threads) {
                try {
                    String stat = new String(Files.readAllBytes(thread.resolve("stat")), UTF_8);
                    text.append(stat, 0, stat.lastIndexOf(')') + ") S ".length());
                    text.append(Files.readString(thread.resolve("wchan")));
                } catch (IOException exitedMeanwhile) {
                    text.append('?');
                }
                text.append('\n');
            }
        }
        return text.toString();
    }

    /** Runs a program and returns its output. Throws if it fails, and kills it after the timeout. */
    static String run(Duration timeout, String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        CompletableFuture<Process> exit = process.onExit().orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS);
        exit.whenComplete((exited, timedOut) -> process.toHandle().destroyForcibly());
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        if (process.waitFor() != 0) {
            throw CommandFailure.failed(
                    exit.isCompletedExceptionally()
                            ? "no response in time"
                            : output.lines().limit(2).reduce("it failed:", (text, line) -> text + " " + line.strip()));
        }
        return output;
    }

    static boolean isJava(long pid) {
        // If a Java upgrade has replaced the running executable, the kernel appends " (deleted)" to its path.
        return ProcessHandle.of(pid)
                .flatMap(process -> process.info().command())
                .filter(command -> command.endsWith("/java") || command.endsWith("/java (deleted)"))
                .isPresent();
    }
}
