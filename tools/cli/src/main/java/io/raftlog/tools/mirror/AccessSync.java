package io.raftlog.tools.mirror;

import com.google.common.collect.Sets;
import com.google.common.hash.Hashing;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.Security;
import io.raftlog.model.Acl;
import io.raftlog.model.Quota;
import io.raftlog.model.QuotaEntity;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.Json;
import io.raftlog.tools.mirror.AccessCopy.UserCopy;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Gives the target the ACLs and quotas of the source, and its users if it can export them. It replaces and removes only what the source
 * once had, which the {@link MirrorStore} remembers by hashes. So the target keeps its own users and their rules. What concerns the mirror's
 * own user is left alone, so that the mirror cannot lock itself out.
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
     * @param kept what the target has of its own, in words
     */
    public record Changes(
            List<Acl> added,
            List<Acl> removed,
            List<Quota> quotas,
            List<String> newUsers,
            List<String> outdatedUsers,
            List<String> missingLogins,
            List<String> kept) {
        boolean revokes() {
            return !outdatedUsers.isEmpty()
                    || !removed.stream().allMatch(Acl::denies)
                    || added.stream().anyMatch(Acl::denies);
        }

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

    /** The value in the {@link MirrorStore}. */
    record Copied(Set<Long> hashes) {}

    private final Security security;
    private final MirrorStore store;
    private final String key;
    private @Nullable Access applied;

    /** @param sourceId see {@link Source#id} */
    public AccessSync(RaftlogClient client, String sourceId) {
        this.security = client.admin().security();
        this.store = new MirrorStore(client);
        this.key = "access/" + sourceId + "/";
    }

    private Set<Long> readCopied() throws Exception {
        List<Copied> all = store.read(key, Copied.class);
        return all.isEmpty() ? Set.of() : all.getLast().hashes();
    }

    private static long hashOf(Object entry) {
        return Hashing.sha256()
                .hashString(entry instanceof UserCopy ? Json.line(entry) : entry.toString(), StandardCharsets.UTF_8)
                .asLong();
    }

    private static Set<Long> hashesOf(AccessCopy access) {
        return Stream.of(access.acls(), access.quotas(), access.users())
                .flatMap(List::stream)
                .map(AccessSync::hashOf)
                .collect(Collectors.toSet());
    }

    private static Quota none(QuotaEntity entity) {
        return new Quota(entity, 0, 0);
    }

    /** Compares the target with the source, and changes nothing. */
    public Changes changes(Access source) throws Exception {
        Set<Long> copied = Sets.union(readCopied(), hashesOf(source.copy()));
        Predicate<Object> isOwn = entry -> !copied.contains(hashOf(entry));
        String self = Workers.await(security.whoAmI()).principal();
        List<Acl> acls = source.hasAcls() ? Workers.await(security.listAcls()) : List.of();
        Map<QuotaEntity, Quota> quotas = new TreeMap<>();
        List<Quota> existing = Workers.await(security.listQuotas());
        existing.forEach(quota -> quotas.put(quota.entity(), none(quota.entity())));
        source.copy().quotas().forEach(quota -> quotas.put(quota.entity(), quota));
        quotas.values().removeAll(Set.copyOf(existing));
        existing.stream().filter(isOwn).forEach(quota -> quotas.remove(quota.entity()));
        quotas.keySet().removeIf(entity -> self.equals(Acl.USER_PREFIX + entity.user()));
        List<UserCopy> users = source.hasUsers() ? AccessCopy.of(security).users() : List.of();
        List<String> ownUsers = namesOf(users.stream().filter(isOwn), self);
        Set<String> logins = new TreeSet<>(source.logins());
        Workers.await(security.listUsers()).forEach(user -> logins.remove(user.name()));
        return new Changes(
                without(source.copy().acls(), acls)
                        .filter(acl -> !acl.principal().equals(self) || !acl.denies())
                        .toList(),
                without(acls, source.copy().acls())
                        .filter(acl -> !acl.principal().equals(self) && !isOwn.test(acl))
                        .toList(),
                List.copyOf(quotas.values()),
                namesOf(without(source.copy().users(), users).filter(user -> !ownUsers.contains(user.name())), self),
                namesOf(without(users, source.copy().users()).filter(isOwn.negate()), self),
                source.hasUsers() ? List.of() : List.copyOf(logins),
                Stream.of(
                                ownUsers.stream().map(user -> "the user " + user),
                                acls.stream()
                                        .filter(isOwn)
                                        .map(Acl::principal)
                                        .filter(principal -> !principal.equals(self))
                                        .distinct()
                                        .map(principal -> "ACLs of " + principal),
                                existing.stream().filter(isOwn).map(quota -> "the quota of " + quota.entity()))
                        .flatMap(lines -> lines)
                        .toList());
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
        Set<Long> before = readCopied();
        Set<Long> now = hashesOf(source.copy());
        if (mode == ChangeMode.APPLY && !before.containsAll(now)) {
            // What is copied without being remembered would never be revoked.
            store.write(Map.of(key, new Copied(Set.copyOf(Sets.union(before, now)))));
        }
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
        if (own.isEmpty() && mode == ChangeMode.APPLY && !now.containsAll(before)) {
            store.write(Map.of(key, new Copied(now)));
        }
        applied = own.isEmpty() && mode == ChangeMode.APPLY ? source : null;
        refusals.addAll(own);
        // Unlike a refusal, this failure is not accepted by --partial.
        if (!own.isEmpty() && mode == ChangeMode.APPLY && changes(source).revokes()) {
            throw CommandFailure.failed("this cluster still allows what the source has revoked");
        }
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
