package io.raftlog.verify.kafka;

import io.raftlog.tools.cluster.AnyPorts;
import io.raftlog.tools.cluster.FreePorts;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.verify.Killable;
import io.raftlog.verify.Programs;
import io.raftlog.verify.Programs.Program;
import java.io.File;
import java.io.IOException;
import java.io.Writer;
import java.net.Socket;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * One Apache Kafka broker and its controller, from jars that the user provides. Only the broker is killed. That loses no
 * acknowledged record, because the page cache survives it.
 *
 * <p>Confined to one thread.
 */
public final class KafkaCluster implements Killable {
    private static final String HEAP = "1g";
    private static final int CONTROLLER_ID = 2;

    /** The controller fences a broker that has been silent for this long. It is Kafka's default. */
    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(9);

    private final String classPath;
    private final Path directory;
    private final Programs programs;
    private final int port;
    private final String controller;
    private final Uuid clusterId = Uuid.randomUuid();
    private @Nullable Program broker;
    private long fencedNanos;

    /**
     * Chooses the ports, without starting a process.
     *
     * @param classPath a result of {@link #classPath}
     * @param directory the directory for Kafka's data, which the first start creates
     */
    public KafkaCluster(String classPath, Path directory, Programs programs) throws IOException {
        List<Integer> ports = AnyPorts.start(first -> FreePorts.find(first, 2));
        this.classPath = classPath;
        this.directory = directory;
        this.programs = programs;
        this.port = ports.get(0);
        this.controller = LocalCluster.HOST + ":" + ports.get(1);
    }

    /**
     * Returns the class path of a broker, or empty if there is no broker in {@code libraries}.
     *
     * @param libraries a class path, in which a directory includes its jars
     * @param base the directory that relative paths start from
     */
    public static Optional<String> classPath(String libraries, Path base) throws IOException {
        List<Path> entries = new ArrayList<>();
        for (String name : libraries.split(File.pathSeparator, -1)) {
            Path entry = base.resolve(name.replaceFirst("\\*$", "")).toAbsolutePath();
            entries.add(entry);
            if (Files.isDirectory(entry)) {
                try (DirectoryStream<Path> jars = Files.newDirectoryStream(entry, "*.jar")) {
                    jars.forEach(entries::add);
                }
            }
        }
        List<URL> urls = new ArrayList<>();
        for (Path entry : entries) {
            urls.add(entry.toUri().toURL());
        }
        try (var loader = new URLClassLoader(urls.toArray(URL[]::new))) {
            return Optional.ofNullable(loader.findResource("kafka/Kafka.class"))
                    .map(found -> entries.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator)));
        }
    }

    /** The broker's address, for {@code bootstrap.servers}. */
    public String address() {
        return LocalCluster.HOST + ":" + port;
    }

    @Override
    public List<Integer> ids() {
        return List.of(1);
    }

    @Override
    public void kill(int id) throws IOException {
        Objects.requireNonNull(broker).kill();
        fencedNanos = System.nanoTime() + SESSION_TIMEOUT.toNanos();
    }

    @Override
    public void start(int id) throws IOException, InterruptedException {
        if (broker == null) {
            format("controller", CONTROLLER_ID, "CONTROLLER://" + controller);
            format("broker", id, "PLAINTEXT://" + address());
            launch("controller");
        } else {
            // A broker that returns before the controller has fenced it leads its partitions, and then loses them for
            // a moment. Kafka 4.3 then ends transactions without their markers, so aborted records become visible.
            TimeUnit.NANOSECONDS.sleep(fencedNanos - System.nanoTime());
        }
        broker = launch("broker");
        broker.await(this::listens);
    }

    private Program launch(String role) throws IOException {
        return programs.start(
                "kafka-" + role,
                HEAP,
                classPath,
                List.of("kafka.Kafka", config(role).toString()));
    }

    private Path config(String role) {
        return directory.resolve(role + ".properties");
    }

    /** Writes the settings of a process, and formats its storage. */
    private void format(String role, int id, String listener) throws IOException, InterruptedException {
        var settings = new Properties();
        settings.put("process.roles", role);
        settings.put("node.id", String.valueOf(id));
        settings.put("listeners", listener);
        settings.put("controller.listener.names", "CONTROLLER");
        settings.put("controller.quorum.voters", CONTROLLER_ID + "@" + controller);
        settings.put("broker.session.timeout.ms", String.valueOf(SESSION_TIMEOUT.toMillis()));
        settings.put("log.dirs", directory.resolve(role).toString());
        settings.put("log.cleaner.dedupe.buffer.size", String.valueOf(8 << 20));
        for (String topic : List.of("offsets.topic", "transaction.state.log")) {
            settings.put(topic + ".replication.factor", "1");
            settings.put(topic + ".num.partitions", "1");
        }
        settings.put("transaction.state.log.min.isr", "1");
        // With Kafka's defaults, the short-lived clients would spend most of a run waiting.
        settings.put("group.initial.rebalance.delay.ms", "0");
        for (String prefix : List.of("group.consumer.", "group.consumer.min.")) {
            settings.put(prefix + "session.timeout.ms", "10000");
            settings.put(prefix + "heartbeat.interval.ms", "1000");
        }
        Files.createDirectories(directory);
        try (Writer writer = Files.newBufferedWriter(config(role))) {
            settings.store(writer, null);
        }
        List<String> command =
                List.of("kafka.tools.StorageTool", "format", "--cluster-id=" + clusterId, "--config=" + config(role));
        programs.start("kafka-format", HEAP, classPath, command).awaitSuccess();
    }

    private boolean listens() {
        try {
            new Socket(LocalCluster.HOST, port).close();
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
