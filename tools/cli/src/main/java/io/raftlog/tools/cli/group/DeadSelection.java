package io.raftlog.tools.cli.group;

import io.raftlog.client.admin.DeadRecords;
import io.raftlog.client.admin.GroupLag;
import io.raftlog.client.admin.QueueCounts;
import io.raftlog.common.Futures;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.cli.command.Subcommand;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The options that select dead records of a queue. */
final class DeadSelection {
    private static final int MAX_IN_FLIGHT = 64;

    @Parameters(paramLabel = "QUEUE", description = "The name of the queue.")
    String queue;

    @Option(
            names = {"-t", "--topic"},
            paramLabel = "TOPIC",
            description = "Only the records of this topic.")
    @Nullable
    String topic;

    @Option(
            names = {"-p", "--partition"},
            paramLabel = "N",
            description = "Only the records of this partition.")
    @Nullable
    Integer partition;

    @Option(names = "--offset", paramLabel = "OFFSET", description = "Only the record with this offset.")
    @Nullable
    Long offset;

    /** Lists the selected records, and warns of those that the queue no longer lists. */
    List<DeadRecords> find(Subcommand command) throws Exception {
        GroupLag lag = GroupResponses.await(command, queue, command.admin().groupLag(queue));
        QueueCounts counts = lag.queue()
                .orElseThrow(() -> CommandFailure.failed(
                        "\"" + Names.printable(queue) + "\" is a consumer group, and only a queue has dead records",
                        "see the queues:  raftlog group list"));
        if (counts.unlisted() > 0) {
            command.say(Units.count(counts.unlisted()) + " older dead records are only counted. To get them again:  "
                    + ShellCommand.of("group reset-offsets", queue));
        }
        List<TopicPartition> partitions = lag.partitions().stream()
                .filter(each -> each.queue().map(known -> known.dead() > 0).orElse(true))
                .map(GroupLag.Partition::partition)
                .filter(each -> (topic == null || each.topic().equals(topic))
                        && (partition == null || each.partition() == partition))
                .toList();
        return command
                .await(Futures.inBatches(
                        partitions, MAX_IN_FLIGHT, each -> command.admin().deadRecords(queue, each)))
                .stream()
                .flatMap(List::stream)
                .flatMap(this::atOffset)
                .toList();
    }

    private Stream<DeadRecords> atOffset(DeadRecords all) {
        if (offset == null) {
            return Stream.of(all);
        }
        return offset < all.firstOffset() || offset >= all.endOffset()
                ? Stream.empty()
                : Stream.of(new DeadRecords(
                        all.partition(), all.topicId(), offset, offset + 1, all.deliveries(), all.rejected()));
    }

    /** Adds these options to a command. */
    ShellCommand command(String name) {
        ShellCommand command = ShellCommand.of(name, queue);
        command = topic == null ? command : command.with("-t", topic);
        command = partition == null ? command : command.with("-p", partition);
        return offset == null ? command : command.with("--offset", offset);
    }
}
