package io.raftlog.broker.listener.grpc;

import static io.raftlog.broker.access.Permission.Operation.WRITE;

import io.raftlog.broker.api.TransactionHandler;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.protocol.v1.TransactionsGrpc;
import java.util.List;
import java.util.stream.Stream;

/** Binds the {@code Transactions} service to its handler, and declares the permissions of each method. */
final class TransactionService {
    private TransactionService() {}

    static void bind(GrpcEndpoints endpoints, TransactionHandler transactions) {
        endpoints.unary(
                TransactionsGrpc.getBeginTransactionMethod(),
                request -> Stream.concat(
                                Stream.of(WRITE.transactionalId(TransactionHandler.transactionalId(request))),
                                request.getPartitionsList().stream()
                                        .map(partition ->
                                                Protos.partitionId(partition).topicId())
                                        .distinct()
                                        .map(WRITE::topic))
                        .toList(),
                (caller, request) -> transactions.begin(request));
        endpoints.bulk(
                TransactionsGrpc.getListTransactionsMethod(),
                request -> List.of(),
                (caller, request) -> transactions.list());
        endpoints.unary(
                TransactionsGrpc.getAbortTransactionMethod(),
                request -> List.of(WRITE.transactionalId(
                        request.hasTransaction()
                                ? request.getTransaction().getTransactionalId()
                                : request.getTransactionalId())),
                (caller, request) -> transactions.abort(request));
    }
}
