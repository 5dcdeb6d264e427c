package io.raftlog.tools.mirror;

import com.google.common.hash.Hashing;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.Security;
import io.raftlog.client.admin.User;
import io.raftlog.client.admin.UserListing;
import io.raftlog.client.error.RefusedException;
import io.raftlog.model.Acl;
import io.raftlog.model.Quota;
import io.raftlog.model.QuotaEntity;
import io.raftlog.model.ScramCredential;
import io.raftlog.model.ScramMechanism;
import io.raftlog.model.SecurityMode;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.Json;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The users, ACLs and quotas of a cluster or a backup. The constructors refuse missing fields, because a manifest may be damaged.
 *
 * <p>Immutable.
 *
 * @param mode the mode of the cluster. It is not restored, because a mode depends on the keys of the nodes.
 */
public record AccessCopy(SecurityMode mode, List<UserCopy> users, List<Acl> acls, List<Quota> quotas) {
    private static final int DIGEST_DIGITS = 32;

    public AccessCopy {
        Objects.requireNonNull(mode);
        users = List.copyOf(users);
        acls = List.copyOf(acls);
        quotas = List.copyOf(quotas);
        quotas.forEach(quota -> Objects.requireNonNull(quota.entity()));
        acls.stream()
                .flatMap(acl -> Stream.of(
                        acl.principal(),
                        acl.host(),
                        acl.operation(),
                        acl.permissionType(),
                        acl.resourceType(),
                        acl.resourceName(),
                        acl.patternType()))
                .forEach(Objects::requireNonNull);
    }

    /** A user with its hashed password. */
    public record UserCopy(String name, List<Credential> credentials, boolean external, long certificateTag) {
        public UserCopy {
            Objects.requireNonNull(name);
            credentials = List.copyOf(credentials);
        }
    }

    /** A {@link ScramCredential} with its bytes in Base64. */
    public record Credential(
            ScramMechanism mechanism, String salt, String storedKey, String serverKey, int iterations) {
        public Credential {
            Objects.requireNonNull(mechanism);
            Stream.of(salt, storedKey, serverKey).forEach(Base64.getDecoder()::decode);
        }

        static Credential of(ScramCredential credential) {
            Base64.Encoder base64 = Base64.getEncoder();
            return new Credential(
                    credential.mechanism(),
                    base64.encodeToString(credential.salt()),
                    base64.encodeToString(credential.storedKey()),
                    base64.encodeToString(credential.serverKey()),
                    credential.iterations());
        }

        ScramCredential decode() {
            Base64.Decoder base64 = Base64.getDecoder();
            return new ScramCredential(
                    mechanism, base64.decode(salt), base64.decode(storedKey), base64.decode(serverKey), iterations);
        }

        @Override
        public String toString() {
            return decode().toString();
        }
    }

    public static AccessCopy of(Security security) throws Exception {
        try {
            List<UserCopy> users = Workers.await(security.exportUsers()).stream()
                    .map(user -> new UserCopy(
                            user.name(),
                            user.credentials().stream().map(Credential::of).toList(),
                            user.external(),
                            user.certificateTag()))
                    .toList();
            return new AccessCopy(
                    Workers.await(security.whoAmI()).mode(),
                    users,
                    Workers.await(security.listAcls()),
                    Workers.await(security.listQuotas()));
        } catch (RefusedException e) {
            if (e.code() != ErrorCode.NOT_AUTHORIZED) {
                throw e;
            }
            throw CommandFailure.of(
                    e.code(),
                    e.reason(),
                    e.hint(),
                    "or leave out users, ACLs and quotas: with --without-users, or for a mirror without --with-acls");
        }
    }

    public boolean isEmpty() {
        return users.isEmpty() && acls.isEmpty() && quotas.isEmpty();
    }

    /** These users with new certificate tags. A backup cannot know which certificates were revoked after it. */
    public AccessCopy withoutCertificates() {
        return new AccessCopy(
                mode,
                users.stream()
                        .map(user -> new UserCopy(user.name(), user.credentials(), user.external(), 0))
                        .toList(),
                acls,
                quotas);
    }

    /** One line for each user, ACL and quota. */
    public List<String> lines() {
        return Stream.of(
                        users.stream()
                                .map(user -> "user " + user.name()
                                        + (user.credentials().isEmpty() ? "" : ", with its password")
                                        + (user.certificateTag() == 0 ? "" : ", with its certificates")
                                        + (user.external() ? ", external" : "")),
                        acls.stream().map(acl -> "ACL " + acl),
                        quotas.stream()
                                .map(quota -> "quota of " + quota.entity() + ": produce " + quota.producerByteRate()
                                        + " B/s, consume " + quota.consumerByteRate() + " B/s"))
                .flatMap(lines -> lines)
                .map(Names::escaped)
                .toList();
    }

