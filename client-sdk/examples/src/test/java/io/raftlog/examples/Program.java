package io.raftlog.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/** An example program that is started as the README describes, with its captured output. */
final class Program implements AutoCloseable {
    private static final Duration DEADLINE = Duration.ofSeconds(90);

    private final Process process;
    private final Thread reader;
    private final List<String> printed = new CopyOnWriteArrayList<>();

    private Program(Process process) {
        this.process = process;
        reader = new Thread(() -> process.inputReader(UTF_8).lines().forEach(printed::add), "printed");
        reader.start();
    }

    static Program start(String... nameAndArguments) throws IOException {
        var command = new ArrayList<>(List.of(Path.of("run").toAbsolutePath().toString()));
        command.addAll(List.of(nameAndArguments));
        return of(command.toArray(String[]::new));
    }

    static Program of(String... command) throws IOException {
        return new Program(withLibraries(command).redirectErrorStream(true).start());
    }

    /** Sets {@code NODE_PATH} to the libraries that {@code .ci/install} has installed. */
    static ProcessBuilder withLibraries(String... command) {
        var builder = new ProcessBuilder(command);
        var modules = Path.of("../../chaos-tests/kafka/target/npm/node_modules").toAbsolutePath();
        builder.environment().put("NODE_PATH", modules.normalize().toString());
        return builder;
    }

    List<String> printed() {
        return printed;
    }

    /** Waits for a line that contains {@code part}, and returns the line. */
    String awaitLine(String part) {
        return await().atMost(DEADLINE)
                .until(
                        () -> printed.stream()
                                .filter(line -> line.contains(part))
                                .findFirst(),
                        Optional::isPresent)
                .orElseThrow();
    }

    /** Waits until the program has ended with this exit status, and all its output is read. */
    void awaitEnd(int status) throws InterruptedException {
        assertThat(process.waitFor(DEADLINE.toSeconds(), TimeUnit.SECONDS))
                .as("ends: %s", printed)
                .isTrue();
        reader.join(DEADLINE.toMillis());
        assertThat(process.exitValue()).as("%s", printed).isEqualTo(status);
    }

    /** Stops the program with a signal, so that its shutdown hooks run as they do on Ctrl-C. */
    @Override
    public void close() {
        process.toHandle().destroy(); // Unlike Process.destroy, this leaves the output open for the last lines.
        try {
            if (!process.waitFor(DEADLINE.toSeconds(), TimeUnit.SECONDS)) {
                process.destroyForcibly();
                throw new AssertionError("does not end: " + printed);
            }
            reader.join(DEADLINE.toMillis());
        } catch (InterruptedException e) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
        }
    }
}
