package io.raftlog.fault.hostile;

import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.raftlog.model.NodeAddress;
import io.raftlog.tls.CertifiedKey;
import io.raftlog.tls.ClusterAuthority;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.channels.ByteChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * How a caller connects to a node: plain, with TLS, or with TLS and the certificate of a user. A certificate logs in on
 * all client ports alike, so an attack needs no changes to come from a user.
 *
 * <p>Immutable.
 */
final class Transport {
    static final Transport PLAIN = new Transport("without TLS", null);

    private static final Duration CERTIFICATE_LIFETIME = Duration.ofDays(1);

    /** @param sockets the JDK's context, because only that can be layered over a blocking socket */
    private record Contexts(SslContext http2, SslContext other, SSLContext sockets) {}

    private final String description;
    private final @Nullable Contexts tls;

    private Transport(String description, @Nullable Contexts tls) {
        this.description = description;
        this.tls = tls;
    }

    /** TLS without a login. */
    static Transport anonymous(ClusterAuthority authority) {
        return new Transport("with TLS but no login", contexts(authority, Optional.empty()));
    }

    static Transport user(ClusterAuthority authority, String name) {
        CertifiedKey key = authority.issueUser(name, CERTIFICATE_LIFETIME, Instant.now());
        return new Transport("as user " + name, contexts(authority, Optional.of(key)));
    }

    private static Contexts contexts(ClusterAuthority authority, Optional<CertifiedKey> key) {
        try {
            return new Contexts(
                    GrpcSslContexts.configure(builder(authority, key)).build(),
                    builder(authority, key).build(),
                    ((JdkSslContext) builder(authority, key)
                                    .sslProvider(SslProvider.JDK)
                                    .build())
                            .context());
        } catch (SSLException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static SslContextBuilder builder(ClusterAuthority authority, Optional<CertifiedKey> key) {
        SslContextBuilder builder = SslContextBuilder.forClient().trustManager(authority.certificates());
        key.ifPresent(own -> builder.keyManager(own.key(), own.chain()));
        return builder;
    }

    boolean isEncrypted() {
        return tls != null;
    }

    NettyChannelBuilder grpc(NodeAddress port) {
        NettyChannelBuilder builder = NettyChannelBuilder.forAddress(port.host(), port.port());
        return tls == null ? builder.usePlaintext() : builder.sslContext(tls.http2());
    }

    /** Returns the socket to use in the place of a connected one. Closing the given socket closes both. */
    Socket over(Socket socket, NodeAddress port) throws IOException {
        return tls == null
                ? socket
                : tls.sockets().getSocketFactory().createSocket(socket, port.host(), port.port(), true);
    }

    /**
     * Returns the channel to use in the place of a connected, non-blocking one. It is closed if the node has refused the
     * handshake.
     *
     * @throws SocketTimeoutException if the node neither completes nor refuses the handshake
     */
    ByteChannel over(SocketChannel socket, NodeAddress port, boolean http2) throws IOException {
        if (tls == null) {
            return socket;
        }
        SslContext context = http2 ? tls.http2() : tls.other();
        var channel = new TlsChannel(socket, context.newEngine(ByteBufAllocator.DEFAULT, port.host(), port.port()));
        try {
            channel.handshake(Victim.TIMEOUT);
        } catch (IOException e) {
            channel.close();
            if (e instanceof SocketTimeoutException) {
                throw e;
            }
        }
        return channel;
    }

    @Override
    public String toString() {
        return description;
    }
}
