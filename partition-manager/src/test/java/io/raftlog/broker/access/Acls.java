package io.raftlog.broker.access;

import io.raftlog.model.Acl;
import java.util.Locale;

/** Creates ACLs of the user {@code shop} for tests. */
public final class Acls {
    private Acls() {}

    /** Parses text such as {@code read topic orders}, {@code deny write topic pay*} or {@code alter cluster}. */
    public static Acl of(String text) {
        String[] words = text.replaceFirst("^deny ", "").split(" ", -1);
        String name = words.length > 2 ? words[2] : Acl.CLUSTER_NAME;
        boolean prefixed = name.length() > 1 && name.endsWith("*");
        return new Acl(
                "User:shop",
                Acl.WILDCARD,
                Acl.Operation.valueOf(constant(words[0])),
                text.startsWith("deny ") ? Acl.PermissionType.DENY : Acl.PermissionType.ALLOW,
                Acl.ResourceType.valueOf(constant(words[1])),
                prefixed ? name.substring(0, name.length() - 1) : name,
                prefixed ? Acl.PatternType.PREFIXED : Acl.PatternType.LITERAL);
    }

    private static String constant(String word) {
        return word.toUpperCase(Locale.ROOT).replace('-', '_');
    }
}
