package io.raftlog.broker.api;

import io.raftlog.protocol.Refusal;
import java.util.Optional;

/**
 * Decides what a caller may do.
 *
 * <p>Thread-safe. It runs on network threads for every request, and must not block.
 */
@FunctionalInterface
public interface Authorizer {
    Authorizer ALLOW_ALL = (caller, permission) -> Optional.empty();

    /** Returns why the caller lacks the permission; empty if it is granted. */
    Optional<Refusal> check(Caller caller, Permission permission);
}
