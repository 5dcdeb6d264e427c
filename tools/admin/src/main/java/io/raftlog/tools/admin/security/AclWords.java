package io.raftlog.tools.admin.security;

import io.raftlog.model.Acl;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.Acl.PatternType;
import io.raftlog.model.Acl.ResourceType;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.output.CommandFailure;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The words for ACLs on the command line, such as {@code shop read topic 'orders.*'}. */
public final class AclWords {
    private AclWords() {}

    public static String word(Enum<?> constant) {
        return ShellCommand.word(constant);
    }

    /** Returns the user of a principal. Any other text is returned as it is. */
    public static String user(String principal) {
        return principal.startsWith(Acl.USER_PREFIX) ? principal.substring(Acl.USER_PREFIX.length()) : principal;
    }

    /** Returns the name of a resource. The cluster's name is not typed. */
    public static String resourceName(ResourceType type, @Nullable String typed) {
        if (type == ResourceType.CLUSTER) {
            return typed == null ? Acl.CLUSTER_NAME : typed;
        }
        if (typed == null) {
            throw CommandFailure.usage("the name of the " + word(type) + " is missing");
        }
        return typed;
    }

    /** Returns a rule that allows the operation. A name that ends in {@code *} is a prefix, and {@code *} is all. */
    public static Acl allow(String user, Operation operation, ResourceType type, String name) {
        boolean isPrefix = endsInStar(name);
        String stem = isPrefix ? name.substring(0, name.length() - 1) : name;
        if (type == ResourceType.TOPIC && !name.equals(Acl.WILDCARD) && !stem.matches(Names.RULE)) {
            throw CommandFailure.usage(
                    "no topic can match \"" + name + "\"",
                    "write a name, a prefix such as 'orders.*', or '*' for all; this is not a regular expression");
        }
        return Acl.allow(user, operation, type, stem, isPrefix ? PatternType.PREFIXED : PatternType.LITERAL);
    }

    private static boolean endsInStar(String name) {
        return name.length() > 1 && name.endsWith(Acl.WILDCARD);
    }

    /** Returns the name of the rule's resources as it is typed; empty for the cluster. */
    static String pattern(Acl acl) {
        if (acl.patternType() == PatternType.PREFIXED) {
            return acl.resourceName() + Acl.WILDCARD;
        }
        boolean isCluster =
                acl.resourceType() == ResourceType.CLUSTER && acl.resourceName().equals(Acl.CLUSTER_NAME);
        return isCluster ? "" : acl.resourceName();
    }

    /** Whether the rule's name would be taken for a prefix without {@code --literal}. */
    static boolean needsLiteral(Acl acl) {
        return acl.patternType() == PatternType.LITERAL && endsInStar(acl.resourceName());
    }

    /** Returns the rules for the principal, and those for all users. */
    public static List<Acl> applyingTo(String principal, List<Acl> acls) {
        List<String> principals = List.of(principal, Acl.USER_PREFIX + Acl.WILDCARD);
        return acls.stream().filter(acl -> principals.contains(acl.principal())).toList();
    }
}
