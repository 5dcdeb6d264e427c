package io.raftlog.tools.cli.group;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.OffsetReset;
import io.raftlog.protocol.Names;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import io.raftlog.tools.cli.output.ExitCode;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "undo",
        description = "Restore the offsets from before the last reset. Shows the changes; --apply makes them.")
final class GroupUndo extends ChangingSubcommand {
    @Parameters(paramLabel = "GROUP", description = "Its id.")
    String group;

    @Option(names = "--apply", description = "Do it.")
    boolean apply;

    @Override
    protected ExitCode run() throws Exception {
        try (RaftlogClient client = connect()) {
            OffsetReset undone = Groups.await(
                    this,
                    client,
                    group,
                    client.admin().undoReset(group, apply ? ChangeMode.APPLY : ChangeMode.DRY_RUN));
            String of = undone.undoneResetAt().map(at -> "the reset of " + at).orElse("the last reset");
            output().print(
                            undone,
                            result -> new OffsetResetView(result)
                                    .lines(
                                            apply
                                                    ? "undone: " + of
                                                    : "apply:  raftlog group undo " + Names.shellWord(group)
                                                            + " --apply      (undoes " + of + ")"));
        }
        return ExitCode.OK;
    }
}
