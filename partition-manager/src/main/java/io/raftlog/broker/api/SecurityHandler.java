package io.raftlog.broker.api;

import static io.raftlog.broker.access.Permission.Operation.ALTER;
import static io.raftlog.broker.access.Permission.Operation.ALTER_CONFIGS;
import static io.raftlog.broker.access.Permission.Operation.DESCRIBE_CONFIGS;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.raftlog.broker.access.Audit;
import io.raftlog.broker.access.Authorizer;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.access.Denials;
import io.raftlog.broker.access.IneffectiveAcls;
import io.raftlog.broker.access.Permission;
import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.access.AccessImage;
import io.raftlog.metadata.access.AccessRules;
import io.raftlog.metadata.v1.ChangeAccess;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.Acl;
import io.raftlog.model.Quota;
import io.raftlog.model.QuotaEntity;
import io.raftlog.model.ScramCredential;
import io.raftlog.model.ScramMechanism;
import io.raftlog.model.SecurityMode;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.SecurityProtos;
import io.raftlog.protocol.v1.AlterUserRequest;
import io.raftlog.protocol.v1.CreateUserRequest;
import io.raftlog.protocol.v1.DeleteUserResponse;
import io.raftlog.protocol.v1.NodeSecurityStatus;
import io.raftlog.protocol.v1.ScramCredential.Mechanism;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Reads and changes users, ACLs, quotas and the security mode, for both protocols. A change is audited, and its future
 * completes when all living nodes have applied it. Otherwise the first login of a new user could fail, and Kafka's
 * clients do not retry that. A change that forbids something fails with {@code CHANGE_UNCONFIRMED} while a node may still allow it.
 *
 * <p>Thread-safe. Futures fail with a {@link RequestException}.
 */
public final class SecurityHandler {
    private static final SecureRandom RANDOM = new SecureRandom();

    private final MetadataAccess metadata;
    private final SecurityPeers peers;
    private final boolean hasKeys;
    private final Supplier<SecurityMode> modeInForce;
    private final Function<SecurityMode, Optional<Refusal>> checkMode;
    private final Authorizer authorizer;
    private final IneffectiveAcls ineffective;
    private final Audit audit;

    /**
     * @param modeInForce the mode by which {@code authorizer} decides
     * @param checkMode returns why this node must not run in a mode
     */
    public SecurityHandler(
            MetadataAccess metadata,
            SecurityPeers peers,
            boolean hasKeys,
            Supplier<SecurityMode> modeInForce,
            Function<SecurityMode, Optional<Refusal>> checkMode,
            Authorizer authorizer,
            IneffectiveAcls ineffective,
            Audit audit) {
        this.metadata = metadata;
        this.peers = peers;
        this.hasKeys = hasKeys;
        this.modeInForce = modeInForce;
        this.checkMode = checkMode;
        this.authorizer = authorizer;
        this.ineffective = ineffective;
        this.audit = audit;
    }

    /** Whether this node has keys, without which it cannot enforce anything. */
    public boolean hasKeys() {
        return hasKeys;
    }

    /** Returns a state that includes every change that was committed before this call. */
    public CompletableFuture<AccessImage> read() {
        return metadata.freshImage().thenApply(MetadataImage::access);
    }

    /** Like {@link #read}, for a caller that gets the hashes of passwords. In the mode {@code open}, no ACL proves anything. */
    public CompletableFuture<AccessImage> readWithHashes(Caller caller) {
        return read().thenApply(access -> {
            if (access.users().values().stream()
                    .anyMatch(user -> !user.credentials().isEmpty())) {
                RequestException.throwIfPresent(checkSuperuserIfOpen(caller, "export the hashes of passwords"));
            }
            return access;
        });
    }

    private Optional<Refusal> checkSuperuserIfOpen(Caller caller, String action) {
        return modeInForce.get() != SecurityMode.OPEN || authorizer.isSuperuser(caller)
                ? Optional.empty()
                : Optional.of(new Refusal(
                        ErrorCode.NOT_AUTHORIZED,
                        "in the mode open, only a superuser can " + action,
                        "give the nodes keys, and repeat the command with --security-file cluster.pem"));
    }

