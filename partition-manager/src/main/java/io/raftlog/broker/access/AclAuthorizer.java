package io.raftlog.broker.access;

import io.raftlog.broker.access.AclIndex.Subject;
import io.raftlog.broker.access.AuditLog.Result;
import io.raftlog.broker.access.Permission.Operation;
import io.raftlog.broker.access.Permission.Resource;
import io.raftlog.budget.UserShare;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.TopicRules;
import io.raftlog.metadata.access.AccessRules;
import io.raftlog.model.Acl;
import io.raftlog.model.Acl.ResourceType;
import io.raftlog.model.SecurityMode;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.SecurityProtos;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.protocol.v1.ExplainAccessRequest;
import io.raftlog.protocol.v1.ExplainAccessResponse;
import io.raftlog.protocol.v1.NodeSecurityStatus;
import io.raftlog.protocol.v1.Observation;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The authorizer of a node. It decides by the ACLs in this node's copy of the metadata, and by the security mode: in
 * {@code open} it allows everything, and in {@code observe} it records what {@code enforce} would deny.
 *
 * <p>Thread-safe.
 */
public final class AclAuthorizer implements Authorizer {
    /** How many denials of one request get an audit line of their own. The others are counted in one line. */
    static final int MAX_AUDITED = 16;

    private static final Refusal THROTTLED = new Refusal(
            ErrorCode.BUSY,
            "this user asks for changes faster than the audit log takes them",
            "try again shortly; dry runs and failed requests count too");

    /** An id with a UUID, which changes with each deployment. Group 1 is what precedes it. */
    private static final Pattern RANDOM_ID =
            Pattern.compile("(.+?[-._:])\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12}.*");

    /** An id that ends in counters, as the transactional ids of Flink and Spring do. */
    private static final Pattern NUMBERED_ID = Pattern.compile("(.+?[-._:])\\d[-\\d]*");

    private record Indexed(Collection<Acl> acls, AclIndex index) {}

    private final Supplier<MetadataImage> images;
    private final Supplier<SecurityMode> mode;
    private final Set<String> superusers;
    private final AuditLog audit;
    private final Observations observations;
    private volatile Indexed indexed = new Indexed(List.of(), new AclIndex(List.of()));

    /**
     * @param mode the mode in force on this node
     * @param superusers the principals to which no ACL applies
     */
    public AclAuthorizer(
            Supplier<MetadataImage> images,
            Supplier<SecurityMode> mode,
            Set<String> superusers,
            AuditLog audit,
            InstantSource clock) {
        this.images = images;
        this.mode = mode;
        this.superusers = Set.copyOf(superusers);
        this.audit = audit;
        this.observations = new Observations(clock);
    }

    @Override
    public boolean isSuperuser(Caller caller) {
        return caller.superuser()
                || superusers.contains(caller.principal())
                || !Collections.disjoint(caller.aliases(), superusers);
    }

    @Override
    public boolean restricts(Caller caller) {
        return mode.get() == SecurityMode.ENFORCE && !isSuperuser(caller);
    }

    @Override
    public String owner(Caller caller) {
        return restricts(caller) ? caller.principal() : UserShare.NO_OWNER;
    }

    @Override
    public boolean allows(Caller caller, Permission permission) {
        if (!isEnforced(permission, mode.get()) || isSuperuser(caller)) {
            return true;
        }
        MetadataImage image = images.get();
        return isAllowing(
                Action.of(permission, image).flatMap(action -> action.decide(Subject.of(caller), index(image))));
    }

    /** The mode {@code observe} protects what outlives it: users, ACLs, and the internal state by which a mirror changes them. */
    private boolean isEnforced(Permission permission, SecurityMode mode) {
        return mode == SecurityMode.ENFORCE
                || (mode == SecurityMode.OBSERVE
                        && (permission.resource() instanceof Resource.Security
                                || Action.of(permission, images.get())
                                        .filter(Action::isInternal)
                                        .isPresent()));
    }

    private static boolean isAllowing(Optional<Acl> rule) {
        return rule.isPresent() && !rule.get().denies();
    }

