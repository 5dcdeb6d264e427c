package io.raftlog.broker.listener.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.v1.Error;
import io.raftlog.protocol.v1.FetchResponse;
import io.raftlog.protocol.v1.FetchedPartition;
import io.raftlog.protocol.v1.Leader;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ListenerAddressesTest {
    private final ListenerAddresses inside =
            new ListenerAddresses(node -> node == 1 ? Optional.of(new NodeAddress("inside", 2)) : Optional.empty());

    @Test
    void aLeaderHintNamesTheAddressOfTheListener() {
        assertThat(inside.translate(hint(1, "outside", 1))).isEqualTo(hint(1, "inside", 2));
    }

    @Test
    void aLeaderWithoutTheListenerIsNamedWithoutAnAddress() {
        assertThat(inside.translate(hint(2, "outside", 1))).isEqualTo(hint(2, "", 0));
    }

    private static FetchResponse hint(int node, String host, int port) {
        Leader.Builder leader =
                Leader.newBuilder().setNodeId(node).setHost(host).setPort(port);
        return FetchResponse.newBuilder()
                .addPartitions(FetchedPartition.newBuilder().setHighWatermark(7))
                .addPartitions(FetchedPartition.newBuilder()
                        .setError(Error.newBuilder().setLeader(leader)))
                .build();
    }
}
