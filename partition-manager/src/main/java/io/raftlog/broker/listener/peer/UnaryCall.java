package io.raftlog.broker.listener.peer;

import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/** The response to a unary call that this node makes, as a future. */
final class UnaryCall<T> implements StreamObserver<T> {
    private final CompletableFuture<T> result = new CompletableFuture<>();

    CompletableFuture<T> result() {
        return result;
    }

    @Override
    public void onNext(T response) {
        result.complete(response);
    }

    @Override
    public void onError(Throwable failure) {
        result.completeExceptionally(failure);
    }

    @Override
    public void onCompleted() {
        result.completeExceptionally(new IllegalStateException("the response is empty"));
    }
}
