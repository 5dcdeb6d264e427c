package io.raftlog.broker.group.hosted;

import io.raftlog.broker.access.Caller;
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
record SdkRequestContext(ApiKeys request, Caller caller) implements AuthorizableRequestContext {
    /**
     * Returns a context with a placeholder caller. Heartbeats must not use this context, because they are the only
     * requests whose caller the library stores and authorizes.
     */
    static SdkRequestContext of(ApiKeys request) {
        return new SdkRequestContext(
                request, Caller.anonymous(InetAddress.getLoopbackAddress(), "").withClientId("raftlog"));
    }

    @Override
    public String clientId() {
        return caller.clientId();
    }

    @Override
    public InetAddress clientAddress() {
        return caller.address();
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
        return new CallerPrincipal(caller);
    }

    @Override
    public int requestType() {
        return request.id;
    }

    @Override
    public int requestVersion() {
        // From version 6, a member of a deleted group gets GROUP_ID_NOT_FOUND. The SDK expects to be fenced, and
        // rejoins.
        return request == ApiKeys.TXN_OFFSET_COMMIT ? 5 : request.latestVersion();
    }

    @Override
    public int correlationId() {
        return 0;
    }
}
