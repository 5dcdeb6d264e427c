package io.raftlog.client.internal.admin;

import static io.raftlog.protocol.SecurityProtos.aclsFromProto;
import static io.raftlog.protocol.SecurityProtos.aclsToProto;
import static io.raftlog.protocol.SecurityProtos.convert;
import static io.raftlog.protocol.SecurityProtos.credentialsFromProto;
import static io.raftlog.protocol.SecurityProtos.credentialsToProto;
import static io.raftlog.protocol.SecurityProtos.fromProto;
import static io.raftlog.protocol.SecurityProtos.toProto;

import io.raftlog.client.admin.AccessCheck;
import io.raftlog.client.admin.AccessDecision;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.DeletedUser;
import io.raftlog.client.admin.Identity;
import io.raftlog.client.admin.ModeChange;
import io.raftlog.client.admin.Security;
import io.raftlog.client.admin.SecurityStatus;
import io.raftlog.client.admin.User;
import io.raftlog.client.admin.UserListing;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.Failures;
import io.raftlog.model.Acl;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.Quota;
import io.raftlog.model.QuotaEntity;
import io.raftlog.model.ScramCredential;
import io.raftlog.model.ScramMechanism;
import io.raftlog.model.SecurityMode;
import io.raftlog.protocol.SecurityProtos;
import io.raftlog.protocol.v1.AlterAclsRequest;
import io.raftlog.protocol.v1.AlterQuotaRequest;
import io.raftlog.protocol.v1.AlterUserRequest;
import io.raftlog.protocol.v1.AlterUserResponse;
import io.raftlog.protocol.v1.CheckAccessRequest;
import io.raftlog.protocol.v1.CreateUserRequest;
import io.raftlog.protocol.v1.DeleteUserRequest;
import io.raftlog.protocol.v1.ExplainAccessRequest;
import io.raftlog.protocol.v1.GetSecurityStatusRequest;
import io.raftlog.protocol.v1.ListAclsRequest;
import io.raftlog.protocol.v1.ListQuotasRequest;
import io.raftlog.protocol.v1.ListUsersRequest;
import io.raftlog.protocol.v1.NodeSecurityStatus;
import io.raftlog.protocol.v1.SecurityGrpc;
import io.raftlog.protocol.v1.SetSecurityModeRequest;
import io.raftlog.protocol.v1.UserInfo;
import io.raftlog.protocol.v1.WhoAmIRequest;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;

/** Sends security calls through a {@link ClusterRouter}. */
final class RoutedSecurity implements Security {
    private static final int MAX_ACLS_PER_REQUEST = 1_000;
    private static final Comparator<Acl> DENIES_LAST = Comparator.comparing(Acl::denies);

    private final ClusterRouter router;
    private final Executor callbacks;

    RoutedSecurity(ClusterRouter router, Executor callbacks) {
        this.router = router;
        this.callbacks = callbacks;
    }

    @Override
    public CompletableFuture<Identity> whoAmI() {
        return decoded(
                router.change(SecurityGrpc.getWhoAmIMethod(), WhoAmIRequest.getDefaultInstance()),
                response -> new Identity(
                        response.getPrincipal(),
                        response.getSuperuser(),
                        response.getEncrypted(),
                        response.getAddress(),
                        response.getListener(),
                        fromProto(response.getMode())));
    }

    @Override
    public CompletableFuture<Void> createUser(User user, Collection<Acl> acls, ChangeMode mode) {
        return done(router.change(
                SecurityGrpc.getCreateUserMethod(),
                CreateUserRequest.newBuilder()
                        .setName(user.name())
                        .setExternal(user.external())
                        .setCertificateTag(user.certificateTag())
                        .addAllCredentials(credentialsToProto(user.credentials()))
                        .addAllAcls(aclsToProto(acls))
                        .setDryRun(mode == ChangeMode.DRY_RUN)
                        .build()));
    }

    @Override
    public CompletableFuture<Void> setPassword(String name, String password) {
        return done(router.change(
                SecurityGrpc.getAlterUserMethod(), newPassword(name, password).build()));
    }

    @Override
    public CompletableFuture<Void> setPasswordAndDisconnect(String name, String password) {
        return done(router.change(
                SecurityGrpc.getAlterUserMethod(),
                newPassword(name, password).setDisconnect(true).build()));
    }

    @Override
    public CompletableFuture<List<Integer>> revokeCertificates(String name) {
        var request = AlterUserRequest.newBuilder().setName(name).setRevokeCertificates(true);
        return decoded(
                router.change(SecurityGrpc.getAlterUserMethod(), request.build()),
                AlterUserResponse::getUnconfirmedNodesList);
    }

    @Override
    public CompletableFuture<Void> setExternal(String name, boolean external) {
        var request = AlterUserRequest.newBuilder().setName(name).setExternal(external);
        return done(router.change(SecurityGrpc.getAlterUserMethod(), request.build()));
    }

    private static AlterUserRequest.Builder newPassword(String name, String password) {
        return AlterUserRequest.newBuilder()
                .setName(name)
                .addAllCredentials(credentialsToProto(ScramCredential.ofPassword(password)));
    }

