package io.raftlog.tools.cli.cluster;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.Placement;
import io.raftlog.client.admin.ReplicaTarget;
import io.raftlog.model.TopicPartition;
import io.raftlog.tools.cli.output.ExitCode;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "move", description = "Move a partition's replicas to other nodes. The partition stays available.")
final class PartitionMove extends MovingSubcommand {
    @Parameters(paramLabel = "TOPIC/P", converter = PartitionName.class, description = "The partition, as orders/3.")
    TopicPartition partition;

    @Option(
            names = "--to",
            paramLabel = "N,N,N",
            split = ",",
            required = true,
            description = "The new nodes, as many as hold it now; the first is the preferred leader.")
    List<Integer> nodes = List.of();

    @Option(names = "--dry-run", description = "Only check whether it could be moved.")
    boolean dryRun;

    PartitionMove() {
        partition = new TopicPartition("", 0);
    }

    @Override
    protected ExitCode run() throws Exception {
        try (RaftlogClient client = connect()) {
            Placement placement = client.admin().placement();
            List<MoveView> moves = MoveView.of(await(placement.move(
                    List.of(new ReplicaTarget(partition, nodes)), dryRun ? ChangeMode.DRY_RUN : ChangeMode.APPLY)));
            output().print(
                            moves,
                            it -> report(
                                    it,
                                    "moving",
                                    partition + " is on these nodes, or moving to them, already",
                                    dryRun,
                                    "raftlog partition move " + partition + " --to " + MoveView.nodes(nodes)));
            if (!dryRun) {
                awaitNoneLeft(placement, "moving", it -> moving(it.moves(), moves));
            }
        }
        return ExitCode.OK;
    }
}
