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
     * @throws IOException if the handshake fails
     */
    public static Optional<String> mismatch(Socket socket, String host, byte[] certificate, Duration timeout)
            throws IOException {
        socket.setSoTimeout((int) timeout.toMillis());
        try (var tls = (SSLSocket) context().getSocketFactory().createSocket(socket, host, socket.getPort(), true)) {
            tls.startHandshake();
            var shown = (X509Certificate) tls.getSession().getPeerCertificates()[0];
            return Arrays.equals(shown.getEncoded(), certificate)
                    ? Optional.empty()
                    : Optional.of("another certificate is shown there: " + shown.getSubjectX500Principal());
        } catch (IOException | CertificateException e) {
            throw new IOException("no TLS handshake: " + e.getMessage(), e);
        }
    }

    private static SSLContext context() throws IOException {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[] {new TrustsAnyServer()}, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IOException(e);
        }
    }

    /**
     * The certificate is compared after the handshake. A restarted node has a new one, and would log an aborted handshake as a
     * failed login.
     */
    private static final class TrustsAnyServer implements X509TrustManager {
        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType) {}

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
