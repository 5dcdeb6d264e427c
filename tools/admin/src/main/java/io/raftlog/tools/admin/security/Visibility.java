package io.raftlog.tools.admin.security;

import io.raftlog.client.admin.AccessCheck;
import io.raftlog.client.admin.Security;
import io.raftlog.common.Futures;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.Acl.ResourceType;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Whether a user's lists are complete. Nodes leave out what the user may not describe, so a command or a page must ask this
 * before it calls anything absent or fine. It depends only on the user's rules, and so does not tell whether anything is hidden.
 *
 * <p>Immutable.
 *
 * @param partial the types of which the user may not describe every resource
 */
public record Visibility(List<ResourceType> partial) {
    public Visibility {
        partial = List.copyOf(partial);
    }

    /** Asks the cluster about these types. */
    public static CompletableFuture<Visibility> of(Security security, ResourceType... types) {
        return Futures.all(Stream.of(types)
                        .map(type -> security.allows(new AccessCheck(Operation.DESCRIBE, type, Optional.empty()))
                                .thenApply(all -> Optional.of(type).filter(any -> !all)))
                        .toList())
                .thenApply(each ->
                        new Visibility(each.stream().flatMap(Optional::stream).toList()));
    }

    /** Says that the list of ACLs has only the user's own; empty if it has all. */
    public static CompletableFuture<Optional<String>> caveatOfAcls(Security security) {
        return Futures.all(Stream.of(Operation.DESCRIBE_CONFIGS, Operation.ALTER)
                        .map(operation ->
                                security.allows(new AccessCheck(operation, ResourceType.CLUSTER, Optional.empty())))
                        .toList())
                .thenApply(allowed -> allowed.contains(true)
                        ? Optional.empty()
                        : Optional.of(
                                "this user sees only its own rules; the others need describe-configs on the cluster"));
    }

    public boolean showsAll(ResourceType type) {
        return !partial.contains(type);
    }

    /** Says what may be missing; empty if nothing is. */
    public Optional<String> caveat() {
        return partial.isEmpty()
                ? Optional.empty()
                : Optional.of(partial.stream()
                        .map(type -> type.name().toLowerCase(Locale.ROOT).replace('_', ' ') + "s")
                        .collect(Collectors.joining(
                                " or ", "this user may not describe all ", ", so some may be left out")));
    }
}
