package io.raftlog.tools.cli.group;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.raftlog.client.Consumer;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.DeadRecords;
import io.raftlog.protocol.Names;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.format.RecordView;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.admin.records.RecordPrinter;
import io.raftlog.tools.cli.command.Subcommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "dead",
        description = "Show the records of a queue that were rejected, or have reached the delivery limit.")
final class GroupDead extends Subcommand {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(500);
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
        List<DeadRecords> ranges = selection.find(this);
        List<Dead> dead = new ArrayList<>();
        try (Consumer<byte[], byte[]> consumer =
                client().consumer(Serdes.bytes(), Serdes.bytes()).build()) {
            for (int i = 0; i < ranges.size() && dead.size() < limit; i++) {
                read(consumer, ranges.get(i), dead);
            }
        }
        printList(dead, GroupDead::table, "no dead records");
        long total = ranges.stream().mapToLong(DeadRecords::count).sum();
        if (total > dead.size()) {
            say(Units.count(total - dead.size())
                    + (dead.size() < limit
                            ? " more were removed by compaction"
                            : " more; see all:  "
                                    + selection.command("group dead").with("-n", total)));
        }
        return ExitCode.OK;
    }

    private void read(Consumer<byte[], byte[]> consumer, DeadRecords range, List<Dead> into) {
        consumer.assign(List.of(range.partition()));
        consumer.seek(range.partition(), range.firstOffset());
        while (into.size() < limit && consumer.position(range.partition()) < range.endOffset()) {
            consumer.poll(POLL_TIMEOUT).stream()
                    .filter(record -> record.offset() < range.endOffset())
                    .limit(limit - into.size())
                    .forEach(record -> into.add(new Dead(
                            RecordPrinter.Envelope.of(RecordView.of(record)),
                            range.deliveries(),
                            range.rejected() ? "rejected" : "delivery limit")));
        }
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
