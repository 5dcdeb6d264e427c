package io.raftlog.tools.cli.group;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.GroupRebalance;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cli.output.ExitCode;
import io.raftlog.tools.cli.output.Table;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "history", description = "Show a group's rebalances and their causes, newest first.")
final class GroupHistory extends Subcommand {
    @Parameters(paramLabel = "GROUP", description = "Its id.")
    String group;

    @Option(
            names = {"-n", "--num"},
            paramLabel = "COUNT",
            description = "The most rebalances to show. Default: all that are kept.")
    int limit;

    @Override
    protected ExitCode run() throws Exception {
        try (RaftlogClient client = connect()) {
            List<GroupRebalance> history =
                    Groups.await(this, client, group, client.admin().groupHistory(group, limit));
            output().print(history, GroupHistory::table);
        }
        return ExitCode.OK;
    }

    private static List<String> table(List<GroupRebalance> history) {
        Table table = new Table("AT", "EPOCH", "CAUSE", "MEMBERS", "MOVED", "SETTLED AFTER", "WHAT");
        for (GroupRebalance each : history) {
            table.row(
                    each.at(),
                    each.epoch(),
                    each.cause(),
                    each.members(),
                    each.partitionsMoved() < 0 ? "-" : each.partitionsMoved(),
                    Groups.duration(each.settledAfter()),
                    each.detail());
        }
        return table.lines();
    }
}
