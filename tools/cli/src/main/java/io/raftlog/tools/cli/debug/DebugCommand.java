package io.raftlog.tools.cli.debug;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.Profile;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.Topic;
import io.raftlog.common.OwnerOnly;
import io.raftlog.model.Acl.ResourceType;
import io.raftlog.tools.Version;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.cluster.HealthView;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Json;
import io.raftlog.tools.admin.security.Visibility;
import io.raftlog.tools.cli.command.InstalledNode;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "debug",
        description = "Collect diagnostics.",
        subcommands = {DebugCommand.CreateBundle.class})
public final class DebugCommand {
    @Command(
            name = "bundle",
            description = "Write logs, configuration without secrets, status, metrics and thread dumps to a zip file.",
            footer = {
                "",
                "The bundle covers this machine's node, or all nodes of the local cluster, and the status of the whole cluster.",
                "On a server, run it as root on each machine. It contains no records, but names of topics, groups and hosts.",
                "What cannot be collected within --timeout is listed, also in missing.txt; the exit code is still 0."
            })
    static final class CreateBundle extends Subcommand {
        private static final DateTimeFormatter FILE_NAME = DateTimeFormatter.ofPattern(
                        "'raftlog-bundle-'uuuu-MM-dd'T'HH-mm-ss'Z.zip'")
                .withZone(ZoneOffset.UTC);
        private static final Path SERVICE_LOGS = Path.of("/var/log/raftlog");
        private static final Path SERVICE_ENVIRONMENT = Path.of("/etc/default/raftlog");

        @Option(
                names = "--to",
                paramLabel = "FILE",
                description = "The file to create. Default: raftlog-bundle-TIME.zip.")
        @Nullable
        Path to;

        @Option(
                names = "--config",
                paramLabel = "FILE",
                description = "The configuration of the node. Default: that of this machine's service.")
        @Nullable
        Path config;

        @Option(
                names = "--logs",
                paramLabel = "DIR",
                description = "The log directory of a node that is not running, if it is not the default.")
        @Nullable
        Path logs;

        @Option(
                names = "--data",
                paramLabel = "DIR",
                description = "The directory of a local cluster. Default: $RAFTLOG_DATA, else .raftlog/local.")
        @Nullable
        Path data;

        /** The command's output with {@code -o json}. */
        private record BundleView(String file, long bytes, List<Bundle.Missing> missing) {
            List<String> lines() {
                List<String> lines = new ArrayList<>(List.of("wrote " + file + "  " + Units.bytes(bytes)));
                missing.forEach(part -> lines.add("  missing " + part));
                return lines;
            }
        }

        @Override
        protected ExitCode run() throws IOException, InterruptedException {
            Path file = stdio().directory().resolve(to == null ? Path.of(FILE_NAME.format(Instant.now())) : to);
            var bundle = new Bundle(global().timeout);
            bundle.add("system.txt", CreateBundle::system);
            Callable<Profile> ofNodes = addNodes(bundle);
            addCluster(bundle, Bundle.shared(() -> namesCluster() ? clientConfig() : clientConfig(ofNodes.call())));
            List<Bundle.Missing> missing = write(bundle, file);
            output().print(new BundleView(file.toString(), Files.size(file), missing), BundleView::lines);
            return ExitCode.OK;
        }

        private static List<Bundle.Missing> write(Bundle bundle, Path file) throws IOException, InterruptedException {
            OutputStream out = Channels.newOutputStream(OwnerOnly.open(file, StandardOpenOption.CREATE_NEW));
            try (out) {
                return bundle.writeTo(out);
            } catch (IOException e) {
                Files.deleteIfExists(file);
                throw e;
            }
        }

        /**
         * Adds the diagnostics of this machine's nodes to the bundle, and returns a source of the addresses and keys of
         * their cluster.
         */
        private Callable<Profile> addNodes(Bundle bundle) {
            Optional<InstalledNode> installed = config != null
                    ? Optional.of(new InstalledNode(stdio().directory().resolve(config), stdio().environment()))
                    : data != null ? Optional.empty() : installedNode();
            if (installed.isPresent()) {
                addInstalledNode(bundle, installed.get());
                return installed.get()::profile;
            }
            Path directory =
                    data == null ? defaultDataDirectory() : stdio().directory().resolve(data);
            Optional<LocalCluster> local = LocalCluster.open(directory);
            if (local.isPresent()) {
                local.get().nodes().forEach(node -> addLocalNode(bundle, node));
                return () -> profileOf(local.get());
            }
            String absent = "this machine has no node, and there is no local cluster in " + directory;
            if (!namesCluster()) {
                throw CommandFailure.usage(absent, "name one:  --config FILE  or  --data DIR  or  -b HOST:PORT,..");
            }
            bundle.add("node", () -> {
                throw CommandFailure.failed(absent);
            });
            return this::target;
        }

