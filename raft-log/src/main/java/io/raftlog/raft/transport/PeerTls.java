package io.raftlog.raft.transport;

import io.raftlog.common.ThrottledLog;
import io.raftlog.common.Throwables;
import io.raftlog.protocol.Names;
import io.raftlog.raft.PeerSecurity;
import io.raftlog.tls.CertificateIdentity;
import io.raftlog.tls.NodeKeys;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;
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

    /** The timeout of each read during a TLS handshake. The first handshake of a JVM loads hundreds of classes. */
    private static final int HANDSHAKE_TIMEOUT_MS = 5_000;

    private static final String[] PROTOCOLS = {"TLSv1.3"};
    private static final String[] CIPHER_SUITES = {"TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384"};

    private final String clusterId;
    private final PeerSecurity security;
    private final HostResolver resolver = new HostResolver(InetAddress::getByName);
    private final HandshakeLimiter limiter = new HandshakeLimiter(System::nanoTime);
    private final ThrottledLog refusals = new ThrottledLog(LOG::warn, System::nanoTime);

    /** The plain connections of a node with keys, which it must close when the cluster requires TLS. */
    private final Set<Socket> plain = ConcurrentHashMap.newKeySet();

    /** The encrypted connections, which must be closed when the CA of the other node is no longer trusted. */
    private final Map<Socket, NodeKeys.Trust> encrypted = new ConcurrentHashMap<>();

    PeerTls(String clusterId, PeerSecurity security) {
        this.clusterId = clusterId;
        this.security = security;
    }

    /**
     * Connects and sends the {@link Preamble}. After the name is resolved, it blocks for at most two seconds unless the
     * other node begins a TLS handshake.
     */
    FrameSocket connect(InetSocketAddress address) throws IOException {
        var socket = new Socket();
        try {
            // Resolve the host name for each connection, because its address may have changed.
            socket.connect(
                    new InetSocketAddress(resolver.resolve(address.getHostString()), address.getPort()),
                    FrameSocket.CONNECT_TIMEOUT_MS);
            socket.setTcpNoDelay(true);
            Optional<NodeKeys> keys = security.keys();
            Socket stream = socket;
            OptionalInt certified = OptionalInt.empty();
            if (keys.isPresent() && hasKeys(socket)) {
                SSLSocket tls = (SSLSocket) keys.get()
                        .raftContext()
                        .getSocketFactory()
                        .createSocket(socket, socket.getInetAddress().getHostAddress(), socket.getPort(), true);
                certified = OptionalInt.of(handshakeAsCaller(tls));
                trackEncrypted(socket, tls, keys.get());
                limiter.exempt(socket.getInetAddress());
                stream = tls;
            } else if (security.requiresTls()) {
                throw new IOException("that node has no keys, and this one requires TLS; set security.file there, or"
                        + " let a new node join an open cluster with security=off");
            } else {
                trackPlain(socket);
            }
            socket.setSoTimeout(0);
            Preamble.write(stream.getOutputStream());
            return new FrameSocket(socket, stream, certified, null);
        } catch (IOException | RuntimeException e) {
            socket.close();
            throw e;
        }
    }

    private static boolean hasKeys(Socket socket) throws IOException {
        socket.setSoTimeout(FrameSocket.CONNECT_TIMEOUT_MS);
        socket.getOutputStream().write(QUERY);
        return readFlag(socket.getInputStream());
    }

    private int handshakeAsCaller(SSLSocket tls) throws IOException {
        try {
            int certified = handshake(tls);
            // In TLS 1.3 the caller finishes first, so a refusal of its certificate arrives with this read.
            if (readFlag(tls.getInputStream())) {
                security.peerAcceptsPlain();
            }
            return certified;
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

    private static boolean readFlag(InputStream in) throws IOException {
        int flag = read(in);
        if (flag > 1) {
            throw new IOException("not a raftlog node: unexpected byte %02x".formatted(flag));
        }
        return flag == 1;
    }

    private static int read(InputStream in) throws IOException {
        int found = in.read();
        if (found < 0) {
            throw new EOFException("the connection was closed before the handshake");
        }
        return found;
    }

    /**
     * Performs the listener's part, up to the {@link Preamble}. A plain connection is returned even if TLS is required,
     * so that {@link PeerAdmission} can tell the caller why it is refused.
     */
    FrameSocket accept(Socket socket, ConnectionBudget budget) throws IOException {
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(HANDSHAKE_TIMEOUT_MS);
        Optional<NodeKeys> keys = security.keys();
        // These reads are not buffered. Bytes that were sent before TLS could otherwise pass for bytes sent within it.
        int first = read(socket.getInputStream());
        if (first == QUERY) {
            socket.getOutputStream().write(keys.isPresent() ? 1 : 0);
            first = read(socket.getInputStream());
        }
        var consumed = new ByteArrayInputStream(new byte[] {(byte) first});
        if (first != TLS_HANDSHAKE || keys.isEmpty()) {
            Preamble.check(new DataInputStream(new SequenceInputStream(consumed, socket.getInputStream())));
            socket.setSoTimeout(0);
            return new FrameSocket(socket, socket, OptionalInt.empty(), budget);
        }
        limiter.await(socket);
        var tls = (SSLSocket) keys.get().raftContext().getSocketFactory().createSocket(socket, consumed, true);
        int certified;
        try {
            certified = handshake(tls);
        } catch (SSLException e) {
            refusals.log("refusing " + socket.getInetAddress().getHostAddress() + " on the Raft port: " + describe(e));
            throw e;
        }
        trackEncrypted(socket, tls, keys.get());
        limiter.exempt(socket.getInetAddress());
        tls.getOutputStream().write(security.requiresTls() ? 0 : 1);
        Preamble.check(new DataInputStream(tls.getInputStream()));
        socket.setSoTimeout(0);
        return new FrameSocket(socket, tls, OptionalInt.of(certified), budget);
    }

    /** Returns the id of the node of this cluster that the other end has proved to be. */
    private int handshake(SSLSocket tls) throws IOException {
        SSLParameters parameters = new SSLParameters(CIPHER_SUITES, PROTOCOLS);
        parameters.setNeedClientAuth(true);
        tls.setSSLParameters(parameters);
        tls.setSoTimeout(HANDSHAKE_TIMEOUT_MS);
        tls.startHandshake();
        var certificate = (X509Certificate) tls.getSession().getPeerCertificates()[0];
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

    private void trackEncrypted(Socket socket, SSLSocket tls, NodeKeys keys) throws IOException {
        List<X509Certificate> chain = Stream.of(tls.getSession().getPeerCertificates())
                .map(X509Certificate.class::cast)
                .toList();
        encrypted.put(socket, keys.trust(chain));
    }

    /**
     * Makes {@link #closeForbidden} apply to an accepted plain connection. Before its handshake is checked, that would
     * close it without telling the caller why.
     */
    void trackAdmitted(FrameSocket frames) {
        if (frames.certifiedNode().isEmpty()) {
            trackPlain(frames.socket());
        }
    }

    private void trackPlain(Socket socket) {
        if (security.keys().isPresent()) {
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
        plain.removeIf(Socket::isClosed);
        encrypted.keySet().removeIf(Socket::isClosed);
        encrypted.forEach((socket, trust) -> {
            if (!trust.holds()) {
                LOG.info(
                        "closing a connection with {}, whose certificate has expired or is from a CA that was removed",
                        socket.getInetAddress().getHostAddress());
                FrameSocket.close(socket);
            }
        });
    }
}
