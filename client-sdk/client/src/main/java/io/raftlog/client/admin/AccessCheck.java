package io.raftlog.client.admin;

import io.raftlog.model.Acl.Operation;
import io.raftlog.model.Acl.ResourceType;
import java.util.Optional;

/**
 * An operation on the cluster, or on topics, groups or transactional ids (KIP-11), for {@link Security#check} and {@link
 * Security#allows}.
 *
 * <p>Immutable.
 *
 * @param name of the resource; empty for the cluster, and for all resources of the type
 */
public record AccessCheck(Operation operation, ResourceType type, Optional<String> name) {
    public static AccessCheck onCluster(Operation operation) {
        return new AccessCheck(operation, ResourceType.CLUSTER, Optional.empty());
    }

    public static AccessCheck onTopic(Operation operation, String topic) {
        return new AccessCheck(operation, ResourceType.TOPIC, Optional.of(topic));
    }

    /** The permission on every topic that exists or could exist. */
    public static AccessCheck onAllTopics(Operation operation) {
        return new AccessCheck(operation, ResourceType.TOPIC, Optional.empty());
    }

    public static AccessCheck onGroup(Operation operation, String groupId) {
        return new AccessCheck(operation, ResourceType.GROUP, Optional.of(groupId));
    }

    /** The permission on every group that exists or could exist. */
    public static AccessCheck onAllGroups(Operation operation) {
        return new AccessCheck(operation, ResourceType.GROUP, Optional.empty());
    }
}
