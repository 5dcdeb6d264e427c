package io.raftlog.tools.cli.cluster;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.Placement;
import io.raftlog.tools.cli.output.ExitCode;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "rebalance",
        description = "Balance replicas and leaders over the nodes. Shows the moves; --apply starts them.")
final class ClusterRebalance extends MovingSubcommand {
    @Option(names = "--apply", description = "Start the moves. All partitions stay available.")
    boolean apply;

    @Override
    protected ExitCode run() throws Exception {
        try (RaftlogClient client = connect()) {
            Placement placement = client.admin().placement();
            List<MoveView> moves = MoveView.of(await(placement.evenOut(apply ? ChangeMode.APPLY : ChangeMode.DRY_RUN)));
            output().print(
                            moves,
                            it -> report(
                                    it,
                                    "moving",
                                    "nothing to move: replicas and leaders are balanced",
                                    !apply,
                                    "raftlog cluster rebalance --apply"));
            if (apply) {
                awaitNoneLeft(placement, "rebalancing", it -> moving(it.moves(), moves));
            }
        }
        return ExitCode.OK;
    }
}
