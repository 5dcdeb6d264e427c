package io.raftlog.broker.listener.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.raftlog.broker.access.Authorizer;
import io.raftlog.broker.access.Permission;
import io.raftlog.broker.api.MemoryNode;
import io.raftlog.broker.runtime.ListEntries;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.budget.MemoryPool;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.AppendCopiesRequest;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.CallHeaders;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.CreateTopicRequest;
import io.raftlog.protocol.v1.CreateTopicResponse;
import io.raftlog.protocol.v1.FetchPartition;
import io.raftlog.protocol.v1.FetchRequest;
import io.raftlog.protocol.v1.FetchResponse;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.GetNodeStatusRequest;
import io.raftlog.protocol.v1.GroupsGrpc;
import io.raftlog.protocol.v1.InitProducerRequest;
import io.raftlog.protocol.v1.ListGroupConfigsRequest;
import io.raftlog.protocol.v1.ListOffsetsPartition;
import io.raftlog.protocol.v1.ListOffsetsRequest;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.ProduceResponse;
import io.raftlog.record.RecordBatch;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The real gRPC listener, with handlers in memory. */
class GrpcListenerTest {
    private MemoryGrpcServer server;

    @BeforeEach
    void start() throws Exception {
        server = new MemoryGrpcServer(1 << 20);
    }

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void aProducedBatchIsFetchedByteForByte() throws Exception {
        ByteBuffer batch = MemoryNode.batch(1_000);
        ProducerCall producer = new ProducerCall(server.channel);
        producer.send(7, server.id, batch);

        ProduceResponse produced = producer.nextResponse();
        FetchResponse fetched = server.broker().fetch(fetch(server.id, 0, 0));

        assertThat(produced.getCorrelationId()).isEqualTo(7);
        assertThat(produced.hasError()).isFalse();
        ByteBuffer found = fetched.getPartitions(0).getBatches().asReadOnlyByteBuffer();
        // Skip the batch's prefix, in which the node has set the offset and the leader epoch.
        assertThat(found.position(RecordBatch.PREFIX_BYTES)).isEqualTo(batch.position(RecordBatch.PREFIX_BYTES));
        assertThat(fetched.getPartitions(0).getHighWatermark()).isEqualTo(1);
        await().atMost(MemoryGrpcServer.DEADLINE).until(() -> server.node.fetchMemory.usedBytes() == 0);
    }

    @Test
    void repeatedAndUnknownFieldsAreLimitedBeforeTheyAreParsed() {
        int count = ListEntries.MAX + 1;
        var unknown = UnknownFieldSet.Field.newBuilder();
        IntStream.range(0, count).forEach(unknown::addVarint);
        // Field 1 is in the schema, but is sent with the wrong wire type, so protobuf treats it as unknown.
        var nested = PartitionId.newBuilder()
                .setUnknownFields(UnknownFieldSet.newBuilder()
                        .addField(1, unknown.build())
                        .build());

        for (AppendCopiesRequest.Builder request : List.of(
                AppendCopiesRequest.newBuilder().addAllBatches(Collections.nCopies(count, ByteString.EMPTY)),
                AppendCopiesRequest.newBuilder().setPartition(nested))) {
            assertThatThrownBy(() -> server.broker().appendCopies(request.build()))
                    .hasMessageContainingAll("RESOURCE_EXHAUSTED", "repeated or unknown fields");
        }
    }

    @Test
    void withoutMemoryOnlyARequestWithManyEntriesIsRefused() {
        MemoryPool memory = server.node.budgets.requests();
        memory.lease(this).resize(memory.capacity());
        var cluster = ClusterGrpc.newBlockingStub(server.channel);
        IntFunction<GetMetadataRequest> request = topics -> GetMetadataRequest.newBuilder()
                .addAllTopics(Collections.nCopies(topics, "orders"))
                .build();

        assertThat(cluster.getMetadata(request.apply(ListEntries.CONTROL)).hasError())
                .isFalse();
        assertThatThrownBy(() -> cluster.getMetadata(request.apply(ListEntries.CONTROL + 1)))
                .hasMessageContainingAll("UNAVAILABLE", "max.in.flight.bytes");
    }

    @Test
    void aCallForAnotherClusterIsRefused() {
        CreateTopicRequest request =
                CreateTopicRequest.newBuilder().setName("made").build();

        assertThatThrownBy(() -> stubFor("other").createTopic(request)).hasMessageContaining("FAILED_PRECONDITION");

        assertThat(server.node.metadata.image().topic("made")).isEmpty();
        assertThat(stubFor("c").createTopic(request).hasError()).isFalse();
    }

