package io.raftlog.broker.access;

import io.raftlog.broker.access.Permission.Operation;
import io.raftlog.broker.access.Permission.Resource;
import java.util.Collection;
import java.util.EnumSet;
import java.util.Set;

/**
 * Decides what a caller may do.
 *
 * <p>Thread-safe. It runs on network threads for every request, and must not block.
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
        return Denials.among(permissions, needed -> allows(caller, needed), denied -> Denials.refusal(caller, denied));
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
