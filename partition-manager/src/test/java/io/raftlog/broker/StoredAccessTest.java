package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.broker.config.NodeStartException;
import io.raftlog.model.Acl;
import io.raftlog.model.ScramCredential;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.SecurityProtos;
import io.raftlog.protocol.v1.AlterAclsRequest;
import io.raftlog.protocol.v1.AlterUserRequest;
import io.raftlog.protocol.v1.CreateUserRequest;
import io.raftlog.protocol.v1.DeleteUserRequest;
import io.raftlog.protocol.v1.Error;
import io.raftlog.protocol.v1.ExplainAccessRequest;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.GetSecurityStatusRequest;
import io.raftlog.protocol.v1.ListAclsRequest;
import io.raftlog.protocol.v1.ListUsersRequest;
import io.raftlog.protocol.v1.RecoverRequest;
import io.raftlog.protocol.v1.RecoverResponse;
import io.raftlog.protocol.v1.SecurityGrpc.SecurityBlockingStub;
import io.raftlog.protocol.v1.SecurityMode;
import io.raftlog.protocol.v1.SetSecurityModeRequest;
import io.raftlog.protocol.v1.Unconfirmed;
import io.raftlog.protocol.v1.UserInfo;
import io.raftlog.protocol.v1.WhoAmIRequest;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(480)
class StoredAccessTest {
    private static final List<String> USERS = List.of("shop", "billing");
    private static final List<String> TOPICS = List.of("o", "orders", "orders.eu", "payroll");

    @TempDir
    Path folder;

    private final Random random = new Random(10);
    private final Set<Acl> model = new HashSet<>();

    @Slow("starts a node")
    @Test
    void onlyASuperuserEndsTheModeOpenAndThenOnlyThePermittedChangeAcls() throws Exception {
        try (var nodes = new TestCluster(folder, 1)
                        .secured()
                        .with(Map.of("security", "off", "security.superusers", "root"))
                        .start();
                var anybody = new TestClient(nodes.node(1).address())) {
            SecurityBlockingStub admin = nodes.client(1).security();
            Acl own = Acl.allow(
                    "ANONYMOUS",
                    Acl.Operation.ALL,
                    Acl.ResourceType.CLUSTER,
                    Acl.CLUSTER_NAME,
                    Acl.PatternType.LITERAL);
            assertSuccess(alter(anybody.security(), List.of(own), List.of()));
            var withKeys = ListUsersRequest.newBuilder().setWithKeys(true).build();
            var root = CreateUserRequest.newBuilder()
                    .setName("root")
                    .addAllCredentials(SecurityProtos.credentialsToProto(ScramCredential.ofPassword("a secret")))
                    .build();
            var takeover = AlterUserRequest.newBuilder()
                    .setName("root")
                    .setExternal(true)
                    .build();
            assertSuccess(anybody.security().listUsers(withKeys).getError());
            assertCode(anybody.security().createUser(root).getError(), ErrorCode.NOT_AUTHORIZED);
            assertSuccess(admin.createUser(root).getError());
            assertCode(anybody.security().alterUser(takeover).getError(), ErrorCode.NOT_AUTHORIZED);
            assertCode(anybody.security().listUsers(withKeys).getError(), ErrorCode.NOT_AUTHORIZED);
            assertThat(users(admin, true)).hasSize(1);
            assertSuccess(admin.deleteUser(
                            DeleteUserRequest.newBuilder().setName("root").build())
                    .getError());
            var observe = SetSecurityModeRequest.newBuilder().setMode(SecurityMode.OBSERVE);
            Unconfirmed seen = admin.setSecurityMode(
                            observe.clone().setDryRun(true).build())
                    .getUnconfirmed();
            assertThat(SecurityProtos.aclsFromProto(seen.getAclsList())).containsExactly(own);
            observe.setConfirmedRevision(seen.getRevision());
            assertCode(anybody.security().setSecurityMode(observe.build()).getError(), ErrorCode.NOT_AUTHORIZED);

            assertSuccess(alter(admin, List.of(), List.of(own)));
            assertSuccess(admin.setSecurityMode(observe.build()).getError());

            assertCode(alter(anybody.security(), List.of(own), List.of()), ErrorCode.NOT_AUTHORIZED);
            assertCode(anybody.security().listUsers(withKeys).getError(), ErrorCode.NOT_AUTHORIZED);
            anybody.cluster()
                    .getMetadata(
                            GetMetadataRequest.newBuilder().addTopics("orders").build());
            assertThat(SecurityProtos.aclsFromProto(
                            admin.getSecurityStatus(GetSecurityStatusRequest.getDefaultInstance())
                                    .getSuggestionsList()))
                    .contains(Acl.allow(
                            "ANONYMOUS",
                            Acl.Operation.DESCRIBE,
                            Acl.ResourceType.TOPIC,
                            "orders",
                            Acl.PatternType.LITERAL));
            assertCode(
                    admin.explainAccess(ExplainAccessRequest.getDefaultInstance())
                            .getError(),
                    ErrorCode.INVALID_REQUEST);
            assertThat(nodes.client(1)
                            .security()
                            .whoAmI(WhoAmIRequest.getDefaultInstance())
                            .getMode())
                    .isEqualTo(SecurityMode.OBSERVE);
        }
    }

