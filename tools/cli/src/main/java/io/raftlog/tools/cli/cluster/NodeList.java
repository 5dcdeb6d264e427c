package io.raftlog.tools.cli.cluster;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.client.admin.PlacementDescription;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cli.output.ExitCode;
import io.raftlog.tools.cli.output.Table;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

@Command(name = "list", description = "Show the registered nodes, their replicas and their state.")
final class NodeList extends Subcommand {
    /**
     * The shape in {@code -o json}.
     *
     * @param state what the cluster has decided: {@code active}, {@code draining}, {@code drained} or {@code leaving}
     * @param reachable whether it answers
     * @param version of raftlog; null if it does not answer
     * @param leads partitions that it should lead
     * @param coming replicas that it is to get
     * @param going replicas that are to leave it
     */
    private record NodeView(
            int id,
            String address,
            String state,
            boolean reachable,
            @Nullable String version,
            int replicas,
            int leads,
            int coming,
            int going) {
        static NodeView of(
                PlacementDescription.Member node, PlacementDescription placement, Map<Integer, String> versions) {
            boolean drained = node.state() == PlacementDescription.State.DRAINING && node.replicas() == 0;
            return new NodeView(
                    node.nodeId(),
                    node.address().toString(),
                    drained ? "drained" : node.state().name().toLowerCase(Locale.ROOT),
                    versions.containsKey(node.nodeId()),
                    versions.get(node.nodeId()),
                    node.replicas(),
                    node.leads(),
                    (int) placement.moves().stream()
                            .filter(move -> move.incoming().orElse(0) == node.nodeId())
                            .count(),
                    (int) placement.moves().stream()
                            .filter(move -> move.from().contains(node.nodeId())
                                    && !move.to().contains(node.nodeId()))
                            .count());
        }
    }

    @Override
    protected ExitCode run() throws Exception {
        try (RaftlogClient client = connect()) {
            PlacementDescription placement = await(client.admin().placement().describe());
            Map<Integer, String> versions = await(client.admin().describeCluster()).nodes().stream()
                    .flatMap(node -> node.status().stream())
                    .collect(Collectors.toMap(NodeStatus::nodeId, NodeStatus::version));
            output().print(
                            placement.nodes().stream()
                                    .map(node -> NodeView.of(node, placement, versions))
                                    .toList(),
                            NodeList::lines);
        }
        return ExitCode.OK;
    }

    private static List<String> lines(List<NodeView> nodes) {
        Table table = new Table("NODE", "ADDRESS", "STATE", "REPLICAS", "LEADS", "COMING", "GOING", "VERSION");
        nodes.forEach(node -> table.row(
                node.id(),
                node.address(),
                node.reachable() ? node.state() : node.state() + ", unreachable",
                node.replicas(),
                node.leads(),
                node.coming(),
                node.going(),
                node.version()));
        return table.lines();
    }
}
