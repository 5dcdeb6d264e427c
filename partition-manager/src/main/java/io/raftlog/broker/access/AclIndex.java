package io.raftlog.broker.access;

import io.raftlog.model.Acl;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.Acl.PatternType;
import io.raftlog.model.Acl.ResourceType;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds the ACL that decides a request, by the rules of Kafka's {@code StandardAuthorizer}: an ACL that denies wins over
 * all that allow, and without an ACL nothing is allowed. A search visits only the ACLs of the principal whose pattern
 * matches the name.
 *
 * <p>Immutable.
 */
final class AclIndex {
    private static final String EVERY_USER = Acl.USER_PREFIX + Acl.WILDCARD;
    private static final Pattern IP_ADDRESS = Pattern.compile("[0-9a-fA-F]*[:.][0-9a-fA-F:.]+");
    private static final Set<Operation> INCLUDE_DESCRIBE =
            EnumSet.of(Operation.READ, Operation.WRITE, Operation.DELETE, Operation.ALTER);

    /** @param address null if only the ACLs for every host apply */
    record Subject(
            String principal, Set<String> aliases, @Nullable InetAddress address) {
        static Subject of(Caller caller) {
            return new Subject(caller.principal(), caller.aliases(), caller.address());
        }

        /** @param host an IP address, or any other text for none */
        static Subject of(String principal, String host) {
            return of(principal, Set.of(), host);
        }

        static Subject of(String principal, Set<String> aliases, String host) {
            return new Subject(principal, aliases, parseAddress(host).orElse(null));
        }
    }

    /** @param host null for every host */
    private record Rule(Acl acl, @Nullable InetAddress host) {
        boolean appliesTo(Subject subject, Operation operation) {
            return (host == null || host.equals(subject.address())) && covers(acl, operation);
        }
    }

    private record Key(String principal, ResourceType type) {}

    /** The rules of one principal for one type of resource. */
    private static final class Rules {
        final List<Rule> all = new ArrayList<>();
        final List<Rule> wildcards = new ArrayList<>();
        final Map<String, List<Rule>> literals = new HashMap<>();
        final NavigableMap<String, List<Rule>> prefixes = new TreeMap<>();

        void add(Rule rule) {
            all.add(rule);
            if (isWildcard(rule.acl())) {
                wildcards.add(rule);
            } else {
                (rule.acl().patternType() == PatternType.PREFIXED ? prefixes : literals)
                        .computeIfAbsent(rule.acl().resourceName(), name -> new ArrayList<>(1))
                        .add(rule);
            }
        }

        /** Adds the rules whose prefix the name starts with, the longest prefix first. */
        void addPrefixesOf(String name, List<Rule> found) {
            Map.Entry<String, List<Rule>> entry = prefixes.floorEntry(name);
            while (entry != null) {
                String prefix = entry.getKey();
                int common = commonLength(prefix, name);
                if (common == prefix.length()) {
                    found.addAll(entry.getValue());
                    entry = prefixes.lowerEntry(prefix);
                } else {
                    // Every shorter prefix of the name is also a prefix of the common part.
                    entry = prefixes.floorEntry(name.substring(0, common));
                }
            }
        }
    }

    private static final Rules NO_RULES = new Rules();

    private final Map<Key, Rules> rules = new HashMap<>();

    AclIndex(Collection<Acl> acls) {
        for (Acl acl : acls) {
            Optional<InetAddress> host = parseAddress(acl.host());
            // As in Kafka, an ACL with a host name applies to nobody.
            if (host.isPresent() || acl.host().equals(Acl.WILDCARD)) {
                rules.computeIfAbsent(new Key(acl.principal(), acl.resourceType()), key -> new Rules())
                        .add(new Rule(acl, host.orElse(null)));
            }
        }
    }

    /** Returns the ACL that decides on one resource. */
    Optional<Acl> find(Subject subject, Operation operation, ResourceType type, String name) {
        return find(subject, operation, type, name, PatternType.LITERAL);
    }

    /** Like {@link #find}, but a wildcard or a prefix can only deny. */
    Optional<Acl> findByName(Subject subject, Operation operation, ResourceType type, String name) {
        List<Rule> matching = matching(subject, type, name, PatternType.LITERAL);
        matching.removeIf(rule ->
                !rule.acl().denies() && (isWildcard(rule.acl()) || rule.acl().patternType() == PatternType.PREFIXED));
        return deciding(matching, subject, operation);
    }