    @Slow("starts a node three times")
    @Test
    void thePasswordFileCreatesTheAdminOnceAndItsHashesCanBeCopied() throws Exception {
        Path file = Files.writeString(folder.resolve("password"), "\n");
        try (var nodes =
                new TestCluster(folder, 1).secured().with(Map.of("security.admin.password.file", file.toString()))) {
            assertThatThrownBy(() -> nodes.launch(1))
                    .isInstanceOf(NodeStartException.class)
                    .hasMessageContaining("exactly one line");
            Files.writeString(file, "correct horse\n");
            SecurityBlockingStub security = nodes.start().client(1).security();

            UserInfo admin = users(security, true).get(0);
            assertThat(SecurityProtos.credentialsFromProto(admin.getCredentialsList()))
                    .hasSize(2)
                    .allMatch(credential -> credential.matches("correct horse"));
            assertThat(users(security, false).get(0).getCredentialsList())
                    .hasSize(2)
                    .allMatch(shown -> shown.getSalt()
                            .concat(shown.getStoredKey())
                            .concat(shown.getServerKey())
                            .isEmpty());
            var copy = CreateUserRequest.newBuilder()
                    .setName("copy")
                    .addAllCredentials(admin.getCredentialsList())
                    .setCertificateTag(admin.getCertificateTag());
            assertSuccess(security.createUser(copy.build()).getError());
            assertSuccess(security.deleteUser(
                            DeleteUserRequest.newBuilder().setName("admin").build())
                    .getError());

            nodes.restartAll();

            assertThat(users(nodes.client(1).security(), true))
                    .containsExactly(admin.toBuilder().setName("copy").build());
        }
    }

    /** No check waits for a node: a change is answered only when all living nodes have it. */
    @LongRunning("restarts, rebuilds and recovers a secured cluster")
    @Test
    void allNodesDecideAsTheModelAfterRestartsARebuildARecoveryAndARestore() throws Exception {
        List<io.raftlog.protocol.v1.Acl> exported;
        try (var nodes = new TestCluster(folder.resolve("first"), 3)
                .secured()
                .with(TestCluster.SHORT_RAFT_LOGS)
                .start()) {
            changeAndCompare(nodes);
            nodes.stop(3);
            changeAndCompare(nodes);
            nodes.start();
            changeAndCompare(nodes);
            nodes.restartAll();
            changeAndCompare(nodes);

            // The rebuilt node must get the ACLs from a snapshot, so the others first purge their logs.
            nodes.stop(2);
            nodes.files(2).wipe();
            eventually().until(() -> {
                changeAndCompare(nodes);
                return nodes.files(1).firstEntry(TestCluster.METADATA_GROUP) > 0
                        && nodes.files(3).firstEntry(TestCluster.METADATA_GROUP) > 0;
            });
            nodes.start();
            changeAndCompare(nodes);

            nodes.close();
            nodes.launch(1);
            RecoverResponse plan = nodes.client(1).cluster().recover(RecoverRequest.getDefaultInstance());
            assertSuccess(plan.getError());
            var apply = RecoverRequest.newBuilder()
                    .setPlanId(plan.getPlanId())
                    .setApply(true)
                    .build();
            assertSuccess(nodes.client(1).cluster().recover(apply).getError());
            nodes.restartAfterRecovery(1);
            nodes.start(1);
            changeAndCompare(nodes);
            exported = nodes.client(1)
                    .security()
                    .listAcls(ListAclsRequest.getDefaultInstance())
                    .getAclsList();
        }
        assertThat(SecurityProtos.aclsFromProto(exported)).isNotEmpty().containsExactlyInAnyOrderElementsOf(model);
        try (var restored =
                new TestCluster(folder.resolve("second"), 1).secured().start()) {
            assertSuccess(alter(restored.client(1).security(), SecurityProtos.aclsFromProto(exported), List.of()));
            compare(restored);
        }
    }

