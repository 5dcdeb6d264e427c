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
 * An application of Kafka in a process of its own, so that it can be killed. What it prints is in a file in {@code
 * target}.
 *
 * <p>Confined to one thread.
 */
final class Application implements AutoCloseable {
    private final ProcessBuilder program;
    private final Path printed;
    private Process process;

    /** Starts a class of the tests' class path. */
    Application(Class<?> main, String... arguments) throws IOException {
        this(main.getSimpleName(), JavaProgram.of(main, arguments));
    }

    Application(String name, ProcessBuilder command) throws IOException {
        printed = Path.of("target", name + ".log").toAbsolutePath();
        program = command.redirectErrorStream(true).redirectOutput(printed.toFile());
        process = program.start();
        // After a restart, the output is appended.
        program.redirectOutput(ProcessBuilder.Redirect.appendTo(printed.toFile()));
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

    void assertRunning() {
        if (!process.isAlive()) {
            throw new AssertionError("the application ended with " + process.exitValue() + "; see " + printed);
        }
    }

    /** Sends {@code SIGKILL}: the application neither ends its transactions nor leaves its groups. */
    void kill() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }

    void startAgain() throws IOException {
        process = program.start();
    }

    /** Sends {@code SIGTERM}, as a service manager does. */
    @Override
    public void close() throws InterruptedException {
        process.destroy();
        if (!process.waitFor(KafkaClients.DEADLINE.toSeconds(), TimeUnit.SECONDS)) {
            kill();
        }
    }
}
