package io.raftlog.broker.group.hosted;

import java.net.InetAddress;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;

/**
 * The request context that the library needs, for requests that did not arrive in Kafka's protocol.
 *
 * <p>Immutable.
 */
record SdkRequestContext(ApiKeys request, String clientId, InetAddress clientAddress)
        implements AuthorizableRequestContext {
    /**
     * Returns a context with a placeholder client id and address. Heartbeats must not use this context, because they
     * are the only requests whose client id and address are stored.
     */
    static SdkRequestContext of(ApiKeys request) {
        return new SdkRequestContext(request, "raftlog", InetAddress.getLoopbackAddress());
    }

    @Override
    public String listenerName() {
        return "raftlog";
    }

    @Override
    public SecurityProtocol securityProtocol() {
        return SecurityProtocol.PLAINTEXT;
    }

    @Override
    public KafkaPrincipal principal() {
        return KafkaPrincipal.ANONYMOUS;
    }

    @Override
    public int requestType() {
        return request.id;
    }

    @Override
    public int requestVersion() {
        return request.latestVersion();
    }

    @Override
    public int correlationId() {
        return 0;
    }
}