    /** Returns the ACLs that the caller may see: all, or those that apply to it. */
    public CompletableFuture<List<Acl>> acls(Caller caller) {
        return read().thenApply(access -> {
            boolean all = seesAllAcls(authorizer, caller);
            return access.acls().stream()
                    .filter(acl -> all
                            || caller.isKnownAs(acl.principal())
                            || acl.principal().equals(Acl.USER_PREFIX + Acl.WILDCARD))
                    .toList();
        });
    }

    /** Describe on the cluster is not enough, because every monitoring system has it. */
    static boolean seesAllAcls(Authorizer authorizer, Caller caller) {
        return authorizer.allows(caller, DESCRIBE_CONFIGS.cluster()) || authorizer.allows(caller, ALTER.cluster());
    }

    /** Returns why an ACL cannot be added: it is invalid, or no request can match it. */
    public Optional<Refusal> checkNew(Acl acl) {
        return AccessRules.check(acl).or(() -> ineffective.check(acl, this::isStoredUser));
    }

    private Optional<Refusal> checkNewAcls(ChangeAccess change) {
        String newUser = change.getCreateUser().getName();
        Predicate<String> isUser = name -> isStoredUser(name) || (change.hasCreateUser() && name.equals(newUser));
        return Stream.concat(change.getCreateUser().getAclsList().stream(), change.getAlterAcls().getAddList().stream())
                .flatMap(acl -> ineffective.check(SecurityProtos.fromProto(acl), isUser).stream())
                .findFirst();
    }

    private Optional<Refusal> checkNewUser(ChangeAccess change) {
        String name = change.hasCreateUser()
                ? change.getCreateUser().getName()
                : change.getAlterCredentials().getName();
        return name.isEmpty() || isStoredUser(name)
                ? Optional.empty()
                : IneffectiveAcls.checkNewUser(name, metadata.image().access().acls(), this::isStoredUser);
    }

    /** Whoever can set the credentials of a superuser's name is that superuser. */
    private Optional<Refusal> checkSuperusersName(Caller caller, ChangeAccess change) {
        return Stream.of(
                        change.getCreateUser().getName(),
                        change.getAlterUser().getName(),
                        change.getAlterCredentials().getName(),
                        change.getDeleteUser())
                .filter(name -> authorizer.isSuperuser(caller.loggedIn(Caller.USER_PREFIX + name, false)))
                .findAny()
                .flatMap(
                        name -> checkSuperuserIfOpen(caller, "create, change or delete a user of security.superusers"));
    }

    private boolean isStoredUser(String name) {
        return metadata.image().access().user(name).isPresent();
    }

    /** Creates a user together with its ACLs, or nothing. */
    public CompletableFuture<Void> createUser(
            Caller caller, CreateUserRequest request, List<ScramCredential> credentials, List<Acl> acls) {
        String name = request.getName();
        var create = ChangeAccess.CreateUser.newBuilder()
                .setName(name)
                .addAllCredentials(SecurityProtos.credentialsToProto(credentials))
                .addAllAcls(SecurityProtos.aclsToProto(acls))
                .setExternal(request.getExternal())
                .setCertificateTag(request.getCertificateTag() == 0 ? RANDOM.nextLong() : request.getCertificateTag());
        return change(
                caller,
                "CreateUser",
                ChangeAccess.newBuilder().setCreateUser(create),
                request.getDryRun(),
                withAcls(
                        List.of((request.getExternal() ? "created external user " : "created user ") + name),
                        acls,
                        List.of()));
    }

