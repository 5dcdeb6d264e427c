package io.raftlog.fault.disk;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.common.DaemonThreads;
import io.raftlog.fault.system.SystemTool;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Injects faults into the system calls of a running process, using {@code strace}. The faults last until this object is
 * closed or the process exits.
 */
public final class SystemCallFault implements AutoCloseable {
    private final Process strace;

    private SystemCallFault(Process strace) {
        this.strace = strace;
    }

    /**
     * Returns the reason why system call faults cannot be injected on this host, or empty if they can. The first call
     * probes this by tracing an idle process.
     */
    public static Optional<String> unavailable() {
        return Probe.UNAVAILABLE;
    }

    private static final class Probe {
        static final Optional<String> UNAVAILABLE = probe();

        private static Optional<String> probe() {
            if (!SystemTool.isInstalled("strace")) {
                return Optional.of("strace is not installed");
            }
            try {
                Process traced = new ProcessBuilder("sleep", "60").start();
                try (SystemCallFault fault = inject(traced.pid(), "fdatasync:error=EIO")) {
                    return Optional.empty();
                } finally {
                    traced.destroyForcibly();
                }
            } catch (IOException | UncheckedIOException e) {
                return Optional.of("strace may not trace another process: " + e.getMessage());
            }
        }
    }

    /**
     * @param fault an argument for strace's {@code -e inject}, such as {@code fdatasync:error=EIO}
     * @param files the only files whose calls are affected; none for all
     */
    public static SystemCallFault inject(long pid, String fault, Path... files) {
        List<String> command = new ArrayList<>(List.of("strace", "-f", "-p", Long.toString(pid), "-o", "/dev/null"));
        command.addAll(List.of("-e", "trace=" + fault.split(":")[0], "-e", "inject=" + fault));
        Stream.of(files).forEach(file -> command.addAll(List.of("-P", file.toString())));
        try {
            Process strace =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            var printed = new BufferedReader(new InputStreamReader(strace.getInputStream(), UTF_8));
            String line = printed.readLine();
            if (line == null || !line.contains("attached")) {
                throw new IOException("strace did not attach: " + line);
            }
            // Drain the output, because strace would block once the pipe is full.
            DaemonThreads.start("strace-output", () -> skip(printed));
            return new SystemCallFault(strace);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void skip(BufferedReader printed) {
        try {
            printed.transferTo(Writer.nullWriter());
        } catch (IOException closed) {
            // The stream was closed, so there is nothing left to drain.
            return;
        }
    }

    @Override
    public void close() {
        strace.destroy();
        try {
            if (!strace.waitFor(10, TimeUnit.SECONDS)) {
                strace.destroyForcibly();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
