package io.raftlog.fault.system;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.raftlog.common.DaemonThreads;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Throttles a process by sending it {@code SIGSTOP} and {@code SIGCONT} in turn, which needs no privileges. A helper
 * shell reads the signal names from a pipe and sends the signals. When the pipe closes, the shell resumes the process.
 * The process therefore does not stay suspended if this JVM is killed.
 *
 * <p>Thread-safe.
 */
public final class DutyCycle implements AutoCloseable {
    /**
     * The script of the helper shell. It ignores signals such as Ctrl-C, because it must outlive this JVM to resume the
     * throttled process.
     */
    private static final String SCRIPT = """
            trap '' HUP INT QUIT TERM
            while read -r signal; do kill -s "$signal" "$1" || exit; done
            kill -s CONT "$1"
            """;

    private final Process shell;
    private final CountDownLatch closed = new CountDownLatch(1);

    private DutyCycle(Process shell) {
        this.shell = shell;
    }

    /** Throttles the process until {@link #close} is called or the process exits. */
    public static DutyCycle start(long pid, Duration running, Duration stopped) {
        List<String> command = new ArrayList<>();
        if (SystemTool.isInstalled("setsid")) {
            // Give the shell its own session, so that it survives a SIGKILL to this JVM's process group.
            command.add("setsid");
        }
        command.addAll(List.of("sh", "-c", SCRIPT, "raftlog-starve", Long.toString(pid)));
        try {
            var cycle = new DutyCycle(new ProcessBuilder(command)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start());
            DaemonThreads.start("duty-cycle", () -> cycle.run(running, stopped));
            return cycle;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start the shell that throttles process " + pid, e);
        }
    }

    private void run(Duration running, Duration stopped) {
        try (OutputStream signals = shell.getOutputStream()) {
            boolean open = true;
            while (open) {
                open = send(signals, "STOP", stopped) && send(signals, "CONT", running);
            }
        } catch (IOException processExited) {
            // The helper shell has exited, which means that the throttled process is gone. Nothing is left to resume.
            return;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Sends a signal and waits. Returns false if this object was closed. */
    private boolean send(OutputStream signals, String signal, Duration wait) throws IOException, InterruptedException {
        signals.write((signal + "\n").getBytes(US_ASCII));
        signals.flush();
        return !closed.await(wait.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Ends the throttling, and returns once the process has been resumed. */
    @Override
    public void close() {
        closed.countDown();
        shell.onExit().join();
    }
}
