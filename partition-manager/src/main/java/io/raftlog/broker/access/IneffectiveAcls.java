package io.raftlog.broker.access;

import static io.raftlog.model.Acl.ResourceType.CLUSTER;
import static io.raftlog.model.Acl.ResourceType.GROUP;
import static io.raftlog.model.Acl.ResourceType.TOPIC;
import static io.raftlog.model.Acl.ResourceType.TRANSACTIONAL_ID;
import static io.raftlog.model.Acl.ResourceType.USER;

import io.raftlog.model.Acl;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.ShellCommand;
import java.util.Collection;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;

/**
 * Refuses new ACLs that no request can match. Kafka stores them, and its administrator then trusts a rule that denies
 * nothing. The result depends on the node's settings, so this check is not part of the state machine.
 *
 * <p>Immutable.
 */
public final class IneffectiveAcls {
    private static final Pattern TYPED_NAME = Pattern.compile("(?i)(user|group):.*");
    private static final Pattern COMMON_NAME_ONLY = Pattern.compile("CN=([^,+]+)");

    private final boolean hasClientCa;
    private final boolean hasGroups;
    private final Function<String, Optional<String>> principalMapper;

    /**
     * @param hasClientCa whether {@code tls.client.ca} is set
     * @param hasGroups whether the node accepts tokens and reads their groups
     * @param principalMapper maps the subject of that CA's certificate to a user; empty if no rule matches
     */
    public IneffectiveAcls(boolean hasClientCa, boolean hasGroups, Function<String, Optional<String>> principalMapper) {
        this.hasGroups = hasGroups;
        this.hasClientCa = hasClientCa;
        this.principalMapper = principalMapper;
    }

    /** @param isStoredUser whether a user of this name exists; it logs in under that name, however odd */
    public Optional<Refusal> check(Acl acl, Predicate<String> isStoredUser) {
        return checkPrincipal(acl.principal(), isStoredUser)
                .or(() -> checkDenial(acl, isStoredUser))
                .or(() -> checkHost(acl.host()))
                .or(() -> checkResource(acl));
    }

    private Optional<Refusal> checkPrincipal(String principal, Predicate<String> isStoredUser) {
        String name = principal.substring(principal.indexOf(':') + 1);
        boolean isUser = principal.startsWith(Acl.USER_PREFIX);
        if (isUser && (name.equals(Acl.WILDCARD) || isStoredUser.test(name))) {
            return Optional.empty();
        }
        boolean hasKnownType = isUser ? !TYPED_NAME.matcher(name).matches() : principal.startsWith(Acl.GROUP_PREFIX);
        if (!hasKnownType || name.isEmpty() || !name.equals(name.strip())) {
            return refuse("nobody logs in as " + quoted(principal), "write User:NAME or Group:NAME");
        }
        // The subject of a wildcard certificate has a real asterisk.
        if (name.replace("CN=*.", "").contains(Acl.WILDCARD)) {
            return refuse(
                    "the principal " + quoted(principal) + " is not read as a pattern",
                    "name each user or group, or write User:* for everybody");
        }
        if (isUser) {
            return asSubject(name).flatMap(subject -> checkSubject(name, subject));
        }
        return hasGroups
                ? Optional.empty()
                : refuse(
                        "only tokens have groups, and this node reads none",
                        "name each user, or first set oidc.issuer and oidc.groups.claim on all nodes");
    }

    /** Returns a distinguished name as a login spells it (RFC 2253); empty for any other name. */
    private static Optional<String> asSubject(String name) {
        try {
            return Optional.of(new X500Principal(name).getName());
        } catch (IllegalArgumentException notASubject) {
            return Optional.empty();
        }
    }

    private Optional<Refusal> checkSubject(String name, String subject) {
        Matcher ofClusterCa = COMMON_NAME_ONLY.matcher(subject);
        Optional<String> user = !hasClientCa && ofClusterCa.matches()
                ? Optional.of(ofClusterCa.group(1))
                : principalMapper.apply(subject);
        if (user.equals(Optional.of(name))) {
            return Optional.empty();
        }
        return refuse(
                "a certificate with the subject " + quoted(name)
                        + user.map(mapped -> " logs in as " + quoted(mapped)).orElse(" matches no mapping rule"),
                "use the name that raftlog whoami shows, or first set "
                        + (hasClientCa ? "ssl.principal.mapping.rules" : "tls.client.ca")
                        + "; if the name is right, first run: raftlog user create NAME, and raftlog user alter NAME --external true");
    }

