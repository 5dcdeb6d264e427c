package io.raftlog.tools.cli.local;

import io.raftlog.protocol.Names;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ErrorReport;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalClusterException;
import io.raftlog.tools.cluster.LocalKeys;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "start",
        description = {
            "Start a cluster on this machine, or its stopped nodes. Returns when every node is ready.",
            "",
            "It waits as long as the nodes make progress. After a minute without progress, or a longer --timeout, it"
                    + " stops the nodes that it started."
        })
final class LocalStart extends LocalSubcommand {
    @Option(names = "--nodes", paramLabel = "N", description = "Nodes of a new cluster, 1 to 20. Default: 3.")
    @Nullable
    Integer nodes;

    @Option(
            names = "--racks",
            paramLabel = "N",
            description = "Racks of a new cluster, named rack-1 and so on. The nodes get them in turn, also those that"
                    + " are added later. Default: none.")
    @Nullable
    Integer racks;

    @Option(names = "--fresh", description = "Stop and delete the existing cluster first.")
    boolean fresh;

    @Option(names = "--no-console", description = "Do not start the web console, which is a process of its own.")
    boolean noConsole;

    @Option(
            names = "--secure",
            description =
                    "Create keys for a new cluster, so that it requires TLS, logins and permissions. Later commands"
                            + " in this directory find the keys, and act as the admin.")
    boolean secure;

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            description = "A configuration key for all nodes; also used by later starts.")
    Map<String, String> config = Map.of();

    @Option(
            names = "--first-port",
            paramLabel = "PORT",
            description = "Where the search for free ports begins, for a new cluster, or one whose ports are taken by"
                    + " other processes. Default: 9401 for a new one.")
    @Nullable
    Integer firstPort;

    @Override
    protected ExitCode run() {
        try {
            return createOrStart();
        } catch (UncheckedIOException e) {
            throw CommandFailure.failed(
                    ErrorReport.of(e).message(), "keep the cluster elsewhere:  raftlog local start --data DIR");
        }
    }

    private ExitCode createOrStart() {
        Optional<LocalCluster> existing = LocalCluster.open(dataDirectory());
        if (fresh && existing.isPresent()) {
            existing.get().stop();
            existing.get().destroy();
            existing = Optional.empty();
        }
        long startNanos = System.nanoTime();
        LocalCluster cluster = existing.map(this::reconfigure).orElseGet(this::create);
        boolean alreadyRunning =
                cluster.nodes().stream().noneMatch(node -> node.state() == LocalCluster.NodeState.STOPPED);
        if (alreadyRunning) {
            say("the cluster in " + shownDirectory() + " is already running");
        } else {
            start(cluster, existing.isEmpty());
        }
        Duration took = Duration.ofNanos(System.nanoTime() - startNanos);
        Optional<String> console = noConsole ? Optional.empty() : startConsole(cluster);
        if (output().format().isText()) {
            output().print(cluster, it -> alreadyRunning ? nodeLines(it) : List.of(readyLine(took)));
            say("  Kafka clients: " + cluster.kafkaServers() + " (topics are created on first use)");
            cluster.keys().ifPresent(this::sayHowToLogIn);
            console.ifPresent(url -> say("  console: " + url
                    + (cluster.keys().isEmpty() ? "" : " (for a login:  raftlog user create ann --admin)")));
            say("  next:  raftlog topic create orders     raftlog local status     raftlog local kill 2");
        } else {
            output().print(LocalClusterView.of(cluster), it -> List.of());
        }
        return ExitCode.OK;
    }

    /** The cluster works without a console, so a failure is only reported. */
    private Optional<String> startConsole(LocalCluster cluster) {
        try {
            return Optional.of(cluster.startConsole());
        } catch (LocalClusterException e) {
            ErrorReport.of(e).lines().forEach(this::say);
            return Optional.empty();
        }
    }

    private void sayHowToLogIn(LocalKeys keys) {
        say("  They need TLS and a login. As the superuser " + LocalKeys.USER + ":");
        say("    Java:  --command-config " + Names.shellWord(shown(keys.kafkaConfigFile())));
        say("    kcat:  -F " + Names.shellWord(shown(keys.librdkafkaConfigFile())));
        say("  As a user of your own:");
        say("    raftlog user create shop --writes orders --reads orders --group shop");
        say("    raftlog user config shop --for java");
    }

    private void start(LocalCluster cluster, boolean isNew) {
        Duration timeout =
                global().timeout.compareTo(Duration.ofMinutes(1)) > 0 ? global().timeout : Duration.ofMinutes(1);
        try {
            cluster.start(timeout, this::announce)
                    .forEach(id -> say("  node " + id + "  stays stopped: it was removed from the cluster"));
        } catch (RuntimeException e) {
            if (isNew && fresh) {
                say("the started nodes were stopped again; their logs are in " + shownDirectory());
            }
            throw e;
        }
    }

    private LocalCluster reconfigure(LocalCluster cluster) {
        if (nodes != null && nodes != cluster.addresses().size()) {
            throw CommandFailure.usage(
                    "the cluster in " + shownDirectory() + " has "
                            + cluster.addresses().size() + " nodes, not " + nodes,
                    "leave --nodes out, or replace the cluster with --fresh, or use another directory with --data DIR");
        }
        if (racks != null && racks != cluster.racks()) {
            throw CommandFailure.usage(
                    "the cluster in " + shownDirectory() + " has " + Units.plural(cluster.racks(), "rack") + ", not "
                            + racks,
                    "leave --racks out, or replace the cluster with --fresh, or use another directory with --data DIR");
        }
        if (secure && cluster.keys().isEmpty()) {
            throw CommandFailure.usage(
                    "the cluster in " + shownDirectory() + " was created without --secure",
                    "replace it and its data with --fresh, or use another directory with --data DIR");
        }
        if (firstPort != null) {
            cluster.reassignPortsIfInUse(firstPort);
        }
        if (!config.isEmpty()) {
            cluster.configure(config);
        }
        return cluster;
    }

    private LocalCluster create() {
        int count = nodes == null ? LocalCluster.Layout.DEFAULT.nodes() : nodes;
        try {
            return LocalCluster.create(
                    dataDirectory(),
                    LocalCluster.Layout.DEFAULT
                            .withNodes(count)
                            .withRacks(racks == null ? 0 : racks)
                            .withFirstPort(firstPort == null ? LocalCluster.Layout.DEFAULT.firstPort() : firstPort)
                            .withConfig(config)
                            .withSecure(secure));
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
    }

    private String readyLine(Duration took) {
        return "  cluster ready in " + Units.duration(took) + " · data " + shownDirectory();
    }

    private static List<String> nodeLines(LocalCluster cluster) {
        return LocalCommand.Status.lines(LocalClusterView.of(cluster));
    }
}
