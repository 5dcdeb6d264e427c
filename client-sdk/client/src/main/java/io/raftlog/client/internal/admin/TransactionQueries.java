package io.raftlog.client.internal.admin;

import io.raftlog.client.admin.TransactionListing;
import io.raftlog.client.routing.ClusterRouter;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.AbortTransactionRequest;
import io.raftlog.protocol.v1.ListTransactionsRequest;
import io.raftlog.protocol.v1.ListedTransaction;
import io.raftlog.protocol.v1.TransactionsGrpc;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Lists and aborts open transactions. */
final class TransactionQueries {
    private final ClusterRouter router;

    TransactionQueries(ClusterRouter router) {
        this.router = router;
    }

    CompletableFuture<List<TransactionListing>> list() {
        return router.callCoordinator(
                        TransactionsGrpc.getListTransactionsMethod(), ListTransactionsRequest.getDefaultInstance())
                .thenApply(response -> response.getTransactionsList().stream()
                        .map(TransactionQueries::listing)
                        .toList());
    }

    /** Not retried after an unknown outcome, because the producer may have begun its next transaction. */
    CompletableFuture<Void> abort(String transactionalId) {
        return router.changeAtCoordinator(
                        TransactionsGrpc.getAbortTransactionMethod(),
                        AbortTransactionRequest.newBuilder()
                                .setTransactionalId(transactionalId)
                                .build())
                .thenAccept(response -> {});
    }

    private static TransactionListing listing(ListedTransaction wire) {
        return new TransactionListing(
                wire.getTransaction().getTransactionalId(),
                wire.getTransaction().getProducerId(),
                wire.getTransaction().getProducerEpoch(),
                switch (wire.getState()) {
                    case COMMITTING -> TransactionListing.State.COMMITTING;
                    case ABORTING -> TransactionListing.State.ABORTING;
                    case OPEN, STATE_UNSPECIFIED, UNRECOGNIZED -> TransactionListing.State.OPEN;
                },
                wire.getGroupId().isEmpty()
                        ? Optional.empty()
                        : Optional.of(new TransactionListing.Member(
                                wire.getGroupId(),
                                ByteStrings.uuid(wire.getMemberId()).toString())),
                Duration.ofMillis(wire.getAgeMs()),
                Duration.ofMillis(wire.getTimeoutMs()),
                wire.getPartitionsList().stream()
                        .flatMap(topic -> topic.getPartitionsList().stream()
                                .map(partition -> new TopicPartition(topic.getName(), partition)))
                        .toList());
    }
}
