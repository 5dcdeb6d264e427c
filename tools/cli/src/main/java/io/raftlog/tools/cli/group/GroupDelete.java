package io.raftlog.tools.cli.group;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.GroupDescription;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import io.raftlog.tools.cli.output.CommandFailure;
import io.raftlog.tools.cli.output.ExitCode;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "delete", description = "Delete a group without members, with its offsets and its history.")
final class GroupDelete extends ChangingSubcommand {
    @Parameters(paramLabel = "GROUP", description = "Its id.")
    String group;

    @Option(names = "--dry-run", description = "Only check whether it could be deleted.")
    boolean dryRun;

    /** The command's output with {@code -o json}. */
    private record Deleted(String groupId, boolean deleted) {}

    @Override
    protected ExitCode run() throws Exception {
        try (RaftlogClient client = connect()) {
            // An unknown group is reported before the user is asked to confirm.
            GroupDescription found =
                    Groups.await(this, client, group, client.admin().describeGroup(group));
            requireEmpty(found);
            if (!dryRun) {
                confirm("This deletes the committed offsets of group " + group + ".", group);
                Groups.await(this, client, group, client.admin().deleteGroup(group));
            }
            output().print(
                            new Deleted(group, !dryRun),
                            view -> List.of((dryRun ? "would delete group " : "deleted group ") + view.groupId()));
        }
        return ExitCode.OK;
    }

    private void requireEmpty(GroupDescription found) {
        if (!found.members().isEmpty()) {
            throw CommandFailure.of(
                    ErrorCode.GROUP_NOT_EMPTY,
                    "group \"" + group + "\" has running members",
                    "stop them; list them: raftlog group members " + Names.shellWord(group));
        }
    }
}
