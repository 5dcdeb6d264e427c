package io.raftlog.metadata.access;

import io.raftlog.metadata.v1.ChangeAccess;
import io.raftlog.model.Acl;
import io.raftlog.model.Quota;
import io.raftlog.model.QuotaEntity;
import io.raftlog.model.ScramCredential;
import io.raftlog.model.ScramMechanism;
import io.raftlog.model.SecurityMode;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.SecurityProtos;
import io.raftlog.protocol.ShellCommand;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Decides one {@link ChangeAccess} command on a mutable copy of an {@link AccessImage}. Readers only ever see the
 * {@link #result}, so no ACL is missing while others are changed.
 *
 * <p>An instance is used for a single command.
 */
public final class AccessDraft {
    /** A command is retried for seconds, and a cluster does not make this many other changes in that time. */
    static final int MAX_RECENT_CHANGES = 1_024;

    private final AccessImage before;
    private final ChangeAccess command;
    private final UUID id;
    private final long version;
    private final Set<Integer> nodes;
    private final SortedMap<String, User> users;
    private final SortedSet<Acl> acls;
    private final SortedMap<QuotaEntity, Quota> quotas;
    private final SortedSet<String> unconfirmedUsers;
    private final SortedSet<Acl> unconfirmedAcls;
    private final SortedSet<QuotaEntity> unconfirmedQuotas;
    private SecurityMode mode;

    /**
     * @param command has passed {@link AccessCodec#validate}
     * @param version the metadata version that the change will have
     * @param nodes the ids of the registered nodes
     */
    public AccessDraft(AccessImage before, ChangeAccess command, long version, Set<Integer> nodes) {
        this.before = before;
        this.command = command;
        this.id = ByteStrings.uuid(command.getId());
        this.version = version;
        this.nodes = nodes;
        users = new TreeMap<>(before.users());
        acls = new TreeSet<>(before.acls());
        quotas = new TreeMap<>(before.quotas());
        unconfirmedUsers = new TreeSet<>(before.unconfirmed().users());
        unconfirmedAcls = new TreeSet<>(before.unconfirmed().acls());
        unconfirmedQuotas = new TreeSet<>(before.unconfirmed().quotas());
        mode = before.mode();
    }

    /** Whether the command succeeds without an effect: it is a retry, or a first user that comes too late. */
    public boolean isObsolete() {
        return before.recentChanges().contains(id) || (command.getCreateUser().getOnlyAsFirst() && before.hadUsers());
    }

    /** Applies the command to the draft. After a refusal the draft must be discarded. */
    public Optional<Refusal> apply() {
        if (command.getUnchecked() && mode != SecurityMode.OPEN) {
            return Optional.of(new Refusal(
                    ErrorCode.NOT_READY,
                    "the cluster has changed to the mode " + mode.label() + " during this request",
                    "try again"));
        }
        return AccessRules.check(command)
                .or(this::change)
                .or(() -> checkCount("users", users.size(), AccessRules.MAX_USERS, "raftlog user list"))
                .or(() -> checkCount("ACLs", acls.size(), AccessRules.MAX_ACLS, "raftlog acl list"))
                .or(() -> checkCount("quotas", quotas.size(), AccessRules.MAX_QUOTAS, "raftlog quota list"));
    }

    public AccessImage result() {
        List<UUID> recent = new ArrayList<>(before.recentChanges());
        recent.add(id);
        return new AccessImage(
                version,
                mode,
                users,
                acls.equals(before.acls()) ? before.acls() : acls,
                quotas,
                mode == SecurityMode.OPEN
                        ? new Unconfirmed(unconfirmedUsers, unconfirmedAcls, unconfirmedQuotas)
                        : Unconfirmed.NONE,
                before.hadUsers() || !users.isEmpty(),
                before.recentChanges().isEmpty() ? id : before.secret(),
                recent.subList(Math.max(0, recent.size() - MAX_RECENT_CHANGES), recent.size()));
    }

    private Optional<Refusal> change() {
        return switch (command.getChangeCase()) {
            case CREATE_USER -> createUser(command.getCreateUser());
            case ALTER_USER -> alterUser(command.getAlterUser());
            case ALTER_CREDENTIALS -> alterCredentials(command.getAlterCredentials());
            case DELETE_USER -> deleteUser(command.getDeleteUser());
            case ALTER_ACLS -> alterAcls(command.getAlterAcls());
            case ALTER_QUOTA -> alterQuota(command.getAlterQuota());
            case SET_MODE -> setMode(command.getSetMode());
            case CHANGE_NOT_SET -> throw new IllegalArgumentException("empty change of access");
        };
    }

    private Optional<Refusal> createUser(ChangeAccess.CreateUser change) {
        String name = change.getName();
        if (users.containsKey(name)) {
            return Optional.of(new Refusal(
                    ErrorCode.USER_EXISTS,
                    "user \"" + name + "\" exists already",
                    "to change its password: " + ShellCommand.of("user password", name)));
        }
        put(new User(
                name,
                SecurityProtos.credentialsFromProto(change.getCredentialsList()),
                version,
                change.getExternal(),
                change.getCertificateTag()));
        SecurityProtos.aclsFromProto(change.getAclsList()).forEach(this::add);
        return Optional.empty();
    }

    private Optional<Refusal> alterUser(ChangeAccess.AlterUser change) {
        User user = users.get(change.getName());
        if (user == null) {
            return unknownUser(change.getName());
        }
        put(new User(
                user.name(),
                change.getCredentialsCount() == 0
                        ? user.credentials()
                        : SecurityProtos.credentialsFromProto(change.getCredentialsList()),
                change.getDisconnect() ? version : user.sessionEpoch(),
                change.hasExternal() ? change.getExternal() : user.external(),
                change.hasCertificateTag() ? change.getCertificateTag() : user.certificateTag()));
        return Optional.empty();
    }

    /** As in Kafka, the ACLs of a user stay when its last credential is deleted. */
    private Optional<Refusal> alterCredentials(ChangeAccess.AlterCredentials change) {
        String name = change.getName();
        User user = users.getOrDefault(name, new User(name, List.of(), version, false, change.getCertificateTag()));
        List<ScramCredential> credentials = new ArrayList<>(user.credentials());
        for (ScramMechanism mechanism : AccessCodec.deletedMechanisms(change)) {
            if (!credentials.removeIf(credential -> credential.mechanism() == mechanism)) {
                return Optional.of(Refusal.of(
                        ErrorCode.UNKNOWN_USER,
                        "user \"" + name + "\" has no credential for " + mechanism.mechanismName()));
            }
        }
        List<ScramCredential> upserts = SecurityProtos.credentialsFromProto(change.getUpsertList());
        upserts.forEach(upsert -> credentials.removeIf(credential -> credential.mechanism() == upsert.mechanism()));
        credentials.addAll(upserts);
        if (credentials.isEmpty()) {
            remove(name);
        } else {
            put(new User(name, credentials, user.sessionEpoch(), user.external(), user.certificateTag()));
        }
        return Optional.empty();
    }

    /**
     * The ACLs that deny stay. A certificate or a token may have the same name, and without them it would gain what
     * the ACLs for all users allow.
     */
    private Optional<Refusal> deleteUser(String name) {
        if (!users.containsKey(name)) {
            return unknownUser(name);
        }
        remove(name);
        before.aclsOf(name).stream().filter(acl -> !acl.denies()).forEach(this::remove);
        return Optional.empty();
    }

    private void put(User user) {
        users.put(user.name(), user);
        unconfirmedUsers.add(user.name());
    }

    private void remove(String user) {
        users.remove(user);
        unconfirmedUsers.remove(user);
    }

    private void remove(Acl acl) {
        acls.remove(acl);
        unconfirmedAcls.remove(acl);
    }

    private void add(Acl acl) {
        if (acls.add(acl)) {
            unconfirmedAcls.add(acl);
        }
    }

    private Optional<Refusal> alterAcls(ChangeAccess.AlterAcls change) {
        SecurityProtos.aclsFromProto(change.getRemoveList()).forEach(this::remove);
        SecurityProtos.aclsFromProto(change.getAddList()).forEach(this::add);
        return Optional.empty();
    }

    private Optional<Refusal> alterQuota(ChangeAccess.AlterQuota change) {
        QuotaEntity entity = SecurityProtos.fromProto(change.getEntity());
        Quota old = quotas.getOrDefault(entity, new Quota(entity, 0, 0));
        Map<String, Double> unenforced = new HashMap<>(old.unenforced());
        unenforced.putAll(change.getUnenforcedMap());
        unenforced.values().removeIf(rate -> rate == 0);
        var quota = new Quota(
                entity,
                change.hasProducerByteRate() ? change.getProducerByteRate() : old.producerByteRate(),
                change.hasConsumerByteRate() ? change.getConsumerByteRate() : old.consumerByteRate(),
                unenforced);
        if (quota.producerByteRate() == 0 && quota.consumerByteRate() == 0 && unenforced.isEmpty()) {
            quotas.remove(entity);
            unconfirmedQuotas.remove(entity);
        } else {
            quotas.put(entity, quota);
            unconfirmedQuotas.add(entity);
        }
        return Optional.empty();
    }

    private Optional<Refusal> setMode(ChangeAccess.SetMode change) {
        mode = SecurityProtos.fromProto(change.getMode());
        if (before.mode() != SecurityMode.OPEN || mode == SecurityMode.OPEN) {
            return Optional.empty();
        }
        Set<Integer> withoutKeys = new TreeSet<>(nodes);
        change.getNodesWithKeysList().forEach(withoutKeys::remove);
        if (!withoutKeys.isEmpty()) {
            return Optional.of(new Refusal(
                    ErrorCode.MODE_CHANGE_REFUSED,
                    "nodes " + withoutKeys + " have no keys or do not respond, and the mode " + mode.label()
                            + " would cut them off",
                    "start every node with security.file, and check with: raftlog security status"));
        }
        if (!before.unconfirmed().isEmpty() && change.getConfirmedRevision() != before.revision()) {
            return Optional.of(new Refusal(
                    ErrorCode.MODE_CHANGE_REFUSED,
                    "anybody could have made the users, ACLs and quotas of the mode open, and their current list is"
                            + " not confirmed",
                    "see and confirm them: raftlog security observe"));
        }
        return Optional.empty();
    }

    private static Optional<Refusal> unknownUser(String name) {
        return Optional.of(new Refusal(
                ErrorCode.UNKNOWN_USER, "there is no user \"" + name + "\"", "list the users: raftlog user list"));
    }

    private static Optional<Refusal> checkCount(String what, int count, int max, String listCommand) {
        return count <= max
                ? Optional.empty()
                : Optional.of(new Refusal(
                        ErrorCode.LIMIT_EXCEEDED,
                        "a cluster has at most " + max + " " + what,
                        "delete those that are not needed; see them with: " + listCommand));
    }
}
