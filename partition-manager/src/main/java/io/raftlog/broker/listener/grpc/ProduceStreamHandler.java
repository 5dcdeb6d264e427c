package io.raftlog.broker.listener.grpc;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.ClientQuotas.Direction;
import io.raftlog.broker.api.ClientQuotas.Pacer;
import io.raftlog.broker.api.Endpoint;
import io.raftlog.partition.AppendResult;
import io.raftlog.protocol.v1.ProduceRequest;
import io.raftlog.protocol.v1.ProduceResponse;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * One producer's stream. It requests further messages only while in-flight bytes, in-flight batches and unread
 * responses are below their limits (back-pressure), and while no quota pauses the connection.
 *
 * <p>It requests all messages that have already arrived at once, as far as those limits allow. Each request is a round
 * trip to the network thread. With one for each message, a backlog on a busy node would wait in the stream, and each
 * batch would find its partition idle and pay for a Raft entry of its own.
 *
 * <p>gRPC calls this class from one thread at a time. Responses come from any thread and are written under the lock.
 */
final class ProduceStreamHandler implements StreamObserver<ProduceRequest> {
    private static final int MAX_IN_FLIGHT = 4096;
    private static final int MAX_BATCHES = 64;
    /** The memory that a batch takes in addition to its bytes. */
    private static final int OVERHEAD_BYTES = 256;

    private final Api api;
    private final Endpoint<ProduceRequest, List<CompletableFuture<AppendResult.Appended>>> endpoint;
    private final Caller caller;
    private final ServerCallStreamObserver<ProduceResponse> out;
    private final int maxBytes;
    private final CallBudget call = CallBudget.current();
    private final Pacer pacer = call.pacer(Direction.PRODUCE);
    private long bytes;
    private int inFlight;
    /** The number of messages that gRPC has been asked for, and has not delivered yet. */
    private int requested;

    private boolean throttled;
    private boolean halfClosed;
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

    /** Starts reading the stream. Call this before the service method returns to gRPC. */
    ProduceStreamHandler open() {
        out.disableAutoRequest();
        out.setOnCancelHandler(this::close);
        out.setOnReadyHandler(this::requestNext);
        requestNext();
        return this;
    }

    @Override
    public void onNext(ProduceRequest request) {
        if (isClosed()) {
            return; // gRPC still delivers the messages that were requested together with a refused one.
        }
        int count = request.getBatchesCount();
        if (count == 0 || count > MAX_BATCHES) {
            refuse(count + " batches in one request, not 1 to " + MAX_BATCHES);
            return;
        }
        pacer.charge(caller, request.getSerializedSize());
        CompletableFuture<Void> answered = call.retainRequestUntil(new CompletableFuture<>());
        synchronized (this) {
            requested--;
            request.getBatchesList().forEach(batch -> bytes += weight(batch));
            inFlight += count;
        }
        api.call(endpoint, caller, request)
                .exceptionally(failure -> Collections.nCopies(count, CompletableFuture.failedFuture(failure)))
                .thenAccept(results -> {
                    CompletableFuture.allOf(results.toArray(CompletableFuture[]::new))
                            .whenComplete((done, failure) -> answered.complete(null));
                    for (int i = 0; i < count; i++) {
                        int weight = weight(request.getBatches(i));
                        long correlationId = request.getCorrelationId() + i;
                        results.get(i)
                                .whenComplete((appended, failure) -> respond(
                                        weight,
                                        (failure == null ? response(appended) : response(failure))
                                                .setCorrelationId(correlationId)
                                                .build()));
                    }
                });
        requestNext();
    }

    private static int weight(ByteString batch) {
        return batch.size() + OVERHEAD_BYTES;
    }

    /** Fails the whole stream, because an invalid request has no batches to which an error could be attached. */
    private synchronized void refuse(String reason) {
        if (!closed) {
            closed = true;
            api.countMalformed(endpoint.name(), Status.Code.INVALID_ARGUMENT.name());
            out.onError(Status.INVALID_ARGUMENT.withDescription(reason).asRuntimeException());
        }
    }

    @Override
    public synchronized void onCompleted() {
        halfClosed = true;
        completeIfDone();
    }

    @Override
    public void onError(Throwable failure) {
        close();
    }

    private synchronized void respond(int weight, ProduceResponse response) {
        bytes -= weight;
        inFlight--;
        if (closed) {
            return;
        }
        out.onNext(response);
        completeIfDone();
        requestNext();
    }

    private synchronized void requestNext() {
        if (requested > 0
                || throttled
                || halfClosed
                || closed
                || bytes >= maxBytes
                || inFlight >= MAX_IN_FLIGHT
                || !out.isReady()) {
            return;
        }
        Duration delay = pacer.delay(caller);
        if (delay.isZero()) {
            int buffered = call.bufferedRequests(
                    (MAX_IN_FLIGHT - inFlight) / MAX_BATCHES, api.quotas().maxProduceBytes(caller, maxBytes - bytes));
            requested = Math.max(1, buffered);
            out.request(requested);
        } else {
            throttled = true;
            call.afterPause(delay, this::endPause);
        }
    }

    private synchronized void endPause() {
        throttled = false;
        requestNext();
    }

    private synchronized boolean isClosed() {
        return closed;
    }

    private synchronized void close() {
        closed = true;
    }

    private synchronized void completeIfDone() {
        if (halfClosed && inFlight == 0 && !closed) {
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