        private void addInstalledNode(Bundle bundle, InstalledNode installed) {
            var node = new NodeDiagnostics(installed, Optional.empty(), stepTimeout());
            Path file = installed.file();
            boolean isService = stdio().serviceConfiguration().equals(file);
            Path defaultLogs = isService && Files.exists(SERVICE_LOGS)
                    ? SERVICE_LOGS
                    : file == null ? stdio().directory().resolve("logs") : file.resolveSibling("logs");
            Optional<Path> givenLogs = Optional.ofNullable(logs).map(stdio().directory()::resolve);
            node.addTo(
                    bundle, "node", () -> givenLogs.or(node::openLogDirectory).orElse(defaultLogs));
            String home = System.getProperty("raftlog.home");
            if (home != null) {
                bundle.add(
                        "node/jvm.options", () -> NodeDiagnostics.redacted(Path.of(home, "conf/server-jvm.options")));
                bundle.add("node/shared-jvm.options", () -> NodeDiagnostics.redacted(Path.of(home, "lib/jvm.options")));
            }
            if (isService) {
                if (Files.exists(SERVICE_ENVIRONMENT)) {
                    bundle.add("node/environment.txt", () -> NodeDiagnostics.redacted(SERVICE_ENVIRONMENT));
                }
                bundle.add(
                        "node/journal.txt",
                        () -> Processes.run(stepTimeout(), "journalctl", "--unit=raftlog", "--lines=5000", "--utc"));
            }
        }

        private void addLocalNode(Bundle bundle, LocalCluster.NodeReport node) {
            String name = "node-" + node.id();
            Path configuration = node.data().resolveSibling("node.properties");
            new NodeDiagnostics(new InstalledNode(configuration, Map.of()), node.pid(), stepTimeout())
                    .addTo(bundle, name, () -> node.data().resolveSibling("logs"));
            bundle.add(
                    name + "/jvm.options",
                    () -> NodeDiagnostics.redacted(node.data().resolveSibling("jvm.options")));
        }

        private void addCluster(Bundle bundle, Callable<ClientConfig> cluster) {
            Callable<ClusterDescription> nodes = Bundle.shared(() -> query(cluster, Admin::describeCluster));
            Callable<List<Topic>> topics = Bundle.shared(() -> query(cluster, Admin::listTopics));
            bundle.add("cluster/health.json", () -> {
                HealthView health = HealthView.of(nodes.call(), topics.call());
                return Json.indented(
                        health.healthy() ? query(cluster, admin -> health.orUnknown(admin.security())) : health);
            });
            bundle.add("cluster/nodes.json", () -> Json.indented(nodes.call()));
            bundle.add("cluster/topics.json", () -> Json.indented(topics.call()));
            bundle.add("cluster/groups.json", () -> Json.indented(query(cluster, Admin::listGroups)));
            bundle.add("cluster/transactions.json", () -> Json.indented(query(cluster, Admin::listTransactions)));
            bundle.add(
                    "cluster/visibility.txt",
                    () -> query(cluster, CreateBundle::visibilityOf)
                            .caveat()
                            .orElse("this user may describe everything"));
        }

        private static CompletableFuture<Visibility> visibilityOf(Admin admin) {
            return Visibility.of(
                    admin.security(), ResourceType.TOPIC, ResourceType.GROUP, ResourceType.TRANSACTIONAL_ID);
        }

        private <T> T query(Callable<ClientConfig> cluster, Function<Admin, CompletableFuture<T>> request)
                throws Exception {
            ClientConfig target = cluster.call().withRequestTimeout(stepTimeout());
            try (RaftlogClient client = RaftlogClient.connect(target)) {
                return request.apply(client.admin()).get();
            }
        }

        /**
         * The timeout of one request or external program. It is shorter than the bundle's timeout, so that the bundle
         * reports the error of the request or program rather than a missed deadline.
         */
        private Duration stepTimeout() {
            return global().timeout.dividedBy(2);
        }

        private static String system() {
            return String.join(
                    "\n",
                    "time " + Instant.now(),
                    "raftlog " + Version.current(),
                    "Java " + Runtime.version() + ", " + System.getProperty("java.vendor"),
                    System.getProperty("os.name") + " " + System.getProperty("os.version") + " "
                            + System.getProperty("os.arch"),
                    "processors " + Runtime.getRuntime().availableProcessors() + "\n");
        }
    }
}
