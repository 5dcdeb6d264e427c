package io.raftlog.tools.cluster;

import io.raftlog.broker.Node;
import io.raftlog.broker.config.RemoteSettings;
import io.raftlog.broker.config.TlsSettings;
import io.raftlog.common.OwnerOnly;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Configures and starts node processes, which outlive this process. */
final class NodeProcess {
    static final String JAVA =
            Path.of(System.getProperty("java.home"), "bin", "java").toString();

    private static final String JVM_OPTIONS = "local-jvm.options";
    private static final String COMPILER_DIRECTIVES = "compiler-directives.json";

    /** The CDS archive that the launcher script creates in a distribution. */
    private static final String CLASS_ARCHIVE = "server.jsa";

    private NodeProcess() {}

    /** Writes the node's configuration and JVM options. Its data is not touched. */
    static void configure(ClusterDirectory directory, ClusterState cluster, ClusterState.Member node) {
        Properties config = new Properties();
        config.setProperty("default.replication.factor", Integer.toString(replicationFactor(cluster)));
        String routes = routes(cluster);
        if (!routes.isEmpty()) {
            config.setProperty("peer.routes", routes);
            config.setProperty("raft.advertised", node.knownRaftAddress().toString());
        }
        config.setProperty("kafka.listen", node.kafkaAddress().toString());
        config.setProperty("http.listen", node.httpAddress().toString());
        // Enable automatic topic creation on a local cluster, because the quick start guides of Kafka's clients rely on
        // it.
        config.setProperty("auto.create.topics.enable", "true");
        if (cluster.racks() > 0) {
            config.setProperty("node.rack", cluster.rackOf(node.id()));
        }
        // Another distribution may be too old for these settings.
        if (node.program().isEmpty()) {
            if (cluster.nodes().stream().noneMatch(member -> Node.hasData(directory.data(member.id())))) {
                config.setProperty("cluster.state", "new");
            }
            config.setProperty(
                    RemoteSettings.URL, "file://" + directory.bucket().toAbsolutePath());
        }
        cluster.config().forEach(config::setProperty);
        node.config().forEach(config::setProperty);
        LocalKeys.in(directory.root()).ifPresent(keys -> {
            config.setProperty(TlsSettings.SECURITY_FILE, keys.clusterFile().toString());
            config.merge("security.superusers", LocalKeys.USER, (others, own) -> others + ";" + own);
        });
        boolean hasKeys = !config.getProperty(TlsSettings.SECURITY_FILE, "").isEmpty();
        if (!hasKeys && !node.address().isLoopback()) {
            // The node is in a network namespace that only this machine reaches.
            config.putIfAbsent(TlsSettings.SECURITY, "off");
        }
        config.setProperty("cluster.id", cluster.clusterId());
        config.setProperty("node.id", Integer.toString(node.id()));
        config.setProperty("data.dir", directory.data(node.id()).toString());
        config.setProperty("listen", node.address().toString());
        config.setProperty("raft.listen", node.raftAddress().toString());
        config.setProperty("cluster.nodes", foundingNodes(cluster));
        try {
            OwnerOnly.createDirectory(directory.node(node.id()));
            OwnerOnly.createDirectory(directory.logs(node.id()));
            if (!Files.exists(directory.bucket(), LinkOption.NOFOLLOW_LINKS)) {
                OwnerOnly.createDirectory(directory.bucket());
            }
            Path file = directory.node(node.id()).resolve("jvm.options");
            String options = String.join("\n", JvmOptions.SERVER) + "\n" + JvmOptions.resource(JVM_OPTIONS);
            OwnerOnly.write(file, hasKeys ? withFastCiphers(options, directory.node(node.id())) : options);
            writeProperties(directory.node(node.id()).resolve("node.properties"), config);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + directory.node(node.id()), e);
        }
    }

    /**
     * Enables C2 for the JDK's ciphers, which the Raft port uses. Only C2 has the intrinsics for the processor's AES
     * instructions, and without them TLS is a hundred times slower.
     */
    private static String withFastCiphers(String options, Path folder) throws IOException {
        Path directives = folder.resolve(COMPILER_DIRECTIVES);
        OwnerOnly.write(directives, JvmOptions.resource(COMPILER_DIRECTIVES));
        String quoted = directives.toString().replace("\\", "\\\\").replace("\"", "\\\"");
        return options.replace(
                "-XX:TieredStopAtLevel=1\n",
                "-XX:+UnlockDiagnosticVMOptions\n\"-XX:CompilerDirectivesFile=" + quoted + "\"\n");
    }

    /** The words that start a program in a session of its own, so that a Ctrl-C in this terminal does not reach it. */
    static List<String> detached() {
        // Set the umask in a shell, because a JVM cannot set its own. Otherwise the files of Ratis and Logback could be
        // readable by other users.
        return List.of(onPath("setsid") ? "setsid" : "nohup", "sh", "-c", "umask 077; exec \"$@\"", "sh");
    }

    static ProcessIdentity start(ClusterDirectory directory, ClusterState.Member node) {
        Path folder = directory.node(node.id());
        List<String> command = new ArrayList<>(detached());
        command.addAll(node.location().launcher());
        command.add(JAVA);
        command.add("@" + folder.resolve("jvm.options"));
        command.add("-Draftlog.log.dir=" + directory.logs(node.id()));
        if (Files.exists(directory.hostsFile())) {
            command.addAll(List.of("-Djdk.net.hosts.file=" + directory.hostsFile(), "-Dsun.net.inetaddr.ttl=0"));
        }
        String classPath = node.program()
                .map(program -> NodeClassPath.of(Path.of(program)))
                .orElseGet(NodeClassPath::ofThisBuild);
        classArchive(classPath).ifPresent(archive -> command.add("-XX:SharedArchiveFile=" + archive));
        command.add("-cp");
        command.add(classPath);
        command.add(NodeClassPath.MAIN_CLASS);
        command.addAll(List.of(
                "server", "start", "--config", folder.resolve("node.properties").toString()));
        File stdout = directory.logs(node.id()).resolve("stdout.log").toFile();
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectInput(ProcessBuilder.Redirect.from(new File("/dev/null")))
                .redirectOutput(stdout)
                .redirectErrorStream(true);
        // Remove RAFTLOG_* variables, which would override the node's configuration file.
        builder.environment().keySet().removeIf(name -> name.startsWith("RAFTLOG_"));
        builder.environment().putAll(new NodePreload(folder).environment());
        try {
            OwnerOnly.write(stdout.toPath(), "");
            Process process = builder.start();
            return ProcessIdentity.of(process.pid())
                    .orElseThrow(() -> new LocalClusterException(
                            ErrorCode.INTERNAL,
                            "node " + node.id() + " exited immediately: "
                                    + String.join(" ", LogTail.of(stdout.toPath(), 3))));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start node " + node.id(), e);
        }
    }

    static String foundingNodes(ClusterState cluster) {
        return String.join(
                ",",
                cluster.nodes().stream()
                        .filter(node -> !node.joined())
                        .map(node -> node.id() + "@" + node.knownRaftAddress())
                        .toList());
    }

    /**
     * Returns the {@code peer.routes} value that maps the advertised Raft address of each moved node to its current
     * address.
     */
    private static String routes(ClusterState cluster) {
        return cluster.nodes().stream()
                .filter(node -> node.raftPort() != node.knownRaftPort())
                .map(node -> node.knownRaftAddress() + "=" + node.raftAddress())
                .collect(Collectors.joining(","));
    }

    /** Returns the default replication factor: 3 if the cluster has at least three nodes, and otherwise 1. */
    private static int replicationFactor(ClusterState cluster) {
        return cluster.nodes().size() >= 3 ? 3 : 1;
    }

    private static void writeProperties(Path file, Properties properties) throws IOException {
        StringBuilder text = new StringBuilder(
                "# Written by raftlog local at every start; raftlog local start --set KEY=VALUE adds to it.\n");
        properties.stringPropertyNames().stream()
                .sorted()
                .forEach(key -> text.append(key)
                        .append('=')
                        .append(Names.propertyValue(properties.getProperty(key)))
                        .append('\n'));
        OwnerOnly.write(file, text.toString());
    }

    /** Returns the distribution's CDS archive, if there is one. It halves the CPU time that a node needs to start. */
    private static Optional<Path> classArchive(String classPath) {
        if (classPath.contains(File.pathSeparator)) {
            return Optional.empty();
        }
        return Optional.ofNullable(Path.of(classPath).toAbsolutePath().getParent())
                .map(lib -> lib.resolveSibling(CLASS_ARCHIVE))
                .filter(Files::isReadable);
    }

    private static boolean onPath(String program) {
        String path = System.getenv().getOrDefault("PATH", "");
        return Stream.of(path.split(File.pathSeparator))
                .anyMatch(folder -> Files.isExecutable(Path.of(folder, program)));
    }
}
