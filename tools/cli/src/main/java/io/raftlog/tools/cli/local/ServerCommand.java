package io.raftlog.tools.cli.local;

import io.raftlog.broker.Node;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.halt.HaltNote;
import io.raftlog.common.OwnerOnly;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.console.web.WebServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.bridge.SLF4JBridgeHandler;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "server",
        description = "Run a node.",
        subcommands = {ServerCommand.Start.class})
public final class ServerCommand {
    @Command(
            name = "start",
            description = "Run a node in this process until SIGTERM or Ctrl-C.",
            footer = {
                "",
                "Keys: raftlog config list. --set overrides environment variables like $RAFTLOG_NODE_ID, which override the file.",
                "Logs are written to -Draftlog.log.dir, or to $LOGS_DIRECTORY, which systemd sets, or to the directory logs beside",
                "the configuration file. If it cannot be written, they go to standard error.",
                "With -Draftlog.log.format=json each line is a JSON object. Such options go into $RAFTLOG_JAVA_OPTS.",
                "",
                "Exit code 78: the node is removed or misconfigured, or has stopped itself too often. Do not restart it. 70: it",
                "has stopped itself, and should be restarted."
            })
    static final class Start extends Subcommand {
        /** The formats of {@code NodeLogEncoder}. */
        private static final Set<String> LOG_FORMATS = Set.of("text", "json");

        private static final List<String> LOG_LEVELS = List.of("ERROR", "WARN", "INFO", "DEBUG", "TRACE");
        private static final String LOG_DIRECTORY = "raftlog.log.dir";

        @Option(names = "--config", paramLabel = "FILE", description = "The node's configuration, a properties file.")
        @Nullable
        Path file;

        @Option(names = "--set", paramLabel = "KEY=VALUE", description = "One configuration key. May be repeated.")
        Map<String, String> overrides = Map.of();

        /**
         * The output that is printed when the node is ready.
         *
         * @param stoppedItselfBefore when and why the node last stopped itself, if it ever did
         */
        private record ReadyView(
                int nodeId,
                String clusterId,
                String address,
                long pid,
                String dataDirectory,
                long tookMs,
                @Nullable String console,
                @Nullable String stoppedItselfBefore) {
            List<String> lines() {
                List<String> lines = new ArrayList<>();
                lines.add("node " + nodeId + " of " + clusterId + "  pid " + pid + "  " + address + "  ready in "
                        + Units.duration(Duration.ofMillis(tookMs)) + "  data " + dataDirectory);
                if (console != null) {
                    lines.add("  console: " + console);
                }
                if (stoppedItselfBefore != null) {
                    lines.add("  before: " + stoppedItselfBefore);
                }
                return lines;
            }
        }

        @Override
        protected ExitCode run() throws Exception {
            configureLogging();
            var running = new AtomicReference<@Nullable Node>();
            Runtime.getRuntime()
                    .addShutdownHook(
                            new Thread(() -> Optional.ofNullable(running.get()).ifPresent(Node::close), "shutdown"));
            Node node;
            do {
                node = runNode(running::set);
            } while (node.needsRestart());
            return ExitCode.OK;
        }

        /** Starts a node, and returns it when it has stopped. */
        private Node runNode(Consumer<Node> started) throws InterruptedException {
            long startNanos = System.nanoTime();
            NodeConfig config;
            Node node;
            try {
                config = NodeConfig.load(file, stdio().environment(), overrides);
                node = Node.start(config);
            } catch (NodeStartException e) {
                throw failure(e);
            }
            started.accept(node);
            node.serveClusterHealth(new ClusterCheck(node, config)::check);
            // If the console cannot start, the process exits, and the shutdown hook closes the node.
            try (WebServer console = NodeConsole.start(node, config)) {
                String url = console == null ? null : console.url(NodeConsole.host(config));
                node.ready()
                        .thenRun(() -> announce(config, node, url, Duration.ofNanos(System.nanoTime() - startNanos)));
                node.stopped().get();
                return node;
            } catch (ExecutionException e) {
                if (e.getCause() instanceof NodeStartException refused) {
                    throw failure(refused);
                }
                throw CommandFailure.of(
                        ErrorCode.STORAGE_FAILED,
                        "node " + config.nodeId() + " stopped itself:  " + e.getCause(),
                        "see its log for details");
            }
        }

