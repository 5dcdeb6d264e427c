package io.raftlog.client.admin;

import io.raftlog.model.Acl.Operation;
import io.raftlog.model.Acl.ResourceType;
import java.util.Optional;

/**
 * An operation on the cluster, on topics or on groups (KIP-11), for {@link Security#check}.
 *
 * <p>Immutable.
 *
 * @param name of the topic or the group; empty for the cluster, and for all resources of the type
 */
public record Permission(Operation operation, ResourceType type, Optional<String> name) {
    public static Permission onCluster(Operation operation) {
        return new Permission(operation, ResourceType.CLUSTER, Optional.empty());
    }

    public static Permission onTopic(Operation operation, String topic) {
        return new Permission(operation, ResourceType.TOPIC, Optional.of(topic));
    }

    /** The permission on every topic that exists or could exist. */
    public static Permission onAllTopics(Operation operation) {
        return new Permission(operation, ResourceType.TOPIC, Optional.empty());
    }

    public static Permission onGroup(Operation operation, String groupId) {
        return new Permission(operation, ResourceType.GROUP, Optional.of(groupId));
    }

    /** The permission on every group that exists or could exist. */
    public static Permission onAllGroups(Operation operation) {
        return new Permission(operation, ResourceType.GROUP, Optional.empty());
    }
}
