package io.raftlog.kafka;

import io.raftlog.common.JavaProgram;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.TimeUnit;

/**
 * Runs a Kafka application in a separate process, so that a test can kill it. The output goes to a log file in
 * {@code target}.
 *
 * <p>Confined to one thread.
 */
final class Application implements AutoCloseable {
    private final ProcessBuilder program;
    private final Path output;
    private Process process;

    /** Starts a main class from the test class path. */
    Application(Class<?> main, String... arguments) throws IOException {
        this(main.getSimpleName(), JavaProgram.of(main, arguments));
    }

    Application(String name, ProcessBuilder command) throws IOException {
        output = Path.of("target", name + ".log").toAbsolutePath();
        program = command.redirectErrorStream(true).redirectOutput(output.toFile());
        process = program.start();
        // After a restart, the output is appended.
        program.redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile()));
    }

    /** Writes a properties file, and returns its path as an argument for an application. */
    static String writeSettings(Path file, Map<String, String> settings) throws IOException {
        Properties properties = new Properties();
        properties.putAll(settings);
        try (Writer writer = Files.newBufferedWriter(file)) {
            properties.store(writer, null);
        }
        return file.toString();
    }

    Path output() {
        return output;
    }

    void assertRunning() {
        if (!process.isAlive()) {
            throw new AssertionError("the application exited with status " + process.exitValue() + "; see " + output);
        }
    }

    void awaitSuccess() throws InterruptedException {
        if (!process.waitFor(KafkaClients.DEADLINE.toSeconds(), TimeUnit.SECONDS) || process.exitValue() != 0) {
            throw new AssertionError("the application has not ended with status 0; see " + output);
        }
    }

    /** Sends {@code SIGKILL}: the application neither ends its transactions nor leaves its groups. */
    void kill() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }

    void startAgain() throws IOException {
        process = program.start();
    }

    /** Stops the application with {@code SIGTERM}, and kills it if it does not exit in time. */
    @Override
    public void close() throws InterruptedException {
        process.destroy();
        if (!process.waitFor(KafkaClients.DEADLINE.toSeconds(), TimeUnit.SECONDS)) {
            kill();
        }
    }
}
