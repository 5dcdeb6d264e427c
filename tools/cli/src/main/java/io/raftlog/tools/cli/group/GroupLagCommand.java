package io.raftlog.tools.cli.group;

import io.raftlog.client.admin.GroupLag;
import io.raftlog.client.admin.GroupLagListing;
import io.raftlog.model.Acl.ResourceType;
import io.raftlog.protocol.Names;
import io.raftlog.tools.admin.group.Groups;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.cli.command.Subcommand;
import java.util.List;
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
            GroupLag lag = GroupResponses.await(this, group, admin().groupLag(group));
            output().print(lag, GroupLagCommand::ofOne);
            GroupResponses.sayIfPartial(this, lag);
            return ExitCode.OK;
        }
        output().print(await(admin().listGroupLags()), GroupLagCommand::ofAll);
        sayIfPartial(visibility(ResourceType.GROUP, ResourceType.TOPIC));
        return ExitCode.OK;
    }

    private static List<String> ofAll(List<GroupLagListing> groups) {
        Table table = new Table("GROUP", "STATE", "LAG", "BEHIND", "CATCHES UP IN");
        for (GroupLagListing each : groups) {
            table.row(
                    Names.shellWord(each.groupId()),
                    each.state(),
                    Groups.orElse(each.records(), "unknown"),
                    Groups.duration(each.behind()),
                    each.problem().isEmpty() ? Groups.duration(each.caughtUpIn()) : each.problem());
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
