package io.raftlog.junit;

import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.GroupDescription;
import io.raftlog.client.admin.GroupListing;
import io.raftlog.client.admin.Security;
import io.raftlog.client.admin.Topic;
import io.raftlog.client.admin.UserListing;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.model.Acl;
import io.raftlog.model.Quota;
import io.raftlog.model.SecurityMode;
import io.raftlog.protocol.ErrorCode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Deletes every topic, topic default, group, group setting, user, ACL and quota of a healthy cluster.
 *
 * <p>The list of topics comes from one node's copy of the metadata, which may lack a topic that was just created. The
 * deletion is therefore repeated until no node hosts a replica.
 */
final class ClusterReset {
    private static final Duration LEAVE_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration DELETE_TIMEOUT = Duration.ofSeconds(30);
    private static final Set<ErrorCode> GONE = Set.of(ErrorCode.UNKNOWN_TOPIC, ErrorCode.UNKNOWN_GROUP);

    private final Admin admin;
    private final boolean secure;

    ClusterReset(Admin admin, boolean secure) {
        this.secure = secure;
        this.admin = admin;
    }

    /** Deletes everything. Throws, with the reason, if something cannot be deleted. */
    void run() {
        // Delete the groups first. Retry for a short time, because a consumer that was just closed may still be a
        // member of its group.
        awaitEmpty(LEAVE_TIMEOUT, this::groups);
        awaitEmpty(DELETE_TIMEOUT, () -> groups().or(this::topics).or(this::replicas));
        Set<String> defaults = Await.get(admin.topicDefaults()).keySet();
        if (!defaults.isEmpty()) {
            Await.get(admin.alterTopicDefaults(Map.of(), defaults, ChangeMode.APPLY));
        }
        Await.get(admin.copies().groupConfigs())
                .forEach((group, configs) ->
                        Await.get(admin.copies().alterGroupConfigs(group, Map.of(), configs.keySet())));
        resetSecurity(admin.security());
    }

    private void resetSecurity(Security security) {
        if (secure) {
            Await.get(security.setMode(SecurityMode.ENFORCE, 0, ChangeMode.APPLY));
        }
        for (UserListing user : Await.get(security.listUsers())) {
            Await.get(security.deleteUser(user.name(), ChangeMode.APPLY));
        }
        List<Acl> acls = Await.get(security.listAcls());
        if (!acls.isEmpty()) {
            Await.get(security.removeAcls(acls, ChangeMode.APPLY));
        }
        for (Quota quota : Await.get(security.listQuotas())) {
            Await.get(security.setQuota(new Quota(quota.entity(), 0, 0), ChangeMode.APPLY));
        }
    }

    private static void awaitEmpty(Duration timeout, Supplier<Optional<String>> check) {
        Await.untilEmpty(timeout, check).ifPresent(left -> {
            throw new RaftlogClusterException("cannot clean up after the test: " + left);
        });
    }

    private Optional<String> groups() {
        return Await.get(admin.listGroups()).stream()
                .map(GroupListing::groupId)
                .flatMap(group -> delete(group).stream())
                .findFirst();
    }

    private Optional<String> topics() {
        List<String> names =
                Await.get(admin.listTopics()).stream().map(Topic::name).toList();
        names.stream().map(admin::deleteTopic).toList().forEach(ClusterReset::awaitGone);
        return names.isEmpty() ? Optional.empty() : Optional.of("topics " + names);
    }

    /** Deletes the group. Returns the reason if it cannot be deleted, and otherwise empty. */
    private Optional<String> delete(String group) {
        try {
            awaitGone(admin.deleteGroup(group));
            return Optional.empty();
        } catch (RaftlogException e) {
            if (e.code() == ErrorCode.GROUP_NOT_EMPTY) {
                return Optional.of("consumer group \"" + group + "\" still has members: " + members(group)
                        + "; close all group consumers before the test ends, or use @RaftlogCluster(reset = false)");
            }
            throw e;
        }
    }

    private String members(String group) {
        return Await.get(admin.describeGroup(group)).members().stream()
                .map(GroupDescription.Member::clientId)
                .collect(Collectors.joining(", "));
    }

    private Optional<String> replicas() {
        return Await.get(admin.describeCluster()).nodes().stream()
                .flatMap(node -> node.status().stream())
                .filter(node ->
                        !node.replicas().isEmpty() || !node.quarantined().isEmpty())
                .map(node ->
                        "node " + node.nodeId() + " holds " + node.replicas().size() + " replicas")
                .findFirst();
    }

    private static void awaitGone(CompletableFuture<Void> deletion) {
        try {
            Await.get(deletion);
        } catch (RaftlogException e) {
            if (!GONE.contains(e.code())) {
                throw e;
            }
        }
    }
}
