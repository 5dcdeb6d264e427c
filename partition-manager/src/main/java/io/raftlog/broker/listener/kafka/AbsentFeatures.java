package io.raftlog.broker.listener.kafka;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData.UserName;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.DescribeUserScramCredentialsResult;
import org.apache.kafka.common.message.ExpireDelegationTokenResponseData;
import org.apache.kafka.common.message.RenewDelegationTokenResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.DescribeUserScramCredentialsRequest;
import org.jspecify.annotations.Nullable;

/** Responds to requests for features that raftlog lacks, like a Kafka broker on which they are disabled. */
final class AbsentFeatures {
    private static final String NO_USERS = "this version of raftlog has no users and no authentication";

    static final List<ApiKeys> SHARE_GROUPS = List.of(
            ApiKeys.SHARE_GROUP_HEARTBEAT,
            ApiKeys.SHARE_GROUP_DESCRIBE,
            ApiKeys.SHARE_FETCH,
            ApiKeys.SHARE_ACKNOWLEDGE,
            ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS,
            ApiKeys.ALTER_SHARE_GROUP_OFFSETS,
            ApiKeys.DELETE_SHARE_GROUP_OFFSETS,
            ApiKeys.INITIALIZE_SHARE_GROUP_STATE,
            ApiKeys.READ_SHARE_GROUP_STATE,
            ApiKeys.WRITE_SHARE_GROUP_STATE,
            ApiKeys.DELETE_SHARE_GROUP_STATE,
            ApiKeys.READ_SHARE_GROUP_STATE_SUMMARY);

    private AbsentFeatures() {}

    static void serveIn(KafkaApis apis) {
        // Respond with SECURITY_DISABLED, because MirrorMaker treats that error as an empty list of ACLs. It copies the
        // ACLs of topics by default.
        apis.refuse(
                Errors.SECURITY_DISABLED,
                "this version of raftlog has no access rules",
                ApiKeys.DESCRIBE_ACLS,
                ApiKeys.CREATE_ACLS,
                ApiKeys.DELETE_ACLS);
        apis.refuse(Errors.ILLEGAL_SASL_STATE, NO_USERS, ApiKeys.SASL_HANDSHAKE, ApiKeys.SASL_AUTHENTICATE);
        apis.refuse(
                Errors.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED,
                NO_USERS,
                ApiKeys.CREATE_DELEGATION_TOKEN,
                ApiKeys.DESCRIBE_DELEGATION_TOKEN);
        short noTokens = Errors.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED.code();
        apis.serve(
                ApiKeys.RENEW_DELEGATION_TOKEN,
                (context, request) -> CompletableFuture.completedFuture(new RenewDelegationTokenResponseData()
                        .setErrorCode(noTokens)
                        .setExpiryTimestampMs(-1)));
        apis.serve(
                ApiKeys.EXPIRE_DELEGATION_TOKEN,
                (context, request) -> CompletableFuture.completedFuture(new ExpireDelegationTokenResponseData()
                        .setErrorCode(noTokens)
                        .setExpiryTimestampMs(-1)));
        apis.refuse(Errors.UNSUPPORTED_SASL_MECHANISM, NO_USERS, ApiKeys.ALTER_USER_SCRAM_CREDENTIALS);
        apis.refuse(Errors.INVALID_REQUEST, "this version of raftlog has no quotas", ApiKeys.ALTER_CLIENT_QUOTAS);
        // Advertise the share group APIs, although they always fail, because tools guess a cluster's version from its
        // API keys. Kafka also advertises them when share groups are disabled.
        apis.refuse(
                Errors.UNSUPPORTED_VERSION,
                "this version of raftlog has no share groups",
                SHARE_GROUPS.toArray(ApiKeys[]::new));
        apis.<DescribeUserScramCredentialsRequest>serve(
                ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS,
                (context, request) -> CompletableFuture.completedFuture(
                        credentials(request.data().users())));
        apis.<AbstractRequest>serve(
                ApiKeys.DESCRIBE_CLIENT_QUOTAS,
                (context, request) -> CompletableFuture.completedFuture(
                        new DescribeClientQuotasResponseData().setEntries(List.of())));
    }

    /** @param requested the users to describe; null or empty for all users */
    private static DescribeUserScramCredentialsResponseData credentials(@Nullable List<UserName> requested) {
        List<UserName> users = requested == null ? List.of() : requested;
        Set<String> duplicates = Duplicates.of(users, UserName::name);
        return new DescribeUserScramCredentialsResponseData()
                .setResults(users.stream()
                        .map(UserName::name)
                        .distinct()
                        .map(user -> new DescribeUserScramCredentialsResult()
                                .setUser(user)
                                .setErrorCode((duplicates.contains(user)
                                                ? Errors.DUPLICATE_RESOURCE
                                                : Errors.RESOURCE_NOT_FOUND)
                                        .code())
                                .setErrorMessage(NO_USERS))
                        .toList());
    }
}