    /**
     * Completes with the nodes that have not confirmed the change.
     *
     * @param credentials replace all that the user has; if there are none, those stay
     */
    public CompletableFuture<List<Integer>> alterUser(
            Caller caller, AlterUserRequest request, List<ScramCredential> credentials) {
        String name = request.getName();
        boolean disconnect = request.getDisconnect() || request.getRevokeCertificates();
        var alter = ChangeAccess.AlterUser.newBuilder()
                .setName(name)
                .addAllCredentials(SecurityProtos.credentialsToProto(credentials))
                .setDisconnect(disconnect);
        List<String> effects = new ArrayList<>();
        if (!credentials.isEmpty()) {
            effects.add("changed the password of user " + name);
        }
        if (request.getRevokeCertificates()) {
            alter.setCertificateTag(RANDOM.nextLong());
            effects.add("revoked the certificates of user " + name);
        }
        if (request.hasExternal()) {
            alter.setExternal(request.getExternal());
            effects.add("set external=" + request.getExternal() + " for user " + name);
        }
        if (disconnect) {
            effects.add("disconnected user " + name);
        }
        return commit(caller, "AlterUser", ChangeAccess.newBuilder().setAlterUser(alter), false, effects);
    }

    /** Changes single credentials. As in Kafka, the first one creates the user, and deleting the last one deletes it. */
    public CompletableFuture<Void> alterCredentials(
            Caller caller, String name, List<ScramCredential> upsert, List<ScramMechanism> delete) {
        var alter = ChangeAccess.AlterCredentials.newBuilder()
                .setName(name)
                .setCertificateTag(RANDOM.nextLong())
                .addAllUpsert(SecurityProtos.credentialsToProto(upsert));
        List<String> effects = new ArrayList<>();
        upsert.forEach(credential -> effects.add("set " + credential + " for user " + name));
        for (ScramMechanism mechanism : delete) {
            alter.addDelete(SecurityProtos.convert(mechanism, Mechanism.class));
            effects.add("deleted " + mechanism.mechanismName() + " of user " + name);
        }
        return change(
                caller,
                "AlterUserScramCredentials",
                ChangeAccess.newBuilder().setAlterCredentials(alter),
                false,
                effects);
    }

    /** Deletes a user and its ACLs, except those that deny. */
    public CompletableFuture<DeleteUserResponse> deleteUser(Caller caller, String name, boolean dryRun) {
        List<Acl> acls = metadata.image().access().aclsOf(name);
        List<Acl> deleted = acls.stream().filter(acl -> !acl.denies()).toList();
        return commit(
                        caller,
                        "DeleteUser",
                        ChangeAccess.newBuilder().setDeleteUser(name),
                        dryRun,
                        withAcls(List.of("deleted user " + name), List.of(), deleted))
                .thenApply(unconfirmed -> DeleteUserResponse.newBuilder()
                        .addAllDeletedAcls(SecurityProtos.aclsToProto(deleted))
                        .addAllKeptAcls(SecurityProtos.aclsToProto(
                                acls.stream().filter(Acl::denies).toList()))
                        .addAllUnconfirmedNodes(unconfirmed)
                        .build());
    }

    /**
     * Removes and adds at most {@link AccessRules#MAX_ACLS_PER_CHANGE} ACLs in one step. Returns the state before, as
     * far as this node knew it.
     */
    public CompletableFuture<AccessImage> alterAcls(Caller caller, List<Acl> add, List<Acl> remove, boolean dryRun) {
        AccessImage before = metadata.image().access();
        var alter = ChangeAccess.AlterAcls.newBuilder()
                .addAllAdd(SecurityProtos.aclsToProto(add))
                .addAllRemove(SecurityProtos.aclsToProto(remove));
        return change(
                        caller,
                        "AlterAcls",
                        ChangeAccess.newBuilder().setAlterAcls(alter),
                        dryRun,
                        withAcls(List.of(), add, remove))
                .thenApply(done -> before);
    }

    /** Adds any number of ACLs. If that takes several steps, those that deny come first. */
    public CompletableFuture<Void> addAcls(Caller caller, List<Acl> acls) {
        return inSteps(
                acls, Comparator.comparing(acl -> !acl.denies()), step -> alterAcls(caller, step, List.of(), false));
    }

