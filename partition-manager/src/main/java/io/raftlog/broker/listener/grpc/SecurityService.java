package io.raftlog.broker.listener.grpc;

import static io.raftlog.broker.access.Permission.Operation.ALTER;
import static io.raftlog.broker.access.Permission.Operation.ALTER_CONFIGS;
import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;
import static io.raftlog.broker.access.Permission.Operation.DESCRIBE_CONFIGS;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.access.Permission;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.SecurityHandler;
import io.raftlog.broker.api.SecurityStatusHandler;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.metadata.access.AccessCodec;
import io.raftlog.metadata.access.AccessImage;
import io.raftlog.metadata.access.User;
import io.raftlog.model.Acl;
import io.raftlog.model.ScramCredential;
import io.raftlog.protocol.SecurityProtos;
import io.raftlog.protocol.v1.AlterAclsRequest;
import io.raftlog.protocol.v1.AlterAclsResponse;
import io.raftlog.protocol.v1.AlterQuotaRequest;
import io.raftlog.protocol.v1.AlterQuotaResponse;
import io.raftlog.protocol.v1.AlterUserResponse;
import io.raftlog.protocol.v1.CheckAccessRequest;
import io.raftlog.protocol.v1.CheckAccessResponse;
import io.raftlog.protocol.v1.CreateUserResponse;
import io.raftlog.protocol.v1.ListAclsResponse;
import io.raftlog.protocol.v1.ListQuotasResponse;
import io.raftlog.protocol.v1.ListUsersResponse;
import io.raftlog.protocol.v1.SecurityGrpc;
import io.raftlog.protocol.v1.SetSecurityModeResponse;
import io.raftlog.protocol.v1.UserInfo;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Binds the gRPC service for users, ACLs, quotas and the security mode. */
final class SecurityService {
    private SecurityService() {}

    static void bind(GrpcEndpoints endpoints, SecurityHandler security, SecurityStatusHandler status) {
        bindUsers(endpoints, security);
        bindRules(endpoints, security);
        endpoints.unary(
                SecurityGrpc.getWhoAmIMethod(),
                request -> List.of(),
                (caller, request) -> CompletableFuture.completedFuture(status.whoAmI(caller)));
        endpoints.unary(
                SecurityGrpc.getCheckAccessMethod(),
                request -> request.getQuiet() ? List.of() : List.of(valid(() -> permission(request))),
                (caller, request) -> CompletableFuture.completedFuture(CheckAccessResponse.newBuilder()
                        .setDenied(request.getQuiet()
                                && !endpoints.api().view(caller).allows(valid(() -> permission(request))))
                        .build()));
        endpoints.unary(
                SecurityGrpc.getExplainAccessMethod(),
                request -> List.of(DESCRIBE.cluster()),
                (caller, request) -> CompletableFuture.completedFuture(status.explain(caller, request)));
        endpoints.bulk(
                SecurityGrpc.getGetSecurityStatusMethod(),
                request -> List.of(DESCRIBE.cluster()),
                (caller, request) -> status.status(caller));
        endpoints.unary(
                SecurityGrpc.getSetSecurityModeMethod(),
                request -> List.of(ALTER.security()),
                (caller, request) -> security.setMode(
                                caller,
                                valid(() -> SecurityProtos.fromProto(request.getMode())),
                                request.getConfirmedRevision(),
                                request.getDryRun())
                        .thenApply(before -> SetSecurityModeResponse.newBuilder()
                                .setPreviousMode(SecurityProtos.toProto(before.mode()))
                                .setUnconfirmed(AccessCodec.unconfirmed(before))
                                .build()));
    }

    private static void bindUsers(GrpcEndpoints endpoints, SecurityHandler security) {
        endpoints.unary(
                SecurityGrpc.getCreateUserMethod(),
                request -> List.of(ALTER.security()),
                (caller, request) -> security.createUser(
                                caller,
                                request,
                                valid(() -> SecurityProtos.credentialsFromProto(request.getCredentialsList())),
                                valid(() -> SecurityProtos.aclsFromProto(request.getAclsList())))
                        .thenApply(done -> CreateUserResponse.getDefaultInstance()));
        endpoints.unary(
                SecurityGrpc.getAlterUserMethod(),
                request -> List.of(ALTER.security()),
                (caller, request) -> security.alterUser(
                                caller,
                                request,
                                valid(() -> SecurityProtos.credentialsFromProto(request.getCredentialsList())))
                        .thenApply(unconfirmed -> AlterUserResponse.newBuilder()
                                .addAllUnconfirmedNodes(unconfirmed)
                                .build()));
        endpoints.unary(
                SecurityGrpc.getDeleteUserMethod(),
                request -> List.of(ALTER.security()),
                (caller, request) -> security.deleteUser(caller, request.getName(), request.getDryRun()));
        endpoints.bulk(
                SecurityGrpc.getListUsersMethod(),
                request -> request.getWithKeys() ? List.of() : List.of(DESCRIBE.cluster()),
                (caller, request) -> {
                    if (request.getWithKeys()) {
                        Api api = endpoints.api();
                        api.view(caller)
                                .toExportUsers()
                                .forEach(needed ->
                                        RequestException.throwIfPresent(api.admit(caller, "ListUsers", needed)));
                    }
                    return (request.getWithKeys() ? security.readWithHashes(caller) : security.read())
                            .thenApply(access -> users(access, request.getWithKeys()));
                });
    }

