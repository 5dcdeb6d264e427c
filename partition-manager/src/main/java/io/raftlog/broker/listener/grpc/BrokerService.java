package io.raftlog.broker.listener.grpc;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.raftlog.broker.api.FetchReply;
import io.raftlog.broker.api.FetchRequest.Target;
import io.raftlog.broker.api.Handlers;
import io.raftlog.broker.cluster.OffsetPosition;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.partition.PartitionReplica.TimedOffset;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.AppendCopiesRequest;
import io.raftlog.protocol.v1.AppendCopiesResponse;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.Error;
import io.raftlog.protocol.v1.FetchPartition;
import io.raftlog.protocol.v1.FetchRequest;
import io.raftlog.protocol.v1.FetchResponse;
import io.raftlog.protocol.v1.FetchedPartition;
import io.raftlog.protocol.v1.InitProducerRequest;
import io.raftlog.protocol.v1.InitProducerResponse;
import io.raftlog.protocol.v1.ListOffsetsPartition;
import io.raftlog.protocol.v1.ListOffsetsRequest;
import io.raftlog.protocol.v1.ListOffsetsResponse;
import io.raftlog.protocol.v1.ListedOffset;
import io.raftlog.protocol.v1.ProduceRequest;
import io.raftlog.protocol.v1.ProduceResponse;
import io.raftlog.protocol.v1.TrimPartitionRequest;
import io.raftlog.protocol.v1.TrimPartitionResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Produces and fetches records.
 *
 * <p>Thread-safe.
 */
final class BrokerService extends BrokerGrpc.BrokerImplBase {
    private final Handlers handlers;
    private final int maxBytesPerStream;

    BrokerService(Handlers handlers, int maxBytesPerStream) {
        this.handlers = handlers;
        this.maxBytesPerStream = maxBytesPerStream;
    }

    @Override
    public StreamObserver<ProduceRequest> produce(StreamObserver<ProduceResponse> out) {
        return new ProduceStreamHandler(
                        handlers.produce(), (ServerCallStreamObserver<ProduceResponse>) out, maxBytesPerStream)
                .open();
    }

    @Override
    public void appendCopies(AppendCopiesRequest request, StreamObserver<AppendCopiesResponse> out) {
        Calls.answer(
                "appendCopies",
                out,
                () -> handlers.produce()
                        .copy(
                                CommonWire.partitionId(request.getPartition()),
                                request.getBatchesList().stream()
                                        .map(ByteStrings::arrayBacked)
                                        .toList()),
                next -> AppendCopiesResponse.newBuilder().setNextOffset(next).build(),
                error -> AppendCopiesResponse.newBuilder().setError(error).build());
    }

    @Override
    public void fetch(FetchRequest request, StreamObserver<FetchResponse> out) {
        CompletableFuture<FetchReply<ByteBuffer>> reply =
                Calls.guarded(() -> handlers.fetch().read(fetchRequest(request)));
        ServerCallStreamObserver<FetchResponse> call = (ServerCallStreamObserver<FetchResponse>) out;
        call.setOnCancelHandler(() -> {
            reply.cancel(false);
            reply.thenAccept(FetchReply::close);
        });
        call.setOnCloseHandler(() -> reply.thenAccept(FetchReply::close));
        reply.whenComplete((given, failure) -> {
            if (call.isCancelled()) {
                return;
            }
            call.onNext(given != null ? fetchResponse(given) : refuseAll(request, Calls.error("fetch", failure)));
            call.onCompleted();
        });
    }

    @Override
    public void listOffsets(ListOffsetsRequest request, StreamObserver<ListOffsetsResponse> out) {
        Calls.unary(
                "listOffsets",
                out,
                () -> {
                    List<CompletableFuture<ListedOffset>> each = request.getPartitionsList().stream()
                            .map(this::listOffset)
                            .toList();
                    return CompletableFuture.allOf(each.toArray(CompletableFuture[]::new))
                            .thenApply(done -> ListOffsetsResponse.newBuilder()
                                    .addAllPartitions(each.stream()
                                            .map(CompletableFuture::join)
                                            .toList())
                                    .build());
                },
                error -> ListOffsetsResponse.newBuilder()
                        .addAllPartitions(request.getPartitionsList().stream()
                                .map(asked -> ListedOffset.newBuilder()
                                        .setPartition(asked.getPartition())
                                        .setError(error)
                                        .build())
                                .toList())
                        .build());
    }