    /** Removes any number of ACLs. If that takes several steps, those that deny come last. */
    public CompletableFuture<Void> removeAcls(Caller caller, List<Acl> acls) {
        return inSteps(acls, Comparator.comparing(Acl::denies), step -> alterAcls(caller, List.of(), step, false));
    }

    /** The order ensures that no step allows what both the first and the last state deny. */
    private static CompletableFuture<Void> inSteps(
            List<Acl> acls, Comparator<Acl> order, Function<List<Acl>, CompletableFuture<?>> apply) {
        List<Acl> sorted = acls.stream().sorted(order).toList();
        CompletableFuture<?> done = completedFuture(null);
        for (int from = 0; from < sorted.size(); from += AccessRules.MAX_ACLS_PER_CHANGE) {
            List<Acl> step = sorted.subList(from, Math.min(sorted.size(), from + AccessRules.MAX_ACLS_PER_CHANGE));
            done = done.thenCompose(previous -> apply.apply(step));
        }
        return done.thenApply(last -> null);
    }

    /** Changes a {@link Quota}. An absent rate stays as it is, and 0 removes it. */
    public CompletableFuture<Void> alterQuota(
            Caller caller,
            QuotaEntity entity,
            OptionalLong produce,
            OptionalLong consume,
            Map<String, Double> unenforced,
            boolean dryRun) {
        var alter = ChangeAccess.AlterQuota.newBuilder()
                .setEntity(SecurityProtos.toProto(entity))
                .putAllUnenforced(unenforced);
        produce.ifPresent(alter::setProducerByteRate);
        consume.ifPresent(alter::setConsumerByteRate);
        List<String> effects = new ArrayList<>();
        produce.ifPresent(rate -> effects.add(quotaEffect("producer_byte_rate", rate, entity)));
        consume.ifPresent(rate -> effects.add(quotaEffect("consumer_byte_rate", rate, entity)));
        Quota before = metadata.image().access().quotas().getOrDefault(entity, new Quota(entity, 0, 0));
        unenforced.forEach((key, rate) -> {
            if (rate != 0 || before.unenforced().containsKey(key)) {
                effects.add(quotaEffect(key, rate, entity));
            }
        });
        return change(caller, "AlterQuota", ChangeAccess.newBuilder().setAlterQuota(alter), dryRun, effects);
    }

    private static String quotaEffect(String key, Number rate, QuotaEntity entity) {
        return (rate.doubleValue() == 0 ? "removed " + key : "set " + key + "=" + rate) + " for " + entity;
    }

    /**
     * Changes the mode, and returns the state before.
     *
     * @param confirmedRevision the revision whose unconfirmed users, ACLs and quotas the operator has accepted. A dry
     *     run does not need it.
     */
    public CompletableFuture<AccessImage> setMode(
            Caller caller, SecurityMode mode, long confirmedRevision, boolean dryRun) {
        return metadata.freshImage().thenCompose(image -> {
            RequestException.throwIfPresent(checkMode.apply(mode));
            AccessImage before = image.access();
            var set = ChangeAccess.SetMode.newBuilder()
                    .setMode(SecurityProtos.toProto(mode))
                    .setConfirmedRevision(dryRun ? before.revision() : confirmedRevision);
            CompletableFuture<Void> done = before.mode() == SecurityMode.OPEN && mode != SecurityMode.OPEN
                    ? peers.gather(image).thenCompose(nodes -> leaveOpen(caller, set, nodes, dryRun))
                    : setMode(caller, set, dryRun);
            return done.thenApply(changed -> before);
        });
    }

    /**
     * Only a superuser can leave the mode {@code open}. Anybody else could have granted itself the permission, and would
     * confirm its own ACLs. The others get a dry run first, because missing keys are the more helpful error.
     */
    private CompletableFuture<Void> leaveOpen(
            Caller caller, ChangeAccess.SetMode.Builder set, List<NodeSecurityStatus> nodes, boolean dryRun) {
        nodes.stream().filter(NodeSecurityStatus::getHasKeys).forEach(node -> set.addNodesWithKeys(node.getNodeId()));
        if (authorizer.isSuperuser(caller)) {
            return setMode(caller, set, dryRun);
        }
        set.setConfirmedRevision(metadata.image().access().revision());
        return setMode(caller, set, true)
                .thenCompose(possible -> new RequestException(
                                ErrorCode.NOT_AUTHORIZED,
                                "only a superuser can end the mode open, and " + caller.principal() + " is none",
                                "repeat the command with --security-file cluster.pem, or as a user in security.superusers")
                        .toFuture());
    }

