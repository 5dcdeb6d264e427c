package io.raftlog.client.internal.routing;

import io.grpc.CallCredentials;
import io.grpc.CallOptions;
import io.grpc.Metadata;
import io.grpc.SecurityLevel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.raftlog.client.ClientConfig;
import io.raftlog.client.Credentials;
import io.raftlog.client.Tls;
import io.raftlog.common.Futures;
import io.raftlog.protocol.v1.CallHeaders;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The TLS and the credentials of all connections of a client, including those to addresses from leader hints.
 *
 * <p>Thread-safe.
 */
final class ClientSecurity {
    static final ClientSecurity NONE = new ClientSecurity(null, CallOptions.DEFAULT);

    private final @Nullable ClientTls tls;
    private final CallOptions callOptions;

    private ClientSecurity(@Nullable ClientTls tls, CallOptions callOptions) {
        this.tls = tls;
        this.callOptions = callOptions;
    }

    /** @throws CallFailedException if the CAs or the certificate cannot be read */
    static ClientSecurity of(ClientConfig config) {
        Tls tls = config.tls();
        return tls == null
                ? NONE
                : new ClientSecurity(
                        new ClientTls(tls, config.credentials()),
                        CallOptions.DEFAULT.withCallCredentials(authorization(config.credentials())));
    }

    private static @Nullable Authorization authorization(@Nullable Credentials credentials) {
        if (credentials instanceof Credentials.Password login) {
            byte[] pair = (login.user() + ":" + login.password()).getBytes(StandardCharsets.UTF_8);
            var header = CompletableFuture.completedFuture(
                    "Basic " + Base64.getEncoder().encodeToString(pair));
            return new Authorization(() -> header);
        }
        if (credentials instanceof Credentials.Token login) {
            var tokens = new AccessTokens(login.tokens());
            return new Authorization(() -> tokens.get().thenApply(token -> "Bearer " + token));
        }
        return null;
    }

    NettyChannelBuilder configure(NettyChannelBuilder channel) {
        return tls == null ? channel.usePlaintext() : channel.sslContext(tls);
    }

    CallOptions callOptions() {
        return callOptions;
    }

    /** Adds the header {@code authorization}. gRPC asks for it only once the TLS handshake has succeeded. */
    private static final class Authorization extends CallCredentials {
        private final Supplier<CompletableFuture<String>> header;

        Authorization(Supplier<CompletableFuture<String>> header) {
            this.header = header;
        }

        @Override
        public void applyRequestMetadata(RequestInfo request, Executor executor, MetadataApplier applier) {
            if (request.getSecurityLevel() != SecurityLevel.PRIVACY_AND_INTEGRITY) {
                applier.fail(Status.UNAUTHENTICATED.withDescription("the connection is not encrypted"));
                return;
            }
            header.get().whenComplete((value, failure) -> {
                if (failure == null) {
                    var headers = new Metadata();
                    headers.put(CallHeaders.AUTHORIZATION, value);
                    applier.apply(headers);
                } else {
                    applier.fail(Status.UNAUTHENTICATED.withDescription(
                            "the supplier of tokens failed: " + Futures.cause(failure)));
                }
            });
        }
    }
}
