package io.raftlog.release;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.common.OwnerOnly;
import io.raftlog.docs.S3Servers;
import io.raftlog.tier.TestPorts;
import io.raftlog.tls.ClusterAuthority;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Runs nodes and commands as an operator does, through the launcher and in one working directory.
 *
 * <p>Confined to one thread.
 */
final class Installation implements AutoCloseable {
    private static final long TIMEOUT_MINUTES = 5;

    /** The heap of a machine with 2 GiB. */
    private static final String HEAP = "-Xms512m -Xmx512m";

    private final String launcher;
    private final Path folder;
    private final List<Process> started = new ArrayList<>();
    private final Map<String, String> variables = new HashMap<>();

    /** @param launcher the shell command that runs raftlog */
    Installation(String launcher, Path folder) {
        this.launcher = launcher;
        this.folder = folder;
    }

    /** The addresses of a node, on free ports. */
    static Map<String, String> listeners() {
        Map<String, String> settings = new HashMap<>();
        List.of("listen", "raft.listen", "kafka.listen", "http.listen")
                .forEach(key -> settings.put(key, "127.0.0.1:" + TestPorts.next()));
        return settings;
    }

    /** Writes {@code cluster.pem} and the {@code ca.pem} for clients, and returns the first. */
    Path createKeys() throws IOException {
        ClusterAuthority authority = ClusterAuthority.create(Instant.now());
        Files.writeString(folder.resolve("ca.pem"), authority.certificatesPem());
        Path keys = folder.resolve("cluster.pem");
        OwnerOnly.write(keys, authority.toPem());
        return keys;
    }

    /**
     * Starts a node, and does not wait for it. Its data and logs are in the directory {@code name}. The GC log has the CPU time of each
     * pause, which tells a long collection from CPU starvation.
     */
    Process startNode(String name, Map<String, String> settings, String... moreJavaOptions) throws IOException {
        Path config = Files.createDirectories(folder.resolve(name)).resolve("node.properties");
        List<String> lines = new ArrayList<>(List.of("data.dir=" + config.resolveSibling("data")));
        settings.forEach((key, value) -> lines.add(key + "=" + value));
        Files.write(config, lines);
        // In a virtual machine, the page faults of an untouched heap can double the CPU time of the first collections.
        String javaOptions = HEAP + " -XX:+AlwaysPreTouch -Xlog:gc,gc+cpu:file=" + name + "/gc.log:utctime";
        return start(name, "server start --config " + config, javaOptions + " " + String.join(" ", moreJavaOptions));
    }

    /** Starts a command. Its output goes to {@code name.txt}. */
    Process start(String name, String arguments) throws IOException {
        return start(name, arguments, HEAP);
    }

    private Process start(String name, String arguments, String javaOptions) throws IOException {
        ProcessBuilder builder = new ProcessBuilder("sh", "-c", "exec " + launcher + " " + arguments)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(output(name).toFile()));
        builder.environment().keySet().removeIf(variable -> variable.startsWith("RAFTLOG_"));
        builder.environment().put("RAFTLOG_JAVA_OPTS", javaOptions);
        builder.environment().putAll(variables);
        Process process = builder.start();
        started.add(process);
        return process;
    }

    /** Starts an S3 server with its buckets in the directory {@code s3}. Commands that start later use it. */
    void startS3() throws IOException {
        int port = TestPorts.next();
        started.add(new ProcessBuilder("sh", "-c", S3Servers.s3proxy(folder, "127.0.0.1", port))
                .redirectErrorStream(true)
                .redirectOutput(output("s3proxy").toFile())
                .start());
        variables.putAll(S3Servers.environment("http://127.0.0.1:" + port));
        URL server = URI.create("http://127.0.0.1:" + port).toURL();
        await().atMost(TIMEOUT_MINUTES, TimeUnit.MINUTES)
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> ((HttpURLConnection) server.openConnection()).getResponseCode()
                        == HttpURLConnection.HTTP_FORBIDDEN);
    }

    Path output(String name) {
        return folder.resolve(name + ".txt");
    }

    /** Returns the output of a command. Throws if it fails. */
    String run(String arguments) throws IOException, InterruptedException {
        Files.deleteIfExists(output("command"));
        Process process = start("command", arguments);
        boolean succeeded = process.waitFor(TIMEOUT_MINUTES, TimeUnit.MINUTES) && process.exitValue() == 0;
        String printed = Files.readString(output("command"));
        assertThat(succeeded).as("raftlog %s%n%s", arguments, printed).isTrue();
        return printed;
    }

    /** Stops a process with SIGTERM. */
    static void stop(Process process) throws InterruptedException {
        process.destroy();
        assertThat(process.waitFor(TIMEOUT_MINUTES, TimeUnit.MINUTES))
                .as("%s has stopped", process)
                .isTrue();
    }

    @Override
    public void close() {
        started.forEach(process -> process.destroyForcibly().onExit().join());
    }
}
