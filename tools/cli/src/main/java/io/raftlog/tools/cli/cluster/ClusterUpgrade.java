package io.raftlog.tools.cli.cluster;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import io.raftlog.tools.cli.output.ExitCode;
import io.raftlog.tools.cli.output.Table;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "upgrade",
        description = {
            "Show how far an upgrade is; --apply completes it.",
            "",
            "Upgrade one node after the other. The nodes write what all of them can read: that is the cluster's level."
                    + " Until it is raised, any node can go back to its old version. It rises by itself a day after"
                    + " every node can do a higher one."
        })
final class ClusterUpgrade extends ChangingSubcommand {
    /**
     * The shape in {@code -o json}.
     *
     * @param level the cluster's
     * @param possible the highest level that every node can do; the present one if a node does not answer
     */
    record UpgradeView(int level, int possible, List<Node> nodes) {
        /** @param newestLevel the highest that it can do; null, as the version, if it does not answer */
        record Node(
                int id, @Nullable String version, @Nullable Integer newestLevel) {
            static Node of(ClusterDescription.Node node) {
                return new Node(
                        node.nodeId(),
                        node.status().map(NodeStatus::version).orElse(null),
                        node.status().map(NodeStatus::newestLevel).orElse(null));
            }
        }

        static UpgradeView of(ClusterDescription cluster) {
            List<NodeStatus> told = cluster.nodes().stream()
                    .flatMap(node -> node.status().stream())
                    .toList();
            int level = told.stream().mapToInt(NodeStatus::clusterLevel).max().orElse(1);
            int possible = told.size() < cluster.nodes().size()
                    ? level
                    : told.stream().mapToInt(NodeStatus::newestLevel).min().orElse(level);
            return new UpgradeView(
                    level, possible, cluster.nodes().stream().map(Node::of).toList());
        }

        List<String> lines() {
            List<String> lines = new ArrayList<>();
            lines.add("cluster level " + level);
            Table table = new Table("NODE", "VERSION", "UP TO LEVEL");
            nodes.forEach(node -> table.row(node.id(), node.version(), node.newestLevel()));
            lines.addAll(table.lines());
            lines.addAll(next());
            return lines;
        }

        private List<String> next() {
            List<Integer> silent = nodes.stream()
                    .filter(node -> node.newestLevel() == null)
                    .map(Node::id)
                    .toList();
            int newest = nodes.stream()
                    .mapToInt(node -> node.newestLevel() == null ? 0 : node.newestLevel())
                    .max()
                    .orElse(level);
            if (possible > level) {
                return List.of(
                        "every node can do level " + possible
                                + "; it rises by itself after a day. Until then any node can"
                                + " go back to its old version",
                        "raise it now:  raftlog cluster upgrade --apply");
            }
            if (newest > level) {
                List<Integer> old = nodes.stream()
                        .filter(node -> node.newestLevel() != null && node.newestLevel() < newest)
                        .map(Node::id)
                        .toList();
                return List.of((old.isEmpty() ? "start nodes " + silent : "upgrade nodes " + old)
                        + " next; until then any node can go back to its old version");
            }
            return List.of(silent.isEmpty() ? "nothing to raise" : "nodes " + silent + " do not answer");
        }
    }

    @Option(names = "--apply", description = "Raise the level now. No node can go back to its old version after that.")
    boolean apply;

    @Override
    protected ExitCode run() throws Exception {
        try (RaftlogClient client = connect()) {
            if (apply) {
                await(client.admin().raiseLevel());
            }
            output().print(UpgradeView.of(await(client.admin().describeCluster())), UpgradeView::lines);
        }
        return ExitCode.OK;
    }
}
