package io.raftlog.raft.transport;

import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import io.raftlog.common.ThrottledLog;
import io.raftlog.common.Throwables;
import io.raftlog.protocol.Names;
import io.raftlog.raft.PeerSecurity;
import io.raftlog.tls.CertificateIdentity;
import io.raftlog.tls.NodeKeys;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the connections of the Raft port, with mutual TLS if both nodes have keys. A caller with keys first asks the
 * listener whether it has keys too, as with PostgreSQL's {@code SSLRequest}. A failed handshake never leads to a plain
 * connection.
 *
 * <pre>
 * caller                       listener
 * 'Q'                     ─►                                         only if the caller has keys
 *                         ◄─   1 if it has keys, else 0
 * TLS 1.3 handshake       ◄►                                         only if both have keys
 *                         ◄─   1 if it accepts plain nodes, else 0   only with TLS
 * {@link Preamble}, frames        ─►
 * </pre>
 *
 * <p>Thread-safe.
 */
final class PeerTls {
    private static final Logger LOG = LoggerFactory.getLogger(PeerTls.class);
    private static final int QUERY = 'Q';

    /** The first byte of a TLS handshake record (RFC 8446, section 5.1). */
    private static final int TLS_HANDSHAKE = 0x16;

    /** The timeout of a TLS handshake, and of each read around it. The first handshake of a JVM loads hundreds of classes. */
    private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(10);

    private static final String[] PROTOCOLS = {"TLSv1.3"};
    private static final String[] CIPHER_SUITES = {"TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384"};

    private final String clusterId;
    private final PeerSecurity security;
    private final HostResolver resolver = new HostResolver(InetAddress::getByName);
    private final HandshakeLimiter limiter = new HandshakeLimiter(System::nanoTime);
    private final ThrottledLog refusals = new ThrottledLog(LOG::warn, System::nanoTime);

    /** The plain connections of a node with keys, which it must close when the cluster requires TLS. */
    private final Set<FrameSocket> plain = ConcurrentHashMap.newKeySet();

    /** The encrypted connections, which must be closed when the CA of the other node is no longer trusted. */
    private final Map<FrameSocket, NodeKeys.Trust> encrypted = new ConcurrentHashMap<>();

    PeerTls(String clusterId, PeerSecurity security) {
        this.clusterId = clusterId;
        this.security = security;
    }

    /**
     * Connects and sends the {@link Preamble}. After the name is resolved, it blocks for at most two seconds unless the
     * other node begins a TLS handshake.
     */
    FrameSocket connect(InetSocketAddress address, EventLoop loop) throws IOException {
        // Resolve the host name for each connection, because its address may have changed.
        InetAddress host = resolver.resolve(address.getHostString());
        FrameSocket socket = FrameSocket.connect(new InetSocketAddress(host, address.getPort()), loop);
        try {
            Optional<NodeKeys> keys = security.keys();
            if (keys.isPresent() && hasKeys(socket)) {
                SSLEngine engine = keys.get().raftContext().createSSLEngine(host.getHostAddress(), address.getPort());
                engine.setUseClientMode(true);
                handshakeAsCaller(socket, engine, keys.get());
            } else if (security.requiresTls()) {
                throw new IOException("that node has no keys, and this one requires TLS; set security.file there, or"
                        + " let a new node join an open cluster with security=off");
            } else {
                trackAdmitted(socket);
            }
            Preamble.write(socket);
            socket.setTimeout(Duration.ZERO);
            return socket;
        } catch (IOException | RuntimeException e) {
            socket.close();
            throw e;
        }
    }

    private static boolean hasKeys(FrameSocket socket) throws IOException {
        socket.setTimeout(Duration.ofMillis(FrameSocket.CONNECT_TIMEOUT_MS));
        write(socket, QUERY);
        return readFlag(socket);
    }

    private void handshakeAsCaller(FrameSocket socket, SSLEngine engine, NodeKeys keys) throws IOException {
        try {
            handshake(socket, engine, keys);
            // In TLS 1.3 the caller finishes first, so a refusal of its certificate arrives with this read.
            if (readFlag(socket)) {
                security.peerAcceptsPlain();
            }
        } catch (SSLException e) {
            throw new IOException(describe(e), e);
        }
    }

    /** The JDK's message about an unknown CA names only its own classes. Other messages may quote a certificate. */
    private static String describe(SSLException failure) {
        Throwable cause = failure.getCause() == null ? null : failure.getCause().getCause();
        return cause instanceof CertPathBuilderException
                ? "its certificate is from an unknown CA; all nodes need the same security.file or raft.tls.ca"
                : "the TLS handshake failed: " + Names.printable(Throwables.message(failure));
    }

