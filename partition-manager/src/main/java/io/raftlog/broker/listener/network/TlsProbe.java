package io.raftlog.broker.listener.network;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Finds out which node serves a secured port. A node is no user, so it cannot ask. It recognizes the other node by its
 * certificate instead, and sends nothing after the handshake.
 */
public final class TlsProbe {
    private TlsProbe() {}

    /**
     * Checks that the socket is connected to the holder of a certificate. Returns empty if it is, and otherwise a
     * description of the server that responded. Blocks, and closes the socket.
     *
     * @param certificate in DER form
     * @param timeout the timeout of each read
     * @throws IOException if the handshake fails for another reason
     */
    public static Optional<String> mismatch(Socket socket, String host, byte[] certificate, Duration timeout)
            throws IOException {
        var pinned = new Pinned(certificate);
        socket.setSoTimeout((int) timeout.toMillis());
        try (var tls =
                (SSLSocket) context(pinned).getSocketFactory().createSocket(socket, host, socket.getPort(), true)) {
            tls.startHandshake();
            return Optional.empty();
        } catch (IOException e) {
            if (pinned.other == null) {
                throw new IOException("no TLS handshake: " + e.getMessage(), e);
            }
            return Optional.of("another certificate is shown there: " + pinned.other.getSubjectX500Principal());
        }
    }

    private static SSLContext context(TrustManager trust) throws IOException {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[] {trust}, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IOException(e);
        }
    }

    private static final class Pinned implements X509TrustManager {
        private final byte[] expected;
        private @Nullable X509Certificate other;

        Pinned(byte[] expected) {
            this.expected = expected;
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
            if (!Arrays.equals(chain[0].getEncoded(), expected)) {
                other = chain[0];
                throw new CertificateException("not the expected certificate");
            }
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
            throw new CertificateException("a probe has no clients");
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
