package io.raftlog.tools.admin.security;

import io.raftlog.model.Acl;
import io.raftlog.tools.admin.output.Table;
import java.util.Collection;
import java.util.List;

/**
 * An ACL in the output of commands, in the words of {@code raftlog acl add}.
 *
 * @param permission {@code allow} or {@code deny}
 * @param name the resource's name, or the prefix of the names; empty for the cluster
 * @param prefix whether the name is a prefix
 */
public record AclView(
        String user, String permission, String operation, String type, String name, boolean prefix, String host) {
    public static AclView of(Acl acl) {
        boolean prefix = acl.patternType() == Acl.PatternType.PREFIXED;
        return new AclView(
                Acl.shortName(acl.principal()),
                AclWords.word(acl.permissionType()),
                AclWords.word(acl.operation()),
                AclWords.word(acl.resourceType()),
                prefix ? acl.resourceName() : AclWords.pattern(acl),
                prefix,
                acl.host());
    }

    public static List<AclView> of(Collection<Acl> acls) {
        return acls.stream().sorted().map(AclView::of).toList();
    }

    /** The table of the ACLs; no lines if there are none. */
    public static List<String> table(List<AclView> acls) {
        Table table = new Table("USER", "RULE", "OPERATION", "RESOURCE", "FROM");
        acls.forEach(acl -> table.row(acl.user(), acl.permission(), acl.operation(), acl.resource(), acl.from()));
        return acls.isEmpty() ? List.of() : table.lines();
    }

    public String sentence() {
        return String.join(" ", permission, user, operation, resource()) + (anyHost() ? "" : " from " + host);
    }

    public String from() {
        return anyHost() ? "any" : host;
    }

    private boolean anyHost() {
        return host.equals(Acl.WILDCARD);
    }

    public String resource() {
        boolean looksLikePrefix = !prefix && name.length() > 1 && name.endsWith(Acl.WILDCARD);
        return name.isEmpty() ? type : type + " " + name + (prefix ? "*" : looksLikePrefix ? " (literal)" : "");
    }
}
