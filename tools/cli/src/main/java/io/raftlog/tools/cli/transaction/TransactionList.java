package io.raftlog.tools.cli.transaction;

import io.raftlog.client.RaftlogClient;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cli.output.ExitCode;
import io.raftlog.tools.cli.output.Table;
import java.util.List;
import picocli.CommandLine.Command;

@Command(name = "list", description = "List the transactions that readers may wait for, the oldest first.")
final class TransactionList extends Subcommand {
    @Override
    protected ExitCode run() throws Exception {
        try (RaftlogClient client = connect()) {
            List<TransactionView> open = await(client.admin().listTransactions()).stream()
                    .map(TransactionView::of)
                    .toList();
            if (open.isEmpty() && output().format().isText()) {
                say("no transaction is open");
            } else {
                output().print(open, TransactionList::table);
            }
        }
        return ExitCode.OK;
    }

    private static List<String> table(List<TransactionView> open) {
        Table table = new Table("TRANSACTION", "STATE", "AGE", "ABORTED IN", "PARTITIONS");
        open.forEach(each ->
                table.row(each.id(), each.state(), each.age(), each.abortedIn(), String.join(",", each.partitions())));
        return table.lines();
    }
}
