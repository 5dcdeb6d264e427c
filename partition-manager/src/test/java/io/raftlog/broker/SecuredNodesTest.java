package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static io.raftlog.protocol.v1.SecurityMode.ENFORCE;
import static io.raftlog.protocol.v1.SecurityMode.OBSERVE;
import static io.raftlog.protocol.v1.SecurityMode.OPEN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.broker.config.NodeStartException;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.PeerStatus;
import io.raftlog.protocol.v1.SecurityMode;
import io.raftlog.protocol.v1.SetSecurityModeRequest;
import io.raftlog.protocol.v1.SetSecurityModeResponse;
import io.raftlog.protocol.v1.WhoAmIRequest;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import io.raftlog.tls.ClusterAuthority;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes that begin with keys, get them, or replace them. */
class SecuredNodesTest {
    private static final Map<String, String> NO_KEYS = Map.of("security.file", "");

    @TempDir
    private Path folder;

    private TestCluster nodes;

    @BeforeEach
    void create() {
        nodes = new TestCluster(folder, 3);
    }

    @AfterEach
    void close() {
        nodes.close();
    }

    @Test
    @Slow("three nodes, of which one is wiped")
    void aNewClusterWithKeysEnforcesAndTakesBackOnlyNodesWithKeys() throws Exception {
        nodes.secured().start();
        assertMode(ENFORCE);
        PartitionId id = nodes.createPartition("orders");
        nodes.append(id, "a");
        nodes.stop(3);

        assertThatThrownBy(() -> nodes.launch(3, NO_KEYS))
                .isInstanceOf(NodeStartException.class)
                .hasMessageContaining("was secured");
        nodes.files(3).wipe();
        nodes.start().awaitStable();

        assertMode(ENFORCE);
        nodes.stop(1);
        nodes.append(id, "b");
        assertThat(nodes.readAll(id)).containsExactly("0=a", "1=b");
    }

    @Test
    @LongRunning("four nodes, which are restarted one by one")
    void aRunningClusterGetsKeysWithoutAnOutageAndNodesJoinInEachMode() throws Exception {
        PartitionId id = nodes.start().createPartition("orders");
        try (var writer = new SteadyWriter(nodes, id)) {
            nodes.secured();
            restart(1, writer);
            // Two of the three voters have no keys, and node 4 learns from node 1 that it may talk to them.
            nodes.startNode(4);
            assertMode(OPEN);
            assertThat(setMode(OBSERVE).getError().getMessage()).contains("nodes [2, 3] have no keys");

            restart(2, writer);
            restart(3, writer);
            assertThat(setMode(OBSERVE).hasError()).isFalse();
            assertMode(OBSERVE);

            // The wiped node replays a history that begins in the mode open.
            nodes.stop(2);
            nodes.files(2).wipe();
            nodes.start().awaitStable();
            assertMode(OBSERVE);
            writer.awaitMore(10);

            List<String> written = writer.stop();
            assertThat(nodes.endOffset(id)).isEqualTo(written.size());
        }
    }

    @Test
    @LongRunning("nodes read their file only every 10 s")
    void theCaIsReplacedUnderLoadAndNoNodeNotices() throws Exception {
        PartitionId id =
                nodes.secured().with(TestCluster.STEADY_LEADERS).start().createPartition("orders");
        int epoch = nodes.replica(1, id).orElseThrow().getLeaderEpoch();
        try (var writer = new SteadyWriter(nodes, id)) {
            for (int step = 1; step <= 3; step++) {
                ClusterAuthority next = nodes.authority().rotate(Instant.now());
                List<X509Certificate> before = served(next);
                Path written = Files.writeString(folder.resolve("next.pem"), next.toPem());
                Files.move(written, nodes.securityFile(), StandardCopyOption.ATOMIC_MOVE);
                eventually().until(() -> served(next).stream().noneMatch(before::contains));
                writer.awaitMore(10);
            }
        }

        for (int nodeId : nodes.runningIds()) {
            assertThat(nodes.status(nodeId).getPeersList()).hasSize(2).noneMatch(PeerStatus::getSuspected);
            assertThat(nodes.replica(nodeId, id).orElseThrow().getLeaderEpoch()).isEqualTo(epoch);
        }
        // This node has only ever seen the new CA.
        nodes.startNode(4);
    }

    /** Returns the certificate that each node shows to a new client. */
    private List<X509Certificate> served(ClusterAuthority trusted) throws Exception {
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        for (X509Certificate ca : trusted.certificates()) {
            store.setCertificateEntry("ca-" + store.size(), ca);
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        List<X509Certificate> served = new ArrayList<>();
        for (int nodeId : nodes.runningIds()) {
            int port = nodes.node(nodeId).address().port();
            try (var socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", port)) {
                served.add((X509Certificate) socket.getSession().getPeerCertificates()[0]);
            }
        }
        return served;
    }

    private void restart(int nodeId, SteadyWriter writer) throws Exception {
        nodes.stop(nodeId);
        writer.awaitMore(10);
        nodes.startNode(nodeId);
        nodes.awaitStable();
        writer.awaitMore(10);
    }

    private SetSecurityModeResponse setMode(SecurityMode mode) {
        return nodes.client(1)
                .security()
                .setSecurityMode(
                        SetSecurityModeRequest.newBuilder().setMode(mode).build());
    }

    private void assertMode(SecurityMode mode) {
        assertThat(nodes.runningIds())
                .extracting(nodeId -> nodes.client(nodeId)
                        .security()
                        .whoAmI(WhoAmIRequest.getDefaultInstance())
                        .getMode())
                .containsOnly(mode);
    }
}
