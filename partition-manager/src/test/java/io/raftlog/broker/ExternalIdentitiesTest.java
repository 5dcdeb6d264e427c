package io.raftlog.broker;

import static io.raftlog.broker.SecuredKafkaPort.bearer;
import static io.raftlog.broker.SecuredKafkaPort.describeTopic;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.raftlog.broker.access.AuditLog;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.access.NodeSecurity;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.login.Logins;
import io.raftlog.broker.login.Session;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.metadata.access.AccessImage;
import io.raftlog.model.Acl;
import io.raftlog.protocol.SecurityProtos;
import io.raftlog.protocol.v1.AlterAclsRequest;
import io.raftlog.protocol.v1.CreateUserRequest;
import io.raftlog.tier.Slow;
import io.raftlog.tls.CertificateIdentity;
import io.raftlog.tls.ClusterAuthority;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.common.protocol.Errors;
import org.jose4j.jws.JsonWebSignature;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the identities that another CA or an OIDC issuer names. All users may use the topic, unless a rule denies it. */
@Slow("starts a secured node")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ExternalIdentitiesTest {
    private static final Duration HOUR = Duration.ofHours(1);

    private final ClusterAuthority company = ClusterAuthority.create(Instant.now());
    private TestIssuer issuer;
    private TestCluster cluster;
    private SecuredKafkaPort port;

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        issuer = new TestIssuer(folder);
        Path ca = Files.writeString(folder.resolve("company.pem"), company.certificatesPem());
        cluster = new TestCluster(folder, 1)
                .withKafka()
                .secured()
                .with(issuer.settings())
                .with(Map.of(
                        "tls.client.ca",
                        ca.toString(),
                        "security.superusers",
                        "root;ops-root;boss",
                        "security.external.users",
                        "ops-*;boss",
                        "ssl.principal.mapping.rules",
                        "RULE:^CN=svc-(.*)$/$1/L,DEFAULT"))
                .start();
        cluster.createPartition(RawKafkaClient.TOPIC);
        port = new SecuredKafkaPort(cluster, 1);
        addRule(Acl.PermissionType.ALLOW, "User:*");
    }

    @AfterAll
    void stop() {
        cluster.close();
        issuer.close();
    }

    @ParameterizedTest
    @CsvSource({"app, User:CN=app", "svc-Billing, User:billing"})
    void aCertificateHasKafkasPrincipal(String commonName, String principal) throws Exception {
        try (RawKafkaClient client = port.connect(company.issueUser(commonName, HOUR, Instant.now()))) {
            assertThat(describeTopic(client)).isEqualTo(Errors.NONE);
            addRule(Acl.PermissionType.DENY, principal);
            assertThat(describeTopic(client)).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
        }
    }

    @Test
    void aRuleForASubjectThatIsMappedToAnotherNameIsRefused() {
        var request =
                AlterAclsRequest.newBuilder().addAdd(SecurityProtos.toProto(SecuredKafkaPort.aclOf("CN=svc-Shop")));

        assertThat(cluster.client(1)
                        .security()
                        .alterAcls(request.build())
                        .getError()
                        .getMessage())
                .endsWith("logs in as \"shop\"");
    }

    @Test
    void aUserIsRefusedIfAnEarlierDenialSeemsToCoverItsCertificate() {
        addRule(Acl.PermissionType.DENY, "User:CN=later");

        assertThat(cluster.client(1)
                        .security()
                        .createUser(
                                CreateUserRequest.newBuilder().setName("later").build())
                        .getError()
                        .getMessage())
                .contains("User:CN=later", "no effect");
    }

    @Test
    void theRulesOfATokensGroupsApply() throws Exception {
        JsonWebSignature token = issuer.token("ann", HOUR);
        token.setPayload(token.getUnverifiedPayload().replace("{", "{\"groups\":[\"hr\",\"interns\"],"));
        try (RawKafkaClient client = port.connect()) {
            bearer(client, token.getCompactSerialization());

            addRule(Acl.PermissionType.DENY, "Group:sales");
            assertThat(describeTopic(client)).isEqualTo(Errors.NONE);
            addRule(Acl.PermissionType.DENY, "Group:interns");
            assertThat(describeTopic(client)).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);

            bearer(client, issuer.signed("ann", HOUR));
            assertThat(describeTopic(client))
                    .as("after a renewal without the group")
                    .isEqualTo(Errors.NONE);
        }
    }

    @Test
    void noneInheritsAUserOfTheCluster() throws Exception {
        try (RawKafkaClient earlier = port.connect();
                RawKafkaClient token = port.connect()) {
            assertThat(bearer(earlier, issuer.signed("admin", HOUR)).errorCode())
                    .isZero();

            port.createUser("admin");

            assertThat(bearer(token, issuer.signed("admin", HOUR)).errorMessage())
                    .contains("this kind of login");
            assertThat(earlier.isClosed()).isTrue();
        }
        try (RawKafkaClient certificate = port.connect(company.issueUser("svc-admin", HOUR, Instant.now()))) {
            assertThatThrownBy(() -> describeTopic(certificate)).isInstanceOf(IOException.class);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "ruled, true, false",
        "ops-ann, true, true",
        "root, false, false",
        "ops-root, false, false",
        "boss, false, true"
    })
    void aNameWithRightsIsExternalOnlyIfTheOperatorSaysSo(String name, boolean hasRule, boolean isListed)
            throws Exception {
        if (hasRule) {
            addRule(Acl.PermissionType.ALLOW, "User:" + name);
        }

        try (RawKafkaClient token = port.connect();
                RawKafkaClient certificate = port.connect(company.issueUser("svc-" + name, HOUR, Instant.now()))) {
            assertThat(bearer(token, issuer.signed(name, HOUR)).errorCode() == 0)
                    .isEqualTo(isListed);
            assertThat(catchThrowable(() -> describeTopic(certificate)) == null).isEqualTo(isListed);
        }
        port.createUser(name, /* external= */ true);
        try (RawKafkaClient token = port.connect()) {
            assertThat(bearer(token, issuer.signed(name, HOUR)).errorCode()).isZero();
        }
    }

    @Test
    void aSpiffeIdIsTheUserUnlessTheSubjectHasACommonName() throws Exception {
        Optional<String> id = Optional.of("spiffe://corp/shop");

        assertThat(security().userOf(new CertificateIdentity.External("O=SPIRE", false, id)))
                .isEqualTo(id);
        assertThat(security().userOf(new CertificateIdentity.External("CN=shop", true, id)))
                .contains("CN=shop");
    }

    @Test
    void onlyTheAdminAndScrapesStayOnANodeWhoseMetadataHasExpired() throws Exception {
        var freshness = new AtomicReference<>(Logins.Freshness.BEHIND);
        Caller stranger = Caller.anonymous(InetAddress.getLoopbackAddress(), "connection", "default", true);
        var audit = new AuditLog(1, InstantSource.system(), lines -> {});
        RequestTimer timer = (delay, action) -> () -> {};
        try (var logins = new Logins(
                security(),
                () -> AccessImage.EMPTY,
                freshness::get,
                Optional.empty(),
                audit,
                timer,
                InstantSource.system())) {
            Session user = logins.withoutCredentials(
                            stranger,
                            company.issueUser("app", HOUR, Instant.now()).chain())
                    .join();
            Session admin = logins.withoutCredentials(
                            stranger,
                            cluster.authority().issueAdmin(Instant.now()).chain())
                    .join();
            logins.maintain();
            assertThat(user.isValid()).isTrue();

            freshness.set(Logins.Freshness.EXPIRED);
            logins.maintain();

            assertThat(user.ended()).isCompleted();
            assertThat(admin.isValid()).isTrue();
            var chain = company.issueUser("app", HOUR, Instant.now()).chain();
            assertThat(logins.withoutCredentials(stranger, chain)).isCompletedExceptionally();
            Session scrape = logins.acceptingOldCopy()
                    .withoutCredentials(stranger, chain)
                    .join();
            logins.maintain();
            assertThat(scrape.isValid()).isTrue();
            assertThat(logins.mayBeRevoked(scrape.caller())).isTrue();
            assertThat(logins.mayBeRevoked(admin.caller())).isFalse();
        }
    }

    @Test
    void aSubjectAmongTheSuperusersIsNotSplitAtItsCommas() throws Exception {
        Map<String, String> settings = cluster.settings(1);
        settings.put("security.superusers", "CN=ops,O=corp; ann,Group:admins");

        assertThat(NodeConfig.of(settings).superusers()).containsExactly("CN=ops,O=corp", "ann", "Group:admins");
        for (String mixed : List.of("alice,CN=ops", "CN=ops,alice", "User:CN=a,User:CN=b", "CN=ops, O=corp")) {
            settings.put("security.superusers", mixed);
            assertThatThrownBy(() -> NodeConfig.of(settings)).hasMessageContaining("is not one subject");
        }
    }

    private NodeSecurity security() throws NodeStartException {
        return NodeSecurity.load(NodeConfig.of(cluster.settings(1)), InstantSource.system());
    }

    private void addRule(Acl.PermissionType permission, String principal) {
        var rule = new Acl(
                principal,
                Acl.WILDCARD,
                Acl.Operation.ALL,
                permission,
                Acl.ResourceType.TOPIC,
                RawKafkaClient.TOPIC,
                Acl.PatternType.LITERAL);
        var request = AlterAclsRequest.newBuilder().addAdd(SecurityProtos.toProto(rule));
        assertThat(cluster.client(1).security().alterAcls(request.build()).getAddedCount())
                .isOne();
    }
}