    @Override
    public CompletableFuture<DeletedUser> deleteUser(String name, ChangeMode mode) {
        return decoded(
                router.change(
                        SecurityGrpc.getDeleteUserMethod(),
                        DeleteUserRequest.newBuilder()
                                .setName(name)
                                .setDryRun(mode == ChangeMode.DRY_RUN)
                                .build()),
                response -> new DeletedUser(
                        aclsFromProto(response.getDeletedAclsList()),
                        aclsFromProto(response.getKeptAclsList()),
                        response.getUnconfirmedNodesList()));
    }

    @Override
    public CompletableFuture<List<UserListing>> listUsers() {
        return users(
                ListUsersRequest.getDefaultInstance(),
                user -> new UserListing(
                        user.getName(),
                        map(user.getCredentialsList(), each -> convert(each.getMechanism(), ScramMechanism.class)),
                        user.getExternal(),
                        user.getCertificateTag()));
    }

    @Override
    public CompletableFuture<List<User>> exportUsers() {
        return users(
                ListUsersRequest.newBuilder().setWithKeys(true).build(),
                user -> new User(
                        user.getName(),
                        credentialsFromProto(user.getCredentialsList()),
                        user.getExternal(),
                        user.getCertificateTag()));
    }

    private <T> CompletableFuture<List<T>> users(ListUsersRequest request, Function<UserInfo, T> decode) {
        return decoded(
                router.change(SecurityGrpc.getListUsersMethod(), request),
                response -> map(response.getUsersList(), decode));
    }

    @Override
    public CompletableFuture<List<Acl>> addAcls(Collection<Acl> acls, ChangeMode mode) {
        return alterAcls(acls, DENIES_LAST.reversed(), AlterAclsRequest.Builder::addAllAdd, mode);
    }

    @Override
    public CompletableFuture<List<Acl>> removeAcls(Collection<Acl> acls, ChangeMode mode) {
        return alterAcls(acls, DENIES_LAST, AlterAclsRequest.Builder::addAllRemove, mode);
    }

    /** Sends the ACLs in the given order, one request after another. Completes with those that made a difference. */
    private CompletableFuture<List<Acl>> alterAcls(
            Collection<Acl> acls,
            Comparator<Acl> order,
            BiFunction<AlterAclsRequest.Builder, List<io.raftlog.protocol.v1.Acl>, AlterAclsRequest.Builder> field,
            ChangeMode mode) {
        var all = aclsToProto(acls.stream().distinct().sorted(order).toList());
        CompletableFuture<List<Acl>> changed = CompletableFuture.completedFuture(List.of());
        for (int from = 0; from < all.size(); from += MAX_ACLS_PER_REQUEST) {
            var part = all.subList(from, Math.min(all.size(), from + MAX_ACLS_PER_REQUEST));
            AlterAclsRequest request = field.apply(AlterAclsRequest.newBuilder(), part)
                    .setDryRun(mode == ChangeMode.DRY_RUN)
                    .build();
            changed = changed.thenCompose(earlier -> router.change(SecurityGrpc.getAlterAclsMethod(), request)
                    .thenApply(response -> Stream.of(
                                    earlier,
                                    aclsFromProto(response.getAddedList()),
                                    aclsFromProto(response.getRemovedList()))
                            .flatMap(List::stream)
                            .sorted()
                            .toList()));
        }
        return Failures.forApplications(changed, callbacks);
    }

    @Override
    public CompletableFuture<List<Acl>> listAcls() {
        return decoded(
                router.change(SecurityGrpc.getListAclsMethod(), ListAclsRequest.getDefaultInstance()),
                response -> aclsFromProto(response.getAclsList()));
    }

    @Override
    public CompletableFuture<Void> check(AccessCheck permission) {
        return done(router.checkAccess(permission.operation(), permission.type(), permission.name()));
    }

    @Override
    public CompletableFuture<Boolean> allows(AccessCheck permission) {
        var request = CheckAccessRequest.newBuilder()
                .setOperation(convert(permission.operation(), io.raftlog.protocol.v1.Acl.Operation.class))
                .setResourceType(convert(permission.type(), io.raftlog.protocol.v1.Acl.ResourceType.class))
                .setQuiet(true);
        permission.name().ifPresent(request::setResourceName);
        return Failures.forApplications(
                router.change(SecurityGrpc.getCheckAccessMethod(), request.build())
                        .thenApply(response -> !response.getDenied()),
                callbacks);
    }

