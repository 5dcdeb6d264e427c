package io.raftlog.broker.access;

import static io.raftlog.broker.access.Permission.Operation.ALTER;
import static io.raftlog.broker.access.Permission.Operation.CREATE;
import static io.raftlog.broker.access.Permission.Operation.DELETE;
import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;
import static io.raftlog.broker.access.Permission.Operation.READ;
import static io.raftlog.broker.access.Permission.Operation.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.access.Permission.Resource;
import io.raftlog.broker.api.MemoryNode;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.InternalState;
import io.raftlog.metadata.v1.ChangeAccess;
import io.raftlog.model.Acl;
import io.raftlog.model.MirrorReport;
import io.raftlog.model.SecurityMode;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.SecurityProtos;
import io.raftlog.protocol.v1.ExplainAccessRequest;
import io.raftlog.protocol.v1.NodeSecurityStatus;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class AclAuthorizerTest {
    private static final Caller PLAIN = Caller.anonymous(InetAddress.getLoopbackAddress(), "connection");
    private static final Caller SHOP = Caller.anonymous(InetAddress.getLoopbackAddress(), "connection", "default", true)
            .loggedIn("User:shop", false);

    private final MemoryNode node = new MemoryNode();
    private final List<String> lines = new ArrayList<>();
    private Instant now = Instant.parse("2026-01-01T00:00:00Z");
    private SecurityMode mode = SecurityMode.ENFORCE;
    private final AuditLog audit =
            new AuditLog(1, () -> now, text -> lines.addAll(text.lines().toList()));
    private final AclAuthorizer authorizer =
            new AclAuthorizer(node.images::latest, () -> mode, Set.of("User:root"), audit, () -> now);

    @Test
    void eachModeDeniesWhatItPromises() {
        List<Permission> asked = List.of(READ.topic("orders"), ALTER.cluster(), ALTER.security());
        for (SecurityMode each : SecurityMode.values()) {
            mode = each;
            List<Permission> denied = switch (each) {
                case OPEN -> List.of();
                case OBSERVE -> List.of(ALTER.security());
                case ENFORCE -> asked;
            };

            assertThat(authorizer.check(SHOP, "Request", asked).permissions()).containsExactlyElementsOf(denied);
            assertThat(asked)
                    .filteredOn(permission -> !authorizer.allows(SHOP, permission))
                    .isEqualTo(denied);
            assertThat(authorizer
                            .check(SHOP.loggedIn("User:root", false), "Request", asked)
                            .isEmpty())
                    .isTrue();
            assertThat(authorizer
                            .check(SHOP.loggedIn("User:admin", true), "Request", asked)
                            .isEmpty())
                    .isTrue();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"OBSERVE", "ENFORCE"})
    void noWildcardOrPrefixReachesTheInternalState(SecurityMode inForce) {
        mode = inForce;
        add(Acls.of("all topic *"), Acls.of("all group *"), Acls.of("create cluster"), Acls.of("delete cluster"));
        for (Acl.ResourceType type : List.of(Acl.ResourceType.TOPIC, Acl.ResourceType.GROUP)) {
            for (String prefix : List.of("_", InternalState.MIRROR_TOPIC, MirrorReport.GROUP)) {
                add(Acl.allow("shop", Acl.Operation.ALL, type, prefix, Acl.PatternType.PREFIXED));
            }
        }
        List<Permission> all = Stream.of(
                        new Permission.Resource.Topic(InternalState.MIRROR_TOPIC),
                        new Permission.Resource.Records(new Permission.Resource.Topic(InternalState.MIRROR_TOPIC)),
                        new Permission.Resource.Group(MirrorReport.GROUP),
                        new Permission.Resource.OffsetReset(MirrorReport.GROUP))
                .flatMap(resource -> resource.operations().stream().map(each -> new Permission(each, resource)))
                .toList();

        assertThat(all)
                .filteredOn(permission -> authorizer.allows(SHOP, permission))
                .map(permission -> permission.operation().name())
                .containsOnly("DESCRIBE", "DESCRIBE_CONFIGS");

        add(Acls.of("all topic " + InternalState.MIRROR_TOPIC), Acls.of("all group " + MirrorReport.GROUP));
        assertThat(all).allMatch(permission -> authorizer.allows(SHOP, permission));
    }

    @Test
    void theClustersAclsImplyWhatTheyImplyInKafka() {
        add(Acls.of("create cluster"), Acls.of("delete cluster"), Acls.of("idempotent-write cluster"));
        add(Acls.of("deny create topic orders"));

        assertThat(List.of(CREATE.topic("orders"), DELETE.topic("orders"), WRITE.anyTopic()))
                .allMatch(permission -> authorizer.allows(SHOP, permission));
        assertThat(List.of(DELETE.records(new Resource.Topic("orders")), DESCRIBE.topic("orders"), DELETE.group("g")))
                .noneMatch(permission -> authorizer.allows(SHOP, permission));
        assertThat(authorizer.authorizedOperations(SHOP, new Resource.Topic("orders")))
                .isEmpty();
        assertThat(authorizer
                        .explain(ExplainAccessRequest.newBuilder()
                                .setPrincipal("User:shop")
                                .setOperation(io.raftlog.protocol.v1.Acl.Operation.CREATE)
                                .setResourceType(io.raftlog.protocol.v1.Acl.ResourceType.TOPIC)
                                .setResourceName("orders")
                                .build())
                        .getRule())
                .isEqualTo(SecurityProtos.toProto(Acls.of("create cluster")));
    }

    @Test
    void aRefusalNamesThePermissionAndTheCommand() {
        add(Acls.of("deny read topic pay*"));

        assertThat(refusal(WRITE.topic("orders")))
                .isEqualTo(new Refusal(
                        ErrorCode.NOT_AUTHORIZED,
                        "User:shop lacks the permission write on topic \"orders\": no ACL allows it",
                        "ask an admin to run: raftlog acl add shop write topic orders"));
        assertThat(refusal(READ.topic("payroll")).hint()).endsWith("raftlog acl remove shop read topic 'pay*' --deny");
        assertThat(refusal(WRITE.anyTopic()).hint())
                .isEqualTo(
                        "ask an admin to run, with the topic's name for NAME: raftlog acl add shop write topic NAME");
    }

    /** An admin may run the command without a look, so a name must not make it grant more. */
    @Test
    void aChosenNameCannotWidenTheCommand() {
        assertThat(refusal(READ.group("*")).hint()).doesNotContain("raftlog");
        assertThat(refusal(READ.group("a\nb")).hint()).doesNotContain("raftlog");
        assertThat(refusal(READ.group("g*")).hint()).endsWith("add shop read group 'g*' --literal");
        assertThat(refusal(READ.group("g; rm x")).hint()).endsWith("add shop read group 'g; rm x'");
        assertThat(refusal(READ.group("--deny")).hint()).endsWith("add -- shop read group --deny");
    }

    @Test
    void aRefusalForAnIdNamesOnlyATopicThatTheCallerMayDescribe() {
        UUID id = node.topic("payroll", 1).id();
        add(Acls.of("deny read topic payroll"), Acls.of("deny describe topic payroll2"));
        assertThat(List.of(refusal(READ.topic(id)), refusal(WRITE.topic(id)), refusal(DESCRIBE.allTopics())))
                .allSatisfy(refusal -> assertThat(refusal.toString()).doesNotContain("payroll"));

        add(Acls.of("describe topic payroll"));
        assertThat(refusal(WRITE.topic(id)).hint()).endsWith("add shop write topic payroll");
    }

    @Test
    void anUnknownIdDoesNotPassEvenWithAWildcard() {
        add(Acls.of("all topic *"));
        UUID deleted = node.topic("old", 1).id();
        node.propose(Commands.deleteTopic(deleted)).join();

        assertThat(refusal(READ.topic(new UUID(1, 0))).code().retriable()).isTrue();
        assertThat(refusal(READ.topic(deleted)).code()).isEqualTo(ErrorCode.UNKNOWN_TOPIC);
    }

    @Test
    void aRequestCausesFewAuditLinesAndAFilterNone() {
        authorizer.allows(SHOP, READ.topic("filtered"));
        authorizer.check(SHOP, "Fetch", topics(1_000));
        audit.close();

        assertThat(lines).hasSize(AclAuthorizer.MAX_AUDITED + 1).noneMatch(line -> line.contains("filtered"));
        assertThat(lines.get(0)).contains("\"result\":\"denied\"", "\"resource\":\"topic:t0\",\"rule\":\"no ACL\"");
        assertThat(audit.total(AuditLog.Result.DENIED)).isEqualTo(1_000);
    }

    @Test
    void aResetOfOffsetsIsAuditedAlthoughItNeedsOnlyRead() {
        add(Acls.of("read group billing"));
        authorizer.check(SHOP, "CommitOffsets", List.of(READ.group("billing")));
        authorizer.check(SHOP, "ResetOffsets", List.of(READ.offsetReset("billing")));
        audit.close();

        assertThat(lines).singleElement().asString().contains("allowed", "ResetOffsets", "group:billing");
    }

    @Test
    void aChangeThatPassesOnlyInObserveIsAuditedAfterAnyNumberOfOthers() {
        mode = SecurityMode.OBSERVE;
        authorizer.check(
                SHOP,
                "DeleteTopics",
                IntStream.range(0, 1_000).mapToObj(i -> DELETE.topic("t" + i)).toList());
        audit.close();

        assertThat(lines).hasSize(1_000).last().asString().contains("would_deny", "topic:t999");
    }

    @Test
    void theSuggestionsAllowWhatWasObservedAndNoMore() {
        mode = SecurityMode.OBSERVE;
        add(Acls.of("deny read topic payroll"));
        List<Permission> needed = List.of(
                DESCRIBE.topic("orders"),
                WRITE.topic(node.topic("orders", 1).id()),
                WRITE.anyTopic(),
                DESCRIBE.group("g"));
        authorizer.check(SHOP, "Request", needed);
        authorizer.check(SHOP, "Request", List.of(READ.group("*"), READ.topic("payroll")));

        Set<Acl> suggested = authorizer.suggest(authorizer.observed().getObservationsList());
        assertThat(suggested).containsExactly(Acls.of("write topic orders"), Acls.of("describe group g"));

        add(suggested.toArray(Acl[]::new));
        mode = SecurityMode.ENFORCE;
        assertThat(authorizer.check(SHOP, "Request", needed).isEmpty()).isTrue();
        assertThat(authorizer.observed().getObservationsList())
                .singleElement()
                .matches(seen -> seen.getResourceName().equals("payroll"));
    }

    @Test
    void theSuggestionsAllowTheIdsOfTheNextDeployment() {
        IntFunction<List<Permission>> deployment = run -> List.of(
                WRITE.transactionalId("wc-" + new UUID(run, run) + "-1"),
                WRITE.transactionalId("sink-0-" + run),
                READ.group("cache." + new UUID(run, run)),
                READ.group("tenant-1"),
                READ.topic("orders-1"));
        mode = SecurityMode.OBSERVE;
        authorizer.check(SHOP, "Request", deployment.apply(1));

        add(authorizer.suggest(authorizer.observed().getObservationsList()).toArray(Acl[]::new));
        mode = SecurityMode.ENFORCE;

        assertThat(deployment.apply(2)).allMatch(needed -> authorizer.allows(SHOP, needed));
        assertThat(List.of(WRITE.transactionalId("wc2"), READ.group("tenant-2"), READ.topic("orders-2")))
                .noneMatch(other -> authorizer.allows(SHOP, other));
    }

    @Test
    void whatAGroupIsGrantedIsNoLongerMissing() {
        mode = SecurityMode.OBSERVE;
        authorizer.check(SHOP.loggedIn("User:ann", false, Set.of("Group:hr")), "Request", topics(1));

        add(new Acl(
                "Group:hr",
                "*",
                Acl.Operation.READ,
                Acl.PermissionType.ALLOW,
                Acl.ResourceType.TOPIC,
                "t0",
                Acl.PatternType.LITERAL));

        assertThat(authorizer.observed().getObservationsList()).isEmpty();
    }

    @Test
    void noSuggestionLetsStrangersChangeUsersOrQuotas() {
        mode = SecurityMode.OBSERVE;
        Permission alterConfigs = Permission.Operation.ALTER_CONFIGS.cluster();
        authorizer.check(PLAIN, "Request", List.of(ALTER.cluster(), alterConfigs));
        authorizer.check(SHOP, "Request", List.of(ALTER.cluster()));

        assertThat(authorizer.suggest(authorizer.observed().getObservationsList()))
                .containsExactly(Acls.of("alter cluster"));
    }

    @Test
    void observationsAreBoundedAndExpire() {
        mode = SecurityMode.OBSERVE;
        for (int i = 0; i <= Observations.MAX_CLIENTS; i++) {
            authorizer.check(PLAIN.withClientId("client" + i), "Request", List.of());
        }
        authorizer.check(PLAIN, "Request", topics(Observations.MAX_ACTIONS));
        authorizer.check(SHOP, "Request", topics(1));

        NodeSecurityStatus.Builder full = authorizer.observed();
        assertThat(full.getIncomplete()).isTrue();
        assertThat(full.getClientsList()).hasSize(Observations.MAX_CLIENTS).noneMatch(client -> client.getEncrypted());
        assertThat(full.getObservationsList())
                .hasSize(Observations.MAX_ACTIONS_PER_PRINCIPAL + 1)
                .anyMatch(seen -> seen.getPrincipal().equals("User:shop"));

        now = now.plus(Observations.RETENTION).plusSeconds(1);
        assertThat(authorizer.observed().build()).isEqualTo(NodeSecurityStatus.getDefaultInstance());
    }

    private static List<Permission> topics(int count) {
        return IntStream.range(0, count).mapToObj(i -> READ.topic("t" + i)).toList();
    }

    private Refusal refusal(Permission permission) {
        return authorizer.check(SHOP, "Request", List.of(permission)).first();
    }

    private void add(Acl... acls) {
        var alter = ChangeAccess.AlterAcls.newBuilder().addAllAdd(SecurityProtos.aclsToProto(List.of(acls)));
        node.propose(Commands.changeAccess(
                        UUID.randomUUID(), ChangeAccess.newBuilder().setAlterAcls(alter)))
                .join();
        assertThat(node.images.latest().access().acls()).contains(acls);
    }
}
