package io.raftlog.broker.listener.grpc;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.ProduceRequest;
import io.raftlog.protocol.v1.ProduceResponse;
import java.nio.ByteBuffer;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** The client side of a produce stream. */
final class ProducerCall implements ClientResponseObserver<ProduceRequest, ProduceResponse> {
    private final BlockingQueue<ProduceResponse> responses = new LinkedBlockingQueue<>();
    final AtomicInteger ended = new AtomicInteger();
    private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
    private final StreamObserver<ProduceRequest> out;

    ProducerCall(Channel channel) {
        out = BrokerGrpc.newStub(channel).produce(this);
    }

    void send(ProduceRequest request) {
        out.onNext(request);
    }

    void send(long correlationId, PartitionId to, ByteBuffer batch) {
        send(ProduceRequest.newBuilder()
                .setCorrelationId(correlationId)
                .setPartition(to)
                .addBatches(UnsafeByteOperations.unsafeWrap(batch.duplicate()))
                .build());
    }

    void end() {
        out.onCompleted();
    }

    Status failure() throws Exception {
        return Status.fromThrowable(failure.get(MemoryGrpcServer.DEADLINE.toSeconds(), TimeUnit.SECONDS));
    }

    ProduceResponse nextResponse() throws InterruptedException {
        ProduceResponse response = responses.poll(MemoryGrpcServer.DEADLINE.toSeconds(), TimeUnit.SECONDS);
        if (response == null) {
            throw new AssertionError("no response");
        }
        return response;
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<ProduceRequest> call) {}

    @Override
    public void onNext(ProduceResponse response) {
        responses.add(response);
    }

    @Override
    public void onError(Throwable failed) {
        failure.complete(failed);
    }

    @Override
    public void onCompleted() {
        ended.incrementAndGet();
    }
}
