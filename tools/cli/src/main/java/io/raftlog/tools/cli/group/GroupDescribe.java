package io.raftlog.tools.cli.group;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.GroupDescription;
import io.raftlog.client.admin.GroupLag;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cli.output.ExitCode;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "describe",
        description = "Show a group: which member reads which partition, how far it is behind, and why.")
final class GroupDescribe extends Subcommand {
    @Parameters(paramLabel = "GROUP", description = "Its id.")
    String group;

    @Override
    protected ExitCode run() throws Exception {
        try (RaftlogClient client = connect()) {
            CompletableFuture<GroupDescription> described = client.admin().describeGroup(group);
            CompletableFuture<GroupLag> lag = client.admin().groupLag(group);
            GroupView view =
                    GroupView.of(Groups.await(this, client, group, described), Groups.await(this, client, group, lag));
            output().print(view, GroupView::lines);
        }
        return ExitCode.OK;
    }
}