    @Override
    public CompletableFuture<AccessDecision> explain(
            String user,
            Collection<String> aliases,
            String host,
            Acl.Operation operation,
            Acl.ResourceType type,
            String resourceName) {
        return decoded(
                router.change(
                        SecurityGrpc.getExplainAccessMethod(),
                        ExplainAccessRequest.newBuilder()
                                .setPrincipal(Acl.principalOf(user))
                                .addAllAliases(
                                        aliases.stream().map(Acl::principalOf).toList())
                                .setHost(host)
                                .setOperation(convert(operation, io.raftlog.protocol.v1.Acl.Operation.class))
                                .setResourceType(convert(type, io.raftlog.protocol.v1.Acl.ResourceType.class))
                                .setResourceName(resourceName)
                                .build()),
                response -> new AccessDecision(
                        response.getAllowed(),
                        response.getSuperuser(),
                        response.hasRule() ? Optional.of(fromProto(response.getRule())) : Optional.empty(),
                        response.getHint(),
                        fromProto(response.getMode())));
    }

    @Override
    public CompletableFuture<Void> alterQuota(
            QuotaEntity entity, OptionalLong producerByteRate, OptionalLong consumerByteRate, ChangeMode mode) {
        var request = AlterQuotaRequest.newBuilder().setEntity(toProto(entity)).setDryRun(mode == ChangeMode.DRY_RUN);
        producerByteRate.ifPresent(request::setProducerByteRate);
        consumerByteRate.ifPresent(request::setConsumerByteRate);
        return done(router.change(SecurityGrpc.getAlterQuotaMethod(), request.build()));
    }

    @Override
    public CompletableFuture<Void> setQuota(Quota quota, ChangeMode mode) {
        var request = AlterQuotaRequest.newBuilder()
                .setEntity(toProto(quota.entity()))
                .setProducerByteRate(quota.producerByteRate())
                .setConsumerByteRate(quota.consumerByteRate())
                .setDryRun(mode == ChangeMode.DRY_RUN);
        Quota.UNENFORCED_KEYS.forEach(key -> request.putUnenforced(key, 0));
        request.putAllUnenforced(quota.unenforced());
        return done(router.change(SecurityGrpc.getAlterQuotaMethod(), request.build()));
    }

    @Override
    public CompletableFuture<List<Quota>> listQuotas() {
        return decoded(
                router.change(SecurityGrpc.getListQuotasMethod(), ListQuotasRequest.getDefaultInstance()),
                response -> map(response.getQuotasList(), SecurityProtos::fromProto));
    }

    @Override
    public CompletableFuture<ModeChange> setMode(SecurityMode target, long confirmedRevision, ChangeMode mode) {
        return decoded(
                router.change(
                        SecurityGrpc.getSetSecurityModeMethod(),
                        SetSecurityModeRequest.newBuilder()
                                .setMode(toProto(target))
                                .setConfirmedRevision(confirmedRevision)
                                .setDryRun(mode == ChangeMode.DRY_RUN)
                                .build()),
                response -> new ModeChange(
                        fromProto(response.getPreviousMode()),
                        new ModeChange.Unconfirmed(
                                response.getUnconfirmed().getRevision(),
                                response.getUnconfirmed().getUsersList(),
                                aclsFromProto(response.getUnconfirmed().getAclsList()),
                                map(response.getUnconfirmed().getQuotasList(), SecurityProtos::fromProto))));
    }

    @Override
    public CompletableFuture<SecurityStatus> status() {
        return decoded(
                router.change(SecurityGrpc.getGetSecurityStatusMethod(), GetSecurityStatusRequest.getDefaultInstance()),
                response -> new SecurityStatus(
                        fromProto(response.getMode()),
                        map(response.getNodesList(), RoutedSecurity::node),
                        response.getSilentNodesList(),
                        aclsFromProto(response.getSuggestionsList())));
    }

    private static SecurityStatus.Node node(NodeSecurityStatus node) {
        return new SecurityStatus.Node(
                node.getNodeId(),
                node.getHasKeys(),
                fromProto(node.getMode()),
                map(
                        node.getListenersList(),
                        each -> new SecurityStatus.Listener(
                                each.getName(),
                                each.getKafka(),
                                NodeAddress.parse(each.getAdvertised()),
                                each.getSecured(),
                                each.getBehindProxy())),
                map(
                        node.getClientsList(),
                        each -> new SecurityStatus.Client(
                                each.getPrincipal(),
                                each.getAddress(),
                                each.getListener(),
                                each.getClientId(),
                                each.getEncrypted(),
                                Instant.ofEpochMilli(each.getLastSeenMs()))),
                map(
                        node.getObservationsList(),
                        each -> new SecurityStatus.Observation(
                                each.getPrincipal(),
                                each.getAddress(),
                                convert(each.getOperation(), Acl.Operation.class),
                                convert(each.getResourceType(), Acl.ResourceType.class),
                                each.getResourceName(),
                                each.getCount(),
                                Instant.ofEpochMilli(each.getLastSeenMs()))),
                node.getIncomplete());
    }

    private static <A, B> List<B> map(List<A> elements, Function<A, B> function) {
        return elements.stream().map(function).toList();
    }

    private CompletableFuture<Void> done(CompletableFuture<?> response) {
        return Failures.forApplications(response.thenAccept(ignored -> {}), callbacks);
    }

    private <A, R> CompletableFuture<R> decoded(CompletableFuture<A> response, Function<A, R> decode) {
        return Failures.forApplications(response.thenApply(decode), callbacks);
    }
}
