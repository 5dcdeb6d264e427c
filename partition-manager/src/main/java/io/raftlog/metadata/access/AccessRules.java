package io.raftlog.metadata.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.metadata.v1.ChangeAccess;
import io.raftlog.model.Acl;
import io.raftlog.model.Quota;
import io.raftlog.model.QuotaEntity;
import io.raftlog.model.ScramCredential;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.SecurityProtos;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Validates users, ACLs and quotas. Each method returns a refusal, or empty if its argument is valid.
 *
 * <p>The limits bound the heap that every node needs for them. They are constants, because all replicas must refuse
 * the same commands.
 */
public final class AccessRules {
    /** The maximum number of ACLs in one command, which keeps its Raft entry under 1 MiB. */
    public static final int MAX_ACLS_PER_CHANGE = 1_000;

    /** The maximum number of ACLs in a cluster. */
    public static final int MAX_ACLS = 20_000;

    /** The maximum number of users in a cluster. */
    public static final int MAX_USERS = 10_000;

    /** The maximum number of quotas in a cluster. */
    public static final int MAX_QUOTAS = 10_000;

    public static final int MAX_NAME_BYTES = 255;
    static final int MAX_SALT_BYTES = 128;

    /** In an ACL these names mean every user, and a caller without a login. */
    public static final Set<String> RESERVED_USERS = Set.of(Acl.WILDCARD, "ANONYMOUS");

