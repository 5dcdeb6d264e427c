package io.raftlog.tools.cli.cluster;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.NodeChange;
import io.raftlog.client.admin.Placement;
import io.raftlog.client.admin.PlacementDescription;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import io.raftlog.tools.cli.output.ExitCode;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "undrain",
        description =
                "End the draining of a node, so that it gets replicas again. The next rebalance moves some to it.")
final class NodeUndrain extends ChangingSubcommand {
    /**
     * The shape in {@code -o json}.
     *
     * @param state {@code active}; with --dry-run the current state
     */
    private record UndrainedNode(int node, String state) {}

    @Parameters(paramLabel = "N", description = "Number of the node.")
    int node;

    @Option(names = "--dry-run", description = "Only check whether it could be undrained.")
    boolean dryRun;

    @Override
    protected ExitCode run() throws Exception {
        try (RaftlogClient client = connect()) {
            Placement placement = client.admin().placement();
            await(placement.changeNode(node, NodeChange.UNDRAIN, dryRun ? ChangeMode.DRY_RUN : ChangeMode.APPLY));
            output().print(
                            new UndrainedNode(node, dryRun ? state(await(placement.describe())) : "active"),
                            it -> List.of(
                                    "node " + it.node() + (dryRun ? " would take" : " takes") + " replicas again"));
            if (!dryRun) {
                say("next:  raftlog cluster rebalance");
            }
        }
        return ExitCode.OK;
    }

    private String state(PlacementDescription placement) {
        return placement.nodes().stream()
                .filter(member -> member.nodeId() == node)
                .map(member -> member.state().name().toLowerCase(Locale.ROOT))
                .findFirst()
                .orElse("active");
    }
}