    private static void bindRules(GrpcEndpoints endpoints, SecurityHandler security) {
        endpoints.unary(
                SecurityGrpc.getAlterAclsMethod(),
                request -> List.of(ALTER.security()),
                (caller, request) -> alterAcls(security, caller, request));
        endpoints.bulk(
                SecurityGrpc.getListAclsMethod(),
                request -> List.of(DESCRIBE.cluster()),
                (caller, request) -> security.acls(caller)
                        .thenApply(acls -> ListAclsResponse.newBuilder()
                                .addAllAcls(SecurityProtos.aclsToProto(acls))
                                .build()));
        endpoints.unary(
                SecurityGrpc.getAlterQuotaMethod(),
                request -> List.of(ALTER_CONFIGS.security()),
                (caller, request) -> alterQuota(security, caller, request));
        endpoints.bulk(
                SecurityGrpc.getListQuotasMethod(),
                request -> List.of(DESCRIBE_CONFIGS.cluster()),
                (caller, request) -> security.read()
                        .thenApply(access -> ListQuotasResponse.newBuilder()
                                .addAllQuotas(access.quotas().values().stream()
                                        .map(SecurityProtos::toProto)
                                        .toList())
                                .build()));
    }

    private static Permission permission(CheckAccessRequest request) {
        Permission.Operation operation = SecurityProtos.convert(request.getOperation(), Permission.Operation.class);
        String name = request.getResourceName();
        return switch (request.getResourceType()) {
            case CLUSTER -> operation.cluster();
            case TOPIC -> request.hasResourceName() ? operation.topic(name) : operation.allTopics();
            case GROUP -> request.hasResourceName() ? operation.group(name) : operation.allGroups();
            case TRANSACTIONAL_ID ->
                request.hasResourceName() ? operation.transactionalId(name) : operation.allTransactionalIds();
            default -> throw new IllegalArgumentException("the type of the resource is unknown");
        };
    }

    private static ListUsersResponse users(AccessImage access, boolean withKeys) {
        var response = ListUsersResponse.newBuilder();
        for (User user : access.users().values()) {
            UserInfo.Builder info = response.addUsersBuilder()
                    .setName(user.name())
                    .setExternal(user.external())
                    .setCertificateTag(user.certificateTag());
            for (ScramCredential credential : user.credentials()) {
                var full = SecurityProtos.toProto(credential);
                info.addCredentials(
                        withKeys
                                ? full.toBuilder()
                                : full.newBuilderForType()
                                        .setMechanism(full.getMechanism())
                                        .setIterations(full.getIterations()));
            }
        }
        return response.build();
    }

    private static CompletableFuture<AlterAclsResponse> alterAcls(
            SecurityHandler security, Caller caller, AlterAclsRequest request) {
        List<Acl> add = valid(() -> SecurityProtos.aclsFromProto(request.getAddList()));
        List<Acl> remove = valid(() -> SecurityProtos.aclsFromProto(request.getRemoveList()));
        return security.alterAcls(caller, add, remove, request.getDryRun())
                .thenApply(before -> AlterAclsResponse.newBuilder()
                        .addAllAdded(SecurityProtos.aclsToProto(add.stream()
                                .distinct()
                                .filter(acl -> !before.acls().contains(acl))
                                .toList()))
                        .addAllRemoved(SecurityProtos.aclsToProto(remove.stream()
                                .distinct()
                                .filter(acl -> before.acls().contains(acl) && !add.contains(acl))
                                .toList()))
                        .build());
    }

    private static CompletableFuture<AlterQuotaResponse> alterQuota(
            SecurityHandler security, Caller caller, AlterQuotaRequest request) {
        return security.alterQuota(
                        caller,
                        SecurityProtos.fromProto(request.getEntity()),
                        request.hasProducerByteRate()
                                ? OptionalLong.of(request.getProducerByteRate())
                                : OptionalLong.empty(),
                        request.hasConsumerByteRate()
                                ? OptionalLong.of(request.getConsumerByteRate())
                                : OptionalLong.empty(),
                        request.getUnenforcedMap(),
                        request.getDryRun())
                .thenApply(done -> AlterQuotaResponse.getDefaultInstance());
    }

    /** Runs a conversion of {@link SecurityProtos}, and refuses the request if it fails. */
    private static <T> T valid(Supplier<T> conversion) {
        try {
            return conversion.get();
        } catch (IllegalArgumentException e) {
            throw RequestException.invalid(String.valueOf(e.getMessage()));
        }
    }
}
