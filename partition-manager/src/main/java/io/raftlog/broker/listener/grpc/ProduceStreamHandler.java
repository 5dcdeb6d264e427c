package io.raftlog.broker.listener.grpc;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.Caller;
import io.raftlog.broker.api.Endpoint;
import io.raftlog.partition.AppendResult;
import io.raftlog.protocol.v1.ProduceRequest;
import io.raftlog.protocol.v1.ProduceResponse;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * One producer's stream. It requests the next message only while unanswered bytes, unanswered batches and unread
 * responses stay below their limits. Beyond a limit the producer has to wait (back-pressure).
 *
 * <p>gRPC calls it from one thread at a time; responses come from any thread and are written under the lock.
 */
final class ProduceStreamHandler implements StreamObserver<ProduceRequest> {
    private static final int MOST_UNANSWERED = 4096;
    private static final int MOST_BATCHES = 64;
    /** Memory of a request besides its batch. */
    private static final int OVERHEAD_BYTES = 256;

    private final Api api;
    private final Endpoint<ProduceRequest, List<CompletableFuture<AppendResult.Appended>>> endpoint;
    private final Caller caller;
    private final ServerCallStreamObserver<ProduceResponse> out;
    private final int maxBytes;
    private long bytes;
    private int unanswered;
    private boolean nextAskedFor;
    private boolean noMoreRequests;
    private boolean closed;

    ProduceStreamHandler(
            Api api,
            Endpoint<ProduceRequest, List<CompletableFuture<AppendResult.Appended>>> endpoint,
            Caller caller,
            ServerCallStreamObserver<ProduceResponse> out,
            int maxBytes) {
        this.api = api;
        this.endpoint = endpoint;
        this.caller = caller;
        this.out = out;
        this.maxBytes = maxBytes;
    }

    /** To be called before gRPC's call to the service returns. */
    ProduceStreamHandler open() {
        out.disableAutoRequest();
        out.setOnCancelHandler(this::close);
        out.setOnReadyHandler(this::askForNext);
        askForNext();
        return this;
    }

    @Override
    public void onNext(ProduceRequest request) {
        int count = request.getBatchesCount();
        if (count == 0 || count > MOST_BATCHES) {
            refuse(count + " batches in one request, not 1 to " + MOST_BATCHES);
            return;
        }
        synchronized (this) {
            nextAskedFor = false;
            request.getBatchesList().forEach(batch -> bytes += weight(batch));
            unanswered += count;
        }
        api.call(endpoint, caller, request)
                .exceptionally(failure -> Collections.nCopies(count, CompletableFuture.failedFuture(failure)))
                .thenAccept(results -> {
                    for (int i = 0; i < count; i++) {
                        int weight = weight(request.getBatches(i));
                        long correlationId = request.getCorrelationId() + i;
                        results.get(i)
                                .whenComplete((appended, failure) -> answer(
                                        weight,
                                        (failure == null ? response(appended) : response(failure))
                                                .setCorrelationId(correlationId)
                                                .build()));
                    }
                });
        askForNext();
    }

    private static int weight(ByteString batch) {
        return batch.size() + OVERHEAD_BYTES;
    }

    /** Ends the stream: an invalid request has no batches to which an error could be matched. */
    private synchronized void refuse(String why) {
        if (!closed) {
            closed = true;
            api.countMalformed(endpoint.name(), Status.Code.INVALID_ARGUMENT.name());
            out.onError(Status.INVALID_ARGUMENT.withDescription(why).asRuntimeException());
        }
    }

    @Override
    public synchronized void onCompleted() {
        noMoreRequests = true;
        completeIfDone();
    }

    @Override
    public void onError(Throwable failure) {
        close();
    }

    private synchronized void answer(int weight, ProduceResponse response) {
        bytes -= weight;
        unanswered--;
        if (closed) {
            return;
        }
        out.onNext(response);
        completeIfDone();
        askForNext();
    }

    private synchronized void askForNext() {
        if (!nextAskedFor
                && !noMoreRequests
                && !closed
                && bytes < maxBytes
                && unanswered < MOST_UNANSWERED
                && out.isReady()) {
            nextAskedFor = true;
            out.request(1);
        }
    }

    private synchronized void close() {
        closed = true;
    }

    private synchronized void completeIfDone() {
        if (noMoreRequests && unanswered == 0 && !closed) {
            closed = true;
            out.onCompleted();
        }
    }

    private static ProduceResponse.Builder response(AppendResult.Appended appended) {
        return ProduceResponse.newBuilder()
                .setBaseOffset(appended.baseOffset())
                .setDuplicate(appended.duplicate())
                .setLogStartOffset(appended.logStartOffset());
    }

    private ProduceResponse.Builder response(Throwable failure) {
        return ProduceResponse.newBuilder().setError(GrpcEndpoints.error(endpoint.name(), failure));
    }
}
