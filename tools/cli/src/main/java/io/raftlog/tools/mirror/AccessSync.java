package io.raftlog.tools.mirror;

import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.Security;
import io.raftlog.model.Acl;
import io.raftlog.model.Quota;
import io.raftlog.model.QuotaEntity;
import io.raftlog.tools.mirror.AccessCopy.UserCopy;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Gives the target exactly the ACLs and quotas of the source, and its users if it can export them. What concerns the mirror's own
 * user is left alone, so that the mirror cannot lock itself out.
 *
 * <p>Confined to one thread.
 */
public final class AccessSync {
    /**
     * What a source allows.
     *
     * @param hasAcls false if the source has no authorizer, so that nothing is known about the ACLs
     * @param hasUsers whether {@code copy} has the users; Kafka cannot export passwords
     * @param logins the names of users that the source knows of
     */
    public record Access(AccessCopy copy, boolean hasAcls, boolean hasUsers, Set<String> logins) {}

    /**
     * What the target lacks, and what it has too much.
     *
     * @param outdatedUsers the users to delete; those that have changed are among {@code newUsers} too
     * @param missingLogins the users that an operator must create
     */
    public record Changes(
            List<Acl> added,
            List<Acl> removed,
            List<Quota> quotas,
            List<String> newUsers,
            List<String> outdatedUsers,
            List<String> missingLogins) {
        /** One line for each change. */
        public List<String> lines() {
            return Stream.of(
                            added.stream().map(acl -> "add the ACL " + acl),
                            removed.stream().map(acl -> "remove the ACL " + acl),
                            quotas.stream()
                                    .map(quota -> (quota.equals(none(quota.entity())) ? "remove" : "set")
                                            + " the quota of " + quota.entity()),
                            newUsers.stream()
                                    .map(user -> (outdatedUsers.contains(user) ? "replace" : "create") + " the user "
                                            + user),
                            outdatedUsers.stream()
                                    .filter(user -> !newUsers.contains(user))
                                    .map(user -> "delete the user " + user))
                    .flatMap(lines -> lines)
                    .toList();
        }
    }

    private final Security security;
    private @Nullable Access applied;

    public AccessSync(Security security) {
        this.security = security;
    }

    private static Quota none(QuotaEntity entity) {
        return new Quota(entity, 0, 0);
    }

    /** Compares the target with the source, and changes nothing. */
    public Changes changes(Access source) throws Exception {
        String own = Workers.await(security.whoAmI()).principal();
        List<Acl> acls = source.hasAcls() ? Workers.await(security.listAcls()) : List.of();
        Map<QuotaEntity, Quota> quotas = new TreeMap<>();
        List<Quota> existing = Workers.await(security.listQuotas());
        existing.forEach(quota -> quotas.put(quota.entity(), none(quota.entity())));
        source.copy().quotas().forEach(quota -> quotas.put(quota.entity(), quota));
        quotas.values().removeAll(Set.copyOf(existing));
        quotas.keySet().removeIf(entity -> own.equals(Acl.USER_PREFIX + entity.user()));
        List<UserCopy> users = source.hasUsers() ? AccessCopy.of(security).users() : List.of();
        Set<String> logins = new TreeSet<>(source.logins());
        Workers.await(security.listUsers()).forEach(user -> logins.remove(user.name()));
        return new Changes(
                without(source.copy().acls(), acls)
                        .filter(acl -> !acl.principal().equals(own) || !acl.denies())
                        .toList(),
                without(acls, source.copy().acls())
                        .filter(acl -> !acl.principal().equals(own))
                        .toList(),
                List.copyOf(quotas.values()),
                namesOf(without(source.copy().users(), users), own),
                namesOf(without(users, source.copy().users()), own),
                source.hasUsers() ? List.of() : List.copyOf(logins));
    }

    private static <T> Stream<T> without(List<T> all, List<T> others) {
        Set<T> excluded = Set.copyOf(others);
        return all.stream().filter(each -> !excluded.contains(each));
    }

    private static List<String> namesOf(Stream<UserCopy> users, String own) {
        return users.map(UserCopy::name)
                .filter(name -> !own.equals(Acl.USER_PREFIX + name))
                .toList();
    }

    /**
     * Makes the changes, unless the source is as it was after the last complete call. No step allows more than the source does.
     *
     * @param mode a dry run only collects the refusals
     */
    public void apply(Access source, ChangeMode mode, Refusals refusals) throws Exception {
        if (source.equals(applied)) {
            return;
        }
        var own = new Refusals();
        Changes changes = changes(source);
        for (String user : changes.outdatedUsers()) {
            own.run("user " + user, () -> Workers.await(security.deleteUser(user, mode)));
        }
        if (mode == ChangeMode.APPLY && !changes.outdatedUsers().isEmpty()) {
            changes = changes(source); // Their ACLs were deleted with them.
        }
        applyAcls(source.copy(), changes, mode, own);
        own.attemptAll(
                changes.quotas(),
                quota -> "the quota of " + quota.entity(),
                quota -> security.setQuota(quota, mode).thenApply(done -> true));
        applied = own.isEmpty() && mode == ChangeMode.APPLY ? source : null;
        refusals.addAll(own);
    }

    private void applyAcls(AccessCopy source, Changes changes, ChangeMode mode, Refusals refusals) throws Exception {
        Set<String> keptUsers = source.users().stream()
                .map(UserCopy::name)
                .filter(name -> !changes.newUsers().contains(name)
                        || changes.outdatedUsers().contains(name))
                .collect(Collectors.toSet());
        Set<String> unusual = source.unusualPrincipals(keptUsers);
        Map<String, List<Acl>> byPrincipal = changes.added().stream()
                .collect(Collectors.groupingBy(Acl::principal, TreeMap::new, Collectors.toList()));
        List<Acl> denials = changes.added().stream()
                .filter(acl -> acl.denies() && !unusual.contains(acl.principal()))
                .toList();
        boolean denied = denials.isEmpty()
                || refusals.attempt("the ACLs that deny", () -> Workers.await(security.addAcls(denials, mode)))
                        .isPresent();
        if (denied) {
            refusals.attemptAll(
                    byPrincipal.keySet().stream()
                            .filter(principal -> !unusual.contains(principal))
                            .toList(),
                    principal -> "the ACLs of " + principal,
                    principal -> security.addAcls(byPrincipal.getOrDefault(principal, List.of()), mode));
            byPrincipal.keySet().retainAll(unusual);
            source.restoreUsers(security, keptUsers, byPrincipal, mode, refusals);
        } else {
            refusals.advise("until the ACLs that deny are accepted, no ACL that allows and no user is added");
        }
        List<Acl> removed = changes.removed().stream()
                .filter(acl -> denied || !acl.denies())
                .toList();
        if (!removed.isEmpty()) {
            refusals.run("the ACLs to remove", () -> Workers.await(security.removeAcls(removed, mode)));
        }
    }
}
