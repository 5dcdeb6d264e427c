package io.raftlog.raft.transport;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.google.protobuf.BytesValue;
import com.google.protobuf.Int32Value;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.eventloop.EventLoops;
import io.raftlog.model.NodeAddress;
import io.raftlog.raft.ClusterNodes;
import io.raftlog.raft.HostConfigs;
import io.raftlog.raft.PeerPort;
import io.raftlog.raft.PeerSecurity;
import io.raftlog.raft.RaftLogPolicy;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.host.RaftHost;
import io.raftlog.tier.Slow;
import io.raftlog.tls.CertificateIdentity;
import io.raftlog.tls.CertifiedKey;
import io.raftlog.tls.ClusterAuthority;
import io.raftlog.tls.NodeKeys;
import io.raftlog.tls.TlsFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The real Raft ports of nodes with and without keys, and callers that are not what they claim to be. */
@Slow("real Raft ports, and TLS handshakes")
class PeerTlsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String MESSAGE = "for the other node only";

    /** The request is the id of its sender, and so is the response. */
    private static final PeerPort.Method<Int32Value, Int32Value> ECHO =
            new PeerPort.Method<>("echo", Int32Value.parser(), Int32Value.parser()).sentBy(Int32Value::getValue);

    private static final PeerPort.Method<BytesValue, BytesValue> ECHOES =
            new PeerPort.Method<>("echoes", BytesValue.parser(), BytesValue.parser());

    private final Instant now = Instant.now();
    private final ClusterAuthority authority = ClusterAuthority.create(now);
    private final Set<Integer> removed = ConcurrentHashMap.newKeySet();
    private final List<AutoCloseable> opened = new ArrayList<>();

    @TempDir
    private Path folder;

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    @Test
    void onlyTheCertificateOfTheNodeThatIsClaimedOpensThePort() throws Exception {
        TestNode node = start(1, authority, true);

        assertThat(identify(node, authority.issueNode("test", 2, now), 2).kind())
                .isEqualTo(FrameKind.REPLY);
        assertThat(identify(node, authority.issueNode("test", 2, now), 3)
                        .bytes()
                        .toStringUtf8())
                .isEqualTo("it claims to be node 3 with the certificate of node 2");
        for (CertifiedKey other : List.of(
                authority.issueUser("raftlog node 2", Duration.ofDays(1), now),
                authority.issueAdmin(now),
                authority.issueServer(List.of("localhost"), now),
                authority.issueNode("other", 2, now),
                authority.issueNode("test", 2, now.minus(Duration.ofDays(91))),
                ClusterAuthority.create(now).issueNode("test", 2, now))) {
            assertThatThrownBy(() -> identify(node, other, 2), "%s", other)
                    .isInstanceOf(IOException.class)
                    .isNotInstanceOf(SocketTimeoutException.class);
        }
    }

    @Test
    void aSecuredNodeAndOneWithoutKeysRefuseEachOtherAndSayWhy() throws Exception {
        TestNode secured = start(1, authority, true);
        TestNode keyless = start(2, Optional.empty(), false);

        assertThatThrownBy(() -> keyless.open(secured)).hasMessageContaining("set security.file on node 2");
        assertThatThrownBy(() -> secured.open(keyless)).hasMessageContaining("that node has no keys");
    }

    @Test
    void aPlainConnectionStaysOpenUntilItsCallerIsToldWhyItIsRefused() throws Exception {
        var tls = new PeerTls("test", start(1, authority, true));
        var loops = new EventLoops(1);
        opened.add(loops::release);
        var accepted = new CompletableFuture<FrameSocket>();
        PeerListener.Handshakes unchecked = socket -> {
            accepted.complete(socket);
            return (kind, payload) -> CompletableFuture.completedFuture(new Frame.Payload.Bytes(payload));
        };
        try (var listener = PeerListener.open(
                        new InetSocketAddress("127.0.0.1", 0), tls, unchecked, NodeBudgets.ofHeap(), loops);
                Socket caller = Wire.connect(listener.address())) {
            FrameSocket frames = accepted.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);

            tls.closeForbidden();

            assertThat(tls.forbids(frames)).isTrue();
            Wire.write(caller, Wire.identify(2));
            assertThat(Wire.read(caller).kind()).isEqualTo(FrameKind.REPLY);
        }
    }

    @Test
    void nodesWithDifferentCasDoNotFallBackToPlain() throws Exception {
        TestNode one = start(1, authority, false);
        TestNode two = start(2, ClusterAuthority.create(now), false);

        assertThatThrownBy(() -> one.open(two)).hasMessageContaining("all nodes need the same security.file");
    }

    @Test
    void aNodeDoesNotTakeAnotherForTheOneThatItCalls() throws Exception {
        TestNode one = start(1, authority, true);
        TestNode impostor = new TestNode(3, Optional.of(keys(2, authority)), true);

        assertThatThrownBy(() -> one.open(impostor)).hasMessageContaining("node 3 with the certificate of node 2");
    }

    @Test
    void requiringTlsEndsThePlainConnectionsAndNoOthers() throws Exception {
        TestNode one = start(1, authority, false);
        TestNode two = start(2, authority, false);
        TestNode keyless = start(3, Optional.empty(), false);
        var encrypted = two.open(one);
        var plainIn = keyless.open(one);
        var plainOut = one.open(keyless);
        assertThat(keyless.call(one, 3)).isEqualTo(3);
        assertThat(two.sawOpenPeer).isTrue();
        assertThat(one.sawOpenPeer)
                .as("only a node with a certificate is believed")
                .isFalse();

        one.requiresTls = true;

        assertThatThrownBy(() -> keyless.call(one, 3)).hasCauseInstanceOf(IOException.class);
        assertEnds(plainIn);
        assertEnds(plainOut);
        assertEchoes(encrypted);
    }

    @Test
    void theWireShowsAMessageOnlyWithoutKeys() throws Exception {
        assertThat(wireBetween(start(1, Optional.empty(), false), start(2, Optional.empty(), false)))
                .contains(MESSAGE);
        assertThat(wireBetween(start(3, authority, true), start(4, authority, true)))
                .doesNotContain(MESSAGE);
    }

    /** A relay adds its bytes to the last ones that each end reads before it begins TLS, so that both are in one buffer. */
    @Test
    void bytesSentBeforeTlsNeverPassForBytesWithinIt() throws Exception {
        TestNode one = start(1, authority, true);
        TestNode two = start(2, authority, true);
        var forgedStream = new ByteArrayOutputStream();
        forgedStream.write(Wire.preamble());
        forgedStream.write(Wire.bytesOf(Wire.identify(2)));
        forgedStream.write(Wire.bytesOf(Frame.ofText(FrameKind.STREAM, 0, ECHOES.name())));
        var served = new AtomicBoolean();
        one.port.serveStreams(ECHOES, stream -> served.set(true));

        // After the caller's query and its ClientHello: a stream in the name of the caller.
        relay(two, one, new Insertion(1, forgedStream.toByteArray()), Insertion.NONE);
        assertThatThrownBy(() -> two.port.open(1, ECHOES, TIMEOUT)).isInstanceOf(IOException.class);
        // After the listener's answer to the query: that it accepts plain nodes.
        relay(two, one, Insertion.NONE, new Insertion(0, new byte[] {1, 1, 1, 1, 1}));
        assertThatThrownBy(() -> two.port.open(1, ECHOES, TIMEOUT)).isInstanceOf(IOException.class);

        assertThat(served).isFalse();
        assertThat(two.sawOpenPeer).isFalse();
        assertEchoes(one.open(two));
    }

    /** Bytes that a relay appends to one of its reads, which are numbered from 0. */
    private record Insertion(int afterRead, ByteString bytes) {
        static final Insertion NONE = new Insertion(0, ByteString.EMPTY);

        Insertion(int afterRead, byte[] bytes) {
            this(afterRead, ByteString.copyFrom(bytes));
        }
    }

    /** Has a message echoed through a relay, and returns the bytes of both directions. */
    private String wireBetween(TestNode caller, TestNode called) throws Exception {
        List<ByteArrayOutputStream> directions = relay(caller, called, Insertion.NONE, Insertion.NONE);
        try (var stream = caller.port.open(called.id, ECHOES, TIMEOUT)) {
            assertEchoes(stream);
        }
        assertThat(directions).hasSizeGreaterThan(1);
        return directions.stream().map(bytes -> bytes.toString(ISO_8859_1)).collect(Collectors.joining());
    }

    /** Routes the caller's new connections through a relay, and returns the bytes that pass it in each direction. */
    private List<ByteArrayOutputStream> relay(TestNode caller, TestNode called, Insertion forth, Insertion back)
            throws IOException {
        ExecutorService threads = Executors.newCachedThreadPool();
        opened.add(threads::shutdown);
        List<ByteArrayOutputStream> directions = new CopyOnWriteArrayList<>();
        var relay = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
        opened.add(relay);
        threads.submit(() -> {
            while (true) {
                Socket one = relay.accept();
                var other = new Socket(InetAddress.getLoopbackAddress(), called.address.getPort());
                threads.submit(() -> copy(one, other, forth, directions));
                threads.submit(() -> copy(other, one, back, directions));
            }
        });
        caller.port.addNode(new RaftMember(called.id, new NodeAddress("127.0.0.1", relay.getLocalPort())));
        return directions;
    }

    private static int copy(Socket from, Socket to, Insertion insertion, List<ByteArrayOutputStream> copies)
            throws IOException {
        var copy = new ByteArrayOutputStream();
        copies.add(copy);
        try (to) {
            byte[] buffer = new byte[8_192];
            for (int count, read = 0; (count = from.getInputStream().read(buffer)) >= 0; read++) {
                copy.write(buffer, 0, count);
                ByteString added = read == insertion.afterRead() ? insertion.bytes() : ByteString.EMPTY;
                to.getOutputStream()
                        .write(ByteString.copyFrom(buffer, 0, count)
                                .concat(added)
                                .toByteArray());
            }
        }
        return copy.size();
    }

    @Test
    void aRemovedNodeLosesItsStreamsAndCalls() throws Exception {
        TestNode one = start(1, authority, true);
        TestNode two = start(2, authority, true);
        var stream = two.open(one);
        assertThat(two.call(one, 2)).isEqualTo(2);

        removed.add(2);

        assertEnds(stream);
        assertThatThrownBy(() -> two.call(one, 2)).hasMessageContaining("not a node of the cluster");
        assertThatThrownBy(() -> two.open(one)).hasMessageContaining("not a node of the cluster");
    }

    @Test
    void aCallThatNamesAnotherSenderIsRefused() throws Exception {
        TestNode one = start(1, authority, true);
        TestNode two = start(2, authority, true);

        assertThatThrownBy(() -> two.call(one, 3)).hasMessageContaining("another sender than node 2");
    }

    @Test
    void newConnectionsWorkInEachStageOfARotationAndOldOnesUntilTheirCaIsRemoved() throws Exception {
        TestNode one = start(1, authority, true);
        TestNode two = start(2, authority, true);
        TestNode behind = start(3, authority, true);
        var fromBehind = behind.open(one);
        var toBehind = one.open(behind);

        ClusterAuthority newIssues = rotate(rotate(authority, one, two), one, two);
        assertEchoes(fromBehind);
        assertEchoes(toBehind);
        var withNewCa = two.open(one);
        rotate(newIssues, one, two);

        assertEnds(fromBehind);
        assertEnds(toBehind);
        assertEchoes(withNewCa);
        assertThatThrownBy(() -> behind.open(one)).hasMessageContaining("unknown CA");
    }

    /** Takes the next step on one node after the other, and checks that they can connect after each. */
    private ClusterAuthority rotate(ClusterAuthority stage, TestNode one, TestNode two) throws IOException {
        ClusterAuthority next = stage.rotate(now);
        for (TestNode node : List.of(one, two)) {
            Files.writeString(file(node.id), next.toPem());
            assertThat(node.keys.orElseThrow().refresh(now)).isTrue();
            assertEchoes(one.open(two));
            assertEchoes(two.open(one));
        }
        return next;
    }

    @Test
    void closingFreesAWriterThatIsBlocked() throws Exception {
        TestNode one = start(1, authority, true);
        TestNode two = start(2, authority, true);
        var done = new CountDownLatch(1);
        opened.add(0, done::countDown);
        one.port.serveStreams(ECHOES, unread -> Awaitility.await().forever().until(() -> done.getCount() == 0));
        var stream = two.open(one);
        // The message is larger than the buffers of both sockets, and the other end reads nothing.
        var large = BytesValue.of(com.google.protobuf.ByteString.copyFrom(new byte[16 << 20]));
        var send = new FutureTask<>(() -> assertThatThrownBy(() -> stream.send(large))
                .isInstanceOf(IOException.class)
                .isNotInstanceOf(SocketTimeoutException.class));
        Thread writer = Thread.ofPlatform().start(send);
        Awaitility.await().atMost(TIMEOUT).until(() -> writer.getState() == Thread.State.TIMED_WAITING);

        assertTimeoutPreemptively(TIMEOUT, stream::close);

        assertThat(send).succeedsWithin(TIMEOUT);
    }

    private static void assertEchoes(PeerPort.Stream<BytesValue, BytesValue> stream) throws IOException {
        var message = BytesValue.of(com.google.protobuf.ByteString.copyFromUtf8(MESSAGE));
        stream.send(message);
        assertThat(stream.receive()).isEqualTo(message);
    }

    /** Keeps the stream in use while it waits, because an idle stream would end by its timeout. */
    private static void assertEnds(PeerPort.Stream<BytesValue, BytesValue> stream) {
        Awaitility.await("the end of the stream")
                .atMost(TIMEOUT)
                .untilAsserted(() -> assertThatThrownBy(() -> assertEchoes(stream))
                        .isInstanceOf(IOException.class)
                        .isNotInstanceOf(SocketTimeoutException.class));
    }

    /** Connects with TLS, as any program could, and returns the reply to the claim to be the given node. */
    private Frame identify(TestNode node, CertifiedKey key, int claimedId) throws Exception {
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        store.setKeyEntry("own", key.key(), new char[0], key.chain().toArray(Certificate[]::new));
        store.setCertificateEntry("ca", authority.certificates().get(0));
        KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
        keys.init(store, new char[0]);
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        try (Socket socket = context.getSocketFactory().createSocket("127.0.0.1", node.address.getPort())) {
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            socket.getOutputStream().write(Wire.preamble());
            socket.getInputStream().skipNBytes(1);
            Wire.write(socket, Wire.identify(claimedId));
            return Wire.read(socket);
        }
    }

    private TestNode start(int nodeId, ClusterAuthority ca, boolean requiresTls) throws IOException {
        return start(nodeId, Optional.of(keys(nodeId, ca)), requiresTls);
    }

    private TestNode start(int nodeId, Optional<NodeKeys> keys, boolean requiresTls) throws IOException {
        return new TestNode(nodeId, keys, requiresTls);
    }

    private NodeKeys keys(int nodeId, ClusterAuthority ca) throws IOException {
        Files.writeString(file(nodeId), ca.toPem());
        return new NodeKeys(
                TlsFiles.of(file(nodeId)), new CertificateIdentity.Node("test", nodeId), Set.of("localhost"), now);
    }

    private Path file(int nodeId) {
        return folder.resolve(nodeId + ".pem");
    }

    private final class TestNode implements ClusterNodes, PeerSecurity {
        private final int id;
        private final Optional<NodeKeys> keys;
        private final PeerPort port;
        private final InetSocketAddress address;
        private volatile boolean requiresTls;
        private volatile boolean sawOpenPeer;

        TestNode(int id, Optional<NodeKeys> keys, boolean requiresTls) throws IOException {
            this.id = id;
            this.keys = keys;
            this.requiresTls = requiresTls;
            var config = HostConfigs.of(
                    id,
                    folder.resolve("raft-" + id),
                    new NodeAddress("127.0.0.1", 0),
                    TIMEOUT,
                    (reason, cause) -> {
                        throw new AssertionError(reason, cause);
                    },
                    RaftLogPolicy.DEFAULT,
                    this);
            RaftHost host = RaftHost.start(config, group -> {
                throw new AssertionError(group);
            });
            opened.add(host);
            this.address = host.raftServer().getServerRpc().getInetSocketAddress();
            this.port = host.peers().port();
            port.serveCalls(ECHO, CompletableFuture::completedFuture);
            port.serveStreams(ECHOES, stream -> {
                while (true) {
                    stream.send(stream.receive());
                }
            });
        }

        PeerPort.Stream<BytesValue, BytesValue> open(TestNode other) throws IOException {
            port.addNode(other.member());
            var stream = port.open(other.id, ECHOES, TIMEOUT);
            opened.add(stream);
            return stream;
        }

        int call(TestNode other, int sender) throws Exception {
            port.addNode(other.member());
            return port.call(other.id, ECHO, Int32Value.of(sender), TIMEOUT)
                    .get()
                    .getValue();
        }

        private RaftMember member() {
            return new RaftMember(id, new NodeAddress("127.0.0.1", address.getPort()));
        }

        @Override
        public String clusterId() {
            return "test";
        }

        @Override
        public boolean contains(int nodeId) {
            return !removed.contains(nodeId);
        }

        @Override
        public boolean wasRemoved(int nodeId) {
            return removed.contains(nodeId);
        }

        @Override
        public Optional<UUID> metadataGroup() {
            return Optional.empty();
        }

        @Override
        public PeerSecurity security() {
            return this;
        }

        @Override
        public Optional<NodeKeys> keys() {
            return keys;
        }

        @Override
        public boolean requiresTls() {
            return requiresTls;
        }

        @Override
        public void peerAcceptsPlain() {
            sawOpenPeer = true;
        }
    }
}
