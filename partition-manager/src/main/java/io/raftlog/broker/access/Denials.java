package io.raftlog.broker.access;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The permissions that a request needs and its caller lacks. The text of a refusal is built only on demand, because one
 * request can be denied thousands of topics on a network thread.
 *
 * <p>Immutable.
 */
public final class Denials {
    public static final Denials NONE = new Denials(Set.of(), permission -> {
        throw new IllegalArgumentException(permission + " was not denied");
    });

    private final Set<Permission> permissions;
    private final Function<Permission, Refusal> refusals;

    private Denials(Set<Permission> permissions, Function<Permission, Refusal> refusals) {
        this.permissions = permissions;
        this.refusals = refusals;
    }

    static Denials among(
            Collection<Permission> needed, Predicate<Permission> allowed, Function<Permission, Refusal> refusals) {
        Set<Permission> denied = null;
        for (Permission permission : needed) {
            if (!allowed.test(permission)) {
                denied = denied == null ? new LinkedHashSet<>() : denied;
                denied.add(permission);
            }
        }
        return denied == null ? NONE : new Denials(Collections.unmodifiableSet(denied), refusals);
    }

    public boolean isEmpty() {
        return permissions.isEmpty();
    }

    /** The denied permissions, in the order of the request. */
    public Set<Permission> permissions() {
        return permissions;
    }

    /** See {@link Authorizer#refusal}. */
    public Refusal refusal(Permission denied) {
        return refusals.apply(denied);
    }

    /** Returns the refusal for the first denied permission. There must be one. */
    public Refusal first() {
        return refusal(permissions.iterator().next());
    }

    /** Whether the request is refused only for now, because the audit log cannot take its changes. */
    public boolean isThrottled() {
        return !isEmpty() && first().code() == ErrorCode.BUSY;
    }
}
