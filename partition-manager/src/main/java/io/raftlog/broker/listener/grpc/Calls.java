package io.raftlog.broker.listener.grpc;

import io.grpc.stub.StreamObserver;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.common.Futures;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.Error;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs request handlers so that every call gets a response, also if a handler throws. */
final class Calls {
    private static final Logger LOG = LoggerFactory.getLogger(Calls.class);

    private Calls() {}

    /** @param failed makes the response that carries an error */
    static <R> void unary(
            String name, StreamObserver<R> out, Supplier<CompletableFuture<R>> work, Function<Error, R> failed) {
        guarded(work).whenComplete((response, failure) -> {
            out.onNext(response != null ? response : failed.apply(error(name, failure)));
            out.onCompleted();
        });
    }

    /**
     * A request with one {@link Answer}.
     *
     * @param response makes the response that carries the value
     * @param refused makes the response that carries an error
     */
    static <T, R> void answer(
            String name,
            StreamObserver<R> out,
            Supplier<CompletableFuture<Answer<T>>> work,
            Function<T, R> response,
            Function<Error, R> refused) {
        unary(
                name,
                out,
                () -> work.get()
                        .thenApply(answer -> answer instanceof Answer.Given<T> given
                                ? response.apply(given.value())
                                : refused.apply(CommonWire.error((Answer.Refused<T>) answer))),
                refused);
    }

    /** The future of the handler. An exception that it throws before returning one becomes a failed future. */
    static <R> CompletableFuture<R> guarded(Supplier<CompletableFuture<R>> work) {
        try {
            return work.get();
        } catch (RuntimeException | java.lang.Error e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** The error to send for a failure. Unexpected ones are logged here, and nowhere else. */
    static Error error(String name, Throwable failure) {
        Throwable cause = Futures.cause(failure);
        if (cause instanceof InvalidRequestException) {
            return CommonWire.error(Refusal.of(ErrorCode.INVALID_REQUEST, String.valueOf(cause.getMessage())));
        }
        LOG.error("{} failed", name, cause);
        return CommonWire.error(new Refusal(
                ErrorCode.INTERNAL, name + " failed on this node: " + cause, "see the node's log for details"));
    }
}
