package io.raftlog.broker.access;

import io.raftlog.metadata.access.AccessRules;
import io.raftlog.model.Acl;
import io.raftlog.model.Acl.PatternType;
import io.raftlog.model.Acl.ResourceType;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.ShellCommand;
import java.util.Optional;

/** Writes actions and ACLs in the words of the command {@code raftlog acl}. */
final class AclTexts {
    /** Stands in a command for a name that the operator must fill in. */
    static final String PLACEHOLDER = "NAME";

    private AclTexts() {}

    /** Such as {@code topic "orders"}. */
    static String resource(Action action) {
        String type = ShellCommand.word(action.type());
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
        return ShellCommand.ofAcl("add", acl).toString().substring("raftlog acl add ".length());
    }

    /** Tells how to get an action allowed that the given ACL denies, or that no ACL allows. */
    static String remedy(String principal, Action action, Optional<Acl> denying) {
        if (denying.isPresent()) {
            return ShellCommand.ofAcl("remove", denying.get()).toString();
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
                : ShellCommand.ofAcl("add", allowing).toString();
    }
}
