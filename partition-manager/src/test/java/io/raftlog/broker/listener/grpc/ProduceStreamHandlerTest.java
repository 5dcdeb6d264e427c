package io.raftlog.broker.listener.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Status;
import io.raftlog.broker.api.MemoryNode;
import io.raftlog.model.Quota;
import io.raftlog.model.QuotaEntity;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.InitProducerRequest;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.ProduceRequest;
import io.raftlog.protocol.v1.ProduceResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests a produce stream over a real gRPC connection. */
class ProduceStreamHandlerTest {
    private static final int STREAM_BYTES = 300_000;

    private MemoryGrpcServer server;

    @BeforeEach
    void start() throws Exception {
        server = new MemoryGrpcServer(STREAM_BYTES);
    }

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void aRefusedBatchLeavesTheStreamOpenForTheNext() throws Exception {
        ProducerCall producer = new ProducerCall(server.channel);
        ByteBuffer broken = MemoryNode.batch(10);
        broken.put(20, (byte) ~broken.get(20));

        producer.send(1, server.id, broken);
        producer.send(
                2,
                PartitionId.newBuilder()
                        .setTopicId(ByteString.copyFromUtf8("short"))
                        .build(),
                MemoryNode.batch(1));
        producer.send(3, server.id, MemoryNode.batch(10));

        assertThat(producer.nextResponse().getError().getCode()).isEqualTo(ErrorCode.CORRUPT_BATCH.id());
        assertThat(producer.nextResponse().getError().getCode()).isEqualTo(ErrorCode.INVALID_REQUEST.id());
        assertThat(producer.nextResponse().hasError()).isFalse();
    }

    @Test
    void aStreamIsNotReadWhileItsInFlightBytesAreAtTheLimit() throws Exception {
        server.partition.holdBack = true;
        ProducerCall producer = new ProducerCall(server.channel);
        for (int i = 0; i < 10; i++) {
            producer.send(i, server.id, MemoryNode.batch(100_000));
        }

        await().atMost(MemoryGrpcServer.DEADLINE).until(() -> server.partition.heldBack() == 3);
        server.partition.holdBack = false;
        server.partition.release();

        for (int i = 0; i < 10; i++) {
            assertThat(producer.nextResponse().hasError()).isFalse();
        }
        assertThat(server.partition.heldBack()).isZero();
    }

    @Test
    void bufferedRequestsAreReadTogetherUpToTheQuotaOfAQuarterOfASecond() {
        var everyone = new QuotaEntity(null, QuotaEntity.DEFAULT);
        server.quotas.put(everyone, new Quota(everyone, 400_000, 0));
        server.partition.holdBack = true;
        ProducerCall producer = new ProducerCall(server.channel);
        // A new bucket credits half a second, so this batch pauses the stream for a little over 100 ms.
        producer.send(0, server.id, MemoryNode.batch(240_000));
        await().atMost(MemoryGrpcServer.DEADLINE).until(() -> server.partition.heldBack() == 1);
        server.partition.release();
        for (int i = 1; i <= 10; i++) {
            producer.send(i, server.id, MemoryNode.batch(30_000));
        }
        await().atMost(MemoryGrpcServer.DEADLINE)
                .until(() -> server.node.budgets.requests().usedBytes() > 300_000);

        // The first of these requests already pauses the stream again.
        server.quotaNanos.set(Duration.ofMillis(105).toNanos());

        await().atMost(MemoryGrpcServer.DEADLINE).until(() -> server.partition.heldBack() >= 4);
        // The server's only thread answers this call after the requests that it has read.
        server.broker().initProducer(InitProducerRequest.getDefaultInstance());
        assertThat(server.partition.heldBack()).isEqualTo(4);
    }

    @Test
    void aHalfClosedStreamCompletesAfterItsLastResponse() throws Exception {
        server.partition.holdBack = true;
        ProducerCall producer = new ProducerCall(server.channel);
        producer.send(1, server.id, MemoryNode.batch(10));
        await().atMost(MemoryGrpcServer.DEADLINE).until(() -> server.partition.heldBack() == 1);
        producer.end();
        // This call uses the same connection and server thread, so its response shows that the server has handled the
        // end of the stream.
        server.broker().initProducer(InitProducerRequest.getDefaultInstance());

        server.partition.release();

        assertThat(producer.nextResponse().getCorrelationId()).isEqualTo(1);
        await().atMost(MemoryGrpcServer.DEADLINE).until(() -> producer.ended.get() == 1);
    }

    @Test
    void eachBatchOfARequestGetsItsOwnResponse() throws Exception {
        ProducerCall producer = new ProducerCall(server.channel);
        producer.send(ProduceRequest.newBuilder()
                .setCorrelationId(7)
                .setPartition(server.id)
                .addBatches(UnsafeByteOperations.unsafeWrap(MemoryNode.batch(10)))
                .addBatches(ByteString.copyFromUtf8("no batch"))
                .addBatches(UnsafeByteOperations.unsafeWrap(MemoryNode.batch(10)))
                .build());

        List<ProduceResponse> responses = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            responses.add(producer.nextResponse());
        }
        producer.end();
        responses.sort(Comparator.comparingLong(ProduceResponse::getCorrelationId));
        assertThat(responses).extracting(ProduceResponse::getCorrelationId).containsExactly(7L, 8L, 9L);
        assertThat(responses.get(0).getBaseOffset()).isZero();
        assertThat(responses.get(1).getError().getCode()).isEqualTo(ErrorCode.INVALID_RECORD.id());
        assertThat(responses.get(2).getBaseOffset()).isEqualTo(1);
    }

    @Test
    void aRequestWithoutBatchesOrWithTooManyEndsTheStream() throws Exception {
        for (int count : List.of(0, 65)) {
            ProducerCall producer = new ProducerCall(server.channel);
            producer.send(ProduceRequest.newBuilder()
                    .setPartition(server.id)
                    .addAllBatches(Collections.nCopies(count, ByteString.EMPTY))
                    .build());

            assertThat(producer.failure().getCode()).isEqualTo(Status.Code.INVALID_ARGUMENT);
        }
    }

    @Test
    void noRequestIsAppendedAfterOneThatEndedTheStream() throws Exception {
        server.partition.holdBack = true;
        ProducerCall producer = new ProducerCall(server.channel);
        // This batch pauses the stream, so that the next two requests are read together.
        producer.send(0, server.id, MemoryNode.batch(STREAM_BYTES));
        await().atMost(MemoryGrpcServer.DEADLINE).until(() -> server.partition.heldBack() == 1);
        producer.send(ProduceRequest.newBuilder().setPartition(server.id).build());
        producer.send(2, server.id, MemoryNode.batch(30_000));
        await().atMost(MemoryGrpcServer.DEADLINE)
                .until(() -> server.node.budgets.requests().usedBytes() > STREAM_BYTES + 30_000);

        server.partition.release();

        assertThat(producer.failure().getCode()).isEqualTo(Status.Code.INVALID_ARGUMENT);
        // The server's only thread answers this call after the requests that it has read.
        server.broker().initProducer(InitProducerRequest.getDefaultInstance());
        assertThat(server.partition.heldBack()).isZero();
    }
}
