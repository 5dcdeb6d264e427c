package io.raftlog.tools.cli.local;

import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Output;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.cluster.LocalCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "local",
        description = "Run a cluster on this machine, for trying things and for injecting faults.",
        subcommands = {
            LocalStart.class,
            LocalCommand.Add.class,
            LocalCommand.Status.class,
            LocalCommand.Stop.class,
            LocalCommand.Destroy.class,
            LocalCommand.Kill.class,
            LocalCommand.Restart.class,
            LocalCommand.Pause.class,
            LocalCommand.Resume.class,
            LocalLogs.class
        })
public final class LocalCommand {
    @Command(name = "add", description = "Add a node to the running cluster. Returns when it is ready.")
    static final class Add extends LocalSubcommand {
        private static final Duration START_TIMEOUT = Duration.ofMinutes(1);

        @Override
        protected ExitCode run() {
            LocalCluster cluster = cluster();
            int id = cluster.add(START_TIMEOUT, this::announce);
            Status.print(
                    output(), cluster.node(id), "added; to give it replicas now:  raftlog cluster rebalance --apply");
            return ExitCode.OK;
        }
    }

    @Command(name = "status", description = "Show the nodes of the local cluster and their state.")
    static final class Status extends LocalSubcommand {
        @Override
        protected ExitCode run() {
            LocalClusterView view = LocalClusterView.of(cluster());
            output().print(view, Status::lines);
            if (view.console() != null) {
                print("console: " + view.console());
            }
            return ExitCode.OK;
        }

        /** Prints what a command did to one node: a line of text, or the node's state as JSON or YAML. */
        static void print(Output output, LocalCluster.NodeReport node, String what) {
            String pid = node.pid().map(number -> "  pid " + number).orElse("");
            output.print(
                    LocalClusterView.Node.of(node),
                    it -> List.of("  node " + it.id() + pid + "  " + String.format(what, it.id())));
        }

        static List<String> lines(LocalClusterView view) {
            List<String> lines = new ArrayList<>();
            lines.add(view.clusterId() + "   " + view.state() + (view.kafkaConfigFile() == null ? "" : ", secured")
                    + "   " + view.directory());
            Table table = new Table("NODE", "STATE", "PID", "ADDRESS", "RACK", "LOG");
            view.nodes()
                    .forEach(node -> table.row(
                            node.id(),
                            node.state(),
                            node.pid() == null ? "-" : node.pid(),
                            node.address(),
                            node.rack().isEmpty() ? null : node.rack(),
                            node.log()));
            lines.addAll(table.omittingIfEmpty("RACK").lines());
            for (LocalClusterView.Node node : view.nodes()) {
                if (node.stoppedItself() != null) {
                    lines.add(node.stoppedItself());
                    lines.add("  " + node.hint());
                }
            }
            return lines;
        }
    }

    @Command(name = "stop", description = "Stop the console, and all nodes gracefully. Their data is kept.")
    static final class Stop extends LocalSubcommand {
        /**
         * The JSON output for one node. The {@code outcome} is {@code stopped}, {@code killed} or {@code not_running}.
         */
        private record StoppedNode(int id, String outcome) {}

        @Override
        protected ExitCode run() {
            List<LocalCluster.StopOutcome> ends = cluster().stop();
            List<StoppedNode> nodes = new ArrayList<>();
            for (int i = 0; i < ends.size(); i++) {
                nodes.add(new StoppedNode(i + 1, ends.get(i).name().toLowerCase(Locale.ROOT)));
            }
            output().print(nodes, stopped -> stopped.stream().map(Stop::line).toList());
            return ends.contains(LocalCluster.StopOutcome.KILLED) ? ExitCode.FAILED : ExitCode.OK;
        }

        private static String line(StoppedNode node) {
            String outcome = node.outcome().equals("killed")
                    ? "did not stop in time and was killed"
                    : node.outcome().replace('_', ' ');
            return "  node " + node.id() + "  " + outcome;
        }
    }

    @Command(name = "destroy", description = "Stop the cluster and delete all its files, and nothing else.")
    static final class Destroy extends LocalSubcommand {
        private record DestroyedView(String clusterId, String directory, boolean destroyed) {}

        @Option(names = "--dry-run", description = "Only show what would be deleted.")
        boolean dryRun;

        @Override
        protected ExitCode run() {
            LocalCluster cluster = cluster();
            DestroyedView view =
                    new DestroyedView(cluster.clusterId(), cluster.root().toString(), !dryRun);
            if (!dryRun) {
                confirm(
                        "This deletes all data of " + view.clusterId() + " in " + shownDirectory() + ".",
                        view.clusterId());
                cluster.destroy();
            }
            output().print(
                            view,
                            it -> List.of((dryRun ? "  would delete " : "  deleted ") + it.clusterId() + " in "
                                    + it.directory()));
            return ExitCode.OK;
        }
    }

    @Command(name = "kill", description = "Kill a node with kill -9, without a graceful stop.")
    static final class Kill extends LocalSubcommand {
        @Parameters(paramLabel = "N", description = "The node id.")
        int node;

        @Override
        protected ExitCode run() {
            LocalCluster cluster = cluster();
            cluster.kill(node);
            Status.print(output(), cluster.node(node), "killed; restart it:  raftlog local restart %d");
            return ExitCode.OK;
        }
    }

    @Command(name = "restart", description = "Start a node; if it runs, stop it first. Returns when it is ready.")
    static final class Restart extends LocalSubcommand {
        @Parameters(paramLabel = "N", description = "The node id.")
        int node;

        @Override
        protected ExitCode run() {
            LocalCluster cluster = cluster();
            cluster.restart(node, Duration.ofMinutes(1), this::announce);
            if (!output().format().isText()) {
                output().print(LocalClusterView.Node.of(cluster.node(node)), it -> List.of());
            }
            return ExitCode.OK;
        }
    }

    @Command(
            name = "pause",
            description = "Suspend a node's process (SIGSTOP): it keeps its connections but does not respond.")
    static final class Pause extends LocalSubcommand {
        @Parameters(paramLabel = "N", description = "The node id.")
        int node;

        @Override
        protected ExitCode run() {
            LocalCluster cluster = cluster();
            cluster.pause(node);
            Status.print(output(), cluster.node(node), "paused; resume it:  raftlog local resume %d");
            return ExitCode.OK;
        }
    }

    @Command(name = "resume", description = "Resume a paused node (SIGCONT).")
    static final class Resume extends LocalSubcommand {
        @Parameters(paramLabel = "N", description = "The node id.")
        int node;

        @Override
        protected ExitCode run() {
            LocalCluster cluster = cluster();
            cluster.resume(node);
            Status.print(output(), cluster.node(node), "resumed");
            return ExitCode.OK;
        }
    }
}
