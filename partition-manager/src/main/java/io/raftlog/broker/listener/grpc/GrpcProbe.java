package io.raftlog.broker.listener.grpc;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.GetNodeStatusRequest;
import io.raftlog.protocol.v1.GetNodeStatusResponse;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Finds out which node serves a client port. */
public final class GrpcProbe {
    private GrpcProbe() {}

    /**
     * Checks that the expected node serves the address. Returns empty if it does, and otherwise a description of the
     * server that responded. Blocks up to the timeout.
     *
     * @throws IOException if there is no valid response
     */
    public static Optional<String> mismatch(InetSocketAddress address, String clusterId, int nodeId, Duration timeout)
            throws IOException {
        ManagedChannel channel = NettyChannelBuilder.forAddress(address)
                .usePlaintext()
                .userAgent("raftlog-address-check")
                .directExecutor()
                .disableRetry()
                .build();
        try {
            GetNodeStatusResponse status = ClusterGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS)
                    .getNodeStatus(GetNodeStatusRequest.getDefaultInstance());
            if (status.hasError()) {
                throw new IOException("no status: " + status.getError().getMessage());
            }
            return status.getClusterId().equals(clusterId) && status.getNodeId() == nodeId
                    ? Optional.empty()
                    : Optional.of("node " + status.getNodeId() + " of " + status.getClusterId() + " responds there");
        } catch (StatusRuntimeException e) {
            throw new IOException("no valid gRPC response: " + e.getStatus().getCode(), e);
        } finally {
            channel.shutdownNow();
        }
    }
}
