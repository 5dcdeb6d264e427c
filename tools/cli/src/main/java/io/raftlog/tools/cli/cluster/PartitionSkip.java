package io.raftlog.tools.cli.cluster;

import io.raftlog.client.admin.AccessCheck;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.LostOutcome;
import io.raftlog.client.admin.LostRecords;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "skip",
        description = "Give up damaged records that no node has an intact copy of, so that consumers continue."
                + " Shows which; --apply gives them up.",
        footer = {
            "",
            "\"raftlog cluster health\" names the offsets. All nodes are asked for the records once more, and intact ones are"
                    + " never given up. The offsets of other records do not change."
        })
final class PartitionSkip extends ChangingSubcommand {
    private static final Pattern OFFSETS = Pattern.compile("(\\d{1,18})(?:-(\\d{1,18}))?");

    /** The command's output with {@code -o json}. */
    private record SkipView(String topic, int partition, boolean applied, List<LostRecords> lost) {}

    @Parameters(
            paramLabel = "TOPIC/P",
            converter = PartitionCommand.PartitionConverter.class,
            description = "The partition, such as orders/3.")
    TopicPartition partition;

    @Option(
            names = "--offsets",
            required = true,
            paramLabel = "FIRST[-LAST]",
            description = "Give up only records with these offsets, both inclusive.")
    String offsets;

    @Option(names = "--force", description = "Go on although a node that may have the records does not respond.")
    boolean force;

    @Option(
            names = "--transactions",
            paramLabel = "abort|commit",
            description = "The outcome of the transactions whose end was lost with the records. Without it, the command"
                    + " fails if there are any.")
    LostOutcome transactions = LostOutcome.REFUSE;

    @Option(names = "--apply", description = "Give the records up, after a confirmation.")
    boolean apply;

    @Override
    protected List<AccessCheck> permissions() {
        return List.of(AccessCheck.onTopic(Operation.DELETE, partition.topic()));
    }

    @Override
    protected ExitCode run() throws Exception {
        LostRecords range = range();
        List<LostRecords> lost =
                await(admin().skipLostRecords(partition, range, force, transactions, ChangeMode.DRY_RUN));
        if (apply && !lost.isEmpty()) {
            confirm("This gives up the records of " + partition + " at " + describe(lost) + ".", partition.topic());
            lost = await(admin().skipLostRecords(partition, range, force, transactions, ChangeMode.APPLY));
        }
        output().print(new SkipView(partition.topic(), partition.partition(), apply, lost), this::lines);
        return ExitCode.OK;
    }

    private LostRecords range() {
        Matcher given = OFFSETS.matcher(offsets);
        if (given.matches()) {
            long first = Long.parseLong(given.group(1));
            long last = given.group(2) == null ? first : Long.parseLong(given.group(2));
            if (first <= last) {
                return new LostRecords(first, last + 1);
            }
        }
        throw CommandFailure.usage("--offsets: \"" + offsets + "\" is not an offset or a range, such as 120-135");
    }

    private List<String> lines(SkipView view) {
        if (view.lost().isEmpty()) {
            return List.of("no record of " + partition + " at " + offsets + " is known to be lost; nothing changed");
        }
        if (view.applied()) {
            return List.of("gave up " + describe(view.lost()) + " of " + partition + "; consumers continue after them");
        }
        ShellCommand skip =
                ShellCommand.of("partition skip", partition.toString()).with("--offsets", offsets);
        if (transactions != LostOutcome.REFUSE) {
            skip = skip.with("--transactions", transactions.name().toLowerCase(Locale.ROOT));
        }
        return List.of(
                "would give up " + describe(view.lost()) + " of " + partition + " (nothing changed yet)",
                "to do it: " + (force ? skip.with("--force") : skip).with("--apply"));
    }

    private static String describe(List<LostRecords> lost) {
        return lost.stream()
                .map(range -> range.toOffset() - range.fromOffset() == 1
                        ? "offset " + range.fromOffset()
                        : "offsets " + range.fromOffset() + " to " + (range.toOffset() - 1))
                .collect(Collectors.joining(", "));
    }
}
