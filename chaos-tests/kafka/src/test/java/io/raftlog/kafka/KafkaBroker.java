package io.raftlog.kafka;

import static org.awaitility.Awaitility.await;

import io.raftlog.common.JavaProgram;
import io.raftlog.tier.TestPorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import kafka.Kafka;
import kafka.tools.StorageTool;
import org.apache.kafka.common.Uuid;

/**
 * Runs an Apache Kafka broker in a separate process. It is node 1, acts as both broker and controller, and listens on
 * the loopback interface. Its output goes to {@code kafka.log} in its directory.
 *
 * <p>Confined to one thread.
 */
public final class KafkaBroker implements AutoCloseable {
    private static final Duration START_TIMEOUT = Duration.ofMinutes(3);

    private final Path directory;
    private final int port;
    private final int saslPort;
    private Process process;

    /**
     * Starts the broker, and blocks until it accepts connections.
     *
     * @param directory an empty directory for the broker's data
     * @param overrides broker settings that replace the defaults of this class
     */
    public KafkaBroker(Path directory, Map<String, String> overrides) throws IOException {
        this.directory = Files.createDirectories(directory);
        this.port = TestPorts.next();
        this.saslPort = TestPorts.next();
        String controller = "127.0.0.1:" + TestPorts.next();
        String sasl = overrides.containsKey("sasl.enabled.mechanisms") ? ",SASL_PLAINTEXT://" + saslAddress() : "";
        var config = new Properties();
        config.put("process.roles", "broker,controller");
        config.put("node.id", "1");
        config.put("listeners", "PLAINTEXT://" + address() + ",CONTROLLER://" + controller + sasl);
        config.put("controller.listener.names", "CONTROLLER");
        config.put("controller.quorum.voters", "1@" + controller);
        config.put("log.dirs", directory.resolve("data").toString());
        config.put("group.initial.rebalance.delay.ms", "0");
        config.put("controller.quorum.append.linger.ms", "0");
        config.put("log.cleaner.dedupe.buffer.size", String.valueOf(8 << 20));
        for (String topic : List.of("offsets.topic", "transaction.state.log", "share.coordinator.state.topic")) {
            config.put(topic + ".replication.factor", "1");
            config.put(topic + ".num.partitions", "1");
        }
        config.put("transaction.state.log.min.isr", "1");
        config.put("share.coordinator.state.topic.min.isr", "1");
        config.putAll(overrides);
        try (Writer writer = Files.newBufferedWriter(directory.resolve("server.properties"))) {
            config.store(writer, null);
        }
        start();
    }

    /** The entry point of the broker process. Formats the storage in the same JVM, to avoid starting a second one. */
    public static void main(String[] arguments) {
        Path config = Path.of(arguments[0]);
        if (!Files.exists(config.resolveSibling("data"))) {
            String clusterId = "--cluster-id=" + Uuid.randomUuid();
            StorageTool.execute(new String[] {"format", clusterId, "--config", config.toString()}, System.out);
        }
        // Exit with the parent process, so that a killed test does not leave the broker running.
        ProcessHandle.current()
                .parent()
                .ifPresent(
                        test -> test.onExit().thenRun(() -> Runtime.getRuntime().halt(1)));
        Kafka.main(arguments);
    }

    /** The broker's address, for {@code bootstrap.servers}. */
    public String address() {
        return "127.0.0.1:" + port;
    }

    /** The address of a second listener, with SASL. It exists only if {@code sasl.enabled.mechanisms} is set. */
    public String saslAddress() {
        return "127.0.0.1:" + saslPort;
    }

    /** Shuts the broker down cleanly, and starts it again with the same data and ports. */
    public void restart() {
        stop();
        start();
    }

    /** A change to the files of a broker that is down. */
    interface Edit {
        void run() throws IOException;
    }

    void restart(Edit edit) throws IOException {
        stop();
        edit.run();
        start();
    }

    private void stop() {
        process.destroy();
        await().atMost(START_TIMEOUT).until(() -> !process.isAlive());
    }

    private void start() {
        Path log = directory.resolve("kafka.log");
        ProcessBuilder program = JavaProgram.withHeap(
                        "1g",
                        KafkaBroker.class,
                        directory.resolve("server.properties").toString())
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        try {
            process = program.start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        await().atMost(START_TIMEOUT)
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> {
                    if (!process.isAlive()) {
                        throw new IllegalStateException("Kafka has exited:\n" + Files.readString(log));
                    }
                    new Socket(InetAddress.getLoopbackAddress(), port).close();
                    return true;
                });
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