    private Optional<Acl> find(
            Subject subject, Operation operation, ResourceType type, String name, PatternType pattern) {
        return deciding(matching(subject, type, name, pattern), subject, operation);
    }

    /** For a prefix, only the ACLs count that apply to all names with that prefix. */
    private List<Rule> matching(Subject subject, ResourceType type, String name, PatternType pattern) {
        List<Rule> matching = new ArrayList<>();
        for (Rules candidates : rulesOf(subject, type)) {
            if (pattern == PatternType.LITERAL) {
                matching.addAll(candidates.literals.getOrDefault(name, List.of()));
            }
            candidates.addPrefixesOf(name, matching);
            matching.addAll(candidates.wildcards);
        }
        return matching;
    }

    /** Returns an ACL that allows the operation on at least one resource of the type (KIP-679). */
    Optional<Acl> findForAny(Subject subject, Operation operation, ResourceType type) {
        return rulesOf(subject, type).stream()
                .flatMap(candidates -> candidates.all.stream())
                .filter(rule -> !rule.acl().denies() && rule.appliesTo(subject, operation))
                .map(Rule::acl)
                .filter(acl -> (isWildcard(acl)
                                ? find(subject, operation, type, "", PatternType.PREFIXED)
                                : find(subject, operation, type, acl.resourceName(), acl.patternType()))
                        .filter(Acl::denies)
                        .isEmpty())
                .findFirst();
    }

    /** Returns the ACL that decides on all resources of the type together: any that denies, or else a wildcard. */
    Optional<Acl> findForAll(Subject subject, Operation operation, ResourceType type) {
        List<Rule> matching = rulesOf(subject, type).stream()
                .flatMap(candidates -> candidates.all.stream())
                .filter(rule -> rule.acl().denies() || isWildcard(rule.acl()))
                .toList();
        return deciding(matching, subject, operation);
    }

    private List<Rules> rulesOf(Subject subject, ResourceType type) {
        List<Rules> found = new ArrayList<>(2 + subject.aliases().size());
        found.add(rules.getOrDefault(new Key(subject.principal(), type), NO_RULES));
        found.add(rules.getOrDefault(new Key(EVERY_USER, type), NO_RULES));
        for (String alias : subject.aliases()) {
            found.add(rules.getOrDefault(new Key(alias, type), NO_RULES));
        }
        return found;
    }

    private static Optional<Acl> deciding(List<Rule> matching, Subject subject, Operation operation) {
        Acl allowing = null;
        for (Rule rule : matching) {
            if (rule.appliesTo(subject, operation)) {
                if (rule.acl().denies()) {
                    return Optional.of(rule.acl());
                }
                allowing = allowing == null ? rule.acl() : allowing;
            }
        }
        return Optional.ofNullable(allowing);
    }

    /** Only an ACL that allows includes other operations: denying Read does not deny Describe. */
    private static boolean covers(Acl acl, Operation operation) {
        if (acl.operation() == operation || acl.operation() == Operation.ALL) {
            return true;
        }
        return !acl.denies()
                && switch (operation) {
                    case DESCRIBE -> INCLUDE_DESCRIBE.contains(acl.operation());
                    case DESCRIBE_CONFIGS -> acl.operation() == Operation.ALTER_CONFIGS;
                    default -> false;
                };
    }

    private static boolean isWildcard(Acl acl) {
        return acl.patternType() == PatternType.LITERAL && acl.resourceName().equals(Acl.WILDCARD);
    }

    private static int commonLength(String first, String second) {
        int length = 0;
        while (length < Math.min(first.length(), second.length()) && first.charAt(length) == second.charAt(length)) {
            length++;
        }
        return length;
    }

    /** Addresses are compared by value, because an IPv6 address has many spellings. */
    static Optional<InetAddress> parseAddress(String host) {
        if (!IP_ADDRESS.matcher(host).matches()) {
            return Optional.empty();
        }
        try {
            // The JDK never looks up a name in brackets, and it converts an IPv4-mapped address to IPv4.
            return Optional.of(InetAddress.getByName((host.contains(":") ? "[" : "[::ffff:") + host + "]"));
        } catch (UnknownHostException e) {
            return Optional.empty();
        }
    }
}
