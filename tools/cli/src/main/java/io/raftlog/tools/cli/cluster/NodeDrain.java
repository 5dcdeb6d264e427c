package io.raftlog.tools.cli.cluster;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.NodeChange;
import io.raftlog.client.admin.Placement;
import io.raftlog.client.admin.PlacementDescription;
import io.raftlog.tools.cli.output.ExitCode;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "drain",
        description = "Move all replicas of a node to other nodes. It stays in the cluster and gets no new ones.")
final class NodeDrain extends MovingSubcommand {
    @Parameters(paramLabel = "N", description = "Number of the node.")
    int node;

    @Option(names = "--dry-run", description = "Only show which replicas would move.")
    boolean dryRun;

    @Override
    protected ExitCode run() throws Exception {
        try (RaftlogClient client = connect()) {
            Placement placement = client.admin().placement();
            List<MoveView> moves = MoveView.of(await(
                    placement.changeNode(node, NodeChange.DRAIN, dryRun ? ChangeMode.DRY_RUN : ChangeMode.APPLY)));
            output().print(
                            moves,
                            it -> report(
                                    it,
                                    "draining node " + node,
                                    "node " + node + " has no replicas that are not moving already",
                                    dryRun,
                                    "raftlog node drain " + node));
            if (!dryRun) {
                awaitNoneLeft(placement, "node " + node + " drained of", it -> replicas(it, node));
                if (wait) {
                    say("node " + node + " has no replicas any more; remove it:  raftlog node remove " + node);
                }
            }
        }
        return ExitCode.OK;
    }

    static long replicas(PlacementDescription placement, int nodeId) {
        return placement.nodes().stream()
                .filter(node -> node.nodeId() == nodeId)
                .mapToLong(PlacementDescription.Member::replicas)
                .sum();
    }
}
