package io.raftlog.tools.cli.cluster;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Placement;
import io.raftlog.client.admin.PlacementDescription;
import io.raftlog.client.admin.ReplicaMove;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import io.raftlog.tools.cli.command.Topics;
import io.raftlog.tools.cli.output.CommandFailure;
import io.raftlog.tools.cli.output.ExitCode;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "cancel",
        description = "Cancel a partition's move. While a replica is being copied, this causes one leader election.")
final class PartitionCancel extends ChangingSubcommand {
    /** The shape in {@code -o json}. */
    private record CancelledMove(String topic, int partition, boolean cancelled) {}

    @Parameters(paramLabel = "TOPIC/P", converter = PartitionName.class, description = "The partition, as orders/3.")
    TopicPartition partition;

    @Option(names = "--dry-run", description = "Only show which move would be cancelled.")
    boolean dryRun;

    PartitionCancel() {
        partition = new TopicPartition("", 0);
    }

    @Override
    protected ExitCode run() throws Exception {
        try (RaftlogClient client = connect()) {
            Placement placement = client.admin().placement();
            if (dryRun) {
                requireExisting(client);
                output().print(underWay(await(placement.describe())), this::wouldCancel);
                return ExitCode.OK;
            }
            await(placement.cancelMove(partition));
            output().print(
                            new CancelledMove(partition.topic(), partition.partition(), true),
                            it -> List.of("the move of " + partition + " is cancelled"));
        }
        return ExitCode.OK;
    }

    private void requireExisting(RaftlogClient client) throws Exception {
        int partitions =
                Topics.find(this, client, partition.topic()).partitions().size();
        if (partition.partition() >= partitions) {
            throw CommandFailure.of(
                    ErrorCode.UNKNOWN_PARTITION,
                    "topic \"" + partition.topic() + "\" has partitions 0 to " + (partitions - 1) + ", not "
                            + partition.partition());
        }
    }

    private List<MoveView> underWay(PlacementDescription placement) {
        return MoveView.of(placement.moves().stream()
                .filter(move -> move.partition().equals(partition) && move.phase() != ReplicaMove.Phase.REVERTING)
                .toList());
    }

    private List<String> wouldCancel(List<MoveView> moves) {
        if (moves.isEmpty()) {
            return List.of("no move of " + partition + " is in progress");
        }
        List<String> lines = new ArrayList<>(List.of("would cancel (nothing changed yet)"));
        lines.addAll(MoveView.lines(moves));
        return lines;
    }
}
