package io.raftlog.tools.cluster;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * Identifies a process by its pid and start time. Pids are reused, also after a reboot; the start time keeps another
 * process from being signalled by mistake.
 *
 * <p>Immutable.
 *
 * @param startMark an opaque form of the start time, which is equal only for the same process
 */
public record ProcessIdentity(long pid, String startMark) {
    private static final Path PROC = Path.of("/proc");
    private static final int THREADS_FIELD = 20;
    private static final int START_TIME_FIELD = 22;

    /** Returns the identity of the process with this pid, or empty if there is no such process or it is a zombie. */
    public static Optional<ProcessIdentity> of(long pid) {
        if (hasProc()) {
            return fromProc(pid);
        }
        return ProcessHandle.of(pid)
                .filter(ProcessHandle::isAlive)
                .flatMap(handle -> handle.info().startInstant())
                .map(start -> new ProcessIdentity(pid, start.toString()));
    }

    /** Returns whether this process still exists. A paused process counts as alive. */
    public boolean isAlive() {
        return of(pid).filter(this::equals).isPresent();
    }

    /** The CPU time that the process has used; zero if it has exited, or the system does not report CPU time. */
    Duration cpuTime() {
        return ProcessHandle.of(pid)
                .flatMap(handle -> handle.info().totalCpuDuration())
                .orElse(Duration.ZERO);
    }

    /** Whether the process was stopped by a signal, as by {@code raftlog local pause}. */
    public boolean isPaused() {
        if (!hasProc()) {
            return isPausedByPs();
        }
        try {
            String stat = Files.readString(PROC.resolve(pid + "/stat"));
            return isAlive() && fieldsAfterName(stat)[0].equals("T");
        } catch (IOException e) {
            return false;
        }
    }

    /** For a system without {@code /proc}, such as macOS. Further letters may follow that of the state. */
    boolean isPausedByPs() {
        try {
            Process ps = new ProcessBuilder("ps", "-o", "state=", "-p", Long.toString(pid))
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            try (BufferedReader state = ps.inputReader()) {
                return state.readAllAsString().strip().startsWith("T") && isAlive();
            }
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * Returns whether all threads of the process are stopped, which happens shortly after {@code SIGSTOP} is sent.
     * Without {@code /proc}, only the state of the whole process is known.
     */
    public boolean isFullyPaused() {
        if (!hasProc()) {
            return isPausedByPs();
        }
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(PROC.resolve(pid + "/task"))) {
            for (Path thread : threads) {
                if (!fieldsAfterName(Files.readString(thread.resolve("stat")))[0].equals("T")) {
                    return false;
                }
            }
            return isAlive();
        } catch (IOException e) {
            // A thread exited during the check, so the process is still running.
            return false;
        }
    }

    private static boolean hasProc() {
        return Files.isDirectory(PROC.resolve("self"));
    }

    private static Optional<ProcessIdentity> fromProc(long pid) {
        try {
            String boot =
                    Files.readString(PROC.resolve("sys/kernel/random/boot_id")).strip();
            return parseStat(pid, Files.readString(PROC.resolve(pid + "/stat")), boot);
        } catch (IOException e) {
            // The process has ended.
            return Optional.empty();
        }
    }

    /**
     * Parses {@code /proc/PID/stat}. The second field is the program's name in parentheses and may contain anything.
     */
    static Optional<ProcessIdentity> parseStat(long pid, String stat, String bootId) {
        String[] fields = fieldsAfterName(stat);
        // The main thread can be a zombie while other threads are still exiting. The process holds its files and ports
        // until the last thread is gone.
        boolean lastThread = Integer.parseInt(fields[THREADS_FIELD - 3]) <= 1;
        boolean zombie = fields[0].equals("X") || (fields[0].equals("Z") && lastThread);
        // Subtract 3, because the array begins with field 3 of the stat file.
        String startTime = fields[START_TIME_FIELD - 3];
        return zombie ? Optional.empty() : Optional.of(new ProcessIdentity(pid, bootId + ":" + startTime));
    }

    private static String[] fieldsAfterName(String stat) {
        return stat.substring(stat.lastIndexOf(')') + 2).split(" ");
    }
}
