package io.raftlog.broker.listener.grpc;

import static io.raftlog.broker.access.Permission.Operation.ALTER;
import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;
import static io.raftlog.broker.access.Permission.Operation.READ;
import static io.raftlog.broker.access.Permission.Operation.WRITE;

import io.raftlog.broker.access.Permission;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.CallerView;
import io.raftlog.broker.api.MomentHandler;
import io.raftlog.broker.api.TransactionHandler;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.protocol.v1.TransactionsGrpc;
import java.util.List;
import java.util.stream.Stream;

/** Binds the {@code Transactions} service to its handler, and declares the permissions of each method. */
final class TransactionService {
    private TransactionService() {}

    static void bind(GrpcEndpoints endpoints, TransactionHandler transactions, MomentHandler moments) {
        Api api = endpoints.api();
        endpoints.unary(
                TransactionsGrpc.getBeginTransactionMethod(),
                request -> Stream.concat(
                                Stream.of(TransactionHandler.permission(TransactionHandler.transactionalId(request))),
                                request.getPartitionsList().stream()
                                        .map(partition ->
                                                Protos.partitionId(partition).topicId())
                                        .distinct()
                                        .map(WRITE::topic))
                        .toList(),
                transactions::begin);
        endpoints.bulk(
                TransactionsGrpc.getListTransactionsMethod(),
                request -> List.of(),
                (caller, request) -> transactions.list().thenApply(api.view(caller)::filter));
        endpoints.unary(
                TransactionsGrpc.getAbortTransactionMethod(),
                request -> request.hasTransaction()
                        ? List.of(TransactionHandler.permission(
                                request.getTransaction().getTransactionalId()))
                        : List.of(),
                (caller, request) -> {
                    if (!request.hasTransaction()) {
                        RequestException.throwIfPresent(api.admit(
                                caller,
                                "AbortTransaction",
                                abortPermission(api.view(caller), request.getTransactionalId())));
                    }
                    return transactions.abort(request);
                });
        endpoints.unary(TransactionsGrpc.getHoldTransactionsMethod(), request -> List.of(), (caller, request) -> {
            RequestException.throwIfPresent(
                    api.admit(caller, "HoldTransactions", api.view(caller).toHoldCommits()));
            return transactions.hold(request);
        });
        endpoints.unary(
                TransactionsGrpc.getAwaitMarkersMethod(),
                request -> request.getTopicIdsCount() == 0
                        ? List.of(DESCRIBE.allTopics())
                        : request.getTopicIdsList().stream()
                                .map(id -> DESCRIBE.topic(Protos.uuid("topic_ids", id)))
                                .toList(),
                (caller, request) -> transactions.awaitMarkers(request));
        endpoints.bulk(
                TransactionsGrpc.getTakeMomentMethod(),
                // Readers queue apart from mirrors.
                (caller, request) -> MomentHandler.mayHold(api.view(caller)) ? 1 : 0,
                request -> request.getTopicIdsCount() == 0
                        ? List.of(READ.allTopics())
                        : request.getTopicIdsList().stream()
                                .map(id -> READ.topic(Protos.uuid("topic_ids", id)))
                                .toList(),
                (caller, request) -> moments.take(request, api.view(caller)));
    }

    /** The owner of a transactional id may abort its transaction, and so may an operator. */
    private static Permission abortPermission(CallerView view, String transactionalId) {
        Permission owner = TransactionHandler.permission(transactionalId);
        return !view.allows(owner) && view.allows(ALTER.cluster()) ? ALTER.cluster() : owner;
    }
}
