package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.runtime.RequestException;
import io.raftlog.common.Futures;
import io.raftlog.protocol.Refusal;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ApiError;

/** Translates failures for administrative requests, whose entries succeed or fail independently. */
final class ApiResults {
    private static final int MAX_IN_FLIGHT = 100;

    private ApiResults() {}

    /**
     * Runs the action for one entry of a request, such as a topic.
     *
     * @param failed creates the result if the action throws, or fails with, a {@link RequestException} or Kafka's
     *     {@link ApiException}
     */
    static <T> CompletableFuture<T> attempt(Supplier<CompletableFuture<T>> action, Function<ApiError, T> failed) {
        return CompletableFuture.completedFuture(action)
                .thenCompose(Supplier::get)
                .exceptionally(failure -> failed.apply(error(failure)));
    }

    /** Runs the action for a whole request. If it fails, the result is Kafka's error response to the request. */
    static CompletableFuture<ApiMessage> attempt(
            AbstractRequest request, Supplier<CompletableFuture<ApiMessage>> action) {
        return attempt(
                action,
                error -> Objects.requireNonNull(
                        Reply.error(request, error.exception()).message()));
    }

    /** Runs the action for one entry of a request, and returns its error or {@code NONE}. */
    static CompletableFuture<ApiError> errorOf(Supplier<CompletableFuture<?>> action) {
        return attempt(() -> action.get().thenApply(done -> ApiError.NONE), error -> error);
    }

    /**
     * Runs an action for each entry, a limited number at a time, so that the proposals of other callers get their turn.
     * Returns the results in the order of the entries.
     */
    static <E, R> CompletableFuture<List<R>> forEach(Collection<E> entries, Function<E, CompletableFuture<R>> action) {
        return Futures.inBatches(List.copyOf(entries), MAX_IN_FLIGHT, action);
    }

    private static ApiError error(Throwable failure) {
        if (Futures.cause(failure) instanceof ApiException kafka) {
            return new ApiError(Errors.forException(kafka), KafkaErrors.abbreviate(String.valueOf(kafka.getMessage())));
        }
        Refusal refusal = RequestException.unwrap(failure).refusal();
        return new ApiError(KafkaErrors.ofController(refusal.code()), KafkaErrors.message(refusal));
    }
}