    @Override
    public Denials check(Caller caller, String request, Collection<Permission> permissions) {
        SecurityMode now = mode.get();
        if (now == SecurityMode.OPEN) {
            return Denials.NONE;
        }
        if (now == SecurityMode.OBSERVE && (caller.isAnonymous() || !caller.encrypted())) {
            observations.addClient(caller);
        }
        var check = new Check(caller, request, now, images.get());
        Denials denials = Denials.among(
                permissions.size() > 1 ? new LinkedHashSet<>(permissions) : permissions,
                check::passes,
                denied -> check.throttled ? THROTTLED : refusal(caller, denied, check.image, check.acls));
        check.finish();
        return denials;
    }

    /** The check of one request, on one image. */
    private final class Check {
        private final Caller caller;
        private final String request;
        private final SecurityMode now;
        private final MetadataImage image;
        private final AclIndex acls;
        private final Map<Result, Integer> results = new EnumMap<>(Result.class);
        private boolean throttled;

        Check(Caller caller, String request, SecurityMode now, MetadataImage image) {
            this.caller = caller;
            this.request = request;
            this.now = now;
            this.image = image;
            this.acls = index(image);
        }

        boolean passes(Permission permission) {
            boolean superuser = isSuperuser(caller);
            boolean enforced = isEnforced(permission, now) && !superuser;
            Action action = Action.of(permission, image).orElse(null);
            if (action == null) {
                // The topic may appear before the handler runs, so an unknown id must not pass. That is not audited,
                // because the clients of a deleted or brand-new topic have done nothing wrong.
                if (enforced) {
                    return false;
                }
                Action byId = Action.of(
                        Acl.Operation.valueOf(permission.operation().name()),
                        ResourceType.TOPIC,
                        topicId(permission.resource()).orElseThrow().toString());
                return !byId.isChange() || admitChange(Result.ALLOWED, byId, Optional.empty());
            }
            boolean isChange = action.isChange() || permission.resource() instanceof Resource.OffsetReset;
            Optional<Acl> rule = superuser ? Optional.empty() : action.decide(Subject.of(caller), acls);
            if (superuser || isAllowing(rule)) {
                return !isChange || admitChange(Result.ALLOWED, action, rule);
            }
            if (!enforced) {
                observations.add(caller, action);
                if (isChange) {
                    return admitChange(Result.WOULD_DENY, action, rule);
                }
            }
            Result result = enforced ? Result.DENIED : Result.WOULD_DENY;
            if (results.merge(result, 1, Integer::sum) <= MAX_AUDITED) {
                audit.decided(caller, request, result, action, reason(rule));
            }
            return !enforced;
        }

        private boolean admitChange(Result result, Action action, Optional<Acl> rule) {
            throttled =
                    throttled || !audit.admitChange(caller, isSuperuser(caller), request, result, action, reason(rule));
            return !throttled;
        }

        private String reason(Optional<Acl> rule) {
            return rule.map(AclTexts::arguments).orElse(isSuperuser(caller) ? "superuser" : "no ACL");
        }

        void finish() {
            results.forEach((result, count) -> {
                if (count > MAX_AUDITED) {
                    audit.decidedMore(caller, request, result, count - MAX_AUDITED);
                }
            });
        }
    }

    @Override
    public Refusal refusal(Caller caller, Permission denied) {
        MetadataImage image = images.get();
        return refusal(caller, denied, image, index(image));
    }

