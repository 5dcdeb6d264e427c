package io.raftlog.tools.cli.cluster;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.NodeChange;
import io.raftlog.client.admin.Placement;
import io.raftlog.tools.cli.output.ExitCode;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "remove", description = "Remove a node that holds no replicas, or will not come back.")
final class NodeRemove extends MovingSubcommand {
    @Parameters(paramLabel = "N", description = "Number of the node.")
    int node;

    @Option(
            names = "--dead",
            description = "The node will not come back: rebuild its replicas on other nodes, then remove it.")
    boolean dead;

    @Option(names = "--dry-run", description = "Only show which replicas would move.")
    boolean dryRun;

    @Override
    protected ExitCode run() throws Exception {
        NodeChange change = dead ? NodeChange.REMOVE_WITH_REPLICAS : NodeChange.REMOVE;
        try (RaftlogClient client = connect()) {
            Placement placement = client.admin().placement();
            List<MoveView> moves = MoveView.of(await(placement.changeNode(node, change, ChangeMode.DRY_RUN)));
            if (!dryRun) {
                confirm("This removes node " + node + " from the cluster.", String.valueOf(node));
                moves = MoveView.of(await(placement.changeNode(node, change, ChangeMode.APPLY)));
            }
            output().print(
                            moves,
                            it -> report(
                                    it,
                                    "node " + node + " is removed once its replicas are on other nodes",
                                    (dryRun ? "would remove" : "removed") + " node " + node,
                                    dryRun,
                                    "raftlog node remove " + node + (dead ? " --dead" : "")));
            if (!dryRun) {
                awaitNoneLeft(
                        placement,
                        "node " + node + " left behind",
                        it -> it.nodes().stream()
                                .filter(member -> member.nodeId() == node)
                                .mapToLong(member -> Math.max(1, member.replicas()))
                                .sum());
            }
        }
        return ExitCode.OK;
    }
}
