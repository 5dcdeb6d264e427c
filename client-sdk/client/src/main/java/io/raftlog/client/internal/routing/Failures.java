package io.raftlog.client.internal.routing;

import io.raftlog.client.error.OutcomeUnknownException;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.client.error.RefusedException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Turns {@link Failure}s into the public exceptions. */
public final class Failures {
    private Failures() {}

    public static RaftlogException exception(Failure failure) {
        return exception(failure, null);
    }

    public static RaftlogException exception(Failure failure, @Nullable Throwable cause) {
        return failure.definite()
                ? new RefusedException(failure.refusal(), cause)
                : new OutcomeUnknownException(failure.refusal(), cause);
    }

    /**
     * Adapts an internal future for applications. The result fails with the public exception types, and completes on
     * {@code callbacks}, whose threads may block.
     */
    public static <T> CompletableFuture<T> forApplications(CompletableFuture<T> future, Executor callbacks) {
        CompletableFuture<T> result = new CompletableFuture<>();
        future.whenCompleteAsync(
                (value, thrown) -> {
                    if (thrown == null) {
                        result.complete(value);
                    } else {
                        result.completeExceptionally(exception(CallFailedException.failureOf(thrown), thrown));
                    }
                },
                callbacks);
        return result;
    }

    /**
     * Waits for a read-only call. Any failure is thrown as a {@link RefusedException}, because a read has no effect.
     */
    public static <T> T await(CompletableFuture<T> read) {
        try {
            return read.join();
        } catch (CompletionException e) {
            throw new RefusedException(CallFailedException.failureOf(e).refusal(), e);
        }
    }

    /**
     * Waits for a mutating call. Throws {@link OutcomeUnknownException} if the call failed but may have taken effect.
     */
    public static <T> T awaitChange(CompletableFuture<T> change) {
        try {
            return change.join();
        } catch (CompletionException e) {
            throw exception(CallFailedException.failureOf(e), e);
        }
    }
}
