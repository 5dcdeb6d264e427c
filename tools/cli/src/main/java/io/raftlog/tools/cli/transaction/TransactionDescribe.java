package io.raftlog.tools.cli.transaction;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.GroupDescription;
import io.raftlog.client.admin.TransactionListing;
import io.raftlog.client.error.RefusedException;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cli.output.CommandFailure;
import io.raftlog.tools.cli.output.ExitCode;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "describe",
        description = "Show a transaction that has not ended: whose it is, since when, and who waits for it.")
final class TransactionDescribe extends Subcommand {
    @Parameters(paramLabel = "TRANSACTION", description = "Its id, as in transaction list.")
    String id;

    @Override
    protected ExitCode run() throws Exception {
        try (RaftlogClient client = connect()) {
            TransactionListing found = find(this, client.admin(), id);
            TransactionView view = TransactionView.of(found);
            Optional<GroupDescription.Member> member = member(client.admin(), found);
            output().print(member.map(view::of).orElse(view), TransactionView::lines);
        }
        return ExitCode.OK;
    }

    static TransactionListing find(Subcommand command, Admin admin, String id) throws Exception {
        return command.await(admin.listTransactions()).stream()
                .filter(listed -> listed.id().equals(id))
                .findFirst()
                .orElseThrow(() -> CommandFailure.of(
                        ErrorCode.NOT_FOUND,
                        "no transaction of \"" + id + "\" is open or ending",
                        "all there are:  raftlog transaction list"));
    }

    private Optional<GroupDescription.Member> member(Admin admin, TransactionListing found) throws Exception {
        if (found.member().isEmpty()) {
            return Optional.empty();
        }
        TransactionListing.Member owner = found.member().get();
        try {
            return await(admin.describeGroup(owner.groupId())).members().stream()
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
