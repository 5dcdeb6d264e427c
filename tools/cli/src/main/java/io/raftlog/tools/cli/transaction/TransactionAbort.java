package io.raftlog.tools.cli.transaction;

import io.raftlog.client.RaftlogClient;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import io.raftlog.tools.cli.output.ExitCode;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "abort",
        description = {
            "Abort an open transaction, so that readers need not wait for its timeout.",
            "What it has written is never read. A Kafka producer that is still running has to start again; a member that"
                    + " processes records goes on by itself."
        })
final class TransactionAbort extends ChangingSubcommand {
    @Parameters(paramLabel = "TRANSACTION", description = "Its id, as in transaction list.")
    String id;

    @Option(names = "--dry-run", description = "Only check whether it is open.")
    boolean dryRun;

    /** The shape of {@code -o json}. */
    private record Aborted(String id, boolean aborted) {}

    @Override
    protected ExitCode run() throws Exception {
        try (RaftlogClient client = connect()) {
            TransactionView found = TransactionView.of(TransactionDescribe.find(this, client.admin(), id));
            if (!dryRun) {
                confirm("This drops what " + id + " has written in " + found.age() + ".", id);
                await(client.admin().abortTransaction(id));
            }
            output().print(
                            new Aborted(id, !dryRun),
                            view -> List.of((dryRun ? "would abort " : "aborted ") + view.id()));
        }
        return ExitCode.OK;
    }
}
