package io.raftlog.broker.access;

import io.raftlog.broker.access.AclIndex.Subject;
import io.raftlog.broker.access.Permission.Resource;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.model.Acl;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.Acl.ResourceType;
import java.util.Optional;

/**
 * A {@link Permission} in the terms of ACLs.
 *
 * <p>Immutable.
 *
 * @param name of the resource; {@link Acl#WILDCARD} unless the scope is one resource
 */
record Action(Operation operation, ResourceType type, String name, Scope scope) {
    enum Scope {
        /** One resource. */
        ONE,
        /** The records of one topic. */
        RECORDS,
        /** At least one resource of the type. */
        ANY,
        /** Every resource of the type. */
        ALL
    }

    /** The cluster has only one name, so {@code name} is ignored for it. */
    static Action of(Operation operation, ResourceType type, String name) {
        return new Action(operation, type, type == ResourceType.CLUSTER ? Acl.CLUSTER_NAME : name, Scope.ONE);
    }

    /** Returns empty for a topic id that the image does not have. */
    static Optional<Action> of(Permission permission, MetadataImage image) {
        Operation operation = Operation.valueOf(permission.operation().name());
        Resource resource = permission.resource();
        if (resource instanceof Resource.TopicId topic) {
            return image.topic(topic.id()).map(known -> of(operation, ResourceType.TOPIC, known.name()));
        } else if (resource instanceof Resource.Topic topic) {
            return Optional.of(of(operation, ResourceType.TOPIC, topic.name()));
        } else if (resource instanceof Resource.Group group) {
            return Optional.of(of(operation, ResourceType.GROUP, group.id()));
        } else if (resource instanceof Resource.OffsetReset reset) {
            return Optional.of(of(operation, ResourceType.GROUP, reset.groupId()));
        } else if (resource instanceof Resource.TransactionalId transactional) {
            return Optional.of(of(operation, ResourceType.TRANSACTIONAL_ID, transactional.id()));
        } else if (resource instanceof Resource.Records records) {
            return of(new Permission(permission.operation(), records.topic()), image)
                    .map(topic -> new Action(operation, ResourceType.TOPIC, topic.name(), Scope.RECORDS));
        } else if (resource instanceof Resource.AnyTopic) {
            return Optional.of(new Action(operation, ResourceType.TOPIC, Acl.WILDCARD, Scope.ANY));
        } else if (resource instanceof Resource.AllTopics) {
            return Optional.of(new Action(operation, ResourceType.TOPIC, Acl.WILDCARD, Scope.ALL));
        } else if (resource instanceof Resource.AllGroups) {
            return Optional.of(new Action(operation, ResourceType.GROUP, Acl.WILDCARD, Scope.ALL));
        } else if (resource instanceof Resource.AllTransactionalIds) {
            return Optional.of(new Action(operation, ResourceType.TRANSACTIONAL_ID, Acl.WILDCARD, Scope.ALL));
        } else if (resource instanceof Resource.Cluster || resource instanceof Resource.Security) {
            return Optional.of(of(operation, ResourceType.CLUSTER, ""));
        }
        throw new AssertionError(resource);
    }

    /** Returns the deciding ACL. As in Kafka, an ACL of the cluster that allows the action wins over those of a topic. */
    Optional<Acl> decide(Subject subject, AclIndex acls) {
        return onCluster()
                .flatMap(cluster -> cluster.decideAlone(subject, acls))
                .filter(acl -> !acl.denies())
                .or(() -> decideAlone(subject, acls));
    }

    /** Returns the deciding ACL among those of the action's own resource type. */
    Optional<Acl> decideAlone(Subject subject, AclIndex acls) {
        return switch (scope) {
            case ONE, RECORDS -> acls.find(subject, operation, type, name);
            case ANY -> acls.findForAny(subject, operation, type);
            case ALL -> acls.findForAll(subject, operation, type);
        };
    }

    /** Returns the action on the cluster that includes this one. */
    Optional<Action> onCluster() {
        if (type == ResourceType.TOPIC
                && scope == Scope.ONE
                && (operation == Operation.CREATE || operation == Operation.DELETE)) {
            return Optional.of(of(operation, ResourceType.CLUSTER, ""));
        }
        return scope == Scope.ANY && operation == Operation.WRITE
                ? Optional.of(of(Operation.IDEMPOTENT_WRITE, ResourceType.CLUSTER, ""))
                : Optional.empty();
    }

    /** Whether a resource is named {@code *}. An ACL with that name would apply to all resources. */
    boolean looksLikeWildcard() {
        return (scope == Scope.ONE || scope == Scope.RECORDS) && name.equals(Acl.WILDCARD);
    }

    boolean isChange() {
        return switch (operation) {
            case CREATE, DELETE, ALTER, ALTER_CONFIGS -> true;
            default -> false;
        };
    }
}
