package io.raftlog.broker.access;

import io.raftlog.metadata.access.AccessImage;
import io.raftlog.metadata.access.User;
import io.raftlog.model.Acl;
import java.util.List;

/**
 * Decides under which names an OIDC issuer or another CA may log somebody in. They choose the names, so a name that has rights needs the
 * operator's consent.
 *
 * <p>Immutable.
 *
 * @param superusers the principals of {@code security.superusers}
 * @param listed the principals and prefixes of {@code security.external.users}
 */
public record ExternalNames(List<String> superusers, List<String> listed) {
    public ExternalNames {
        superusers = superusers.stream().map(Acl::principalOf).toList();
        listed = listed.stream().map(Acl::principalOf).toList();
    }

    public boolean admits(String name, AccessImage access) {
        String principal = Acl.USER_PREFIX + name;
        return access.user(name)
                .map(User::external)
                .orElseGet(() -> listed.contains(principal)
                        || (!superusers.contains(principal)
                                && (hasListedPrefix(principal)
                                        || access.aclsOf(name).stream().allMatch(Acl::denies))));
    }

    private boolean hasListedPrefix(String principal) {
        return listed.stream()
                .anyMatch(entry -> entry.endsWith("*") && principal.startsWith(entry.substring(0, entry.length() - 1)));
    }
}
