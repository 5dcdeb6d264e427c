package io.raftlog.client.internal.routing;

import static io.raftlog.client.fake.Conditions.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.model.NodeAddress;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ConnectionsTest {
    private static final NodeAddress USED = new NodeAddress("127.0.0.1", 9401);
    private static final NodeAddress UNUSED = new NodeAddress("127.0.0.1", 9402);

    private final Connections connections = new Connections("test", new ClusterBinding(null), ClientSecurity.NONE);

    @AfterEach
    void close() {
        connections.close();
    }

    @Test
    void theNumberOfConnectionsIsBounded() {
        NodeConnection used = connections.to(USED);
        NodeConnection unused = connections.to(UNUSED);

        for (int port = 1; port <= 500; port++) {
            connections.to(new NodeAddress("made-up.example.org", port));
            connections.to(USED);
        }

        await().until(() -> connections.count() <= 64);
        assertThat(unused.isClosed()).isTrue();
        assertThat(used.isClosed()).isFalse();
        assertThat(connections.to(USED)).isSameAs(used);
        assertThat(connections.to(UNUSED)).isNotSameAs(unused);
    }
}
