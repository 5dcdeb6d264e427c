package io.raftlog.broker.listener.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.raftlog.broker.api.ListOffsetsHandler;
import io.raftlog.broker.api.MemoryNode;
import io.raftlog.broker.cluster.OffsetPosition;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PeerRoutes;
import io.raftlog.partition.PartitionReplica.TimedOffset;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.ListOffsetsRequest;
import io.raftlog.protocol.v1.ListOffsetsResponse;
import io.raftlog.protocol.v1.ListedOffset;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Queries to the leaders of partitions that this node does not lead. */
class GrpcLeaderQueriesTest {
    private static final Duration DEADLINE = Duration.ofSeconds(30);
    /** With gRPC's own reconnect backoff, this many attempts would take several minutes. */
    private static final int CONNECTION_ATTEMPTS = 12;

    private final MemoryNode node = new MemoryNode();
    private final RegisteredTopic orders = node.topic("orders", 1);

    @Test
    void aRestartedNodeIsQueriedWithoutReconnectBackoff() throws Exception {
        AtomicInteger attempts = new AtomicInteger();
        ServerSocket away = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        var address = new NodeAddress("127.0.0.1", away.getLocalPort());
        Thread refusing = new Thread(() -> refuse(away, attempts));
        refusing.start();
        // This node has no replica, so it queries the other nodes.
        node.partitions.clear();
        try (GrpcLeaderQueries reads = new GrpcLeaderQueries(
                MemoryNode.NODE,
                node.metadata::image,
                new PeerRoutes(Map.of(clientAddress(2), address, clientAddress(3), address)),
                new ListOffsetsHandler(node.routing, DEADLINE, Runnable::run),
                node.fetch(1 << 20),
                realTime())) {
            await().atMost(DEADLINE).until(() -> {
                assertThat(query(reads))
                        .failsWithin(DEADLINE)
                        .withThrowableThat()
                        .withCauseInstanceOf(RequestException.class);
                return attempts.get() >= CONNECTION_ATTEMPTS;
            });
            away.close();
            refusing.join();

            Server back = NettyServerBuilder.forAddress(new InetSocketAddress(address.host(), address.port()))
                    .addService(new Leader())
                    .build()
                    .start();
            try {
                assertThat(query(reads)).succeedsWithin(DEADLINE).isEqualTo(new TimedOffset(42, -1));
            } finally {
                back.shutdownNow().awaitTermination(DEADLINE.toSeconds(), TimeUnit.SECONDS);
            }
        }
    }

    private CompletableFuture<TimedOffset> query(GrpcLeaderQueries reads) {
        return reads.offset(orders.partitionId(0), new OffsetPosition.LastStable());
    }

    private NodeAddress clientAddress(int nodeId) {
        return node.metadata.image().node(nodeId).orElseThrow().clientAddress();
    }

    /** Accepts, closes and counts connections until the server socket is closed. */
    private static void refuse(ServerSocket socket, AtomicInteger attempts) {
        try {
            while (true) {
                socket.accept().close();
                attempts.incrementAndGet();
            }
        } catch (IOException closed) {
            assertThat(socket.isClosed()).isTrue();
        }
    }

    private static RequestTimer realTime() {
        return (delay, action) -> {
            CompletableFuture<Void> later = CompletableFuture.runAsync(
                    action, CompletableFuture.delayedExecutor(delay.toMillis(), TimeUnit.MILLISECONDS));
            return () -> later.cancel(false);
        };
    }

    private static final class Leader extends BrokerGrpc.BrokerImplBase {
        @Override
        public void listOffsets(ListOffsetsRequest request, StreamObserver<ListOffsetsResponse> out) {
            out.onNext(ListOffsetsResponse.newBuilder()
                    .addPartitions(ListedOffset.newBuilder().setOffset(42).setTimestamp(-1))
                    .build());
            out.onCompleted();
        }
    }
}
