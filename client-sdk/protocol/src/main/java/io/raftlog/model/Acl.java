package io.raftlog.model;

import java.util.Comparator;

/**
 * An access control rule, with the meaning that it has in Kafka (KIP-11, KIP-290): it allows or denies an operation on
 * the matching resources to a principal. A rule that denies wins over all that allow, and without a rule nothing is
 * allowed. The constants of the enums have Kafka's names.
 *
 * <p>Immutable.
 *
 * @param principal such as {@code User:alice}; {@code User:*} is every user
 * @param host the caller's IP address, or {@link #WILDCARD}
 * @param resourceName a name or a prefix. The literal name {@link #WILDCARD} matches every resource of the type.
 */
public record Acl(
        String principal,
        String host,
        Operation operation,
        PermissionType permissionType,
        ResourceType resourceType,
        String resourceName,
        PatternType patternType)
        implements Comparable<Acl> {
    public static final String WILDCARD = "*";
    /** The name of the only resource of type {@link ResourceType#CLUSTER}. */
    public static final String CLUSTER_NAME = "kafka-cluster";
    /** The prefix that makes a principal of a user's name. */
    public static final String USER_PREFIX = "User:";

    /** The prefix that makes a principal of a group in a token. */
    public static final String GROUP_PREFIX = "Group:";

    private static final Comparator<Acl> ORDER = Comparator.comparing(Acl::principal)
            .thenComparing(Acl::resourceType)
            .thenComparing(Acl::resourceName)
            .thenComparing(Acl::patternType)
            .thenComparing(Acl::permissionType)
            .thenComparing(Acl::operation)
            .thenComparing(Acl::host);

    /** The last three are stored for Kafka's tools, but no request needs them. */
    public enum Operation {
        ALL,
        READ,
        WRITE,
        CREATE,
        DELETE,
        ALTER,
        DESCRIBE,
        CLUSTER_ACTION,
        DESCRIBE_CONFIGS,
        ALTER_CONFIGS,
        IDEMPOTENT_WRITE,
        CREATE_TOKENS,
        DESCRIBE_TOKENS,
        TWO_PHASE_COMMIT
    }

    public enum PermissionType {
        DENY,
        ALLOW
    }

    /** The last two are stored for Kafka's tools, but no request needs them. */
    public enum ResourceType {
        TOPIC,
        GROUP,
        CLUSTER,
        TRANSACTIONAL_ID,
        DELEGATION_TOKEN,
        USER
    }

    public enum PatternType {
        LITERAL,
        PREFIXED
    }

    /** A rule that allows the operation to a user from any host. */
    public static Acl allow(String user, Operation operation, ResourceType type, String name, PatternType pattern) {
        return new Acl(USER_PREFIX + user, WILDCARD, operation, PermissionType.ALLOW, type, name, pattern);
    }

    /** Returns the principal for a user's name. A principal, such as {@code Group:hr}, is returned as it is. */
    public static String principalOf(String name) {
        return name.startsWith(USER_PREFIX) || name.startsWith(GROUP_PREFIX) ? name : USER_PREFIX + name;
    }

    /** Returns the shortest name for which {@link #principalOf} gives this principal. */
    public static String shortName(String principal) {
        String name = principal.substring(principal.indexOf(':') + 1);
        return principalOf(name).equals(principal) ? name : principal;
    }

    public boolean denies() {
        return permissionType == PermissionType.DENY;
    }

    /** Orders rules by principal, then by resource. */
    @Override
    public int compareTo(Acl other) {
        return ORDER.compare(this, other);
    }

    /** Returns the rule in the form {@code ALLOW User:shop from * to WRITE TOPIC PREFIXED "orders."}. */
    @Override
    public String toString() {
        return permissionType + " " + principal + " from " + host + " to " + operation + " " + resourceType + " "
                + patternType + " \"" + resourceName + "\"";
    }
}
