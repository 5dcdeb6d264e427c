package io.raftlog.tools.cli.group;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.GroupLag;
import io.raftlog.client.admin.GroupListing;
import io.raftlog.client.admin.GroupState;
import io.raftlog.client.error.RefusedException;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cli.output.ExitCode;
import io.raftlog.tools.cli.output.Table;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "lag",
        description = "Show how far a group is behind, in records and in time; without a name, all groups.",
        footer = {
            "",
            "Counts every partition of the topics that a group reads. Without a committed offset, all records count.",
            "Values that cannot be read are unknown (null in JSON), and so are sums that contain them."
        })
final class GroupLagCommand extends Subcommand {
    @Parameters(arity = "0..1", paramLabel = "GROUP", description = "Its id. Default: all groups, without partitions.")
    @Nullable
    String group;

    /** A group's lag in {@code -o json}; times in milliseconds, null if unknown. */
    record View(
            String groupId,
            GroupState state,
            @Nullable Long records,
            @Nullable Long behindMs,
            @Nullable Long caughtUpInMs,
            List<Partition> partitions) {
        record Partition(
                String topic,
                int partition,
                @Nullable Long committed,
                @Nullable Long first,
                @Nullable Long end,
                @Nullable Long lag,
                @Nullable Long behindMs,
                String problem) {}

        static View of(GroupLag lag) {
            return new View(
                    lag.groupId(),
                    lag.state(),
                    GroupView.orNull(lag.records()),
                    lag.behind().map(Duration::toMillis).orElse(null),
                    lag.caughtUpIn().map(Duration::toMillis).orElse(null),
                    lag.partitions().stream()
                            .map(each -> new Partition(
                                    each.partition().topic(),
                                    each.partition().partition(),
                                    GroupView.orNull(each.committed()),
                                    GroupView.orNull(each.firstOffset()),
                                    GroupView.orNull(each.endOffset()),
                                    GroupView.orNull(each.records()),
                                    each.behind().map(Duration::toMillis).orElse(null),
                                    each.problem()))
                            .toList());
        }
    }

    @Override
    protected ExitCode run() throws Exception {
        try (RaftlogClient client = connect()) {
            if (group != null) {
                View view =
                        View.of(Groups.ask(this, client, group, client.admin().groupLag(group)));
                output().print(view, GroupLagCommand::ofOne);
                return ExitCode.OK;
            }
            Map<String, CompletableFuture<GroupLag>> asked = new LinkedHashMap<>();
            for (GroupListing each : await(client.admin().listGroups())) {
                asked.put(each.groupId(), client.admin().groupLag(each.groupId()));
            }
            List<View> all = new ArrayList<>();
            for (CompletableFuture<GroupLag> each : asked.values()) {
                try {
                    all.add(View.of(await(each)));
                } catch (ExecutionException e) {
                    // A group may have expired, or been deleted, since it was listed.
                    if (!(e.getCause() instanceof RefusedException refused
                            && refused.code() == ErrorCode.UNKNOWN_GROUP)) {
                        throw e;
                    }
                }
            }
            output().print(all, GroupLagCommand::ofAll);
        }
        return ExitCode.OK;
    }

    private static List<String> ofAll(List<View> groups) {
        Table table = new Table("GROUP", "STATE", "LAG", "BEHIND", "CATCHES UP IN");
        for (View each : groups) {
            table.row(
                    Names.shellWord(each.groupId()),
                    each.state(),
                    GroupView.orUnknown(each.records()),
                    GroupView.duration(each.behindMs()),
                    GroupView.duration(each.caughtUpInMs()));
        }
        return table.lines();
    }

    private static List<String> ofOne(View lag) {
        Table table = new Table("TOPIC", "PARTITION", "COMMITTED", "END", "LAG", "BEHIND");
        for (View.Partition each : lag.partitions()) {
            table.row(
                    each.topic(),
                    each.partition(),
                    each.committed(),
                    each.end(),
                    GroupView.orUnknown(each.lag()),
                    each.problem().isEmpty() ? GroupView.duration(each.behindMs()) : each.problem());
        }
        String sum = lag.groupId() + "   " + GroupView.lag(lag.records())
                + (lag.behindMs() == null ? "" : " · " + GroupView.duration(lag.behindMs()) + " behind")
                + (lag.caughtUpInMs() == null || lag.caughtUpInMs() == 0
                        ? ""
                        : " · catches up in ~" + GroupView.duration(lag.caughtUpInMs()));
        return Stream.concat(Stream.of(sum), table.lines().stream()).toList();
    }
}
