package io.raftlog.broker.access;

import io.raftlog.metadata.access.AccessRules;
import io.raftlog.model.Acl;
import io.raftlog.model.Acl.PatternType;
import io.raftlog.model.Acl.ResourceType;
import io.raftlog.protocol.Names;
import java.util.Locale;
import java.util.Optional;

/** Writes actions and ACLs in the words of the command {@code raftlog acl}. */
final class AclTexts {
    /** Stands in a command for a name that the operator must fill in. */
    static final String PLACEHOLDER = "NAME";

    private AclTexts() {}

    /** Such as {@code describe-configs}. */
    static String word(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Such as {@code topic "orders"}. */
    static String resource(Action action) {
        String type = word(action.type());
        return switch (action.scope()) {
            case ANY -> "any " + type;
            case ALL -> "all " + type + "s";
            case ONE, RECORDS ->
                action.type() == ResourceType.CLUSTER
                        ? "the cluster"
                        : type + " \"" + Names.printable(action.name()) + "\"";
        };
    }

    /** The arguments of {@code raftlog acl add} and {@code raftlog acl remove} for an ACL. */
    static String arguments(Acl acl) {
        String user = Acl.shortName(acl.principal());
        boolean prefixed = acl.patternType() == PatternType.PREFIXED;
        String name = acl.resourceName() + (prefixed ? Acl.WILDCARD : "");
        String options = (!prefixed && name.length() > 1 && name.endsWith(Acl.WILDCARD) ? " --literal" : "")
                + (acl.denies() ? " --deny" : "")
                + (acl.host().equals(Acl.WILDCARD) ? "" : " --host " + Names.shellWord(acl.host()));
        String words = Names.shellWord(user) + " " + word(acl.operation()) + " " + word(acl.resourceType())
                + (acl.resourceType() == ResourceType.CLUSTER ? "" : " " + Names.shellWord(name));
        // Callers choose the names, and one that begins with a hyphen must not become an option.
        return user.startsWith("-") || name.startsWith("-") ? (options + " -- " + words).strip() : words + options;
    }

    /** Tells how to get an action allowed that the given ACL denies, or that no ACL allows. */
    static String remedy(String principal, Action action, Optional<Acl> denying) {
        if (denying.isPresent()) {
            return "raftlog acl remove " + arguments(denying.get());
        }
        Acl allowing = new Acl(
                principal,
                Acl.WILDCARD,
                action.operation(),
                Acl.PermissionType.ALLOW,
                action.type(),
                action.scope() == Action.Scope.ANY ? PLACEHOLDER : action.name(),
                PatternType.LITERAL);
        return action.looksLikeWildcard() || AccessRules.check(allowing).isPresent()
                ? "use another name, because no ACL can have this one"
                : "raftlog acl add " + arguments(allowing);
    }
}
