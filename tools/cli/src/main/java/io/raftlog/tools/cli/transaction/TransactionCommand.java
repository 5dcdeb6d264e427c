package io.raftlog.tools.cli.transaction;

import io.raftlog.client.admin.GroupDescription;
import io.raftlog.client.admin.TransactionListing;
import io.raftlog.client.error.RefusedException;
import io.raftlog.model.Acl.ResourceType;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import io.raftlog.tools.cli.command.Subcommand;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "transaction",
        description = "Show transactions that have not ended, and abort them.",
        subcommands = {
            TransactionCommand.ListTransactions.class,
            TransactionCommand.Describe.class,
            TransactionCommand.Abort.class
        })
public final class TransactionCommand {
    @Command(name = "list", description = "List the transactions that readers may wait for, the oldest first.")
    static final class ListTransactions extends Subcommand {
        @Override
        protected ExitCode run() throws Exception {
            List<TransactionView> open = await(admin().listTransactions()).stream()
                    .map(TransactionView::of)
                    .toList();
            printList(
                    open,
                    ListTransactions::table,
                    "no transaction is open",
                    visibility(ResourceType.TOPIC, ResourceType.GROUP, ResourceType.TRANSACTIONAL_ID));
            return ExitCode.OK;
        }

        private static List<String> table(List<TransactionView> open) {
            Table table = new Table("TRANSACTION", "STATE", "AGE", "ABORTED IN", "PARTITIONS");
            open.forEach(each -> table.row(
                    each.id(), each.state(), each.age(), each.abortedIn(), String.join(",", each.partitions())));
            return table.lines();
        }
    }

    @Command(
            name = "describe",
            description = "Show a transaction that has not ended: its owner, its age, and its partitions.")
    static final class Describe extends Subcommand {
        @Parameters(paramLabel = "TRANSACTION", description = "The transaction id, as in transaction list.")
        String id;

        @Override
        protected ExitCode run() throws Exception {
            TransactionListing found = find(this, id);
            TransactionView view = TransactionView.of(found);
            Optional<GroupDescription.Member> member = member(found);
            output().print(member.map(view::of).orElse(view), TransactionView::lines);
            return ExitCode.OK;
        }

        static TransactionListing find(Subcommand command, String id) throws Exception {
            Optional<TransactionListing> found = command.await(command.admin().listTransactions()).stream()
                    .filter(listed -> listed.id().equals(id))
                    .findFirst();
            if (found.isPresent()) {
                return found.get();
            }
            Optional<String> caveat = command.visibility(ResourceType.GROUP, ResourceType.TRANSACTIONAL_ID)
                    .caveat();
            throw CommandFailure.of(
                    caveat.isEmpty() ? ErrorCode.NOT_FOUND : ErrorCode.NOT_AUTHORIZED,
                    "no transaction of \"" + id + "\" is "
                            + caveat.map(why -> "listed, but " + why).orElse("open or ending"),
                    "list them:  raftlog transaction list");
        }

        private Optional<GroupDescription.Member> member(TransactionListing found) throws Exception {
            if (found.member().isEmpty()) {
                return Optional.empty();
            }
            TransactionListing.Member owner = found.member().get();
            try {
                return await(admin().describeGroup(owner.groupId())).members().stream()
                        .filter(member -> member.memberId().equals(owner.memberId()))
                        .findFirst();
            } catch (ExecutionException e) {
                if (e.getCause() instanceof RefusedException refused && refused.code() == ErrorCode.UNKNOWN_GROUP) {
                    return Optional.empty();
                }
                throw e;
            }
        }
    }

    @Command(
            name = "abort",
            description = {
                "Abort an open transaction, so that readers need not wait for its timeout.",
                "Its records are never delivered. A running Kafka producer is fenced; a group member that"
                        + " processes records recovers automatically."
            })
    static final class Abort extends ChangingSubcommand {
        @Parameters(paramLabel = "TRANSACTION", description = "The transaction id, as in transaction list.")
        String id;

        @Option(names = "--dry-run", description = "Only check whether it is open.")
        boolean dryRun;

        /** The command's output with {@code -o json}. */
        private record Aborted(String id, boolean aborted) {}

        @Override
        protected ExitCode run() throws Exception {
            TransactionView found = TransactionView.of(Describe.find(this, id));
            if (!dryRun) {
                confirm(
                        "This aborts the transaction of " + id + ", open for " + found.age()
                                + ", and discards its records.",
                        id);
                await(admin().abortTransaction(id));
            }
            output().print(
                            new Aborted(id, !dryRun),
                            view -> List.of((dryRun ? "would abort " : "aborted ") + view.id()));
            return ExitCode.OK;
        }
    }
}
