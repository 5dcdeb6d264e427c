package io.raftlog.tools.cli.topic;

import io.raftlog.client.admin.AccessCheck;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.format.LogPosition;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.topic.TrimView;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import io.raftlog.tools.cli.command.Topics;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "trim",
        description = "Delete the oldest records of a topic. Shows what would be deleted; --apply deletes it.",
        footer = {"", "The records are deleted from all replicas. The offsets of other records do not change."})
final class TopicTrim extends ChangingSubcommand {
    @Parameters(paramLabel = "TOPIC", description = "The topic name.")
    String topic;

    @Option(
            names = "--before",
            required = true,
            paramLabel = "POSITION",
            description = "Delete the records before this position: " + LogPosition.SYNTAX + ".")
    String before;

    @Option(
            names = {"-p", "--partition"},
            paramLabel = "NUMBER",
            description = "Only this partition.")
    @Nullable
    Integer partition;

    @Option(names = "--apply", description = "Delete the records, after a confirmation.")
    boolean apply;

    @Override
    protected List<AccessCheck> permissions() {
        return apply ? List.of(AccessCheck.onTopic(Operation.DELETE, topic)) : List.of();
    }

    @Override
    protected ExitCode run() throws Exception {
        LogPosition position = position();
        List<TopicPartition> partitions = partitions(Topics.find(this, topic));
        TrimView plan = TrimView.plan(client(), topic, partitions, position);
        if (!apply) {
            output().print(plan, it -> it.lines("plan (nothing changed yet)", applyWith()));
            return ExitCode.OK;
        }
        confirm("This deletes " + plan.records() + " records of the topic " + topic + ".", topic);
        List<TrimView.Partition> done = new ArrayList<>();
        for (TrimView.Partition each : plan.partitions()) {
            long start = await(admin().trim(new TopicPartition(topic, each.partition()), each.then()));
            done.add(each.startingAt(start));
        }
        output().print(new TrimView(topic, true, done), it -> it.lines("trimmed", ""));
        return ExitCode.OK;
    }

    private LogPosition position() {
        try {
            return LogPosition.parse(before, Instant.now());
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("--before: " + e.getMessage());
        }
    }

    private List<TopicPartition> partitions(Topic found) {
        int count = found.partitions().size();
        if (partition != null && (partition < 0 || partition >= count)) {
            throw CommandFailure.usage("--partition: " + partition + " is not in 0.." + (count - 1));
        }
        return IntStream.range(0, count)
                .filter(each -> partition == null || partition == each)
                .mapToObj(each -> new TopicPartition(topic, each))
                .toList();
    }

    private String applyWith() {
        ShellCommand trim = ShellCommand.of("topic trim", topic).with("--before", before);
        return (partition == null ? trim : trim.with("--partition", partition))
                .with("--apply")
                .toString();
    }
}
