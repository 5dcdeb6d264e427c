package io.raftlog.release;

import static org.awaitility.Awaitility.await;

import io.raftlog.tier.TestPorts;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The secured cluster whose data a release has recorded. Node N has the directory {@code nodeN}, and all share the directory
 * {@code bucket}.
 *
 * <p>A data directory keeps the Raft addresses of its founders, so these are fixed. A build that runs at the same time waits for them.
 *
 * <p>Confined to one thread.
 */
final class ReleasedCluster {
    /** Whoever listens on this port owns the Raft ports after it. They lie below those of {@link TestPorts}. */
    private static final int LOCK_PORT = 9990;

    /** The node after the founders may join. */
    private static final int MAX_NODES = 4;

    private final Installation raftlog;
    private final Path folder;
    private final int founders;
    private final List<Map<String, String>> settings = new ArrayList<>();
    private final List<Process> running = new ArrayList<>();

    /** @param founders 3, or 1 for the data of 0.9.0 */
    ReleasedCluster(Installation raftlog, Path folder, int founders) throws IOException {
        this.raftlog = raftlog;
        this.folder = folder;
        this.founders = founders;
        String founderAddresses = founders == 1
                ? "1@127.0.0.1:9501"
                : IntStream.rangeClosed(1, founders)
                        .mapToObj(id -> id + "@" + raftAddress(id))
                        .collect(Collectors.joining(","));
        // The keys are new in each run, because those of a release would expire.
        Path keys = raftlog.createKeys();
        Path password = Files.writeString(folder.resolve("password"), ReleasedState.ADMIN_PASSWORD);
        for (int id = 1; id <= MAX_NODES; id++) {
            Map<String, String> own = Installation.listeners();
            own.putAll(Map.of(
                    "cluster.id",
                    "released",
                    "node.id",
                    "" + id,
                    "cluster.nodes",
                    founderAddresses,
                    "raft.listen",
                    raftAddress(id),
                    "default.replication.factor",
                    "" + founders,
                    "remote.url",
                    "file://" + Files.createDirectories(folder.resolve("bucket")),
                    "security.file",
                    keys.toString(),
                    "security.admin.password.file",
                    password.toString()));
            settings.add(own);
        }
    }

    /** Reserves the Raft ports until the result is closed. */
    static ServerSocket lockPorts() {
        return await().atMost(Duration.ofMinutes(20))
                .ignoreException(BindException.class)
                .until(() -> new ServerSocket(LOCK_PORT, 1, InetAddress.getLoopbackAddress()), Objects::nonNull);
    }

    private static String raftAddress(int nodeId) {
        return "127.0.0.1:" + (LOCK_PORT + nodeId);
    }

    /** The directories of the founders, relative to the folder. */
    List<String> directories() {
        return IntStream.rangeClosed(1, founders).mapToObj(id -> "node" + id).toList();
    }

    /** Takes effect at the next start. */
    void set(String key, String value) {
        settings.forEach(own -> own.put(key, value));
    }

    /** Starts the founders, and waits until they are ready. The command {@code cluster health} would miss the node that has joined. */
    void start() throws IOException {
        for (int id = 1; id <= founders; id++) {
            start(id);
        }
        for (Map<String, String> own : settings.subList(0, founders)) {
            URL ready = URI.create("http://" + own.get("http.listen") + "/health/ready")
                    .toURL();
            await().atMost(Duration.ofMinutes(2))
                    .failFast(
                            "a node has ended; see " + folder,
                            () -> !running.stream().allMatch(Process::isAlive))
                    .ignoreExceptionsInstanceOf(IOException.class)
                    .untilAsserted(() -> ready.openStream().close());
        }
    }

    /** Starts another node, and does not wait for it. */
    void join() throws IOException {
        start(founders + 1);
    }

    private void start(int id) throws IOException {
        running.add(raftlog.startNode("node" + id, settings.get(id - 1), "-XX:TieredStopAtLevel=1"));
    }

    void kill() {
        running.forEach(Process::destroyForcibly);
        running.forEach(node -> node.onExit().join());
        running.clear();
    }

    void stop() throws InterruptedException {
        for (Process node : running) {
            Installation.stop(node);
        }
        running.clear();
    }

    ReleasedState connect() {
        return new ReleasedState(settings.get(0), folder.resolve("ca.pem"));
    }

    /** The options of a command that logs in as the admin, with a leading space. */
    String login() {
        return " --security-file cluster.pem -b "
                + Objects.requireNonNull(settings.get(0).get("listen"));
    }
}
