package io.raftlog.tools.cli.cluster;

import io.raftlog.client.admin.Placement;
import io.raftlog.client.admin.PlacementDescription;
import io.raftlog.client.admin.ReplicaMove;
import io.raftlog.client.admin.ReplicaTarget;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.Acl.ResourceType;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.admin.records.ReadingRange;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cli.command.Topics;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

@Command(
        name = "partition",
        description = "Show which nodes hold partitions, move them, and skip lost records.",
        subcommands = {
            PartitionCommand.ListPartitions.class,
            PartitionCommand.Move.class,
            PartitionCommand.Cancel.class,
            PartitionSkip.class
        })
public final class PartitionCommand {
    @Command(name = "list", description = "Show which nodes hold each partition, and the moves in progress.")
    static final class ListPartitions extends Subcommand {
        /**
         * The command's output with {@code -o json}.
         *
         * @param leader the id of the leader's node; null if unknown
         * @param target the nodes that the partition is moving to; null if it is not moving
         * @param state {@code settled}, or the current step of the move
         * @param reason why the partition is moving; null if it is not
         */
        private record PartitionView(
                String topic,
                int partition,
                @Nullable Integer leader,
                List<Integer> replicas,
                @Nullable List<Integer> target,
                String state,
                ReplicaMove.@Nullable Reason reason) {}

        @Option(names = "--moving", description = "Only partitions that are moving.")
        boolean moving;

        @Override
        protected ExitCode run() throws Exception {
            PlacementDescription placement = await(admin().placement().describe());
            List<PartitionView> partitions = new ArrayList<>();
            for (Topic topic : await(admin().listTopics())) {
                topic.partitions().stream()
                        .map(partition -> view(topic, partition, placement))
                        .filter(view -> !moving || view.target() != null)
                        .forEach(partitions::add);
            }
            output().print(partitions, ListPartitions::lines);
            sayIfPartial(visibility(ResourceType.TOPIC));
            if (placement.movesPaused()) {
                say(MovingSubcommand.PAUSED);
            }
            return ExitCode.OK;
        }

        private static PartitionView view(Topic topic, Topic.Partition partition, PlacementDescription placement) {
            Optional<ReplicaMove> move = placement.moves().stream()
                    .filter(it -> it.partition().topic().equals(topic.name())
                            && it.partition().partition() == partition.partition())
                    .findFirst();
            return new PartitionView(
                    topic.name(),
                    partition.partition(),
                    partition.leader().isPresent() ? partition.leader().getAsInt() : null,
                    partition.replicas(),
                    move.map(ReplicaMove::to).orElse(null),
                    move.map(MovingSubcommand::state).orElse("settled"),
                    move.map(ReplicaMove::reason).orElse(null));
        }

        private static List<String> lines(List<PartitionView> partitions) {
            Table table = new Table("PARTITION", "LEADER", "REPLICAS", "TARGET", "STATE");
            partitions.forEach(it -> table.row(
                    it.topic() + "/" + it.partition(),
                    it.leader() == null ? "-" : it.leader(),
                    MovingSubcommand.nodes(it.replicas()),
                    it.target() == null ? "-" : MovingSubcommand.nodes(it.target()),
                    it.reason() == null
                            ? it.state()
                            : it.state() + " ("
                                    + it.reason()
                                            .name()
                                            .toLowerCase(Locale.ROOT)
                                            .replace('_', ' ') + ")"));
            return table.lines();
        }
    }

    @Command(name = "move", description = "Move a partition's replicas to other nodes. The partition stays available.")
    static final class Move extends MovingSubcommand {
        @Parameters(
                paramLabel = "TOPIC/P",
                converter = PartitionConverter.class,
                description = "The partition, such as orders/3.")
        TopicPartition partition;

        @Option(
                names = "--to",
                paramLabel = "N,N,N",
                split = ",",
                required = true,
                description = "The target nodes, one for each replica; the first is the preferred leader.")
        List<Integer> nodes = List.of();

        @Option(names = "--dry-run", description = "Only check whether it could be moved.")
        boolean dryRun;

        @Override
        protected ExitCode run() throws Exception {
            Placement placement = admin().placement();
            List<ReplicaMove> moves = await(placement.move(List.of(new ReplicaTarget(partition, nodes)), mode(dryRun)));
            printMoves(
                    moves,
                    "moving",
                    partition + " is already on these nodes, or moving to them",
                    dryRun,
                    ShellCommand.of("partition move", partition.toString())
                            .with("--to", nodes(nodes))
                            .toString());
            if (!dryRun) {
                awaitMoves(placement, "moving", it -> moving(it.moves(), moves));
            }
            return ExitCode.OK;
        }
    }

    @Command(
            name = "cancel",
            description =
                    "Cancel a partition's move. While a replica is being copied, this causes one leader election.")
    static final class Cancel extends ChangingSubcommand {
        /** The command's output with {@code -o json}. */
        private record CancelledMove(String topic, int partition, boolean cancelled) {}

        @Parameters(
                paramLabel = "TOPIC/P",
                converter = PartitionConverter.class,
                description = "The partition, such as orders/3.")
        TopicPartition partition;

        @Option(names = "--dry-run", description = "Only show which move would be cancelled.")
        boolean dryRun;

        @Override
        protected ExitCode run() throws Exception {
            Placement placement = admin().placement();
            if (dryRun) {
                ReadingRange.requirePartition(Topics.find(this, partition.topic()), partition.partition());
                output().print(inProgress(await(placement.describe())), this::wouldCancel);
                return ExitCode.OK;
            }
            await(placement.cancelMove(partition));
            output().print(
                            new CancelledMove(partition.topic(), partition.partition(), true),
                            it -> List.of("the move of " + partition + " is cancelled"));
            return ExitCode.OK;
        }

        private List<ReplicaMove> inProgress(PlacementDescription placement) {
            return placement.moves().stream()
                    .filter(move -> move.partition().equals(partition) && move.phase() != ReplicaMove.Phase.REVERTING)
                    .toList();
        }

        private List<String> wouldCancel(List<ReplicaMove> moves) {
            if (moves.isEmpty()) {
                return List.of("no move of " + partition + " is in progress");
            }
            List<String> lines = new ArrayList<>(List.of("would cancel (nothing changed yet)"));
            lines.addAll(MovingSubcommand.table(moves));
            return List.copyOf(lines);
        }
    }

    /** Parses a partition as users type it: {@code orders/3}. */
    static final class PartitionConverter implements ITypeConverter<TopicPartition> {
        @Override
        public TopicPartition convert(String text) {
            int slash = text.lastIndexOf('/');
            try {
                if (slash > 0) {
                    return new TopicPartition(text.substring(0, slash), Integer.parseInt(text.substring(slash + 1)));
                }
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException("\"" + text + "\" is not TOPIC/PARTITION: " + e.getMessage());
            }
            throw new TypeConversionException("\"" + text + "\" is not TOPIC/PARTITION, such as orders/3");
        }
    }
}
