package io.raftlog.broker.access;

import io.raftlog.broker.access.AclIndex.Subject;
import io.raftlog.broker.access.Permission.Resource;
import io.raftlog.metadata.InternalState;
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
        return switch (resource) {
            case Resource.TopicId topic ->
                image.topic(topic.id()).map(known -> of(operation, ResourceType.TOPIC, known.name()));
            case Resource.Topic topic -> Optional.of(of(operation, ResourceType.TOPIC, topic.name()));
            case Resource.Group group -> Optional.of(of(operation, ResourceType.GROUP, group.id()));
            case Resource.OffsetReset reset -> Optional.of(of(operation, ResourceType.GROUP, reset.groupId()));
            case Resource.TransactionalId transactional ->
                Optional.of(of(operation, ResourceType.TRANSACTIONAL_ID, transactional.id()));
            case Resource.Records records ->
                of(new Permission(permission.operation(), records.topic()), image)
                        .map(topic -> new Action(operation, ResourceType.TOPIC, topic.name(), Scope.RECORDS));
            case Resource.AnyTopic _ -> Optional.of(new Action(operation, ResourceType.TOPIC, Acl.WILDCARD, Scope.ANY));
            case Resource.AllTopics _ ->
                Optional.of(new Action(operation, ResourceType.TOPIC, Acl.WILDCARD, Scope.ALL));
            case Resource.AllGroups _ ->
                Optional.of(new Action(operation, ResourceType.GROUP, Acl.WILDCARD, Scope.ALL));
            case Resource.AllTransactionalIds _ ->
                Optional.of(new Action(operation, ResourceType.TRANSACTIONAL_ID, Acl.WILDCARD, Scope.ALL));
            case Resource.Cluster _, Resource.Security _ -> Optional.of(of(operation, ResourceType.CLUSTER, ""));
        };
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
            case ONE, RECORDS ->
                isInternal()
                        ? acls.findByName(subject, operation, type, name)
                        : acls.find(subject, operation, type, name);
            case ANY -> acls.findForAny(subject, operation, type);
            case ALL -> acls.findForAll(subject, operation, type);
        };
    }

    /** Returns the action on the cluster that includes this one. */
    Optional<Action> onCluster() {
        if (isInternal()) {
            // Whoever may alter the cluster could add the ACL anyway.
            return Optional.of(of(Operation.ALTER, ResourceType.CLUSTER, ""));
        }
        if (type == ResourceType.TOPIC
                && scope == Scope.ONE
                && (operation == Operation.CREATE || operation == Operation.DELETE)) {
            return Optional.of(of(operation, ResourceType.CLUSTER, ""));
        }
        return scope == Scope.ANY && operation == Operation.WRITE
                ? Optional.of(of(Operation.IDEMPOTENT_WRITE, ResourceType.CLUSTER, ""))
                : Optional.empty();
    }

    /** Whether it reads or changes {@link InternalState}. Describing that needs nothing special, so that health includes it. */
    boolean isInternal() {
        return operation != Operation.DESCRIBE
                && operation != Operation.DESCRIBE_CONFIGS
                && InternalState.contains(type, name);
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
