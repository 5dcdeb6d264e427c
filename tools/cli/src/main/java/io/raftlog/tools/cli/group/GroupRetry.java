package io.raftlog.tools.cli.group;

import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.group.DeadJobs;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "retry",
        description = "Give the dead records of a queue back to its workers. Counts them; --apply does it.")
final class GroupRetry extends ChangingSubcommand {

    @Mixin
    DeadSelection selection = new DeadSelection();

    @Option(names = "--apply", description = "Retry the records.")
    boolean apply;

    /** The command's output with {@code -o json}. */
    private record Retried(String queue, long records, boolean applied) {}

    @Override
    protected ExitCode run() throws Exception {
        DeadJobs jobs = selection.find(this, client());
        long count = jobs.count();
        output().print(new Retried(selection.queue, apply ? jobs.retry() : count, apply), this::lines);
        return ExitCode.OK;
    }

    private List<String> lines(Retried result) {
        String records = Units.count(result.records()) + (result.records() == 1 ? " dead record" : " dead records");
        return apply || result.records() == 0
                ? List.of("retried " + records)
                : List.of(
                        "would retry " + records,
                        "apply:  " + selection.get().command("group retry").with("--apply"));
    }
}
