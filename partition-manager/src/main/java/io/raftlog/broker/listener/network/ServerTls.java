package io.raftlog.broker.listener.network;

import io.netty.channel.Channel;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.internal.tcnative.SSL;
import io.raftlog.budget.SlotPool;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLException;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * TLS for the Kafka, gRPC and HTTP ports of a node. Each port takes both TLS and plain connections, and its listener
 * decides what a plain one may do. BoringSSL does the work where it loads, because the JDK uses the processor's AES
 * instructions only in code from its second compiler.
 *
 * <p>Thread-safe.
 */
public final class ServerTls implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ServerTls.class);

    /**
     * Netty's default of 10 s is too short for a cold client on a loaded machine. Stalled handshakes need no short
     * timeout, because newer ones evict them.
     */
    private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(30);

    static final int MAX_CERTIFICATE_LIST_BYTES = 32 << 10;

    /** The cipher suites with forward secrecy and authenticated encryption. */
    private static final List<String> CIPHERS = List.of(
            "TLS_AES_128_GCM_SHA256",
            "TLS_AES_256_GCM_SHA384",
            "TLS_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256");

    /** What is spoken inside TLS. */
    public enum Protocol {
        KAFKA,
        GRPC,
        HTTP
    }

    private final Map<Protocol, SslContext> contexts;
    private final Optional<Handshakes> handshakes;
    private final Transport withoutHandshake;

    private ServerTls(Map<Protocol, SslContext> contexts, Optional<Handshakes> handshakes, Transport withoutHandshake) {
        this.contexts = contexts;
        this.handshakes = handshakes;
        this.withoutHandshake = withoutHandshake;
    }

    /** For a node without keys, and for a listener with {@code security=off}. Loads no TLS library. */
    public static ServerTls off() {
        return new ServerTls(Map.of(), Optional.empty(), new Transport.Plain());
    }

    /**
     * @param keys asked in each handshake, so that it can replace the certificate
     * @param clients verifies the certificates of clients
     * @param slots limits the handshakes in progress on all ports
     */
    public static ServerTls start(X509ExtendedKeyManager keys, X509ExtendedTrustManager clients, SlotPool slots) {
        if (!OpenSsl.isAvailable()) {
            LOG.warn(
                    "BoringSSL does not load here, so the client ports use the JDK's TLS, which is slower: {}",
                    String.valueOf(OpenSsl.unavailabilityCause()));
        }
        return start(keys, clients, slots, OpenSsl.isAvailable() ? SslProvider.OPENSSL : SslProvider.JDK);
    }

    static ServerTls start(
            X509ExtendedKeyManager keys, X509ExtendedTrustManager clients, SlotPool slots, SslProvider provider) {
        Map<Protocol, SslContext> contexts = new EnumMap<>(Protocol.class);
        for (Protocol protocol : Protocol.values()) {
            SslContextBuilder builder = SslContextBuilder.forServer(keys)
                    .sslProvider(provider)
                    .trustManager(clients)
                    .clientAuth(ClientAuth.OPTIONAL)
                    .protocols("TLSv1.3", "TLSv1.2")
                    .ciphers(CIPHERS)
                    // See newHandler. The JDK cannot switch resumption off for one context.
                    .sessionCacheSize(1)
                    .sessionTimeout(1)
                    .option(OpenSslContextOption.MAX_CERTIFICATE_LIST_BYTES, MAX_CERTIFICATE_LIST_BYTES);
            if (protocol == Protocol.GRPC) {
                builder.applicationProtocolConfig(new ApplicationProtocolConfig(
                        ApplicationProtocolConfig.Protocol.ALPN,
                        ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                        ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                        ApplicationProtocolNames.HTTP_2));
            }
            try {
                contexts.put(protocol, builder.build());
            } catch (SSLException e) {
                throw new UncheckedIOException(e);
            }
        }
        return new ServerTls(contexts, Optional.of(new Handshakes(slots)), new Transport.Plain());
    }

    /** Returns a view for a port behind a proxy that ends TLS, where a plain connection counts as encrypted. */
    public ServerTls behindProxy() {
        return new ServerTls(contexts, handshakes, new Transport.Encrypted(List.of()));
    }

    /**
     * Puts TLS at the head of a new connection's pipeline. The other handlers receive a {@link Transport} event, and
     * then only plain text. Call this after all other handlers that are added first.
     */
    public void addTo(Channel connection, Protocol protocol) {
        connection
                .pipeline()
                .addFirst(new TlsDetector(
                        handshakes, withoutHandshake, executor -> newHandler(connection, protocol, executor)));
    }

    private SslHandler newHandler(Channel connection, Protocol protocol, Executor executor) {
        SslHandler handler = Objects.requireNonNull(contexts.get(protocol)).newHandler(connection.alloc(), executor);
        handler.setHandshakeTimeoutMillis(HANDSHAKE_TIMEOUT.toMillis());
        if (handler.engine() instanceof ReferenceCountedOpenSslEngine engine) {
            // A resumed session skips the check of the client's certificate, whose CA may have been removed since.
            SSL.setOptions(engine.sslPointer(), SSL.SSL_OP_NO_TICKET);
        }
        return handler;
    }

    @Override
    public void close() {
        handshakes.ifPresent(Handshakes::close);
    }
}