    private static boolean readFlag(FrameSocket socket) throws IOException {
        int flag = read(socket);
        if (flag > 1) {
            throw new IOException("not a raftlog node: unexpected byte %02x".formatted(flag));
        }
        return flag == 1;
    }

    private static int read(FrameSocket socket) throws IOException {
        return socket.read(unread -> unread.isReadable() ? unread.readUnsignedByte() : null);
    }

    private static int peek(FrameSocket socket) throws IOException {
        return socket.read(unread -> unread.isReadable() ? unread.getUnsignedByte(unread.readerIndex()) : null);
    }

    private static void write(FrameSocket socket, int value) throws IOException {
        socket.write(Unpooled.wrappedBuffer(new byte[] {(byte) value}));
    }

    /**
     * Performs the listener's part, up to the {@link Preamble}. A plain connection passes even if TLS is required,
     * so that {@link PeerAdmission} can tell the caller why it is refused.
     */
    void accept(FrameSocket socket) throws IOException {
        socket.setTimeout(HANDSHAKE_TIMEOUT);
        Optional<NodeKeys> keys = security.keys();
        if (peek(socket) == QUERY) {
            read(socket);
            write(socket, keys.isPresent() ? 1 : 0);
        }
        if (peek(socket) == TLS_HANDSHAKE && keys.isPresent()) {
            limiter.await(socket);
            SSLEngine engine = keys.get().raftContext().createSSLEngine();
            engine.setUseClientMode(false);
            try {
                handshake(socket, engine, keys.get());
            } catch (SSLException e) {
                refusals.log("refusing " + hostOf(socket) + " on the Raft port: " + describe(e));
                throw e;
            }
            write(socket, security.requiresTls() ? 0 : 1);
        }
        Preamble.check(socket);
        socket.setTimeout(Duration.ZERO);
    }

    private static String hostOf(FrameSocket socket) {
        return socket.remoteAddress().getAddress().getHostAddress();
    }

    private void handshake(FrameSocket socket, SSLEngine engine, NodeKeys keys) throws IOException {
        SSLParameters parameters = new SSLParameters(CIPHER_SUITES, PROTOCOLS);
        parameters.setNeedClientAuth(true);
        engine.setSSLParameters(parameters);
        socket.setTimeout(HANDSHAKE_TIMEOUT);
        socket.startTls(engine);
        List<X509Certificate> chain = Stream.of(engine.getSession().getPeerCertificates())
                .map(X509Certificate.class::cast)
                .toList();
        socket.certify(nodeOf(chain.getFirst()));
        trackEncrypted(socket, keys.trust(chain));
        limiter.exempt(socket.remoteAddress().getAddress());
    }

    /** Makes {@link #closeForbidden} apply to an encrypted connection. */
    private void trackEncrypted(FrameSocket socket, NodeKeys.Trust trust) {
        encrypted.put(socket, trust);
    }

    /** Returns the id of the node of this cluster that the other end has proved to be. */
    private int nodeOf(X509Certificate certificate) throws SSLPeerUnverifiedException {
        try {
            // A resumed session skips the validation of the certificate.
            certificate.checkValidity();
        } catch (CertificateException e) {
            throw new SSLPeerUnverifiedException("its certificate is not valid now: " + e.getMessage());
        }
        if (!(CertificateIdentity.claimedBy(certificate) instanceof CertificateIdentity.Node node)) {
            throw new SSLPeerUnverifiedException("its certificate is not a node's");
        }
        if (!node.clusterId().equals(clusterId)) {
            throw new SSLPeerUnverifiedException("its certificate belongs to cluster " + node.clusterId());
        }
        return node.nodeId();
    }

    /**
     * Makes {@link #closeForbidden} apply to an accepted plain connection. Before its handshake is checked, that would
     * close it without telling the caller why.
     */
    void trackAdmitted(FrameSocket socket) {
        if (socket.certifiedNode().isEmpty() && security.keys().isPresent()) {
            plain.add(socket);
        }
    }

    /** Whether the connection must not be used, because it is plain and the cluster requires TLS. */
    boolean forbids(FrameSocket socket) {
        return socket.certifiedNode().isEmpty() && security.requiresTls();
    }

    /**
     * Closes the plain connections if the cluster requires TLS, and those whose certificate is no longer trusted.
     * Forgets the connections that are closed.
     */
    void closeForbidden() {
        if (security.requiresTls()) {
            plain.forEach(FrameSocket::close);
        }
        plain.removeIf(FrameSocket::isClosed);
        encrypted.keySet().removeIf(FrameSocket::isClosed);
        encrypted.forEach((socket, trust) -> {
            if (!trust.holds()) {
                LOG.info(
                        "closing a connection with {}, whose certificate has expired or is from a CA that was removed",
                        hostOf(socket));
                socket.close();
            }
        });
    }
}