    /** The cluster's CA gives a stored user the subject {@code CN=NAME}, but that certificate logs in as {@code NAME}. */
    private static Optional<Refusal> checkDenial(Acl acl, Predicate<String> isStoredUser) {
        String name = Acl.shortName(acl.principal());
        Matcher subject = COMMON_NAME_ONLY.matcher(name);
        if (!acl.denies() || !subject.matches() || isStoredUser.test(name) || !isStoredUser.test(subject.group(1))) {
            return Optional.empty();
        }
        return refuse(
                "the cluster's own certificate with the subject " + quoted(name) + " logs in as "
                        + quoted(subject.group(1)),
                "deny that user; if you mean another CA's certificate, first run: raftlog user create SUBJECT,"
                        + " and raftlog user alter SUBJECT --external true");
    }

    /** Refuses a new user whose certificate an existing denial seems to cover, as if the denial had come second. */
    public static Optional<Refusal> checkNewUser(String name, Collection<Acl> acls, Predicate<String> isStoredUser) {
        String subject = Acl.USER_PREFIX + "CN=" + name;
        return acls.stream()
                .filter(acl -> acl.principal().equals(subject))
                .filter(acl -> checkDenial(acl, isStoredUser.or(name::equals)).isPresent())
                .findFirst()
                .map(denial -> new Refusal(
                        ErrorCode.INVALID_REQUEST,
                        "a rule denies " + quoted(subject)
                                + ", but would have no effect on the certificate of the user " + quoted(name),
                        "choose another name, or remove that rule and deny the user; see it: raftlog acl list"));
    }

    private static Optional<Refusal> checkHost(String host) {
        return host.equals(Acl.WILDCARD)
                        || AclIndex.parseAddress(host)
                                .filter(address -> !address.isAnyLocalAddress())
                                .isPresent()
                ? Optional.empty()
                : refuse(
                        "the host " + quoted(host) + " is not the IP address of a client",
                        "add a rule for each address, or write * for all; names and ranges are not supported");
    }

    static Optional<Refusal> checkResource(Acl acl) {
        String name = acl.resourceName();
        boolean isWildcard = name.equals(Acl.WILDCARD);
        if (acl.resourceType() == TOPIC
                && (isWildcard ? acl.patternType() == Acl.PatternType.PREFIXED : !name.matches(Names.RULE))) {
            return refuse(
                    "no topic's name begins with " + quoted(name),
                    "use a name, a prefix without *, or the literal name * for all");
        }
        // Other names may have an asterisk, but a denial that ends in one is meant as a prefix.
        if (acl.denies()
                && name.endsWith(Acl.WILDCARD)
                && (!isWildcard || acl.patternType() == Acl.PatternType.PREFIXED)) {
            return refuse(
                    "the name " + quoted(name) + " is not read as a pattern",
                    "use a prefix without *, or the literal name * for all");
        }
        return hasOperation(acl.resourceType(), acl.operation())
                ? Optional.empty()
                : refuse(
                        "a " + ShellCommand.word(acl.resourceType()) + " has no operation "
                                + ShellCommand.word(acl.operation()),
                        "use one of "
                                + Stream.of(Acl.Operation.values())
                                        .filter(operation -> hasOperation(acl.resourceType(), operation))
                                        .map(ShellCommand::word)
                                        .collect(Collectors.joining(", ")));
    }

    /** The operations that Kafka's own tool accepts for a type, and Delete on the cluster, which covers all topics. */
    private static boolean hasOperation(Acl.ResourceType type, Acl.Operation operation) {
        return switch (operation) {
            case ALL, DESCRIBE -> true;
            case READ -> type == TOPIC || type == GROUP;
            case WRITE -> type == TOPIC || type == TRANSACTIONAL_ID;
            case CREATE, ALTER -> type == TOPIC || type == CLUSTER;
            case DELETE, DESCRIBE_CONFIGS, ALTER_CONFIGS -> type == TOPIC || type == GROUP || type == CLUSTER;
            case CLUSTER_ACTION, IDEMPOTENT_WRITE -> type == CLUSTER;
            case CREATE_TOKENS, DESCRIBE_TOKENS -> type == USER;
            case TWO_PHASE_COMMIT -> type == TRANSACTIONAL_ID;
        };
    }

    private static String quoted(String text) {
        return "\"" + text + "\"";
    }

    private static Optional<Refusal> refuse(String reason, String hint) {
        return Optional.of(new Refusal(ErrorCode.INVALID_REQUEST, "the ACL would have no effect: " + reason, hint));
    }
}