    @Override
    public void trimPartition(TrimPartitionRequest request, StreamObserver<TrimPartitionResponse> out) {
        Calls.answer(
                "trimPartition",
                out,
                () -> handlers.trim().handle(CommonWire.partitionId(request.getPartition()), request.getBeforeOffset()),
                logStart -> TrimPartitionResponse.newBuilder()
                        .setLogStartOffset(logStart)
                        .build(),
                error -> TrimPartitionResponse.newBuilder().setError(error).build());
    }

    @Override
    public void initProducer(InitProducerRequest request, StreamObserver<InitProducerResponse> out) {
        Calls.answer(
                "initProducer",
                out,
                () -> handlers.initProducer().handle(),
                producerId -> InitProducerResponse.newBuilder()
                        .setProducerId(producerId)
                        .build(),
                error -> InitProducerResponse.newBuilder().setError(error).build());
    }

    private static io.raftlog.broker.api.FetchRequest fetchRequest(FetchRequest wire) {
        return new io.raftlog.broker.api.FetchRequest(
                Duration.ofMillis(wire.getMaxWaitMs()),
                wire.getMinBytes(),
                wire.getMaxBytes(),
                wire.getPartitionsList().stream()
                        .map(asked -> new Target(
                                CommonWire.partitionId(asked.getPartition()), asked.getOffset(), asked.getMaxBytes()))
                        .toList());
    }

    private static FetchResponse fetchResponse(FetchReply<ByteBuffer> reply) {
        return FetchResponse.newBuilder()
                .addAllPartitions(
                        reply.partitions().stream().map(BrokerService::fetched).toList())
                .build();
    }

    private static FetchedPartition fetched(FetchReply.Fetched<ByteBuffer> fetched) {
        FetchedPartition.Builder wire = FetchedPartition.newBuilder()
                .setPartition(CommonWire.partitionId(fetched.partition()))
                .setHighWatermark(fetched.highWatermark())
                .setLogStartOffset(fetched.logStartOffset());
        if (fetched.batches() instanceof Answer.Given<ByteBuffer> given) {
            // The buffer no longer changes, so it need not be copied.
            wire.setBatches(UnsafeByteOperations.unsafeWrap(given.value()));
        } else if (fetched.batches() instanceof Answer.Refused<ByteBuffer> refused) {
            wire.setError(CommonWire.error(refused));
        } else {
            throw new AssertionError(fetched);
        }
        return wire.build();
    }

    private static FetchResponse refuseAll(FetchRequest request, Error error) {
        FetchResponse.Builder response = FetchResponse.newBuilder();
        for (FetchPartition asked : request.getPartitionsList()) {
            response.addPartitions(FetchedPartition.newBuilder()
                    .setPartition(asked.getPartition())
                    .setError(error));
        }
        return response.build();
    }

    private CompletableFuture<ListedOffset> listOffset(ListOffsetsPartition asked) {
        OffsetPosition position = switch (asked.getPositionCase()) {
            case EARLIEST -> new OffsetPosition.Earliest();
            case LATEST -> new OffsetPosition.LastStable();
            case HIGH_WATERMARK -> new OffsetPosition.Latest();
            case TIMESTAMP -> new OffsetPosition.AtTime(asked.getTimestamp());
            case POSITION_NOT_SET ->
                throw new InvalidRequestException("a position is missing: earliest, latest" + " or timestamp");
        };
        return handlers.listOffsets()
                .handle(CommonWire.partitionId(asked.getPartition()), position)
                .thenApply(answer -> listedOffset(asked, answer));
    }

    private static ListedOffset listedOffset(ListOffsetsPartition asked, Answer<TimedOffset> answer) {
        ListedOffset.Builder wire = ListedOffset.newBuilder().setPartition(asked.getPartition());
        if (answer instanceof Answer.Given<TimedOffset> given) {
            wire.setOffset(given.value().offset()).setTimestamp(given.value().timestamp());
        } else if (answer instanceof Answer.Refused<TimedOffset> refused) {
            wire.setError(CommonWire.error(refused));
        } else {
            throw new AssertionError(answer);
        }
        return wire.build();
    }
}