    private Refusal refusal(Caller caller, Permission denied, MetadataImage image, AclIndex acls) {
        Optional<UUID> topicId = topicId(denied.resource());
        Action action = Action.of(denied, image).orElse(null);
        if (action == null) {
            return unknownTopic(topicId.orElseThrow(), image);
        }
        Optional<Acl> rule = action.decide(Subject.of(caller), acls).filter(Acl::denies);
        String resource = AclTexts.resource(action);
        String remedy = AclTexts.remedy(caller.principal(), action, rule);
        boolean hidesName = topicId.isPresent() && !allows(caller, Operation.DESCRIBE.topic(action.name()));
        if (hidesName) {
            resource = "the topic with id " + topicId.get();
            Action unnamed = Action.of(action.operation(), ResourceType.TOPIC, AclTexts.PLACEHOLDER);
            remedy = AclTexts.remedy(caller.principal(), unnamed, Optional.empty());
        }
        String placeholder = rule.isEmpty() && (hidesName || action.scope() == Action.Scope.ANY)
                ? ", with the topic's name for " + AclTexts.PLACEHOLDER
                : "";
        if (rule.isPresent() && (hidesName || action.scope() == Action.Scope.ALL)) {
            // The ACL would reveal a name that the caller may not see.
            remedy = "raftlog acl list";
        }
        String unmatched = action.isInternal()
                ? ": it is the state of mirrors, so only an ACL with its exact name allows that"
                : ": no ACL allows it";
        return new Refusal(
                ErrorCode.NOT_AUTHORIZED,
                Names.printable(caller.principal()) + " lacks the permission " + ShellCommand.word(action.operation())
                        + " on " + resource + (rule.isPresent() ? ": an ACL denies it" : unmatched),
                remedy.startsWith("raftlog ")
                        ? (caller.isAnonymous() ? "log in, or ask" : "ask") + " an admin to run" + placeholder + ": "
                                + remedy
                        : remedy);
    }

    private static Optional<UUID> topicId(Resource resource) {
        if (resource instanceof Resource.Records records) {
            return topicId(records.topic());
        }
        return resource instanceof Resource.TopicId topic ? Optional.of(topic.id()) : Optional.empty();
    }

    /** The client may have newer metadata from another node, so it is told to retry unless the topic was deleted. */
    private static Refusal unknownTopic(UUID id, MetadataImage image) {
        return image.deletedTopics().contains(id)
                ? TopicRules.unknownTopicId(id)
                : Refusal.of(ErrorCode.REPLICA_NOT_HERE, "this node does not know the topic with id " + id);
    }

    /** As in Kafka, the result ignores what the cluster's ACLs imply for a topic. */
    @Override
    public Set<Operation> authorizedOperations(Caller caller, Resource resource) {
        Set<Operation> allowed = EnumSet.copyOf(resource.operations());
        if (restricts(caller)) {
            MetadataImage image = images.get();
            allowed.removeIf(operation -> !isAllowing(Action.of(new Permission(operation, resource), image)
                    .flatMap(action -> action.decideAlone(Subject.of(caller), index(image)))));
        }
        return allowed;
    }

    /**
     * Tells how the mode {@code enforce} decides, and why.
     *
     * @throws IllegalArgumentException if the operation or the resource type is missing
     */
    public ExplainAccessResponse explain(ExplainAccessRequest request) {
        Action action = action(request.getOperation(), request.getResourceType(), request.getResourceName());
        var response = ExplainAccessResponse.newBuilder().setMode(SecurityProtos.toProto(mode.get()));
        Set<String> aliases = Set.copyOf(request.getAliasesList());
        if (superusers.contains(request.getPrincipal()) || !Collections.disjoint(aliases, superusers)) {
            return response.setAllowed(true).setSuperuser(true).build();
        }
        Optional<Acl> rule =
                action.decide(Subject.of(request.getPrincipal(), aliases, request.getHost()), index(images.get()));
        rule.map(SecurityProtos::toProto).ifPresent(response::setRule);
        return response.setAllowed(isAllowing(rule))
                .setHint(isAllowing(rule) ? "" : AclTexts.remedy(request.getPrincipal(), action, rule))
                .build();
    }

    /** An operator or a node that writes {@code *} means all resources of the type. */
    private static Action action(Enum<?> operation, Enum<?> type, String name) {
        Action action = Action.of(
                SecurityProtos.convert(operation, Acl.Operation.class),
                SecurityProtos.convert(type, ResourceType.class),
                name);
        return action.looksLikeWildcard()
                ? new Action(action.operation(), action.type(), name, Action.Scope.ALL)
                : action;
    }

    /** Returns what this node has seen in the mode {@code observe}, without the permissions granted since. */
    public NodeSecurityStatus.Builder observed() {
        AclIndex index = index(images.get());
        return observations.report((seen, aliases) -> isAllowing(decide(seen, aliases, index)));
    }

