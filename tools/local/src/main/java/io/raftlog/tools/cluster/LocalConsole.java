package io.raftlog.tools.cluster;

import io.raftlog.common.OwnerOnly;
import io.raftlog.protocol.ErrorCode;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The {@code raftlog console} process of a local cluster. It is no node, so it outlives any node that a user kills.
 *
 * <p>Immutable. Its state is in the cluster's directory.
 */
public final class LocalConsole {
    /** How the command prints its address. */
    public static final String URL_PREFIX = "console: ";

    private static final Duration START_TIMEOUT = Duration.ofMinutes(1);
    private static final long POLL_INTERVAL_MS = 20;

    private final Path root;

    LocalConsole(Path root) {
        this.root = root;
    }

    private Path pidFile() {
        return root.resolve("console.pid");
    }

    private Path logFile() {
        return root.resolve("console.log");
    }

    List<Path> files() {
        return List.of(pidFile(), logFile());
    }

    Optional<ProcessIdentity> process() {
        String[] words = read(pidFile()).strip().split(" ", 2);
        return words.length == 2 && words[0].matches("\\d{1,18}")
                ? Optional.of(new ProcessIdentity(Long.parseLong(words[0]), words[1]))
                        .filter(ProcessIdentity::isAlive)
                : Optional.empty();
    }

    /** The console's address; empty if it does not run, or does not listen yet. */
    public Optional<String> url() {
        String log = process().isEmpty() ? "" : read(logFile());
        return log.substring(0, log.lastIndexOf('\n') + 1)
                .lines()
                .filter(line -> line.startsWith(URL_PREFIX))
                .map(line -> line.substring(URL_PREFIX.length()))
                .findFirst();
    }

    /** Starts the process unless it runs, and waits until it listens. It takes any port if this one is in use. */
    String start(int port) {
        if (process().isEmpty()) {
            spawn(FreePorts.isFree(port) ? port : 0);
        }
        long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
        Optional<String> url = url();
        while (url.isEmpty()) {
            if (process().isEmpty() || System.nanoTime() - deadline > 0) {
                throw new LocalClusterException(
                        ErrorCode.UNREACHABLE,
                        "the console has not started: " + String.join(" ", LogTail.of(logFile(), 3)),
                        "run it in this terminal:  raftlog console");
            }
            NodeSignals.sleep(POLL_INTERVAL_MS);
            url = url();
        }
        return url.get();
    }

    private void spawn(int port) {
        List<String> command = new ArrayList<>(NodeProcess.detached());
        command.add(NodeProcess.JAVA);
        command.addAll(JvmOptions.SERVER);
        command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xmx384m"));
        command.addAll(List.of("-cp", NodeClassPath.withVerify(), NodeClassPath.MAIN_CLASS));
        command.addAll(List.of("console", "--data", root.toString(), "--listen", LocalCluster.HOST + ":" + port));
        try {
            OwnerOnly.write(logFile(), "");
            Process process = new ProcessBuilder(command)
                    .directory(workingDirectory())
                    .redirectInput(new File("/dev/null"))
                    .redirectOutput(logFile().toFile())
                    .redirectErrorStream(true)
                    .start();
            OwnerOnly.write(
                    pidFile(),
                    ProcessIdentity.of(process.pid())
                            .map(id -> id.pid() + " " + id.startMark() + "\n")
                            .orElse(""));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start the console", e);
        }
    }

    /** The directory whose default cluster this is, so that the console's commands need no option. Else null. */
    private @Nullable File workingDirectory() {
        return root.endsWith(".raftlog/local")
                ? root.resolve("../..").normalize().toFile()
                : null;
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (NoSuchFileException e) {
            return "";
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + file, e);
        }
    }
}
