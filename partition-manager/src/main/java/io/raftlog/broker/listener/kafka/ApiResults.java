package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.runtime.Answer;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.common.Futures;
import io.raftlog.protocol.Refusal;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/** Composes the results of administrative requests, whose entries succeed or are refused one by one. */
final class ApiResults {
    private ApiResults() {}

    /** The value of an answer; throws the {@link ApiException} that Kafka's controller has for a refusal. */
    static <T> T valueOf(Answer<T> answer) {
        if (answer instanceof Answer.Refused<T> refused) {
            throw exception(refused.refusal());
        }
        return ((Answer.Given<T>) answer).value();
    }

    static void throwIfRefused(Optional<Refusal> refusal) {
        if (refusal.isPresent()) {
            throw exception(refusal.get());
        }
    }

    static ApiException exception(Refusal refusal) {
        return KafkaErrors.ofController(refusal.code()).exception(KafkaErrors.message(refusal));
    }

    /**
     * The result of one entry.
     *
     * @param refused makes the result if {@code action} throws an {@link ApiException} or fails with one
     */
    static <T> CompletableFuture<T> attempt(Supplier<CompletableFuture<T>> action, Function<ApiError, T> refused) {
        return CompletableFuture.completedFuture(action)
                .thenCompose(Supplier::get)
                .exceptionally(failure -> {
                    Throwable cause = RequestException.find(failure)
                            .<Throwable>map(error -> exception(error.refusal()))
                            .orElse(Futures.cause(failure));
                    if (cause instanceof ApiException refusal) {
                        return refused.apply(new ApiError(
                                Errors.forException(refusal),
                                KafkaErrors.abbreviate(String.valueOf(refusal.getMessage()))));
                    }
                    throw new CompletionException(Futures.cause(failure));
                });
    }

    /** All results, in their order. */
    static <T> CompletableFuture<List<T>> all(List<CompletableFuture<T>> results) {
        return CompletableFuture.allOf(results.toArray(CompletableFuture[]::new))
                .thenApply(done -> results.stream().map(CompletableFuture::join).toList());
    }
}
