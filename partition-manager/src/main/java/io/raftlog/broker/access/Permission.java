package io.raftlog.broker.access;

import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;

/**
 * An operation on a resource, as in Kafka's ACLs (KIP-11).
 *
 * <p>Immutable.
 */
public record Permission(Operation operation, Resource resource) {
    /** An ACL operation, with factory methods for its permissions, such as {@code READ.group("billing")}. */
    public enum Operation {
        READ,
        WRITE,
        CREATE,
        DELETE,
        ALTER,
        DESCRIBE,
        DESCRIBE_CONFIGS,
        ALTER_CONFIGS,
        IDEMPOTENT_WRITE,
        CLUSTER_ACTION;

        public Permission cluster() {
            return new Permission(this, new Resource.Cluster());
        }

        /** Returns the permission to change users, ACLs, quotas or the security mode. */
        public Permission security() {
            return new Permission(this, new Resource.Security());
        }

        /** Returns the permission on at least one topic, whichever it is. */
        public Permission anyTopic() {
            return new Permission(this, new Resource.AnyTopic());
        }

        /** Returns the permission on every topic that exists or could exist. */
        public Permission allTopics() {
            return new Permission(this, new Resource.AllTopics());
        }

        /** Returns the permission on every group that exists or could exist. */
        public Permission allGroups() {
            return new Permission(this, new Resource.AllGroups());
        }

        /** Returns the permission on every transactional id that exists or could exist. */
        public Permission allTransactionalIds() {
            return new Permission(this, new Resource.AllTransactionalIds());
        }

        /** Returns the permission on the records of a topic, which is named or has an id. */
        public Permission records(Resource topic) {
            return new Permission(this, new Resource.Records(topic));
        }

        public Permission topic(String name) {
            return new Permission(this, new Resource.Topic(name));
        }

        public Permission topic(UUID id) {
            return new Permission(this, new Resource.TopicId(id));
        }

        /** Returns one permission for each entry of a request. */
        public <T> List<Permission> topics(Collection<T> entries, Function<T, Resource> topic) {
            return entries.stream()
                    .map(entry -> new Permission(this, topic.apply(entry)))
                    .toList();
        }

        public Permission group(String id) {
            return new Permission(this, new Resource.Group(id));
        }

        public Permission offsetReset(String groupId) {
            return new Permission(this, new Resource.OffsetReset(groupId));
        }

        public Permission transactionalId(String id) {
            return new Permission(this, new Resource.TransactionalId(id));
        }
    }

    /** A resource as the request names it. It need not exist. */
    public sealed interface Resource {
        /** The operations that exist for this type of resource. */
        default Set<Operation> operations() {
            return switch (this) {
                case Cluster _, Security _ ->
                    EnumSet.complementOf(EnumSet.of(Operation.READ, Operation.WRITE, Operation.DELETE));
                case Group _, OffsetReset _, AllGroups _ ->
                    EnumSet.of(
                            Operation.READ,
                            Operation.DELETE,
                            Operation.DESCRIBE,
                            Operation.DESCRIBE_CONFIGS,
                            Operation.ALTER_CONFIGS);
                case TransactionalId _, AllTransactionalIds _ -> EnumSet.of(Operation.WRITE, Operation.DESCRIBE);
                default -> EnumSet.complementOf(EnumSet.of(Operation.IDEMPOTENT_WRITE, Operation.CLUSTER_ACTION));
            };
        }

        record Cluster() implements Resource {}

        /**
         * The users, ACLs, quotas and security mode. The cluster's ACLs apply, and they do so already in the mode {@code
         * observe}, because a change outlives the mode.
         */
        record Security() implements Resource {}

        record AnyTopic() implements Resource {}

        record AllTopics() implements Resource {}

        record AllGroups() implements Resource {}

        record AllTransactionalIds() implements Resource {}

        /** Only the topic's ACLs apply: Delete on the cluster allows deleting a topic, but not trimming it. */
        record Records(Resource topic) implements Resource {}

        record Topic(String name) implements Resource {}

        record TopicId(UUID id) implements Resource {}

        record Group(String id) implements Resource {}

        /** The group's ACLs apply. A reset needs only Read, as a commit does, but it is audited as a change. */
        record OffsetReset(String groupId) implements Resource {}

        record TransactionalId(String id) implements Resource {}
    }
}
