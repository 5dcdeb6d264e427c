package io.raftlog.broker.api;

import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;

/**
 * An operation on a resource, as in Kafka's ACLs (KIP-11).
 *
 * <p>Immutable.
 */
public record Permission(Operation operation, Resource resource) {
    /**
     * A wildcard resource name, which requires the permission on at least one resource of the type. It is used for
     * requests that list resources or do not name any.
     */
    public static final String ANY = "*";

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

        public Permission topic(String name) {
            return new Permission(this, new Resource.Topic(name));
        }

        public Permission topic(UUID id) {
            return new Permission(this, new Resource.TopicId(id));
        }

        /**
         * Returns one permission for each entry of a request, or the permission on {@link #ANY} topic if the request
         * has no entries.
         */
        public <T> List<Permission> topics(Collection<T> entries, Function<T, Resource> topic) {
            return entries.isEmpty()
                    ? List.of(topic(ANY))
                    : entries.stream()
                            .map(entry -> new Permission(this, topic.apply(entry)))
                            .toList();
        }

        public Permission group(String id) {
            return new Permission(this, new Resource.Group(id));
        }

        public Permission transactionalId(String id) {
            return new Permission(this, new Resource.TransactionalId(id));
        }
    }

    /** A resource as the request names it. It need not exist. */
    public sealed interface Resource {
        record Cluster() implements Resource {}

        record Topic(String name) implements Resource {}

        record TopicId(UUID id) implements Resource {}

        record Group(String id) implements Resource {}

        record TransactionalId(String id) implements Resource {}
    }
}