    private ClusterGrpc.ClusterBlockingStub stubFor(String clusterId) {
        Metadata headers = new Metadata();
        headers.put(CallHeaders.CLUSTER_ID, clusterId);
        return ClusterGrpc.newBlockingStub(server.channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    @Test
    void aCancelledFetchStopsWaiting() {
        Context.CancellableContext caller = Context.current().withCancellation();
        caller.run(() -> BrokerGrpc.newStub(server.channel).fetch(fetch(server.id, 0, 30_000), new Ignore<>()));
        await().atMost(MemoryGrpcServer.DEADLINE).until(() -> server.partition.waiting() == 1);

        caller.cancel(null);

        await().atMost(MemoryGrpcServer.DEADLINE).until(() -> server.partition.waiting() == 0);
    }

    @Test
    void theRequestOfACancelledCallIsCountedUntilItsHandlerIsDone() throws Exception {
        CompletableFuture<Void> commit = server.node.holdProposals();
        var request =
                CreateTopicRequest.newBuilder().setName("made").putConfigs("retention.ms", "1" + " ".repeat(10_000));
        var call = ClusterGrpc.newFutureStub(server.channel).createTopic(request.build());
        await().atMost(MemoryGrpcServer.DEADLINE).until(() -> !server.node.proposed.isEmpty());

        call.cancel(true);
        awaitEarlierFrames();

        assertThat(server.node.budgets.requests().usedBytes()).isGreaterThan(10_000);
        commit.complete(null);
        await().atMost(MemoryGrpcServer.DEADLINE)
                .until(() -> server.node.budgets.requests().usedBytes() == 0);
    }

    @Test
    void bulkCallsRunOneAtATimeAndACancelledOneIsDroppedWhileItWaits() throws Exception {
        BlockingQueue<String> results = new LinkedBlockingQueue<>();
        server.close();
        server = new MemoryGrpcServer(1 << 20, Authorizer.ALLOW_ALL, new NodeMeter() {
            @Override
            public void recordResponse(String method, String code) {
                if (method.equals("ListGroupConfigs")) {
                    results.add(code);
                }
            }
        });
        CompletableFuture<Void> commit = server.node.holdProposals();
        var stub = GroupsGrpc.newFutureStub(server.channel);
        var running = stub.listGroupConfigs(ListGroupConfigsRequest.getDefaultInstance());
        await().atMost(MemoryGrpcServer.DEADLINE).until(() -> !server.node.proposed.isEmpty());
        var waiting = stub.listGroupConfigs(ListGroupConfigsRequest.getDefaultInstance());
        awaitEarlierFrames();

        waiting.cancel(true);

        assertThat(results.poll(MemoryGrpcServer.DEADLINE.toSeconds(), TimeUnit.SECONDS))
                .isEqualTo(ErrorCode.TIMED_OUT.label());
        commit.complete(null);
        assertThat(running.get().hasError()).isFalse();
    }

    @Test
    void aFloodOfSlowCallsLeavesThreadsForFetches() throws Exception {
        var started = new CompletableFuture<Void>();
        var released = new CompletableFuture<Void>();
        Authorizer slowToDescribe = (caller, permission) -> {
            if (permission.operation() == Permission.Operation.DESCRIBE) {
                started.complete(null);
                released.join();
            }
            return true;
        };
        server.close();
        server = new MemoryGrpcServer(1 << 20, slowToDescribe, NodeMeter.NONE, 2);
        var flood = IntStream.range(0, 20)
                .mapToObj(call ->
                        ClusterGrpc.newFutureStub(server.channel).getMetadata(GetMetadataRequest.getDefaultInstance()))
                .toList();
        started.join();

        try {
            assertThat(server.broker()
                            .fetch(fetch(server.id, 0, 0))
                            .getPartitions(0)
                            .hasError())
                    .isFalse();
        } finally {
            released.complete(null);
        }
        for (var call : flood) {
            assertThat(call.get().hasError()).isFalse();
        }
    }

    /** The server has one connection and one handler thread, so it answers this call after the frames before it. */
    private void awaitEarlierFrames() {
        assertThat(stubFor("c")
                        .getMetadata(GetMetadataRequest.getDefaultInstance())
                        .hasError())
                .isFalse();
    }

    @Test
    void theClusterServiceReturnsTopicsErrorsAndStatus() {
        ClusterGrpc.ClusterBlockingStub cluster = ClusterGrpc.newBlockingStub(server.channel);

        CreateTopicResponse created = cluster.createTopic(CreateTopicRequest.newBuilder()
                .setName("made")
                .setPartitions(2)
                .putConfigs("max.message.bytes", "4096")
                .build());
        CreateTopicResponse refused = cluster.createTopic(
                CreateTopicRequest.newBuilder().setName("a/b").build());
        var metadata = cluster.getMetadata(GetMetadataRequest.newBuilder()
                .addTopics("made")
                .addTopics("mode")
                .build());
        var status = cluster.getNodeStatus(GetNodeStatusRequest.getDefaultInstance());

        assertThat(created.getTopic().getPartitionsCount()).isEqualTo(2);
        assertThat(created.getTopic().getConfigsMap()).containsEntry("max.message.bytes", "4096");
        assertThat(refused.getError().getCode()).isEqualTo(ErrorCode.INVALID_NAME.id());
        assertThat(metadata.getNodesList()).extracting(info -> info.getPort()).containsExactly(9401, 9402, 9403);
        assertThat(metadata.getTopics(0).getTopicId())
                .isEqualTo(created.getTopic().getTopicId());
        assertThat(metadata.getTopics(1).getError().getHint()).contains("made");
        assertThat(status.getReady()).isTrue();
        assertThat(status.getNotices(0).getCode()).isEqualTo(ErrorCode.STORAGE_FULL.id());
        assertThat(status.getNotices(0).getHint()).isEqualTo("free space");
        assertThat(status.getQuarantined(0).getPartition()).isEqualTo(server.id);
        assertThat(status.getQuarantined(0).getReason()).isEqualTo("its log is short");
        assertThat(status.getReplicas(0).getPartition()).isEqualTo(server.id);
        assertThat(status.getReplicas(0).getWritable()).isTrue();
    }

    @Test
    void offsetsAndProducerIdsAreTranslated() {
        server.partition.append(MemoryNode.batch(10));

        var listed = server.broker()
                .listOffsets(ListOffsetsRequest.newBuilder()
                        .addPartitions(ListOffsetsPartition.newBuilder()
                                .setPartition(server.id)
                                .setLatest(true))
                        .addPartitions(ListOffsetsPartition.newBuilder()
                                .setPartition(server.id)
                                .setTimestamp(0))
                        .build());
        var withoutPosition = server.broker()
                .listOffsets(ListOffsetsRequest.newBuilder()
                        .addPartitions(ListOffsetsPartition.newBuilder().setPartition(server.id))
                        .build());
        var producer = server.broker().initProducer(InitProducerRequest.getDefaultInstance());

        assertThat(listed.getPartitions(0).getOffset()).isEqualTo(1);
        assertThat(listed.getPartitions(1).getTimestamp()).isEqualTo(1_000);
        assertThat(withoutPosition.getPartitions(0).getError().getCode()).isEqualTo(ErrorCode.INVALID_REQUEST.id());
        assertThat(producer.getProducerId()).isPositive();
    }

    @Test
    void aQueryOfOffsetsThatRepeatsAPartitionTooOftenIsRefused() {
        var entry = ListOffsetsPartition.newBuilder()
                .setPartition(server.id)
                .setLatest(true)
                .build();

        var listed = server.broker()
                .listOffsets(ListOffsetsRequest.newBuilder()
                        .addAllPartitions(Collections.nCopies(9, entry))
                        .build());

        assertThat(listed.getPartitionsList())
                .map(one -> one.getError().getCode())
                .containsOnly(ErrorCode.INVALID_REQUEST.id());
    }

    @Test
    void aFetchThatRepeatsAPartitionTooOftenIsRefused() {
        FetchRequest once = fetch(server.id, 0, 0);

        var fetched = server.broker()
                .fetch(once.toBuilder()
                        .addAllPartitions(Collections.nCopies(8, once.getPartitions(0)))
                        .build());

        assertThat(fetched.getPartitionsList())
                .map(one -> one.getError().getCode())
                .containsOnly(ErrorCode.INVALID_REQUEST.id());
    }

    @Test
    void garbageOnThePortDoesNotAffectOtherClients() throws Exception {
        byte[] garbage = new byte[100_000];
        new Random(42).nextBytes(garbage);
        try (Socket socket = new Socket("127.0.0.1", server.port())) {
            OutputStream out = socket.getOutputStream();
            out.write(garbage);
            out.flush();
        } catch (IOException refused) {
            assertThat(refused).isNotNull(); // The connection may break while writing.
        }

        assertThat(server.broker()
                        .initProducer(InitProducerRequest.getDefaultInstance())
                        .hasError())
                .isFalse();
    }

    private static FetchRequest fetch(PartitionId id, long offset, int maxWaitMs) {
        return FetchRequest.newBuilder()
                .setMaxWaitMs(maxWaitMs)
                .setMinBytes(1)
                .setMaxBytes(1 << 20)
                .addPartitions(FetchPartition.newBuilder()
                        .setPartition(id)
                        .setOffset(offset)
                        .setMaxBytes(1 << 20))
                .build();
    }

    private static final class Ignore<T> implements StreamObserver<T> {
        @Override
        public void onNext(T value) {}

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
    }
}
