package io.raftlog.tools.cli.cluster;

import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "upgrade",
        description = {
            "Show the progress of an upgrade; --apply completes it.",
            "",
            "Upgrade one node after the other. The cluster level selects formats that all nodes can read."
                    + " Until it is raised, any node can be rolled back. It is raised automatically a day after"
                    + " every node supports a higher one."
        })
final class ClusterUpgrade extends ChangingSubcommand {
    /**
     * The command's output with {@code -o json}.
     *
     * @param level the cluster level
     * @param possible the highest level that every node supports; the current level if a node is unreachable
     */
    record UpgradeView(int level, int possible, List<Node> nodes) {
        /**
         * The version of one node.
         *
         * @param version the node's version; null if the node is unreachable
         * @param newestLevel the highest level that the node supports; null if the node is unreachable
         */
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
            List<NodeStatus> statuses = cluster.nodes().stream()
                    .flatMap(node -> node.status().stream())
                    .toList();
            int level =
                    statuses.stream().mapToInt(NodeStatus::clusterLevel).max().orElse(1);
            int possible = statuses.size() < cluster.nodes().size()
                    ? level
                    : statuses.stream().mapToInt(NodeStatus::newestLevel).min().orElse(level);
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
            List<Integer> unreachable = nodes.stream()
                    .filter(node -> node.newestLevel() == null)
                    .map(Node::id)
                    .toList();
            int newest = nodes.stream()
                    .mapToInt(node -> node.newestLevel() == null ? 0 : node.newestLevel())
                    .max()
                    .orElse(level);
            if (possible > level) {
                return List.of(
                        "every node supports level " + possible
                                + "; it is raised automatically after a day. Until then any node can be rolled back",
                        "raise it now:  raftlog cluster upgrade --apply");
            }
            if (newest > level) {
                List<Integer> old = nodes.stream()
                        .filter(node -> node.newestLevel() != null && node.newestLevel() < newest)
                        .map(Node::id)
                        .toList();
                return List.of((old.isEmpty() ? "start nodes " + unreachable : "upgrade nodes " + old)
                        + " next; until then any node can be rolled back");
            }
            return List.of(unreachable.isEmpty() ? "nothing to raise" : "nodes " + unreachable + " are unreachable");
        }
    }

    @Option(names = "--apply", description = "Raise the level now. No node can be rolled back after that.")
    boolean apply;

    @Override
    protected ExitCode run() throws Exception {
        if (apply) {
            await(admin().raiseLevel());
        }
        output().print(UpgradeView.of(ClusterCommand.describeCluster(this)), UpgradeView::lines);
        return ExitCode.OK;
    }
}
