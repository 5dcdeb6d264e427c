package example.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import example.Shop;
import io.grpc.Context;
import io.grpc.ManagedChannelBuilder;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.junit.RaftlogCluster;
import io.raftlog.record.CompressionCodec;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;

@RaftlogCluster(nodes = 1)
class OwnGrpcTest {
    @Test
    void theApplicationsGrpcWorksBesideTheSdk(RaftlogClient client) throws Exception {
        var server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .addService(new HealthStatusManager().getHealthService())
                .build()
                .start();
        var channel = ManagedChannelBuilder.forAddress("127.0.0.1", server.getPort())
                .usePlaintext()
                .build();
        try {
            var health = HealthGrpc.newBlockingStub(channel).check(HealthCheckRequest.getDefaultInstance());

            assertThat(health.getStatus()).isEqualTo(ServingStatus.SERVING);
            assertThat(client.admin().listTopics().join()).isEmpty();
        } finally {
            channel.shutdownNow();
            server.shutdownNow();
        }
    }

    @Test
    void aCancelledCallOfTheApplicationDoesNotCancelThoseOfTheSdk(RaftlogClient client) throws Exception {
        var cancelled = Context.current().withCancellation();
        cancelled.cancel(null);

        var order = cancelled.call(() -> Shop.order(client, Serdes.string(), CompressionCodec.NONE));

        assertThat(order.value()).isEqualTo("2 teas");
    }
}
