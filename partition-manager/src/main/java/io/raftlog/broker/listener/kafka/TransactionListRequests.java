package io.raftlog.broker.listener.kafka;

import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.raftlog.broker.access.Permission;
import io.raftlog.broker.api.TransactionHandler;
import io.raftlog.metadata.Patterns;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.metadata.transaction.Transaction.Phase;
import io.raftlog.model.PartitionId;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TopicData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeTransactionsRequest;
import org.apache.kafka.common.requests.ListTransactionsRequest;

/**
 * Lists and describes transactions, from this node's replica of the metadata.
 *
 * <p>Thread-safe.
 */
final class TransactionListRequests {
    /** Kafka's transaction states. The last two never occur in raftlog, but are valid filters. */
    private static final Set<String> STATES = Stream.concat(
                    Stream.of(Phase.values()).map(TransactionListRequests::name),
                    Stream.of("PrepareEpochFence", "Dead"))
            .collect(Collectors.toUnmodifiableSet());

    /**
     * Bounds the cost of matching a pattern against all transactional ids. The limit is enough to match a 50-character
     * pattern against 200,000 UUIDs.
     */
    private static final long MAX_MATCH_STEPS = 500_000_000;

    private final KafkaBackend backend;
    private final InstantSource clock;

    TransactionListRequests(KafkaBackend backend, InstantSource clock) {
        this.backend = backend;
        this.clock = clock;
    }

    void serveIn(KafkaApis apis) {
        apis.<DescribeTransactionsRequest>serve(
                ApiKeys.DESCRIBE_TRANSACTIONS,
                (context, request) -> CompletableFuture.completedFuture(
                        describe(request.data().transactionalIds(), backend.access(context))));
        apis.<ListTransactionsRequest>serve(
                ApiKeys.LIST_TRANSACTIONS,
                (context, request) -> CompletableFuture.completedFuture(list(request.data(), backend.access(context))));
    }

    private DescribeTransactionsResponseData describe(List<String> ids, RequestAccess access) {
        return new DescribeTransactionsResponseData()
                .setTransactionStates(Duplicates.limit(ids).stream()
                        .map(id -> describe(id, access))
                        .toList());
    }

    /** The id of an SDK member's transaction contains its group's name, so it also needs Describe on that group. */
    private static Stream<Permission> describes(String id) {
        return Stream.of(
                        DESCRIBE.transactionalId(id),
                        new Permission(
                                DESCRIBE, TransactionHandler.permission(id).resource()))
                .distinct();
    }

    private TransactionState describe(String id, RequestAccess access) {
        TransactionState state = new TransactionState().setTransactionalId(id);
        Optional<Errors> denied = describes(id)
                .map(access::check)
                .filter(error -> error != Errors.NONE)
                .findFirst();
        if (denied.isPresent()) {
            return state.setErrorCode(denied.get().code());
        }
        Optional<Transaction> found = backend.handlers().transactions().find(id);
        if (id.isEmpty()) {
            return state.setErrorCode(Errors.INVALID_REQUEST.code());
        }
        if (found.isEmpty()) {
            return state.setErrorCode(Errors.TRANSACTIONAL_ID_NOT_FOUND.code());
        }
        Transaction transaction = found.get();
        for (PartitionId partition : transaction.partitions()) {
            backend.metadata()
                    .image()
                    .topic(partition.topicId())
                    .map(RegisteredTopic::name)
                    .filter(access::sees)
                    .ifPresent(topic -> {
                        TopicData data = state.topics().find(topic);
                        if (data == null) {
                            data = new TopicData().setTopic(topic);
                            state.topics().add(data);
                        }
                        data.partitions().add(partition.partition());
                    });
        }
        return state.setTransactionState(name(transaction.phase()))
                .setProducerId(transaction.producerId())
                .setProducerEpoch(transaction.epoch())
                .setTransactionTimeoutMs(transaction.timeoutMs())
                .setTransactionStartTimeMs(transaction.startedAtMs());
    }

    /** Clients query all nodes and merge the responses, so only the coordinator lists transactions. */
    private ListTransactionsResponseData list(ListTransactionsRequestData request, RequestAccess access) {
        var response = new ListTransactionsResponseData();
        if (backend.leaders().coordinatorId() != backend.nodeId()) {
            return response;
        }
        response.setUnknownStateFilters(request.stateFilters().stream()
                .distinct()
                .filter(state -> !STATES.contains(state))
                .toList());
        Optional<Pattern> ids;
        try {
            ids = Optional.ofNullable(request.transactionalIdPattern())
                    .filter(pattern -> !pattern.isEmpty())
                    .map(Patterns::compile);
        } catch (PatternSyntaxException e) {
            return new ListTransactionsResponseData().setErrorCode(Errors.INVALID_REGULAR_EXPRESSION.code());
        }
        long nowMs = clock.millis();
        List<Transaction> all = backend.handlers().transactions().all().stream()
                .filter(one -> describes(one.id()).allMatch(access::allows))
                .toList();
        long characters = all.stream().mapToLong(one -> one.id().length()).sum();
        if (ids.isPresent() && characters * ids.get().programSize() > MAX_MATCH_STEPS) {
            return new ListTransactionsResponseData().setErrorCode(Errors.INVALID_REGULAR_EXPRESSION.code());
        }
        Set<String> states = new HashSet<>(request.stateFilters());
        Set<Long> producerIds = new HashSet<>(request.producerIdFilters());
        for (Transaction transaction : all) {
            String state = name(transaction.phase());
            boolean matches = (states.isEmpty() || states.contains(state))
                    && (producerIds.isEmpty() || producerIds.contains(transaction.producerId()))
                    && (request.durationFilter() < 0 || nowMs - transaction.startedAtMs() > request.durationFilter())
                    && (ids.isEmpty() || ids.get().matches(transaction.id()));
            if (matches) {
                response.transactionStates()
                        .add(new ListTransactionsResponseData.TransactionState()
                                .setTransactionalId(transaction.id())
                                .setProducerId(transaction.producerId())
                                .setTransactionState(state));
            }
        }
        return response;
    }

    /** Kafka's name for a phase, such as {@code PrepareCommit}. */
    private static String name(Phase phase) {
        return Arrays.stream(phase.name().split("_", -1))
                .map(word -> word.charAt(0) + word.substring(1).toLowerCase(Locale.ROOT))
                .collect(Collectors.joining());
    }
}
