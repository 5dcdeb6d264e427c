package io.raftlog.tools.cli.group;

import io.raftlog.client.admin.GroupLag;
import io.raftlog.client.admin.GroupListing;
import io.raftlog.client.error.RefusedException;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cli.output.ExitCode;
import io.raftlog.tools.cli.output.Table;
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
    @Parameters(arity = "0..1", paramLabel = "GROUP", description = "The group id. Default: a summary of all groups.")
    @Nullable
    String group;

    @Override
    protected ExitCode run() throws Exception {
        if (group != null) {
            GroupLag lag = Groups.await(this, group, admin().groupLag(group));
            output().print(lag, GroupLagCommand::ofOne);
            return ExitCode.OK;
        }
        Map<String, CompletableFuture<GroupLag>> requests = new LinkedHashMap<>();
        for (GroupListing each : await(admin().listGroups())) {
            requests.put(each.groupId(), admin().groupLag(each.groupId()));
        }
        List<GroupLag> all = new ArrayList<>();
        for (CompletableFuture<GroupLag> each : requests.values()) {
            try {
                all.add(await(each));
            } catch (ExecutionException e) {
                // A group may have expired, or been deleted, since it was listed.
                if (!(e.getCause() instanceof RefusedException refused && refused.code() == ErrorCode.UNKNOWN_GROUP)) {
                    throw e;
                }
            }
        }
        output().print(all, GroupLagCommand::ofAll);
        return ExitCode.OK;
    }

    private static List<String> ofAll(List<GroupLag> groups) {
        Table table = new Table("GROUP", "STATE", "LAG", "BEHIND", "CATCHES UP IN");
        for (GroupLag each : groups) {
            table.row(
                    Names.shellWord(each.groupId()),
                    each.state(),
                    Groups.orElse(each.records(), "unknown"),
                    Groups.duration(each.behind()),
                    Groups.duration(each.caughtUpIn()));
        }
        return table.lines();
    }

    private static List<String> ofOne(GroupLag lag) {
        Table table = new Table("TOPIC", "PARTITION", "COMMITTED", "END", "LAG", "BEHIND");
        for (GroupLag.Partition each : lag.partitions()) {
            table.row(
                    each.partition().topic(),
                    each.partition().partition(),
                    Groups.orElse(each.committed(), "-"),
                    Groups.orElse(each.endOffset(), "-"),
                    Groups.orElse(each.records(), "unknown"),
                    each.problem().isEmpty() ? Groups.duration(each.behind()) : each.problem());
        }
        String sum = lag.groupId() + "   " + Groups.lag(lag.records())
                + (lag.behind().isEmpty() ? "" : " · " + Groups.duration(lag.behind()) + " behind")
                + Groups.caughtUpIn(lag.caughtUpIn());
        return Stream.concat(Stream.of(sum), table.lines().stream()).toList();
    }
}
