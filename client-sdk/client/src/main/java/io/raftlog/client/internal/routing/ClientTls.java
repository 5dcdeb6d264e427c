package io.raftlog.client.internal.routing;

import io.grpc.netty.GrpcSslContexts;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.raftlog.client.Credentials;
import io.raftlog.client.Tls;
import io.raftlog.protocol.ErrorCode;
import java.io.IOException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSessionContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The TLS context of a client, which follows changes of the CAs and of the client's certificate. A change replaces the
 * whole context, because a resumed TLS session would keep the previous certificate.
 *
 * <p>Thread-safe.
 */
final class ClientTls extends SslContext {
    private static final Logger LOG = LoggerFactory.getLogger(ClientTls.class);

    private final Tls tls;
    private final @Nullable Credentials credentials;
    private Loaded loaded;
    private String lastProblem = "";

    /** @param authorities empty for those of the JVM */
    private record Loaded(List<X509Certificate> authorities, List<X509Certificate> chain, SslContext context) {}

    /** @throws CallFailedException if the CAs or the certificate cannot be read */
    ClientTls(Tls tls, @Nullable Credentials credentials) {
        this.tls = tls;
        this.credentials = credentials;
        try {
            this.loaded = load(tls, credentials, null);
        } catch (IOException e) {
            throw new CallFailedException(Failure.of(
                    ErrorCode.CERTIFICATE_UNUSABLE,
                    String.valueOf(e.getMessage()),
                    "correct the file, or its path in the client's settings"));
        }
    }

    private static Loaded load(Tls tls, @Nullable Credentials credentials, @Nullable Loaded previous)
            throws IOException {
        List<X509Certificate> authorities = authorities(tls);
        KeyStore.PrivateKeyEntry own = certificate(credentials);
        List<X509Certificate> chain = own == null
                ? List.of()
                : Arrays.stream(own.getCertificateChain())
                        .map(X509Certificate.class::cast)
                        .toList();
        if (previous != null
                && previous.authorities().equals(authorities)
                && previous.chain().equals(chain)) {
            return previous;
        }
        SslContextBuilder builder = GrpcSslContexts.configure(
                        SslContextBuilder.forClient(), OpenSsl.isAvailable() ? SslProvider.OPENSSL : SslProvider.JDK)
                .protocols("TLSv1.3", "TLSv1.2")
                .endpointIdentificationAlgorithm("HTTPS");
        if (!authorities.isEmpty()) {
            builder.trustManager(authorities);
        }
        if (own != null) {
            // Netty passes the key through a key store in memory. PKCS #12 would spend 10,000 rounds of PBKDF2 on it.
            builder.keyStoreType("JKS").keyManager(own.getPrivateKey(), chain);
        }
        return new Loaded(authorities, chain, builder.build());
    }

    private static List<X509Certificate> authorities(Tls tls) throws IOException {
        if (tls instanceof Tls.CaFile file) {
            return PemFiles.certificates(file.path());
        }
        return tls instanceof Tls.CaCertificates given ? given.authorities() : List.of();
    }

    private static KeyStore.@Nullable PrivateKeyEntry certificate(@Nullable Credentials credentials)
            throws IOException {
        if (credentials instanceof Credentials.CertificateFiles files) {
            return PemFiles.pair(files.chainFile(), files.keyFile());
        }
        return credentials instanceof Credentials.Certificate supplied
                ? supplied.certificates().get()
                : null;
    }

    /** Returns the context for a new connection. If the files are being replaced, that is the previous context. */
    private synchronized SslContext reloaded() {
        try {
            loaded = load(tls, credentials, loaded);
            lastProblem = "";
        } catch (IOException | RuntimeException e) {
            String problem = String.valueOf(e.getMessage());
            if (!problem.equals(lastProblem)) {
                LOG.warn("the client keeps using its previous certificates: {}", problem);
            }
            lastProblem = problem;
        }
        return loaded.context();
    }

    private synchronized SslContext current() {
        return loaded.context();
    }

    @Override
    public SSLEngine newEngine(ByteBufAllocator allocator, String host, int port) {
        return reloaded().newEngine(allocator, host, port);
    }

    @Override
    public SSLEngine newEngine(ByteBufAllocator allocator) {
        throw new UnsupportedOperationException("without a host name, the node's certificate cannot be verified");
    }

    @Override
    public boolean isClient() {
        return true;
    }

    @Override
    public List<String> cipherSuites() {
        return current().cipherSuites();
    }

    @Override
    @SuppressWarnings("deprecation") // The method's signature still has the deprecated type.
    public io.netty.handler.ssl.ApplicationProtocolNegotiator applicationProtocolNegotiator() {
        return current().applicationProtocolNegotiator();
    }

    @Override
    public SSLSessionContext sessionContext() {
        return current().sessionContext();
    }
}
