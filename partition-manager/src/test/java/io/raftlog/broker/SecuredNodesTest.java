package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static io.raftlog.protocol.v1.SecurityMode.ENFORCE;
import static io.raftlog.protocol.v1.SecurityMode.OBSERVE;
import static io.raftlog.protocol.v1.SecurityMode.OPEN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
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
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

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
        var transport = (Logger) LoggerFactory.getLogger("io.raftlog.raft.transport.PeerTls");
        var log = new ListAppender<ILoggingEvent>();
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        transport.addAppender(log);
        transport.setLevel(Level.INFO);
        try (var writer = new SteadyWriter(nodes, id)) {
            for (int step = 1; step <= 3; step++) {
                ClusterAuthority next = nodes.authority().rotate(Instant.now());
                List<X509Certificate> before = served(next);
                install(next);
                eventually().until(() -> served(next).stream().noneMatch(before::contains));
                nodes.renewClients();
                writer.awaitMore(10);
            }
            eventually()
                    .until(() ->
                            log.list.stream().anyMatch(line -> line.getMessage().contains("was removed")));
            writer.awaitMore(100);
        } finally {
            transport.setLevel(null);
            transport.detachAppender(log);
        }

        for (int nodeId : nodes.runningIds()) {
            assertThat(nodes.status(nodeId).getPeersList()).hasSize(2).noneMatch(PeerStatus::getSuspected);
            assertThat(nodes.replica(nodeId, id).orElseThrow().getLeaderEpoch()).isEqualTo(epoch);
        }
        // This node has only ever seen the new CA.
        nodes.startNode(4);
    }

    @Test
    @LongRunning("a node reads its files every 10 s")
    void removingACaEndsTheSessionsOfItsCertificatesAndNoOthers() throws Exception {
        nodes.withKafka().secured();
        ClusterAuthority old = nodes.authority();
        ClusterAuthority newIssues = old.rotate(Instant.now()).rotate(Instant.now());
        install(newIssues);
        nodes.start().createPartition(RawKafkaClient.TOPIC);
        var port = new SecuredKafkaPort(nodes, 1);
        port.createUser("shop");
        Duration day = Duration.ofDays(1);
        try (RawKafkaClient oldAdmin = port.connect(old.issueAdmin(Instant.now()));
                RawKafkaClient oldUser = port.connect(old.issueUser("shop", day, Instant.now()));
                RawKafkaClient newUser = port.connect(newIssues.issueUser("shop", day, Instant.now()));
                RawKafkaClient withPassword = port.loggedIn("shop")) {
            for (RawKafkaClient client : List.of(oldAdmin, oldUser, newUser, withPassword)) {
                assertThat(SecuredKafkaPort.describeTopic(client)).isEqualTo(Errors.NONE);
            }

            install(newIssues.rotate(Instant.now()));

            assertThat(oldAdmin.isClosed()).isTrue();
            assertThat(oldUser.isClosed()).isTrue();
            assertThat(SecuredKafkaPort.describeTopic(newUser)).isEqualTo(Errors.NONE);
            assertThat(SecuredKafkaPort.describeTopic(withPassword)).isEqualTo(Errors.NONE);
        }
    }

    private void install(ClusterAuthority authority) throws IOException {
        Path written = Files.writeString(folder.resolve("next.pem"), authority.toPem());
        Files.move(written, nodes.securityFile(), StandardCopyOption.ATOMIC_MOVE);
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
