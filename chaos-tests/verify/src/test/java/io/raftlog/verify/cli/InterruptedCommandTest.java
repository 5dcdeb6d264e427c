package io.raftlog.verify.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import io.raftlog.tools.cli.Main;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a command which is interrupted by a signal leaves no process, file, mount or network interface behind.
 */
@Slow("starts demos and verifications, and interrupts them")
class InterruptedCommandTest {
    private static final Duration DEADLINE = Duration.ofMinutes(2);
    private static final Path MOUNTS = Path.of("/proc/self/mounts");
    private static final Path INTERFACES = Path.of("/sys/class/net");
    private static final long SIGINT_BIT = 1L << (2 - 1);
    private static final int ENDED_BY_SIGINT = 130;
    private static final int ENDED_BY_SIGTERM = 143;

    @TempDir
    private Path folder;

    private final List<Process> commands = new ArrayList<>();

    @AfterEach
    void killRemainingProcesses() {
        commands.forEach(Process::destroyForcibly);
        nodes().forEach(ProcessHandle::destroyForcibly);
    }

    @Test
    void aDemoWhoseNodesAreStarting() throws Exception {
        Process demo = start("demo");
        awaitWhileRunning(
                demo, () -> nodes().findAny().isPresent() && pids().findAny().isPresent());

        interrupt(demo);

        assertNothingIsLeft(demo);
    }

    @Test
    @LongRunning("repeats the first test at a later stage of the demo")
    void aDemoWhoseKilledNodeIsRestarting() throws Exception {
        Process demo = start("demo", "--records", "20000");
        awaitWhileRunning(demo, () -> printed().contains("kill -9"));

        signal("TERM", demo);

        assertNothingIsLeft(demo);
    }

    /** With {@code --faults all}, the nodes also get loop devices and network namespaces, if the host supports them. */
    @LongRunning("repeats the next test at a later stage of the verification")
    @Test
    void aVerificationWhoseNodesAreStarting() throws Exception {
        Process verify = start("verify", "--faults", "all");
        awaitWhileRunning(verify, () -> pids().findAny().isPresent());

        interrupt(verify);

        assertNothingIsLeft(verify);
        assertNoMountNorNetworkIsLeft(verify);
    }

    @Test
    void aVerificationThatIsCreatingItsTestbed() throws Exception {
        Process verify = start("verify", "--faults", "all");
        awaitWhileRunning(verify, () -> temporary().findAny().isPresent());

        interrupt(verify);

        assertNothingIsLeft(verify);
        assertNoMountNorNetworkIsLeft(verify);
    }

    private Process start(String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Djava.io.tmpdir=" + folder,
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName()));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("printed").toFile())
                .start();
        commands.add(process);
        return process;
    }

    private void awaitWhileRunning(Process command, BooleanSupplier condition) {
        await().atMost(DEADLINE).pollInterval(Duration.ofMillis(5)).until(() -> {
            assertThat(command.isAlive()).as(this::printed).isTrue();
            return condition.getAsBoolean();
        });
    }

    /** Sends SIGINT. Sends SIGTERM instead if the process ignores SIGINT, as the background jobs of a shell do. */
    private static void interrupt(Process command) throws Exception {
        signal(ignoresCtrlC(command) ? "TERM" : "INT", command);
    }

    private static boolean ignoresCtrlC(Process command) throws IOException {
        Path status = Path.of("/proc", Long.toString(command.pid()), "status");
        if (!Files.exists(status)) {
            return false;
        }
        long ignored = Files.readAllLines(status).stream()
                .filter(line -> line.startsWith("SigIgn:"))
                .mapToLong(line -> Long.parseUnsignedLong(
                        line.substring("SigIgn:".length()).strip(), 16))
                .findFirst()
                .orElse(0);
        return (ignored & SIGINT_BIT) != 0;
    }

    private static void signal(String name, Process command) throws Exception {
        assertThat(new ProcessBuilder("kill", "-" + name, Long.toString(command.pid()))
                        .start()
                        .waitFor())
                .isZero();
    }

    private void assertNothingIsLeft(Process command) throws Exception {
        assertThat(command.waitFor(DEADLINE.toSeconds(), TimeUnit.SECONDS)).isTrue();
        assertThat(command.exitValue())
                .as("the command was ended by the signal")
                .isIn(ENDED_BY_SIGINT, ENDED_BY_SIGTERM);

        assertThat(nodes()).as(printed()).isEmpty();
        assertThat(temporary()).as(printed()).isEmpty();
        // Stopping the nodes makes pending calls fail. The command must not print those exceptions.
        assertThat(printed()).doesNotContain("Exception");
        assertThat(printed().lines()).noneMatch(line -> line.startsWith("RL-"));
    }

    private void assertNoMountNorNetworkIsLeft(Process command) throws IOException {
        if (Files.exists(MOUNTS)) {
            assertThat(Files.readString(MOUNTS)).doesNotContain(folder.toString());
        }
        if (Files.exists(INTERFACES)) {
            assertThat(list(INTERFACES).map(Path::getFileName).map(Path::toString))
                    .noneMatch(name -> name.startsWith("rl" + Long.toString(command.pid(), 36) + "x"));
        }
    }

    /** The temporary directories of the command. */
    private Stream<Path> temporary() {
        return list(folder).filter(path -> path.getFileName().toString().matches("raftlog-(demo|verify)-.*"));
    }

    /** The process ids that the cluster has recorded. */
    private Stream<Long> pids() {
        return temporary()
                .flatMap(directory -> Stream.of(directory, directory.resolve("cluster")))
                .flatMap(root -> LocalCluster.open(root).stream())
                .flatMap(cluster -> cluster.nodes().stream())
                .flatMap(node -> node.pid().stream());
    }

    /** Returns all running node processes, including those whose pid the cluster has not recorded yet. */
    private Stream<ProcessHandle> nodes() {
        return ProcessHandle.allProcesses()
                .filter(process -> commands.stream().noneMatch(command -> command.pid() == process.pid()))
                .filter(process -> process.info()
                        .commandLine()
                        .filter(line -> line.contains(folder.toString()))
                        .isPresent());
    }

    private String printed() {
        try {
            return Files.readString(folder.resolve("printed"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Stream<Path> list(Path folder) {
        try (Stream<Path> entries = Files.list(folder)) {
            return entries.toList().stream();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
