package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.group.hosted.KafkaGroups;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ExpireDelegationTokenResponseData;
import org.apache.kafka.common.message.RenewDelegationTokenResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.CreateDelegationTokenResponse;
import org.apache.kafka.common.requests.RequestContext;

/** Responds to requests for features that raftlog lacks, like a Kafka broker on which they are disabled. */
final class AbsentFeatures {

    /** In Kafka these need ClusterAction, which allows nothing here. */
    static final List<ApiKeys> SHARE_GROUP_STATE = List.of(
            ApiKeys.INITIALIZE_SHARE_GROUP_STATE,
            ApiKeys.READ_SHARE_GROUP_STATE,
            ApiKeys.WRITE_SHARE_GROUP_STATE,
            ApiKeys.DELETE_SHARE_GROUP_STATE,
            ApiKeys.READ_SHARE_GROUP_STATE_SUMMARY);

    private AbsentFeatures() {}

    static void serveIn(KafkaApis apis) {
        // KafkaLogin handles SASL where a login is possible. These requests arrive only on other connections.
        apis.refuse(
                Errors.ILLEGAL_SASL_STATE,
                "this connection takes no login: it has begun without one, or the port has no users",
                ApiKeys.SASL_HANDSHAKE,
                ApiKeys.SASL_AUTHENTICATE);
        apis.serve(
                ApiKeys.CREATE_DELEGATION_TOKEN,
                (context, request) -> CompletableFuture.completedFuture(CreateDelegationTokenResponse.prepareResponse(
                                request.version(), 0, noTokens(context), context.principal, context.principal)
                        .data()));
        apis.serve(
                ApiKeys.DESCRIBE_DELEGATION_TOKEN,
                (context, request) -> CompletableFuture.completedFuture(
                        request.getErrorResponse(noTokens(context).exception()).data()));
        apis.serve(
                ApiKeys.RENEW_DELEGATION_TOKEN,
                (context, request) -> CompletableFuture.completedFuture(new RenewDelegationTokenResponseData()
                        .setErrorCode(noTokens(context).code())
                        .setExpiryTimestampMs(-1)));
        apis.serve(
                ApiKeys.EXPIRE_DELEGATION_TOKEN,
                (context, request) -> CompletableFuture.completedFuture(new ExpireDelegationTokenResponseData()
                        .setErrorCode(noTokens(context).code())
                        .setExpiryTimestampMs(-1)));
        apis.refuse(
                Errors.CLUSTER_AUTHORIZATION_FAILED,
                "only Kafka's brokers send this request",
                SHARE_GROUP_STATE.toArray(ApiKeys[]::new));
        apis.refuse(
                Errors.UNSUPPORTED_VERSION,
                "raftlog stores no descriptions of topologies",
                ApiKeys.STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE);
    }

    /** Kafka refuses a caller without a login before it looks whether tokens are enabled. */
    private static Errors noTokens(RequestContext context) {
        return KafkaGroups.callerOf(context).isAnonymous()
                ? Errors.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED
                : Errors.DELEGATION_TOKEN_AUTH_DISABLED;
    }
}