    private void changeAndCompare(TestCluster nodes) {
        compare(nodes);
        for (int i = 0; i < 8; i++) {
            List<Acl> remove = model.stream()
                    .sorted()
                    .filter(acl -> random.nextInt(3) == 0)
                    .toList();
            List<Acl> add = Stream.generate(this::randomAcl).limit(2).toList();
            assertSuccess(alter(nodes.client(pick(nodes.runningIds())).security(), add, remove));
            remove.forEach(model::remove);
            model.addAll(add);
            compare(nodes);
        }
    }

    private void compare(TestCluster nodes) {
        for (String user : USERS) {
            for (String topic : TOPICS) {
                var request = ExplainAccessRequest.newBuilder()
                        .setPrincipal("User:" + user)
                        .setOperation(io.raftlog.protocol.v1.Acl.Operation.READ)
                        .setResourceType(io.raftlog.protocol.v1.Acl.ResourceType.TOPIC)
                        .setResourceName(topic)
                        .build();
                for (int nodeId : nodes.runningIds()) {
                    var response = nodes.client(nodeId).security().explainAccess(request);
                    assertSuccess(response.getError());
                    assertThat(response.getMode()).isEqualTo(SecurityMode.ENFORCE);
                    assertThat(response.getAllowed())
                            .as("%s reads %s on node %d with %s", user, topic, nodeId, model)
                            .isEqualTo(mayRead(user, topic));
                }
            }
        }
    }

    private boolean mayRead(String user, String topic) {
        List<Acl> matching = model.stream()
                .filter(acl -> Set.of("User:" + user, "User:*").contains(acl.principal()))
                .filter(acl -> acl.patternType() == Acl.PatternType.PREFIXED
                        ? topic.startsWith(acl.resourceName())
                        : topic.equals(acl.resourceName()))
                .toList();
        return !matching.isEmpty() && matching.stream().noneMatch(Acl::denies);
    }

    private Acl randomAcl() {
        return new Acl(
                "User:" + (random.nextInt(4) == 0 ? "*" : pick(USERS)),
                "*",
                pick(List.of(Acl.Operation.READ, Acl.Operation.ALL)),
                random.nextInt(3) == 0 ? Acl.PermissionType.DENY : Acl.PermissionType.ALLOW,
                Acl.ResourceType.TOPIC,
                pick(TOPICS),
                pick(List.of(Acl.PatternType.values())));
    }

    private <T> T pick(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    private static Error alter(SecurityBlockingStub security, List<Acl> add, List<Acl> remove) {
        return security.alterAcls(AlterAclsRequest.newBuilder()
                        .addAllAdd(SecurityProtos.aclsToProto(add))
                        .addAllRemove(SecurityProtos.aclsToProto(remove))
                        .build())
                .getError();
    }

    private static List<UserInfo> users(SecurityBlockingStub security, boolean withKeys) {
        return security.listUsers(
                        ListUsersRequest.newBuilder().setWithKeys(withKeys).build())
                .getUsersList();
    }

    private static void assertSuccess(Error error) {
        assertThat(error).isEqualTo(Error.getDefaultInstance());
    }

    private static void assertCode(Error error, ErrorCode code) {
        assertThat(error.getCode()).as(error.getMessage()).isEqualTo(code.id());
    }
}