    /** Apply decides by this set, so it cannot grow with the one that {@link Names} escapes. */
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\p{Zl}\\p{Zp}\\u202a-\\u202e\\u2066-\\u2069]");

    private AccessRules() {}

    /**
     * Makes all checks that do not depend on the state.
     *
     * @param command has passed {@link AccessCodec#validate}
     */
    public static Optional<Refusal> check(ChangeAccess command) {
        return switch (command.getChangeCase()) {
            case CREATE_USER -> {
                ChangeAccess.CreateUser create = command.getCreateUser();
                yield checkUser(create.getName(), create.getCredentialsList())
                        .or(() -> checkAcls(create.getAclsList(), List.of()));
            }
            case ALTER_USER ->
                checkUser(
                        command.getAlterUser().getName(), command.getAlterUser().getCredentialsList());
            case ALTER_CREDENTIALS -> check(command.getAlterCredentials());
            case DELETE_USER -> checkUserName(command.getDeleteUser());
            case ALTER_ACLS ->
                checkAcls(
                        command.getAlterAcls().getAddList(),
                        command.getAlterAcls().getRemoveList());
            case ALTER_QUOTA -> check(command.getAlterQuota());
            case SET_MODE, CHANGE_NOT_SET -> Optional.empty();
        };
    }

    private static Optional<Refusal> check(ChangeAccess.AlterCredentials change) {
        return change.getUpsertCount() + change.getDeleteCount() == 0
                ? Optional.of(Refusal.of(ErrorCode.INVALID_REQUEST, "no credential is set or deleted"))
                : checkUser(change.getName(), change.getUpsertList());
    }

    private static Optional<Refusal> check(ChangeAccess.AlterQuota change) {
        if (!Quota.UNENFORCED_KEYS.containsAll(change.getUnenforcedMap().keySet())
                || !change.getUnenforcedMap().values().stream().allMatch(rate -> rate >= 0 && Double.isFinite(rate))) {
            return Optional.of(Refusal.of(ErrorCode.INVALID_REQUEST, "a quota is unknown, negative or not finite"));
        }
        return change.getProducerByteRate() < 0 || change.getConsumerByteRate() < 0
                ? Optional.of(Refusal.of(ErrorCode.INVALID_REQUEST, "a byte rate must not be negative"))
                : check(SecurityProtos.fromProto(change.getEntity()));
    }

    private static Optional<Refusal> checkUser(String name, List<io.raftlog.protocol.v1.ScramCredential> credentials) {
        return checkUserName(name).or(() -> checkCredentials(SecurityProtos.credentialsFromProto(credentials)));
    }

    private static Optional<Refusal> checkAcls(
            List<io.raftlog.protocol.v1.Acl> add, List<io.raftlog.protocol.v1.Acl> remove) {
        int count = add.size() + remove.size();
        if (count > MAX_ACLS_PER_CHANGE) {
            return Optional.of(new Refusal(
                    ErrorCode.LIMIT_EXCEEDED,
                    "one change has at most " + MAX_ACLS_PER_CHANGE + " ACLs, not " + count,
                    "split it, and add the ACLs that deny first"));
        }
        return Stream.concat(add.stream(), remove.stream())
                .flatMap(acl -> check(SecurityProtos.fromProto(acl)).stream())
                .findFirst();
    }

    /** Kafka reports an invalid user name as an unacceptable credential. */
    public static Optional<Refusal> checkUserName(String name) {
        return RESERVED_USERS.contains(name)
                ? Optional.of(new Refusal(
                        ErrorCode.INVALID_CREDENTIAL,
                        "the user name \"" + name + "\" has a special meaning in ACLs",
                        "choose another name"))
                : checkText(ErrorCode.INVALID_CREDENTIAL, "user name", name, MAX_NAME_BYTES);
    }

    public static Optional<Refusal> checkCredentials(List<ScramCredential> credentials) {
        if (credentials.stream().map(ScramCredential::mechanism).distinct().count() < credentials.size()) {
            return Optional.of(Refusal.of(ErrorCode.INVALID_CREDENTIAL, "two credentials have the same mechanism"));
        }
        return credentials.stream()
                .flatMap(credential -> defect(credential).stream())
                .findFirst()
                .map(defect -> Refusal.of(ErrorCode.INVALID_CREDENTIAL, defect));
    }

    private static Optional<String> defect(ScramCredential credential) {
        String name = credential.mechanism().mechanismName();
        int keyBytes = credential.mechanism().keyBytes();
        if (credential.iterations() < ScramCredential.MIN_ITERATIONS
                || credential.iterations() > ScramCredential.MAX_ITERATIONS) {
            return Optional.of(name + " needs " + ScramCredential.MIN_ITERATIONS + " to "
                    + ScramCredential.MAX_ITERATIONS + " iterations, not " + credential.iterations());
        }
        if (credential.salt().length == 0 || credential.salt().length > MAX_SALT_BYTES) {
            return Optional.of("a salt must have 1 to " + MAX_SALT_BYTES + " bytes");
        }
        return credential.storedKey().length == keyBytes && credential.serverKey().length == keyBytes
                ? Optional.empty()
                : Optional.of("the keys of " + name + " must have " + keyBytes + " bytes");
    }

    public static Optional<Refusal> check(Acl acl) {
        ErrorCode code = ErrorCode.INVALID_REQUEST;
        if (acl.principal().indexOf(':') < 0) {
            return Optional.of(new Refusal(
                    code,
                    "the principal \"" + Names.printable(acl.principal()) + "\" has no type",
                    "write it as " + Acl.USER_PREFIX + "NAME"));
        }
        if (acl.resourceType() == Acl.ResourceType.CLUSTER
                && !acl.resourceName().equals(Acl.CLUSTER_NAME)) {
            return Optional.of(Refusal.of(code, "the only valid name of the cluster resource is " + Acl.CLUSTER_NAME));
        }
        return checkText(code, "principal", acl.principal(), Acl.USER_PREFIX.length() + MAX_NAME_BYTES)
                .or(() -> checkText(code, "host", acl.host(), MAX_NAME_BYTES))
                .or(() -> checkText(code, "resource name", acl.resourceName(), MAX_NAME_BYTES));
    }

    public static Optional<Refusal> check(QuotaEntity entity) {
        if (entity.user() == null && entity.clientId() == null) {
            return Optional.of(Refusal.of(ErrorCode.INVALID_REQUEST, "a quota needs a user, a client id or both"));
        }
        return checkEntityName("user name", Objects.requireNonNullElse(entity.user(), QuotaEntity.DEFAULT))
                .or(() -> checkEntityName(
                        "client id", Objects.requireNonNullElse(entity.clientId(), QuotaEntity.DEFAULT)));
    }

    private static Optional<Refusal> checkEntityName(String what, String name) {
        return name.equals(QuotaEntity.DEFAULT)
                ? Optional.empty()
                : checkText(ErrorCode.INVALID_REQUEST, what, name, MAX_NAME_BYTES);
    }

    /** Control characters are refused, because a name with them could pass for another in a list or a log. */
    private static Optional<Refusal> checkText(ErrorCode code, String what, String text, int maxBytes) {
        if (text.isEmpty()) {
            return Optional.of(Refusal.of(code, "the " + what + " is empty"));
        }
        if (text.getBytes(UTF_8).length > maxBytes) {
            return Optional.of(Refusal.of(
                    code, "the " + what + " \"" + Names.printable(text) + "\" has more than " + maxBytes + " bytes"));
        }
        return !CONTROL.matcher(text).find()
                ? Optional.empty()
                : Optional.of(Refusal.of(
                        code, "the " + what + " \"" + Names.printable(text) + "\" contains a control character"));
    }
}