    private CompletableFuture<Void> setMode(Caller caller, ChangeAccess.SetMode.Builder set, boolean dryRun) {
        String effect =
                "set the mode " + SecurityProtos.fromProto(set.getMode()).label();
        return change(caller, "SetSecurityMode", ChangeAccess.newBuilder().setSetMode(set), dryRun, List.of(effect));
    }

    private static List<String> withAcls(List<String> effects, List<Acl> added, List<Acl> removed) {
        List<String> all = new ArrayList<>(effects);
        removed.forEach(acl -> all.add("removed the ACL " + acl));
        added.forEach(acl -> all.add("added the ACL " + acl));
        return all;
    }

    private CompletableFuture<Void> change(
            Caller caller, String request, ChangeAccess.Builder change, boolean dryRun, List<String> effects) {
        return commit(caller, request, change, dryRun, effects).thenApply(unconfirmed -> null);
    }

    /**
     * Completes with the nodes that have not confirmed the change.
     *
     * @param effects the lines for the audit log
     */
    private CompletableFuture<List<Integer>> commit(
            Caller caller, String request, ChangeAccess.Builder change, boolean dryRun, List<String> effects) {
        // The request may have been admitted in the mode open, just before the mode changed. So the mode is read first,
        // and then the permission is checked again.
        change.setUnchecked(modeInForce.get() == SecurityMode.OPEN);
        Permission needed = (change.hasAlterQuota() ? ALTER_CONFIGS : ALTER).security();
        if (!authorizer.allows(caller, needed)) {
            Denials denials = authorizer.check(caller, request, List.of(needed));
            if (!denials.isEmpty()) {
                return new RequestException(denials.first()).toFuture();
            }
        }
        Command command = Commands.changeAccess(UUID.randomUUID(), change);
        Refusal invalid = AccessRules.check(command.getAccess())
                .or(() -> checkSuperusersName(caller, command.getAccess()))
                .or(() -> checkNewAcls(command.getAccess()))
                .or(() -> checkNewUser(command.getAccess()))
                .orElse(null);
        if (invalid != null) {
            return new RequestException(invalid).toFuture();
        }
        if (dryRun) {
            return metadata.change(command, true).thenApply(image -> List.of());
        }
        return metadata.change(command)
                .whenComplete((image, failure) -> audit.attempted(caller, request, effects, failure))
                .thenCompose(peers::awaitEverywhere)
                .thenApply(unconfirmed -> {
                    if (!unconfirmed.isEmpty()
                            && forbids(command.getAccess())
                            && modeInForce.get() == SecurityMode.ENFORCE) {
                        throw new RequestException(
                                ErrorCode.CHANGE_UNCONFIRMED,
                                "the change is stored, but nodes " + unconfirmed
                                        + " have not confirmed it, and may allow the access for another minute",
                                "wait for that minute, or make sure that they do not run:  raftlog cluster health");
                    }
                    return unconfirmed;
                });
    }

    /** Whether a change takes access away. The responses to a deletion and a revocation name the unconfirmed nodes instead. */
    private static boolean forbids(ChangeAccess change) {
        ChangeAccess.AlterAcls acls = change.getAlterAcls();
        return SecurityProtos.aclsFromProto(acls.getAddList()).stream().anyMatch(Acl::denies)
                || !SecurityProtos.aclsFromProto(acls.getRemoveList()).stream().allMatch(Acl::denies)
                || change.getAlterCredentials().getDeleteCount() > 0
                || (change.getAlterUser().hasExternal()
                        && !change.getAlterUser().getExternal());
    }
}
