package io.raftlog.tools.cli.group;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.raftlog.protocol.Names;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.group.DeadJobs;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.admin.records.RecordPrinter;
import io.raftlog.tools.cli.command.Subcommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "dead",
        description = "Show the records of a queue that were rejected, or have reached the delivery limit.")
final class GroupDead extends Subcommand {

    private static final int MAX_CELL_LENGTH = 60;

    @Mixin
    DeadSelection selection = new DeadSelection();

    @Option(
            names = {"-n", "--num"},
            paramLabel = "COUNT",
            description = "Maximum number of records to show. Default: 100. With -o json they are complete.")
    int limit = 100;

    /** The command's output with {@code -o json}. */
    private record Dead(@JsonUnwrapped RecordPrinter.Envelope record, int deliveries, String reason) {}

    @Override
    protected ExitCode run() throws Exception {
        DeadJobs jobs = selection.find(this, client());
        long total = jobs.count();
        List<Dead> dead = new ArrayList<>();
        boolean hasMore = jobs.read(
                        Optional.empty(),
                        Math.max(0, limit),
                        job -> dead.add(
                                new Dead(RecordPrinter.Envelope.of(job.record()), job.deliveries(), job.reason())))
                .isPresent();
        printList(dead, GroupDead::table, jobs.coversAll() ? "no dead records" : "nothing to show");
        if (total > dead.size()) {
            say(Units.count(total - dead.size())
                    + (hasMore
                            ? " more; see all:  "
                                    + selection.get().command("group dead").with("-n", total)
                            : " more were removed by compaction, or belong to aborted transactions"));
        }
        return ExitCode.OK;
    }

    private static List<String> table(List<Dead> dead) {
        Table table = new Table("TOPIC", "PARTITION", "OFFSET", "DELIVERIES", "REASON", "KEY", "VALUE");
        for (Dead each : dead) {
            RecordPrinter.Envelope record = each.record();
            table.row(
                    record.topic(),
                    record.partition(),
                    record.offset(),
                    each.deliveries(),
                    each.reason(),
                    cell(record.key()),
                    cell(record.value()));
        }
        return table.lines();
    }

    private static String cell(@Nullable String text) {
        return text == null
                ? "-"
                : Names.escaped(text.length() <= MAX_CELL_LENGTH ? text : text.substring(0, MAX_CELL_LENGTH) + "...");
    }
}