    private static Optional<Acl> decide(Observation seen, Set<String> aliases, AclIndex index) {
        Subject subject = Subject.of(seen.getPrincipal(), aliases, seen.getAddress());
        Action action = action(seen.getOperation(), seen.getResourceType(), seen.getResourceName());
        // IdempotentWrite is how Observations records the need to write to any topic.
        return (action.operation() == Acl.Operation.IDEMPOTENT_WRITE
                        ? new Action(Acl.Operation.WRITE, ResourceType.TOPIC, Acl.WILDCARD, Action.Scope.ANY)
                        : action)
                .decide(subject, index);
    }

    /**
     * Returns the ACLs that would allow what nodes have observed. It leaves out what an ACL denies on purpose, and what
     * another of the suggested ACLs includes.
     */
    public NavigableSet<Acl> suggest(Collection<Observation> observed) {
        NavigableSet<Acl> suggested = new TreeSet<>();
        Collection<Acl> existing = images.get().access().acls();
        for (boolean includedInOthers : new boolean[] {false, true}) {
            List<Acl> acls = new ArrayList<>(existing);
            acls.addAll(suggested);
            var index = new AclIndex(acls);
            observed.stream()
                    .filter(seen -> isIncludedInOthers(seen) == includedInOthers
                            && decide(seen, Set.of(), index).isEmpty())
                    .map(AclAuthorizer::allowing)
                    .filter(acl -> AccessRules.check(acl).isEmpty()
                            && IneffectiveAcls.checkResource(acl).isEmpty()
                            && !givesStrangersControl(acl))
                    .forEach(suggested::add);
        }
        return suggested;
    }

    /** In {@code observe} anybody can cause this observation, and the ACL would let anybody change users and ACLs. */
    private static boolean givesStrangersControl(Acl acl) {
        return acl.principal().equals(Caller.ANONYMOUS)
                && acl.resourceType() == ResourceType.CLUSTER
                && (acl.operation() == Acl.Operation.ALTER || acl.operation() == Acl.Operation.ALTER_CONFIGS);
    }

    private static boolean isIncludedInOthers(Observation seen) {
        return switch (seen.getOperation()) {
            case DESCRIBE, DESCRIBE_CONFIGS, IDEMPOTENT_WRITE -> true;
            default -> false;
        };
    }

    /** The prefix of a generated id. A number in a group's id more often names a tenant, so it does not count. */
    private static Optional<String> stablePrefix(Action action) {
        Stream<Pattern> generated = switch (action.type()) {
            case GROUP -> Stream.of(RANDOM_ID);
            case TRANSACTIONAL_ID -> Stream.of(RANDOM_ID, NUMBERED_ID);
            default -> Stream.empty();
        };
        return generated
                .map(pattern -> pattern.matcher(action.name()))
                .filter(Matcher::matches)
                .map(id -> id.group(1))
                .findFirst();
    }

    private static Acl allowing(Observation seen) {
        Action action = action(seen.getOperation(), seen.getResourceType(), seen.getResourceName());
        Optional<String> prefix = stablePrefix(action);
        return new Acl(
                seen.getPrincipal(),
                Acl.WILDCARD,
                action.operation(),
                Acl.PermissionType.ALLOW,
                action.type(),
                prefix.orElse(action.name()),
                prefix.isPresent() ? Acl.PatternType.PREFIXED : Acl.PatternType.LITERAL);
    }

    /**
     * Returns the index of an image's ACLs. The first check after a change builds it, so a check never combines new
     * topics with old ACLs, and never sees half a change.
     */
    @SuppressWarnings("ReferenceEquality") // Images share one collection until an ACL changes.
    private AclIndex index(MetadataImage image) {
        Collection<Acl> acls = image.access().acls();
        Indexed known = indexed;
        if (known.acls() == acls) {
            return known.index();
        }
        synchronized (this) {
            if (indexed.acls() != acls) {
                indexed = new Indexed(acls, new AclIndex(acls));
            }
            return indexed.index();
        }
    }
}
