package io.raftlog.client.admin;

import io.raftlog.model.Acl;
import io.raftlog.model.Quota;
import io.raftlog.model.QuotaEntity;
import io.raftlog.model.ScramCredential;
import io.raftlog.model.SecurityMode;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Describes and changes users, ACLs, quotas and the security mode. The future of a change completes when every living
 * node has applied it. A change of ACLs that forbids something fails with {@code CHANGE_UNCONFIRMED} while a node may still allow it;
 * that step is stored, and later steps are not made. Passwords are hashed in the calling thread, and are never sent.
 *
 * <p>Thread-safe.
 */
public interface Security {
    /** How the cluster sees this client. It needs no permission. */
    CompletableFuture<Identity> whoAmI();

    /**
     * Completes if this client has the permission. Otherwise it fails with {@code NOT_AUTHORIZED}, like any request that
     * needs the permission. Unlike {@link #explain}, it needs no permission on the cluster.
     */
    CompletableFuture<Void> check(AccessCheck permission);

    /**
     * Whether this client has the permission. Unlike with {@link #check}, a missing one is no denial in the audit log. Lists
     * leave out what the client may not describe, so this tells whether they are complete.
     */
    CompletableFuture<Boolean> allows(AccessCheck permission);

    default CompletableFuture<Void> createUser(String name, String password, Collection<Acl> acls) {
        return createUser(new User(name, ScramCredential.ofPassword(password)), acls, ChangeMode.APPLY);
    }

    /** Creates the user together with the ACLs, or nothing. Refused if the user exists. */
    CompletableFuture<Void> createUser(User user, Collection<Acl> acls, ChangeMode mode);

    /** Replaces a user's password. Connections that have logged in already stay open. */
    CompletableFuture<Void> setPassword(String name, String password);

    /** Replaces a user's password, and ends the user's sessions on all nodes. */
    CompletableFuture<Void> setPasswordAndDisconnect(String name, String password);

    /**
     * Makes all certificates invalid that the cluster's CA has issued to a user, and ends the user's sessions.
     *
     * @return the nodes that have not confirmed that; each may accept the certificates for another minute
     */
    CompletableFuture<List<Integer>> revokeCertificates(String name);

    /** Changes whether a user is {@linkplain User#external external}. */
    CompletableFuture<Void> setExternal(String name, boolean external);

    /** Deletes a user with the ACLs that allow it something, and ends its sessions. */
    CompletableFuture<DeletedUser> deleteUser(String name, ChangeMode mode);

    /** All users, ordered by name. */
    CompletableFuture<List<UserListing>> listUsers();

    /** All users with their hashed passwords, for a backup. It needs ClusterAction and DescribeConfigs on the cluster, or Alter. */
    CompletableFuture<List<User>> exportUsers();

    /**
     * Adds ACLs, and completes with those that did not exist. More than 1,000 are added in several steps. Those that
     * deny come first, so that no step allows more than the whole change does.
     */
    CompletableFuture<List<Acl>> addAcls(Collection<Acl> acls, ChangeMode mode);

    /** Removes ACLs, and completes with those that existed. Of more than 1,000, those that deny are removed last. */
    CompletableFuture<List<Acl>> removeAcls(Collection<Acl> acls, ChangeMode mode);

    /**
     * The ACLs, ordered by principal and resource. A client that may neither alter the cluster nor describe its configs gets only those that
     * apply to itself.
     */
    CompletableFuture<List<Acl>> listAcls();

    /**
     * Tells whether a user has a permission in the mode {@link SecurityMode#ENFORCE}, and why.
     *
     * @param user a user's name, or a principal; see {@link Acl#principalOf}
     * @param aliases more principals of the same login, such as {@code Group:hr} or a certificate's SPIFFE id
     * @param host the IP address from which the user calls; if empty, only ACLs for every host apply
     */
    CompletableFuture<AccessDecision> explain(
            String user,
            Collection<String> aliases,
            String host,
            Acl.Operation operation,
            Acl.ResourceType type,
            String resourceName);

    /** Changes a quota. Rates are in bytes per second. An empty rate stays as it is, and 0 removes the limit. */
    CompletableFuture<Void> alterQuota(
            QuotaEntity entity, OptionalLong producerByteRate, OptionalLong consumerByteRate, ChangeMode mode);

    /** Replaces the quota of its entity. A quota that sets nothing removes it. */
    CompletableFuture<Void> setQuota(Quota quota, ChangeMode mode);

    /** All quotas, ordered by user and client id. */
    CompletableFuture<List<Quota>> listQuotas();

    /**
     * Changes the mode. Only a superuser can leave the mode {@link SecurityMode#OPEN}, and only if every node runs and
     * has keys.
     *
     * @param confirmedRevision the {@linkplain ModeChange.Unconfirmed#revision revision} of an earlier dry run; it is
     *     needed to leave the mode {@code OPEN} if anything is unconfirmed, and ignored otherwise
     */
    CompletableFuture<ModeChange> setMode(SecurityMode target, long confirmedRevision, ChangeMode mode);

    /** The mode, and what the nodes have observed of their clients. */
    CompletableFuture<SecurityStatus> status();
}