        private static CommandFailure failure(NodeStartException refused) {
            Refusal refusal = refused.refusal();
            CommandFailure failure = CommandFailure.of(
                    refusal.code(), refusal.message(), refusal.hint().lines().toArray(String[]::new));
            return refused.isTransient(uptime()) ? failure : failure.withExitCode(ExitCode.DO_NOT_RESTART);
        }

        /**
         * The time since the machine's boot. Shortly after a boot, a failure to resolve or bind an address counts as
         * transient. An unknown uptime is returned as zero, and so is treated like a recent boot.
         */
        private static Duration uptime() {
            try {
                return Duration.ofSeconds(
                        Long.parseLong(Files.readString(Path.of("/proc/uptime")).split("\\.", 2)[0]));
            } catch (IOException | NumberFormatException notLinux) {
                return Duration.ZERO;
            }
        }

        /**
         * Configures logging to files, or to standard error if the log directory is not writable. Must be called before
         * anything is logged.
         */
        private void configureLogging() {
            String format = System.getProperty("raftlog.log.format", "text");
            if (!LOG_FORMATS.contains(format)) {
                throw CommandFailure.usage(
                        "there is no log format \"" + format + "\"", "set -Draftlog.log.format to text or json");
            }
            // Validate the level, because Logback treats an unknown level as DEBUG.
            String level = System.getProperty("raftlog.log.level", "INFO");
            if (!LOG_LEVELS.contains(level.toUpperCase(Locale.ROOT))) {
                throw CommandFailure.usage(
                        "there is no log level \"" + level + "\"", "set -Draftlog.log.level to one of " + LOG_LEVELS);
            }
            // Route java.util.logging to SLF4J. Otherwise gRPC would log to standard error without escaping or rate
            // limit.
            SLF4JBridgeHandler.removeHandlersForRootLogger();
            SLF4JBridgeHandler.install();
            if (System.getProperty(LOG_DIRECTORY) == null) {
                defaultLogDirectory().ifPresent(folder -> System.setProperty(LOG_DIRECTORY, folder));
            }
            if (System.getProperty("logback.configurationFile") != null) {
                return;
            }
            Path folder = Path.of(System.getProperty(LOG_DIRECTORY, "logs")).toAbsolutePath();
            try {
                OwnerOnly.createDirectory(folder);
                Files.delete(Files.createTempFile(folder, "node", null));
                System.setProperty("logback.configurationFile", "logback-server.xml");
            } catch (IOException e) {
                System.setProperty("logback.configurationFile", "logback-stderr.xml");
                say("raftlog: logging to standard error, because " + folder + " cannot be written: " + e);
                say("  for log files, set RAFTLOG_JAVA_OPTS=-Draftlog.log.dir=DIR");
            }
        }

        /** Returns the log directory that systemd provides, or else a directory next to the configuration file. */
        private Optional<String> defaultLogDirectory() {
            return Optional.ofNullable(stdio().environment().get("LOGS_DIRECTORY"))
                    .or(() -> Optional.ofNullable(file)
                            .map(config -> config.toAbsolutePath()
                                    .resolveSibling("logs")
                                    .toString()));
        }

        private void announce(NodeConfig config, Node node, @Nullable String console, Duration took) {
            ReadyView ready = new ReadyView(
                    config.nodeId(),
                    config.clusterId(),
                    node.address().toString(),
                    ProcessHandle.current().pid(),
                    config.dataDirectory().toString(),
                    took.toMillis(),
                    console,
                    node.haltedBefore().map(HaltNote::message).orElse(null));
            output().print(ready, ReadyView::lines);
        }
    }
}
