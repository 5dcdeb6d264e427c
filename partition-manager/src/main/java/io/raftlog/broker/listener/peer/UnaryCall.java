package io.raftlog.broker.listener.peer;

import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/** The response to a unary call that this node makes, as a future. */
final class UnaryCall<T> implements StreamObserver<T> {
    private final CompletableFuture<T> answer = new CompletableFuture<>();

    CompletableFuture<T> answer() {
        return answer;
    }

    @Override
    public void onNext(T response) {
        answer.complete(response);
    }

    @Override
    public void onError(Throwable failure) {
        answer.completeExceptionally(failure);
    }

    @Override
    public void onCompleted() {
        answer.completeExceptionally(new IllegalStateException("the response is empty"));
    }
}
