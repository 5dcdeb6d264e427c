package io.raftlog.tools.console.transactions;

import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.TransactionListing;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.console.web.Cells;
import io.raftlog.tools.console.web.Paging;
import io.raftlog.tools.console.web.Plan;
import io.raftlog.tools.console.web.Request;
import io.raftlog.tools.console.web.Response;
import io.raftlog.tools.console.web.Route;
import io.raftlog.tools.console.web.Section;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The view of {@code transactions.jte}: the transactions that have not ended, oldest first.
 *
 * @param partitions the number of partitions in which readers may wait
 */
public record TransactionList(
        Paging<TransactionListing> paging, long partitions, Optional<Duration> oldest, boolean mayChange) {
    /** The field of a plan's form that tells its transaction from later ones of the same producer. */
    private static final String STARTED_AT = "startedAt";

    public static Section section() {
        return Section.of(
                "Transactions",
                Route.get("/transactions", TransactionList::show),
                Route.post("/transactions/{transaction}/abort", TransactionList::abort));
    }

    private static Response show(Request request) throws Exception {
        List<TransactionListing> all = request.await(request.admin().listTransactions());
        var view = new TransactionList(
                Paging.of(request, all),
                all.stream()
                        .flatMap(transaction -> transaction.partitions().stream())
                        .distinct()
                        .count(),
                all.stream().findFirst().map(TransactionListing::age),
                request.mayChange());
        return Response.page("Transactions", "transactions.jte", view, "raftlog transaction list")
                .every(Duration.ofSeconds(2));
    }

    /** The time until the transaction times out; empty once its outcome is decided. */
    public static Optional<Duration> abortedIn(TransactionListing transaction) {
        Duration left = transaction.timeout().minus(transaction.age());
        return transaction.state() == TransactionListing.State.OPEN
                ? Optional.of(left.isNegative() ? Duration.ZERO : left)
                : Optional.empty();
    }

    private static Response abort(Request request) throws Exception {
        String id = request.path("transaction");
        TransactionListing open = request.await(request.admin().listTransactions()).stream()
                .filter(transaction ->
                        transaction.id().equals(id) && transaction.state() == TransactionListing.State.OPEN)
                .findFirst()
                .orElseThrow(() -> CommandFailure.of(
                        ErrorCode.NOT_FOUND,
                        "no transaction of " + Cells.id(id) + " is listed as open",
                        request.watch().caveat().orElse("it has ended, or is about to")));
        if (request.mode() == ChangeMode.APPLY) {
            if (!request.param(STARTED_AT).equals(open.startedAt().toString())) {
                throw CommandFailure.of(
                        ErrorCode.PLAN_OUTDATED,
                        "the transaction has ended, and its producer has begun another",
                        "nothing was aborted");
            }
            request.await(request.admin().abortTransaction(id));
            return new Response.Redirect("/transactions", "The transaction of " + Cells.id(id) + " is aborted.");
        }
        String summary = "This aborts the transaction of " + Cells.id(id) + ", open for " + Units.duration(open.age())
                + ". Its records are never delivered, and readers stop waiting for it. "
                + (open.member().isPresent() ? "Its group member recovers by itself." : "Its producer is fenced.");
        return Plan.of(request, summary, "/transactions")
                .withTable(
                        List.of("Topic", "Partitions"),
                        Cells.byTopic(open.partitions()).entrySet().stream()
                                .map(topic -> List.of(topic.getKey(), topic.getValue()))
                                .toList())
                .withField(STARTED_AT, open.startedAt().toString())
                .page(
                        "Abort a transaction",
                        ShellCommand.of("transaction abort", id).toString())
                .under("Transactions", "/transactions");
    }
}
