package io.raftlog.broker;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.FetchPartition;
import io.raftlog.protocol.v1.FetchRequest;
import io.raftlog.protocol.v1.FetchedPartition;
import io.raftlog.protocol.v1.GroupsGrpc;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.ProduceRequest;
import io.raftlog.protocol.v1.ProduceResponse;
import io.raftlog.protocol.v1.SecurityGrpc;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.Record;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import io.raftlog.record.RecordBatches;
import io.raftlog.tls.CertifiedKey;
import io.raftlog.tls.ClusterAuthority;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** A plain gRPC client: no retries, no routing. */
final class TestClient implements AutoCloseable {
    private static final int MAX_MESSAGE_BYTES = 64 << 20;
    private static final long TIMEOUT_SECONDS = 30;

    private final ManagedChannel channel;

    TestClient(NodeAddress address) {
        this(address, InsecureChannelCredentials.create());
    }

    /** Connects with TLS, and logs in with a certificate of the admin. */
    static TestClient asAdmin(NodeAddress address, ClusterAuthority authority) {
        return withKey(address, authority, authority.issueAdmin(Instant.now()));
    }

    static TestClient withKey(NodeAddress address, ClusterAuthority authority, CertifiedKey key) {
        try {
            return new TestClient(
                    address,
                    TlsChannelCredentials.newBuilder()
                            .trustManager(bytes(authority.certificatesPem()))
                            .keyManager(bytes(key.chainPem()), bytes(key.keyPem()))
                            .build());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static InputStream bytes(String pem) {
        return new ByteArrayInputStream(pem.getBytes(StandardCharsets.US_ASCII));
    }

    TestClient(NodeAddress address, ChannelCredentials credentials) {
        channel = NettyChannelBuilder.forAddress(address.host(), address.port(), credentials)
                .maxInboundMessageSize(MAX_MESSAGE_BYTES)
                .build();
    }

    ManagedChannel channel() {
        return channel;
    }

    ClusterGrpc.ClusterBlockingStub cluster() {
        return ClusterGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    BrokerGrpc.BrokerBlockingStub broker() {
        return BrokerGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    SecurityGrpc.SecurityBlockingStub security() {
        return SecurityGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    GroupsGrpc.GroupsBlockingStub groups() {
        return GroupsGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    /** Sends a batch on a new stream. The future fails if the stream fails. */
    CompletableFuture<ProduceResponse> send(long correlationId, PartitionId partition, ByteBuffer batch) {
        var result = new CompletableFuture<ProduceResponse>();
        StreamObserver<ProduceRequest> requests = BrokerGrpc.newStub(channel)
                .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .produce(new StreamObserver<>() {
                    @Override
                    public void onNext(ProduceResponse response) {
                        result.complete(response);
                    }

                    @Override
                    public void onError(Throwable failure) {
                        result.completeExceptionally(failure);
                    }

                    @Override
                    public void onCompleted() {
                        result.completeExceptionally(new IllegalStateException("the stream ended without a response"));
                    }
                });
        requests.onNext(ProduceRequest.newBuilder()
                .setCorrelationId(correlationId)
                .setPartition(partition)
                .addBatches(UnsafeByteOperations.unsafeWrap(batch))
                .build());
        return result.whenComplete((response, failure) -> requests.onCompleted());
    }

    ProduceResponse produce(PartitionId partition, ByteBuffer batch) {
        return send(1, partition, batch).join();
    }

    FetchedPartition fetch(PartitionId partition, long offset, int maxWaitMs) {
        return fetch(partition, offset, 0, maxWaitMs);
    }

    FetchedPartition fetch(PartitionId partition, long offset, int leaderEpoch, int maxWaitMs) {
        return broker().fetch(FetchRequest.newBuilder()
                        .setMaxWaitMs(maxWaitMs)
                        .setMinBytes(1)
                        .setMaxBytes(1 << 20)
                        .addPartitions(FetchPartition.newBuilder()
                                .setPartition(partition)
                                .setOffset(offset)
                                .setLeaderEpoch(leaderEpoch)
                                .setMaxBytes(1 << 20))
                        .build())
                .getPartitions(0);
    }

    static PartitionId partition(ByteString topicId, int partition) {
        return PartitionId.newBuilder()
                .setTopicId(topicId)
                .setPartition(partition)
                .build();
    }

    /**
     * Builds a batch whose records all have the current time, because retention would delete records with old times.
     */
    static ByteBuffer batch(long producerId, int baseSequence, String... values) {
        RecordBatchBuilder builder = new RecordBatchBuilder(CompressionCodec.NONE, 1 << 20);
        long nowMs = System.currentTimeMillis();
        for (String value : values) {
            if (!builder.tryAppend(nowMs, null, UTF_8.encode(value), List.of())) {
                throw new IllegalArgumentException("batch is full");
            }
        }
        return builder.build(producerId, (short) (producerId < 0 ? -1 : 0), baseSequence);
    }

    /** Every value in the batches, as {@code offset=value}. */
    static List<String> read(ByteString batches) {
        List<String> values = new ArrayList<>();
        for (RecordBatch batch : RecordBatches.in(batches.asReadOnlyByteBuffer())) {
            for (Record record : batch.records(1 << 20)) {
                ByteBuffer value = record.value();
                values.add(record.offset() + "=" + (value == null ? "" : UTF_8.decode(value)));
            }
        }
        return values;
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
