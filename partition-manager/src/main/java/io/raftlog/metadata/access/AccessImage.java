package io.raftlog.metadata.access;

import io.raftlog.model.Acl;
import io.raftlog.model.Quota;
import io.raftlog.model.QuotaEntity;
import io.raftlog.model.ScramCredential;
import io.raftlog.model.ScramMechanism;
import io.raftlog.model.SecurityMode;
import io.raftlog.protocol.ByteStrings;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/**
 * The users, ACLs, quotas and security mode of a cluster. Metadata images share one object until a change of access, so
 * a reader can detect a change by identity.
 *
 * <p>Immutable.
 *
 * @param revision the metadata version of the latest change; 0 before the first
 * @param users by name
 * @param acls the same object until an ACL changes
 * @param hadUsers whether a user was ever created
 * @param secret the random id of the first {@code ChangeAccess}, which no caller sees. Until then it is zero, and there
 *     is no user to hide.
 * @param recentChanges the ids of the latest changes, the oldest first
 */
public record AccessImage(
        long revision,
        SecurityMode mode,
        SortedMap<String, User> users,
        SortedSet<Acl> acls,
        SortedMap<QuotaEntity, Quota> quotas,
        Unconfirmed unconfirmed,
        boolean hadUsers,
        UUID secret,
        List<UUID> recentChanges) {
    /** The state of a new cluster. */
    public static final AccessImage EMPTY = new AccessImage(
            0,
            SecurityMode.OPEN,
            new TreeMap<>(),
            new TreeSet<>(),
            new TreeMap<>(),
            Unconfirmed.NONE,
            false,
            new UUID(0, 0),
            List.of());

    public AccessImage {
        // Consecutive images share these collections, so the caller must not change them.
        users = Collections.unmodifiableSortedMap(users);
        acls = Collections.unmodifiableSortedSet(acls);
        quotas = Collections.unmodifiableSortedMap(quotas);
        recentChanges = List.copyOf(recentChanges);
    }

    /** Returns this state in the mode {@code enforce}, as a change with the given metadata version. */
    public AccessImage enforcing(long version) {
        return new AccessImage(
                version, SecurityMode.ENFORCE, users, acls, quotas, unconfirmed, hadUsers, secret, recentChanges);
    }

    public Optional<User> user(String name) {
        return Optional.ofNullable(users.get(name));
    }

    /**
     * Returns the user's credential. If there is none, returns a decoy that is the same on all nodes and at all times,
     * so that a login does not reveal which users exist.
     */
    public ScramCredential credentialOrDecoy(String name, ScramMechanism mechanism) {
        // The decoy is computed in either case, so that both take the same time.
        ScramCredential decoy =
                ScramCredential.decoy(mechanism, ByteStrings.of(secret).toByteArray(), name);
        return user(name).flatMap(user -> user.credential(mechanism)).orElse(decoy);
    }

    /** The ACLs that name this user, without those for all users. */
    public List<Acl> aclsOf(String user) {
        String principal = Acl.USER_PREFIX + user;
        // Each session of a token asks this, so the search begins at the lowest ACL that the principal can have.
        var lowest = new Acl(
                principal,
                "",
                Acl.Operation.ALL,
                Acl.PermissionType.DENY,
                Acl.ResourceType.TOPIC,
                "",
                Acl.PatternType.LITERAL);
        return acls.tailSet(lowest).stream()
                .takeWhile(acl -> acl.principal().equals(principal))
                .toList();
    }

    /** Omits the secret. */
    @Override
    public String toString() {
        return "mode " + mode.label() + " at revision " + revision + ", users " + users.values() + ", " + acls + ", "
                + quotas.values() + ", " + unconfirmed;
    }
}
