package io.raftlog.tools.admin.security;

import static io.raftlog.model.Acl.ResourceType.CLUSTER;
import static io.raftlog.model.Acl.ResourceType.GROUP;
import static io.raftlog.model.Acl.ResourceType.TOPIC;
import static io.raftlog.model.Acl.ResourceType.TRANSACTIONAL_ID;

import io.raftlog.model.Acl;
import io.raftlog.model.Acl.Operation;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * What an application does, and the ACLs that follow from that. The options of {@code raftlog user create} describe
 * the components.
 */
public record Grants(
        List<String> writes,
        List<String> reads,
        List<String> creates,
        List<String> groups,
        List<String> transactionalIds,
        List<String> streamsApplications,
        boolean monitor,
        boolean export,
        boolean admin) {

    public List<Acl> aclsOf(String user) {
        Set<Acl> acls = new TreeSet<>();
        writes.forEach(topic -> acls.add(AclWords.allow(user, Operation.WRITE, TOPIC, topic)));
        reads.forEach(topic -> acls.add(AclWords.allow(user, Operation.READ, TOPIC, topic)));
        creates.forEach(topic -> acls.add(AclWords.allow(user, Operation.CREATE, TOPIC, topic)));
        groups.forEach(group -> acls.add(AclWords.allow(user, Operation.READ, GROUP, group)));
        transactionalIds.forEach(id -> acls.add(AclWords.allow(user, Operation.WRITE, TRANSACTIONAL_ID, id)));
        for (String application : streamsApplications) {
            // Streams creates, configures, trims and deletes its internal topics.
            acls.add(AclWords.allow(user, Operation.ALL, TOPIC, application + "-*"));
            acls.add(AclWords.allow(user, Operation.READ, GROUP, application));
            acls.add(AclWords.allow(user, Operation.WRITE, TRANSACTIONAL_ID, application + "-*"));
        }
        if (monitor) {
            acls.addAll(onEverything(user, Operation.DESCRIBE));
        }
        if (export) {
            // Read on a group would allow commits.
            acls.add(AclWords.allow(user, Operation.READ, TOPIC, Acl.WILDCARD));
            acls.add(AclWords.allow(user, Operation.CLUSTER_ACTION, CLUSTER, Acl.CLUSTER_NAME));
            for (Operation operation : List.of(Operation.DESCRIBE, Operation.DESCRIBE_CONFIGS)) {
                acls.add(AclWords.allow(user, operation, CLUSTER, Acl.CLUSTER_NAME));
                acls.add(AclWords.allow(user, operation, TOPIC, Acl.WILDCARD));
                acls.add(AclWords.allow(user, operation, GROUP, Acl.WILDCARD));
            }
        }
        if (admin) {
            acls.addAll(onEverything(user, Operation.ALL));
        }
        return List.copyOf(acls);
    }

    private static List<Acl> onEverything(String user, Operation operation) {
        return List.of(
                AclWords.allow(user, operation, CLUSTER, Acl.CLUSTER_NAME),
                AclWords.allow(user, operation, TOPIC, Acl.WILDCARD),
                AclWords.allow(user, operation, GROUP, Acl.WILDCARD),
                AclWords.allow(user, operation, TRANSACTIONAL_ID, Acl.WILDCARD));
    }
}
