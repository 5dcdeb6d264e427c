package io.raftlog.broker.access;

import io.raftlog.broker.access.Permission.Operation;
import io.raftlog.broker.access.Permission.Resource;
import io.raftlog.budget.UserShare;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.Collection;
import java.util.EnumSet;
import java.util.Set;

/**
 * Decides what a caller may do.
 *
 * <p>Thread-safe. It runs on network threads for every request, and blocks only as {@link Audit} does.
 */
@FunctionalInterface
public interface Authorizer {
    Authorizer ALLOW_ALL = (caller, permission) -> true;

    /**
     * Returns whether the caller has the permission, without counting or auditing. It is meant for filters: a caller
     * has not asked for what a list leaves out.
     */
    boolean allows(Caller caller, Permission permission);

    /**
     * Decides on the permissions that a request needs, and counts and audits the result.
     *
     * @param request the request's name, for the audit log
     */
    default Denials check(Caller caller, String request, Collection<Permission> permissions) {
        return Denials.among(permissions, needed -> allows(caller, needed), denied -> refusal(caller, denied));
    }

    /** Returns false if {@link #allows} is certain to show this caller everything, so that a filter can be skipped. */
    default boolean restricts(Caller caller) {
        return true;
    }

    /**
     * Returns the principal whose {@link UserShare} the caller's topics, groups and transactional ids count for, or
     * {@link UserShare#NO_OWNER} if no ACL is enforced for the caller.
     */
    default String owner(Caller caller) {
        return UserShare.NO_OWNER;
    }

    /**
     * Returns what the caller lacks and how to grant it. The code is {@code NOT_AUTHORIZED}, except for a topic id that
     * this node does not know, because no ACL can be found for it.
     */
    default Refusal refusal(Caller caller, Permission denied) {
        return Refusal.of(ErrorCode.NOT_AUTHORIZED, caller.principal() + " lacks " + denied);
    }

    /** Whether no ACL applies to the caller. */
    default boolean isSuperuser(Caller caller) {
        return caller.superuser();
    }

    /** Returns what the caller may do with a resource, among the operations of its type (KIP-430). */
    default Set<Operation> authorizedOperations(Caller caller, Resource resource) {
        Set<Operation> allowed = EnumSet.copyOf(resource.operations());
        allowed.removeIf(operation -> !allows(caller, new Permission(operation, resource)));
        return allowed;
    }
}