    /** Identifies all of this, the password hashes included. */
    public String digest() {
        return Hashing.sha256()
                .hashString(Json.line(this), StandardCharsets.UTF_8)
                .toString()
                .substring(0, DIGEST_DIGITS);
    }

    /**
     * Adds the ACLs, and the users and quotas that the cluster lacks. Existing users and quotas are kept, because they
     * are newer than the backup. Returns what the operator should know about the result. Throws if the ACLs are refused, because the
     * records would lack the rules that protect them.
     */
    public List<String> restore(Security security, ChangeMode change, Refusals refusals) throws Exception {
        List<String> notes = new ArrayList<>();
        Set<String> existing =
                refusals.attempt("users", () -> Workers.await(security.listUsers())).orElse(List.of()).stream()
                        .map(UserListing::name)
                        .collect(Collectors.toSet());
        Set<String> unusual = unusualPrincipals(existing);
        List<Acl> first =
                acls.stream().filter(acl -> !unusual.contains(acl.principal())).toList();
        Map<String, List<Acl>> withUser = acls.stream()
                .filter(acl -> unusual.contains(acl.principal()))
                .collect(Collectors.groupingBy(Acl::principal));
        // Users come after the ACLs and only with them, so that none can log in while a rule that denies is missing.
        var ofAcls = new Refusals();
        ofAcls.run("ACLs", () -> Workers.await(security.addAcls(first, change)));
        ofAcls.throwIfAny(
                "no records are restored, because the cluster refuses the ACLs that protect them",
                "--without-users leaves out users, ACLs and quotas");
        List<String> kept =
                users.stream().map(UserCopy::name).filter(existing::contains).toList();
        if (!kept.isEmpty()) {
            notes.add("these users exist, keep their passwords, and get the backup's ACLs: " + String.join(", ", kept));
        }
        if (users.stream().anyMatch(user -> user.certificateTag() == 0 && !existing.contains(user.name()))) {
            notes.add("restored users need new certificates, because any may have been revoked since the backup;"
                    + " --keep-certificates accepts the old ones");
        }
        refusals.run("users", () -> restoreUsers(security, existing, withUser, change, refusals));
        refusals.run("quotas", () -> restoreQuotas(security, change, refusals));
        SecurityMode current = Workers.await(security.whoAmI()).mode();
        if (current.compareTo(mode) < 0) {
            notes.add("the backup's cluster was in the mode " + mode.label() + ", but this one is in the mode "
                    + current.label() + "; see raftlog security status");
        } else if (mode == SecurityMode.OPEN && current != SecurityMode.OPEN) {
            notes.add("the backup's cluster was open, so anybody could have made its users and ACLs");
        }
        return notes;
    }

    /** A cluster refuses the ACLs of a name that looks like a subject or a pattern, unless they come with their user. */
    Set<String> unusualPrincipals(Set<String> existing) {
        return users.stream()
                .map(UserCopy::name)
                .filter(name -> !Names.isName(name) && !existing.contains(name))
                .map(name -> Acl.USER_PREFIX + name)
                .collect(Collectors.toSet());
    }

    void restoreUsers(
            Security security,
            Set<String> existing,
            Map<String, List<Acl>> withUser,
            ChangeMode change,
            Refusals refusals)
            throws Exception {
        for (UserCopy copy : users) {
            if (!existing.contains(copy.name())) {
                var user = new User(
                        copy.name(),
                        copy.credentials().stream().map(Credential::decode).toList(),
                        copy.external(),
                        copy.certificateTag());
                refusals.run(
                        "user \"" + Names.printable(user.name()) + "\"",
                        () -> Workers.await(security.createUser(
                                user, withUser.getOrDefault(Acl.USER_PREFIX + user.name(), List.of()), change)));
            }
        }
    }

    private void restoreQuotas(Security security, ChangeMode change, Refusals refusals) throws Exception {
        Set<QuotaEntity> existing =
                Workers.await(security.listQuotas()).stream().map(Quota::entity).collect(Collectors.toSet());
        for (Quota quota : quotas) {
            if (!existing.contains(quota.entity())) {
                refusals.run(
                        Names.escaped(quota.entity().toString()),
                        () -> Workers.await(security.setQuota(quota, change)));
            }
        }
    }
}
