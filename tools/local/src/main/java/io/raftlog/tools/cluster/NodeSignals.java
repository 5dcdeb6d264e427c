package io.raftlog.tools.cluster;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.cluster.LocalCluster.StopOutcome;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Stops, pauses and resumes node processes, and waits for each signal to take effect.
 *
 * @param stopTimeout the maximum time without progress during a graceful stop, after which the process is killed
 */
record NodeSignals(Duration stopTimeout) {
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(10);
    /** How long to wait for a process to pause. A thread in uninterruptible I/O stops only when that I/O completes. */
    private static final Duration PAUSE_TIMEOUT = Duration.ofSeconds(10);

    private static final long POLL_INTERVAL_MS = 20;

    /** Sends {@code SIGKILL} and waits for the process to exit. Throws on timeout. */
    void kill(int nodeId, ProcessIdentity process) {
        if (!tryKill(process)) {
            throw failure(nodeId, process, "is still alive after SIGKILL");
        }
    }

    /** Sends {@code SIGKILL} and returns whether the process exited within the timeout. */
    boolean tryKill(ProcessIdentity process) {
        send("KILL", process);
        return await(() -> !process.isAlive(), KILL_TIMEOUT);
    }

    /** Sends {@code SIGSTOP} and waits until all threads of the process have stopped. */
    void pause(int nodeId, ProcessIdentity process) {
        send("STOP", process);
        if (!await(process::isFullyPaused, PAUSE_TIMEOUT)) {
            throw failure(nodeId, process, "is still running after SIGSTOP");
        }
    }

    /** Sends {@code SIGCONT}, which has no effect on a process that is not paused. */
    void resume(ProcessIdentity process) {
        send("CONT", process);
    }

    /** Stops all of these processes gracefully, at the same time. Kills those that are stuck. */
    List<StopOutcome> stop(List<Optional<ProcessIdentity>> processes) {
        List<Optional<ProcessIdentity>> running = processes.stream()
                .map(process -> process.filter(ProcessIdentity::isAlive))
                .toList();
        running.forEach(process -> process.ifPresent(alive -> {
            // Resume the process first, because a paused process cannot handle SIGTERM.
            send("CONT", alive);
            send("TERM", alive);
        }));
        return running.stream()
                .map(process -> process.map(this::awaitExit).orElse(StopOutcome.NOT_RUNNING))
                .toList();
    }

    private StopOutcome awaitExit(ProcessIdentity process) {
        var timeout = new ProgressTimeout(stopTimeout);
        while (process.isAlive()) {
            if (timeout.hasExpired(0, process.cpuTime(), System.nanoTime())) {
                tryKill(process);
                return StopOutcome.KILLED;
            }
            sleep(POLL_INTERVAL_MS);
        }
        return StopOutcome.STOPPED;
    }

    /** Sends a signal to the process. Does nothing if the process has exited, even if its pid has been reused. */
    private static void send(String signal, ProcessIdentity process) {
        if (!process.isAlive()) {
            return;
        }
        try {
            // Use the shell's builtin kill, because minimal systems have no kill program.
            Process kill = new ProcessBuilder("sh", "-c", "kill -s " + signal + " " + process.pid())
                    .redirectErrorStream(true)
                    .start();
            String output = new String(kill.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
            if (kill.waitFor() != 0 && process.isAlive()) {
                throw new LocalClusterException(
                        ErrorCode.INTERNAL, "cannot signal process " + process.pid() + ": " + output);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot run kill", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LocalClusterException(ErrorCode.INTERNAL, "interrupted while signalling a node");
        }
    }

    private static boolean await(BooleanSupplier condition, Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() > deadline) {
                return false;
            }
            sleep(POLL_INTERVAL_MS);
        }
        return true;
    }

    /** Sleeps between two polls of another process. */
    static void sleep(long millis) {
        try {
            Thread.sleep(millis);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LocalClusterException(ErrorCode.CLOSED, "interrupted while waiting for a node");
        }
    }

    private static LocalClusterException failure(int nodeId, ProcessIdentity process, String what) {
        return new LocalClusterException(
                ErrorCode.TIMED_OUT, "node " + nodeId + " (pid " + process.pid() + ") " + what);
    }
}
