package io.raftlog.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Runs the {@code raftlog} command of the built distribution, with the heap of the mirror's systemd unit.
 *
 * <p>Confined to one thread.
 */
final class Commands implements AutoCloseable {
    private static final Path LAUNCHER =
            Path.of("../../tools/target/dist/bin/raftlog").toAbsolutePath();

    /** A command that has been started. Its standard output and error go to one file. */
    record Command(Process process, Path output) {
        String printed() throws IOException {
            return Files.readString(output);
        }

        /** Waits until the output has these parts, in this order. */
        Command awaitOutput(String... parts) {
            await().atMost(KafkaClients.DEADLINE)
                    .failFast(() -> assertThat(process.isAlive()).as(printed()).isTrue())
                    .untilAsserted(() -> assertThat(printed()).containsSubsequence(parts));
            return this;
        }

        /** Waits for the end, and returns the exit code. */
        int exitCode() throws IOException, InterruptedException {
            assertThat(process.waitFor(KafkaClients.DEADLINE.toSeconds(), TimeUnit.SECONDS))
                    .as("still runs: %s", printed())
                    .isTrue();
            return process.exitValue();
        }

        void kill() {
            process.destroyForcibly().onExit().join();
        }
    }

    private final Path folder;
    private final String servers;
    private final List<Command> started = new ArrayList<>();

    /** @param servers the cluster of the commands that name none */
    Commands(Path folder, String servers) {
        this.folder = folder;
        this.servers = servers;
    }

    /** @param line the arguments, separated by spaces */
    Command start(String line) throws IOException {
        List<String> words = new ArrayList<>(List.of(LAUNCHER.toString()));
        words.addAll(List.of(line.split(" ", -1)));
        Path output = Files.createTempFile(folder, "printed", ".txt");
        ProcessBuilder builder = new ProcessBuilder(words)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        builder.environment().keySet().removeIf(name -> name.startsWith("RAFTLOG_"));
        builder.environment().put("RAFTLOG_BOOTSTRAP", servers);
        builder.environment().put("RAFTLOG_JAVA_OPTS", "-Xmx256m");
        var command = new Command(builder.start(), output);
        started.add(command);
        return command;
    }

    /** Runs a command that must succeed, and returns its output. */
    String run(String line) throws IOException, InterruptedException {
        Command command = start(line);
        assertThat(command.exitCode()).as("%s%n%s", line, command.printed()).isZero();
        return command.printed();
    }

    /** Runs a command that must fail, and returns its output. */
    String fail(String line) throws IOException, InterruptedException {
        Command command = start(line);
        assertThat(command.exitCode()).as("%s%n%s", line, command.printed()).isNotZero();
        return command.printed();
    }

    @Override
    public void close() {
        started.forEach(Command::kill);
    }
}
